"""Two hosts, a floating address and a client, with power cuts, pulled cables, standby and clean stops."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.netns import FLOATING, Network
from tests.labs.hosts.pair import Pair
from tests.labs.waiting import let_pass, stays, wait_until


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "nginx", "heartbeat:IPaddr2"),
]

DETECTION_LIMIT_S = 10.0
CONFIRMATIONS_MAX = 8
"""The most confirmations of one node in two partitions. An endless loop would make hundreds per second."""


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[Pair]:
    """The imported pair, with monitors every second. The service runs on node1."""
    with Network(tmp_path) as network:
        made = Pair(network)
        made.start(made.install(monitor="1s"))
        yield made


def test_power_cut_and_return(pair):
    with Probe(pair.network) as probe, Watch(pair.network) as watch:
        pair.await_answer(probe, "node1")
        at = pair.network["node1"].cut_power()
        pair.await_answer(probe, "node2", since=at)
        let_pass(0.5)
        assert probe.outage(at) < DETECTION_LIMIT_S
        pair.return_of("node1")
        pair.await_answer(probe, "node1", since=at)
        pair.await_steady()
        assert watch.most_at_once(at) == 1, watch.changes


def test_a_second_power_cut(pair):
    """After the first power cut node2 is the DC, so now the node with the service is lost, but not the DC."""
    with Probe(pair.network) as probe, Watch(pair.network) as watch:
        for _ in range(2):
            pair.await_answer(probe, "node1")
            at = pair.network["node1"].cut_power()
            pair.await_answer(probe, "node2", since=at)
            pair.return_of("node1")
            pair.await_steady()
        assert watch.most_at_once() == 1, watch.changes


def test_standby_and_online(pair):
    network = pair.network
    with Probe(network) as probe, Watch(network) as watch:
        pair.await_answer(probe, "node1")
        network["node2"].shell("node", "standby", "node1").ok()
        pair.await_answer(probe, "node2")
        assert network.holders() == ["node2"]
        network["node2"].shell("node", "online", "node1").ok()
        pair.await_answer(probe, "node1")
        wait_until(lambda: network.holders() == ["node1"], DETECTION_LIMIT_S, "node1 alone holds the address")
        assert watch.most_at_once() == 1, watch.changes


def test_a_killed_server_is_restarted(pair):
    host = pair.network["node1"]
    with Probe(pair.network) as probe:
        pair.await_answer(probe, "node1")
    killed = host.pids_of("nginx")
    for pid in killed:
        os.kill(pid, signal.SIGKILL)
    wait_until(lambda: set(killed).isdisjoint(host.pids_of("nginx")), DETECTION_LIMIT_S, "the server has ended")
    with Probe(pair.network) as probe:  # The restart may be too quick for a gap that the first one would notice.
        wait_until(lambda: probe.node in ("node1", "node2"), DETECTION_LIMIT_S, "the client gets answers again")


def test_after_each_partition_exactly_one_node_has_the_address(pair):
    network = pair.network
    with Watch(network) as watch:
        for _ in range(2):
            network.cut()
            wait_until(
                lambda: len(watch.held) == 2, DETECTION_LIMIT_S, "both have the address, as expected without fencing"
            )
            assert "UNSAFE" in network["node2"].shell("status").out
            network.heal()
            wait_until(lambda: len(watch.held) == 1, DETECTION_LIMIT_S, "one of them has released it")
            pair.await_steady()
            stays(lambda: len(network.holders()) == 1, 2.0, "exactly one node has the address")
    for host in network.hosts.values():
        confirmed = host.path("/var/lib/hashell/log").read_text().count("event=fence.done")
        assert confirmed <= CONFIRMATIONS_MAX, f"{host.name} confirmed a loss {confirmed} times"


def test_a_clean_stop_interrupts_the_service_only_briefly(pair):
    network = pair.network
    with Probe(network) as probe, Watch(network) as watch:
        pair.await_answer(probe, "node1")
        at = time.monotonic()
        daemon = pair.daemon_pid("node1")
        os.kill(daemon, signal.SIGTERM)
        pair.await_answer(probe, "node2", since=at)
        wait_until(lambda: not Path(f"/proc/{daemon}").exists(), DETECTION_LIMIT_S, "the daemon ended")
        assert not network["node1"].has(FLOATING)
        assert watch.most_at_once(at) == 1, watch.changes
