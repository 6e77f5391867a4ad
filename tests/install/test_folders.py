"""The package makes the daemon's folders as the daemon itself does."""

from __future__ import annotations

import stat
from pathlib import Path

import pytest

from hashell.packaging.debian import FILES
from hashelld.config.tables import NodeTable
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


@pytest.mark.slow
@pytest.mark.needs("root", "group:haclient")
def test_modes_and_owners_are_those_that_the_daemon_gives(tmp_path: Path) -> None:
    rows = (line.split() for line in (FILES / "tmpfiles.conf").read_text().splitlines())
    packaged = {path: (int(mode, 8), user, group) for _, path, mode, user, group in rows}
    usual = NodeTable()
    with LoopbackCluster(tmp_path, ("node1",)) as cluster:
        daemon = cluster["node1"]
        state, socket = daemon.folder / "state", daemon.folder / "run" / "s"
        daemon.config.write_text(daemon.config.read_text().replace(f'"{daemon.socket}"', f'"{socket}"'))
        daemon.start()
        wait_until(lambda: "node.started" in daemon.log.read_text(), 120, "the daemon has started")
        for path, made in ((usual.state, state), (str(Path(usual.socket).parent), socket.parent)):
            found = made.stat()
            assert packaged[path] == (stat.S_IMODE(found.st_mode), made.owner(), made.group())
