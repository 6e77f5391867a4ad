"""Fencing with real baseboard controllers: a silent node is switched off before its resources start elsewhere."""

from __future__ import annotations

import json
import os
import signal
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.fenced import FENCING_LIMIT_S, SERVICE, THREE, Fenced
from tests.labs.hosts.netns import Network
from tests.labs.loopback import PATIENT, TIMERS, Ran
from tests.labs.waiting import stays, wait_until
from tests.labs.worlds import USUAL, WIDE, World


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "nginx", "heartbeat:IPaddr2", "fence_ipmilan", "ipmitool", "ipmi_sim"),
]

START_LIMIT_S = 60.0


@contextmanager
def running(
    folder: Path,
    names: tuple[str, ...],
    supplies: int = 1,
    quorum: str = "",
    timers: Mapping[str, str] = TIMERS,
    world: World = USUAL,
) -> Iterator[Fenced]:
    with Network(folder / "net", names, world) as network, Bmcs(network, folder / "power", supplies) as bmcs:
        made = Fenced(network, bmcs)
        made.found(quorum, timers)
        yield made


@pytest.mark.gate
def test_a_frozen_daemon_is_fenced_and_its_service_taken_over(tmp_path):
    """The host keeps running the service, and only its controller can stop that. After a reboot it joins again."""
    with running(tmp_path, THREE, world=WIDE) as cluster:
        network = cluster.network
        cluster.start(WIDE.moved(SERVICE) + cluster.bmcs.devices(power_wait="0") + "property stonith-action=reboot\n")
        with Probe(network) as probe, Watch(network) as watch:
            cluster.await_answer(probe, "node1")
            at = time.monotonic()
            host = network["node1"].pid
            cluster.freeze("node1")
            wait_until(lambda: network["node1"].pid != host, FENCING_LIMIT_S, "node1 lost its power")
            network["node1"].kill()
            cluster.await_answer(probe, "node2", since=at)
            assert watch.most_at_once(at) == 1, watch.changes
            wait_until(lambda: probe.outage(at) > 0, FENCING_LIMIT_S, "the outage is measured")
            print(f"outage {probe.outage(at):.2f} s")
            wait_until(lambda: cluster.bmcs.of["node1"][0].is_on, FENCING_LIMIT_S, "node1 is switched on again")
            cluster.return_of("node1")
            cluster.await_steady()
            assert watch.most_at_once(at) == 1, watch.changes
        assert cluster.fencings("node3") == [("node1", "done", "fence-node1-1")]
        assert all(cluster.bmcs.of[name][0].is_on for name in THREE)


def test_a_fencing_drill_reports_its_steps(tmp_path):
    with running(tmp_path, THREE) as cluster:
        network = cluster.network
        cluster.start(SERVICE + cluster.bmcs.devices(power_wait="0") + "property stonith-action=reboot\n")
        wait_until(cluster.is_steady, START_LIMIT_S, "node1 serves", 0.1)
        words = ("--json", "--yes", "cluster", "crash-test", "fence", "node1", "--within", "40s")
        ran: list[Ran] = []
        host = network["node1"].pid
        thread = threading.Thread(target=lambda: ran.append(network["node3"].shell(*words)))
        thread.start()
        try:
            wait_until(lambda: network["node1"].pid != host or ran, FENCING_LIMIT_S, "node1 lost its power")
            network["node1"].kill()
            wait_until(lambda: cluster.place("node3", "httpd") == ["node2"], FENCING_LIMIT_S, "node2 serves")
            wait_until(lambda: cluster.is_off("node1", "node3"), FENCING_LIMIT_S, "node1 is known to be off", 0.2)
            cluster.return_of("node1")
        finally:
            thread.join()
        data = json.loads(ran[0].out)["data"]
        assert (ran[0].code, data["passed"], data["wrong"]) == (0, True, []), ran[0]
        report = [step["text"] for step in data["steps"]]
        assert report[0].startswith("fence-node1-1 says that node1 is off (reboot, called by node")
        assert "httpd ran on node1; it is now active on node2" in report


def test_a_daemon_that_is_restarted_at_once_is_not_fenced(tmp_path):
    """Its host reports the closed port, so the others wait for the daemon for a while."""
    with running(tmp_path, THREE, timers={**TIMERS, **PATIENT}) as cluster:
        network = cluster.network
        cluster.start(SERVICE + cluster.bmcs.devices(power_wait="0"))
        with Watch(network) as watch:
            os.kill(cluster.daemon_pid("node1"), signal.SIGKILL)
            wait_until(
                lambda: cluster.online(network["node2"]) == {"node2", "node3"},
                FENCING_LIMIT_S,
                "node1 is reported missing",
            )
            network["node1"].start_daemon()
            cluster.await_steady()
            assert watch.changes == []
        assert cluster.fencings("node2") == []
        assert all(cluster.bmcs.of[name][0].is_on for name in THREE)


def test_a_host_with_two_supplies_is_restarted_by_both(tmp_path):
    """Both supplies must be off before one is switched on. Otherwise the host would keep running."""
    with running(tmp_path, THREE, supplies=2) as cluster:
        network, supplies = cluster.network, cluster.bmcs.of["node1"]
        levels = "fencing_topology node1: fence-node1-1,fence-node1-2\n"
        cluster.start(SERVICE + cluster.bmcs.devices(power_wait="0") + levels)
        with Watch(network) as watch:
            at = time.monotonic()
            host = network["node1"].pid
            cluster.freeze("node1")
            wait_until(lambda: network["node1"].pid != host, FENCING_LIMIT_S, "node1 lost its power")
            network["node1"].kill()
            wait_until(lambda: network.holders() == ["node2"], FENCING_LIMIT_S, "node2 serves")
            assert watch.most_at_once(at) == 1, watch.changes
            wait_until(lambda: all(bmc.is_on for bmc in supplies), FENCING_LIMIT_S, "both supplies are on again")
        done = [("node1", "done", "fence-node1-1,fence-node1-2")]
        wait_until(lambda: cluster.fencings("node2") == done, FENCING_LIMIT_S, "node2 reports it", 0.2)


def test_if_the_controller_is_silent_takeover_waits_for_a_confirmation(tmp_path):
    """The host may still run the service. Without its controller, only the administrator can confirm that it is off."""
    with running(tmp_path, THREE) as cluster:
        network = cluster.network
        devices = cluster.bmcs.devices(power_wait="0", power_timeout="2", pcmk_off_timeout="4s", pcmk_off_retries="1")
        cluster.start(SERVICE + devices + "property stonith-action=off\n")
        cluster.bmcs.of["node1"][0].end()
        network["node1"].cut_power()
        wait_until(lambda: len(cluster.fencings("node2")) == 1, FENCING_LIMIT_S, "the first fencing failed", 0.2)
        assert cluster.fencings("node2")[0][:2] == ("node1", "failed")
        assert "fencing of node1 failed" in network["node2"].shell("status").out
        assert network.holders() == []
        seen = network["node2"].shell("node", "fence", "node1", "--confirm")
        assert seen.code == 1, "nothing is confirmed without --yes"
        stays(lambda: not network.holders(), 1.0, "nothing was taken over")
        network["node2"].shell("--yes", "node", "fence", "node1", "--confirm").ok()
        wait_until(lambda: network.holders() == ["node2"], FENCING_LIMIT_S, "node2 serves")


@pytest.mark.parametrize("delay", [{}, {"pcmk_delay_base": "node1:4s;node2:0s"}], ids=["default", "written"])
def test_if_two_nodes_lose_each_other_the_preferred_one_survives(tmp_path, delay):
    """Both try to fence each other. A fencing delay lets one win, and the service never runs twice."""
    with running(tmp_path, ("node1", "node2"), quorum="two_node = true") as cluster:
        network = cluster.network
        devices = cluster.bmcs.devices(power_wait="0", **delay)
        cluster.start(SERVICE + devices + "property stonith-action=off\n")
        with Probe(network) as probe, Watch(network) as watch:
            cluster.await_answer(probe, "node1")
            at = network.cut()
            cluster.await_dead("node2")
            stays(lambda: network.holders() == ["node1"], 5.0, "node1 keeps running the service")
            assert cluster.bmcs.of["node1"][0].is_on
            assert "fence.called" not in network["node2"].path("/var/lib/hashell/log").read_text()
            assert watch.most_at_once(at) == 1, watch.changes
            assert probe.outage(at) < 1.0


@pytest.mark.release
def test_a_node_that_is_lost_with_its_controller_is_fenced_by_its_watchdog(tmp_path):
    """The controller answers no packet any more. All timeouts of fencing have their defaults."""
    with running(tmp_path, THREE, quorum='[watchdog]\nmode = "supervisor"', timers={"timers": "standard"}) as cluster:
        service = SERVICE.replace("stonith-timeout=30s", "stonith-watchdog-timeout=-1")
        cluster.start(service + cluster.bmcs.devices())
        with Probe(cluster.network) as probe, Watch(cluster.network) as watch:
            cluster.await_answer(probe, "node1")
            at = time.monotonic()
            os.kill(cluster.bmcs.of["node1"][0].pid, signal.SIGSTOP)
            cluster.network["node1"].cut_power()
            wait_until(lambda: ("node1", "done", "watchdog") in cluster.fencings("node2"), 150, "node1 is off", 3)
            wait_until(lambda: probe.outage(at) > 0, FENCING_LIMIT_S, "the service is back")
            print(f"outage {probe.outage(at):.2f} s")
            assert watch.most_at_once(at) == 1, watch.changes
        assert cluster.fencings("node3")[-2:] == [("node1", "failed", "fence-node1-1"), ("node1", "done", "watchdog")]
