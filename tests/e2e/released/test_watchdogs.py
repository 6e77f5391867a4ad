"""A cluster that fences by watchdogs is upgraded node by node under a client, and can take over at every step."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashelld.wire.client import CibIs, GetCib
from tests.e2e.load.observers import intervals, overlaps
from tests.e2e.released.releases import LIMIT_S, Mixed, Visitor
from tests.e2e.watchdogs.supervisor import FENCING, FIRED, RESET_S, WATCHDOG, daemon_below
from tests.labs.loopback import ROOT, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.release, pytest.mark.slow]

PORT = 8080
MOVE_MAX_S = 10.0
"""The longest interruption while the service moves, on a busy machine."""
CONFIGURATION = """\
configure
property {fencing}
rsc_defaults resource-stickiness=100
primitive tick ocf:hashell:Tick params file={file}
primitive web ocf:hashell:WebServer params address={address} port={port}
group site tick web
location home site 50: {home}
location spare site 25: {spare}
commit
"""


@pytest.fixture
def mixed(tmp_path: Path, released: Path) -> Iterator[Mixed]:
    """Three daemons of the last release, with watchdogs."""
    with LoopbackCluster(tmp_path, quorum=WATCHDOG) as cluster:
        for daemon in cluster.daemons.values():
            daemon.root = released
        cluster.start()
        yield Mixed(cluster, released)
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)


def hang(mixed: Mixed, visitor: Visitor, name: str, heir: str) -> None:
    """The daemon of the node with the service hangs. Its watchdog fires, the heir takes over, and the node returns."""
    daemon = mixed.cluster[name]
    os.kill(daemon_below(daemon), signal.SIGSTOP)
    visitor.await_answer(heir)
    assert FIRED in daemon.tail(1)
    daemon.supervise()
    mixed.await_rest()


def test_a_cluster_with_watchdogs_is_upgraded_node_by_node(mixed: Mixed) -> None:
    cluster, dc = mixed.cluster, mixed.dc()
    first, last = mixed.others(dc)
    address, file = f"{cluster.addresses['node1'].rpartition('.')[0]}.100", cluster.folder / "ticks"
    text = CONFIGURATION.format(fencing=FENCING, file=file, address=address, port=PORT, home=first, spare=last)
    mixed.old_shell(dc, "--force", "-f", "-", text=text)
    with Visitor(address, PORT) as visitor:
        visitor.await_answer(first)
        mixed.await_rest()
        mixed.replace(first, ROOT)
        mixed.replace(last, mixed.released)
        visitor.await_answer(first)
        assert visitor.longest_s < MOVE_MAX_S

        assert mixed.dc() == dc
        hang(mixed, visitor, first, heir=last)  # The older DC counts on the watchdog of a newer daemon.

        mixed.replace(dc, ROOT)
        if mixed.dc() == last:
            mixed.shell(first, "maintenance", "on")
            mixed.replace(last, mixed.released)
            mixed.shell(first, "maintenance", "off")
            mixed.await_rest()
        assert cluster[mixed.dc()].root == ROOT
        hang(mixed, visitor, last, heir=first)  # A newer DC counts on the watchdog of the older daemon.

        mixed.replace(last, ROOT)
        hang(mixed, visitor, first, heir=last)
    assert visitor.nodes == [first, last, first, last, first, last]
    assert visitor.longest_s < RESET_S + MOVE_MAX_S
    assert len(mixed.declared_off()) == 3
    assert all("watchdog" in line for line in mixed.declared_off())
    go_back(mixed, last)
    found = intervals(file.read_text())
    assert not overlaps(found), found


def go_back(mixed: Mixed, home: str) -> None:
    """All nodes are downgraded at once in maintenance, so that each older daemon has only what a newer one stored."""
    cluster = mixed.cluster
    with mixed.untouched(home, "web"):
        mixed.shell(home, "maintenance", "on")
        wait_until(mixed.is_same, LIMIT_S, "all nodes have the same configuration")
        cib, log = mixed.ask(home, GetCib(), CibIs).cib, mixed.log(home)
        for daemon in cluster.daemons.values():
            assert daemon.end(signal.SIGTERM) == 0
            daemon.root = mixed.released
        cluster.start()
        for name in cluster.daemons:
            assert mixed.ask(name, GetCib(), CibIs).cib == cib
            assert mixed.log(name)[: len(log)] == log
        mixed.old_shell(home, "maintenance", "off")
