"""`resource logs` says what to type where a daemon of the last release cannot tell."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.loopback import CALM_UPGRADE, LoopbackCluster


pytestmark = [pytest.mark.slow, pytest.mark.release]


def test_an_old_daemon_is_not_asked(tmp_path: Path, released: Path) -> None:
    with LoopbackCluster(tmp_path, timers=CALM_UPGRADE) as cluster:
        cluster["node2"].root = released
        cluster.start()
        unit = "primitive web systemd:no-such-unit meta target-role=Stopped is-managed=false"
        cluster["node1"].shell("--force", "configure", *unit.split()).ok()
        for asked, node in (("node1", "node2"), ("node2", "node1")):
            ran = cluster[asked].shell("resource", "logs", "web", node)
            assert ran.code == 1
            assert "on node2 is too old for that. On its node, run: journalctl -u no-such-unit.service" in ran.err
