"""Junk to every socket of a running daemon: the service continues, no memory stays in use, and the junk is counted."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashelld.io.peers.keys import load
from hashelld.wire.drops import DROPS
from tests.e2e.load.hostile import Attacker, drops, rss_kib, span_s
from tests.e2e.tick import add_tick, signatures
from tests.labs.loopback import TIMERS, LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.timed]

SEED = 7
GROWTH_KIB_MAX = 5 * 1024
"""Once the junk has ended. Until then the queues hold some of it, and more on a busy machine."""
SEEN = {
    "forged_beats",
    "unheard_datagrams",
    "replayed_beats",
    "strangers",
    "malformed_messages",
    "malformed_requests",
}


def test_junk_interrupts_nothing_and_is_counted(tmp_path: Path) -> None:
    with LoopbackCluster(tmp_path, timers=TIMERS) as cluster:
        cluster.start()
        ticks = add_tick(cluster)
        (key,) = load((str(cluster.key),))
        node, pid = cluster["node1"], cluster["node1"].pid
        before, rss_before = signatures(ticks), rss_kib(pid)
        with Attacker(cluster.addresses["node1"], node.socket, key, "node2", "node1", SEED) as attacker:
            thrown = attacker.throw(span_s())
        print({"thrown": thrown, "rss_kib": (rss_before, rss_kib(pid))})
        wait_until(lambda: rss_kib(pid) - rss_before <= GROWTH_KIB_MAX, 60.0, "the daemon gives the memory back", 0.2)
        assert node.is_running()
        wait_until(lambda: drops(cluster).keys() >= SEEN, 20.0, f"all of {sorted(SEEN)} are counted", 0.5)
        wait_until(lambda: "broken_handshakes" in node.shell("--json", "status").out, 20.0, "they are counted", 0.5)
        found = drops(cluster)
        print(found)
        assert found.keys() <= DROPS.keys()
        text = node.shell("cluster", "health").ok().out
        assert all(kind in text for kind in SEEN)
        cluster.await_online("node1", "node2", "node3")
        assert signatures(ticks) == before, "the resource was restarted or moved"
        for name in cluster.daemons:
            assert cluster.places("tick", name) == ["node1"]
        log = node.log.read_text()
        assert "event=io.dropped" in log
        assert not [line for line in log.splitlines() if "Traceback" in line or "event=peer.lost" in line]
        node.shell("configure", "property", "cluster-recheck-interval=10min").ok()
