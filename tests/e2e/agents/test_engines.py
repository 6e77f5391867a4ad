"""Fencing devices without host lists, on real daemons: two container engines, each with some of the nodes."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

from tests.labs.hosts.engine import Engine
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("fence_docker", "openssl")]

LIMIT_S = 30.0


class Site:
    """Three nodes on two engines, and `tick` on node3. Each test leaves it so."""

    def __init__(self, cluster: LoopbackCluster, east: Engine, west: Engine) -> None:
        self.cluster = cluster
        self.east = east
        self.west = west

    def configure(self) -> None:
        lines = ["configure", "property stonith-enabled=true stonith-max-attempts=3"]
        for name, engine in (("east", self.east), ("west", self.west)):
            to = f"ip={engine.address} ipport={engine.port} ssl_insecure=1 power_timeout=5"
            lines.append(f"primitive {name} stonith:fence_docker params {to}")
        lines += [f"primitive tick ocf:hashell:Tick params file={self.cluster.folder / 'ticks'}"]
        self.cluster["node1"].shell(
            "-f", "-", text="\n".join([*lines, "location l tick 100: node3", "commit", ""])
        ).ok()

    def settle(self) -> None:
        """Wait until everything runs where it belongs and no device works, and forget what the engines were told."""
        self.cluster.await_online("node1", "node2", "node3")
        self.cluster.await_place("tick", "node3")
        wait_until(lambda: self.status().get("fencing") == [], LIMIT_S, "no device works")
        for engine in (self.east, self.west):
            engine.calls.clear()

    def calls(self) -> list[str]:
        return self.east.calls + self.west.calls

    def status(self) -> dict[str, object]:
        found: dict[str, object] = self.cluster["node3"].status().get("status", {})
        return found

    def dc(self) -> str:
        found = self.status()["dc"]
        assert isinstance(found, str)
        return found


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    folder = tmp_path_factory.mktemp("engines")
    cluster = LoopbackCluster(folder)
    with ExitStack() as stack:
        east, west = (
            stack.enter_context(
                Engine(folder, cluster.addresses[names[0]], {name: cluster.daemons[name] for name in names})
            )
            for names in (("node1", "node2"), ("node3",))
        )
        stack.enter_context(cluster).start()
        found = Site(cluster, east, west)
        found.configure()
        yield found


@pytest.fixture
def site(made: Site) -> Site:
    made.settle()
    return made


def test_a_lost_node_is_fenced_by_the_device_that_knows_it(site: Site):
    site.cluster["node3"].end(signal.SIGKILL)
    wait_until(lambda: site.west.calls == ["kill node3", "start node3"], LIMIT_S, "node3 is restarted")
    assert site.east.calls == []


def test_a_dc_that_is_fenced_by_hand_is_fenced_once(site: Site):
    dc = site.dc()
    seer = next(name for name in site.cluster.daemons if name != dc)
    site.cluster[seer].shell("node", "fence", dc, "--wait", "--yes").ok()
    site.cluster.await_online("node1", "node2", "node3", seen_by=seer)
    assert site.calls() == [f"kill {dc}", f"start {dc}"]


def test_a_device_that_fails_is_named_and_called_again(site: Site):
    site.west.is_broken = True
    ran = site.cluster["node1"].shell("node", "fence", "node3", "--wait", "--yes")
    site.west.is_broken = False
    reason = "error: node3 is not fenced: west: Failed: Timed out waiting to power OFF; the device answers, but "
    assert (ran.code, ran.err[: len(reason)]) == (1, reason)
    assert ran.err.endswith("or it needs a longer power_timeout\nThe cluster tries again.\n")
    wait_until(lambda: "start node3" in site.west.calls, LIMIT_S, "node3 is restarted")


def test_a_device_is_called_by_hand(site: Site):
    shell = site.cluster["node1"].shell
    assert shell("node", "power", "node3", "status").ok().out.split()[-3:] == ["west", "node3", "on"]
    assert shell("node", "power", "node2", "status", "west").code == 1
    shell("node", "power", "node3", "monitor").ok()
    assert site.calls() == []


def test_a_node_that_a_device_only_calls_off_leaves_and_the_fault_is_shown(site: Site):
    site.west.is_lying = True
    site.cluster["node1"].shell("node", "fence", "node3", "--yes").ok()
    wait_until(lambda: not site.cluster["node3"].is_running(), LIMIT_S, "node3 has left", 0.1)
    site.west.is_lying = False
    assert "west says node3 is off, but it is alive" in site.cluster["node1"].shell("status").ok().out
    assert site.west.calls.count("kill node3") <= 3
    site.cluster["node3"].end(signal.SIGTERM)
    site.cluster["node3"].start()
