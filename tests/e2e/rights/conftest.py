"""A real daemon that other users can reach."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.loopback import Daemon, LoopbackCluster


@pytest.fixture(scope="module")
def daemon() -> Iterator[Daemon]:
    """A cluster of one node, in a folder that all users can enter. Its secrets are in the folder `secrets`."""
    with tempfile.TemporaryDirectory(prefix="hashell-rights-") as name:
        folder = Path(name)
        folder.chmod(0o755)
        with LoopbackCluster(folder, ("node1",)) as cluster:
            node = cluster["node1"]
            (node.folder / "secrets").mkdir(mode=0o700)
            node.config.write_text(f'{node.config.read_text()}[agents]\nsecrets = "{node.folder}/secrets"\n')
            cluster.start()
            node.shell("configure", "property", "stonith-enabled=false").ok()
            yield node
