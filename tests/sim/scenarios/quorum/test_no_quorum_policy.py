"""What nodes without quorum do with their resources."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Put
from hashelld.core.events import Terminate
from hashelld.model.ids import ResourceId
from hashelld.model.resource import AttributeSet, NvPair, Primitive
from tests.sim.configuration import MARK_AGENT, properties
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on
from tests.sim.scenarios.steps import finish, leave, settled, shots, starts, switch_off_all_but
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def cut_in_halves(policy: str, broken: tuple[str, ...] = ()) -> SimWorld:
    """Split four nodes in halves, with a promoted instance on the DC, and wait until both have applied the policy."""
    world = settled(4)
    add_database(world)
    dc = world.dc()
    promote(world, dc, 10)
    world.committed(dc, properties(stonith_enabled="true", no_quorum_policy=policy))
    world.run(2_000)
    for operation in broken:
        world.host(dc).agents.broken.add(("db", operation))
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(20_000)
    assert world.dcs() == []
    assert promoted_on(world) == []
    assert all(world.active_on(name) == [] for name in ("alpha", "beta", "gamma", "disk", "service"))
    return world


def test_policy_demote() -> None:
    """Promotable clones keep running unpromoted and the rest stops; after healing, one instance is promoted again."""
    world = cut_in_halves("demote")
    assert world.active_on("db") == list(world.names)
    began = world.timeline.now
    world.run(10_000)
    assert starts(world, "db", began) == []
    assert shots(world, began) == []
    world.heal()
    world.until(lambda: len(promoted_on(world)) == 1, 20_000, "promoted again")
    world.until(lambda: len(world.active_on("alpha")) == 1, 20_000, "started again")


def test_policy_demote_stops_an_instance_that_cannot_be_demoted() -> None:
    """A failed demotion does not leave it promoted."""
    world = cut_in_halves("demote", ("demote",))
    places = world.active_on("db")
    assert len(places) == 3


@pytest.mark.parametrize("policy", ["stop", "suicide", "fence"])
def test_policies_that_fence_stop_resources_without_a_watchdog(policy: str) -> None:
    """Without a watchdog the nodes cannot reset themselves, and without a DC no node fences: they stop everything."""
    world = cut_in_halves(policy)
    assert world.active_on("db") == []
    assert shots(world) == []


def test_a_node_without_quorum_becomes_idle() -> None:
    """When there is nothing left to stop or to probe, the event loop sleeps until something happens."""
    world = settled(4)
    world.partition(["n1", "n2"], ["n3", "n4"])
    world.run(20_000)
    host = world.host("n1")
    turns = []
    for _ in range(20):
        deadline = world.daemon("n1").node.deadline()
        assert deadline is not None
        turns.append(deadline - host.local_now)
        world.run(7)
    assert max(turns) > 20
    assert min(turns) >= 0


def restarted_alone(policy: str) -> tuple[SimWorld, str]:
    """A node with a group and a promoted instance, whose daemon has just restarted. The other nodes are off."""
    world = settled(3)
    add_database(world)
    (home,) = world.active_on("service")
    promote(world, home, 10)
    world.committed(home, properties(stonith_enabled="true", no_quorum_policy=policy))
    world.run(2_000)
    assert (world.active_on("service"), promoted_on(world)) == ([home], [home])
    world.host(home).crash_daemon(restart_after_ms=100)
    switch_off_all_but(world, home)
    world.run(1_000)
    return world, home


def changes_on(world: SimWorld, node: str) -> list[tuple[str, str]]:
    """The stops and demotions that the daemon of a node has done, in their order."""
    done = world.daemon(node).node.machines.lrm.status().operations
    return [(result.resource, result.operation) for result in done if result.operation in ("stop", "demote")]


@pytest.mark.parametrize(("policy", "left"), [("stop", []), ("demote", ["db"])])
def test_a_restarted_daemon_without_quorum_stops_what_it_finds(policy: str, left: list[str]) -> None:
    """First it gives the other nodes the time that they need to start."""
    world, home = restarted_alone(policy)
    world.run(11_000)
    assert world.active_on("service") == [home]
    world.run(4_000)
    assert world.host(home).agents.active() == left
    done = changes_on(world, home)
    assert done.index(("service", "stop")) < done.index(("disk", "stop"))
    assert next(operation for name, operation in done if name == "db") == "demote"
    finish(world)


@pytest.mark.parametrize("policy", ["freeze", "ignore"])
def test_a_restarted_daemon_without_quorum_keeps_resources_if_the_policy_says_so(policy: str) -> None:
    world, home = restarted_alone(policy)
    world.run(30_000)
    assert (world.active_on("service"), promoted_on(world)) == ([home], [home])


def test_a_restarted_daemon_that_is_told_to_end_stops_what_it_finds() -> None:
    world, home = restarted_alone("freeze")
    world.host(home).is_wanted = False
    leave(world, home, 5_000)
    assert world.host(home).agents.active() == []


def test_a_slow_probe_delays_only_the_stops_that_depend_on_it() -> None:
    world, home = restarted_alone("stop")
    world.host(home).agents.slow_ms["service", "monitor"] = 9_000
    world.run(19_000)
    assert world.host(home).agents.active() == ["disk", "service"]
    world.run(4_000)
    assert world.host(home).agents.active() == []


def test_quorum_is_lost_between_two_probes() -> None:
    """The DC orders one action at a time, and is gone after `disk` was probed. Checker S10 judges the order."""
    world = settled(3)
    (home,) = world.active_on("service")
    world.committed(home, properties(stonith_enabled="true", batch_limit="1"))
    world.host(home).agents.slow_ms["disk", "monitor"] = 150
    world.host(home).crash_daemon(restart_after_ms=100)
    world.run(150)
    lrm = world.daemon(home).node.machines.lrm
    world.until(lambda: any(a.resource == "disk" for a in lrm.in_flight()), 10_000, "disk is probed")
    switch_off_all_but(world, home)
    world.run(200)
    assert "disk" in lrm.active()
    assert "service" not in lrm.active()
    world.run(5_000)
    assert world.host(home).agents.active() == []


def test_a_daemon_without_a_dc_logs_why_it_does_not_end() -> None:
    world = settled(3)
    (home,) = world.active_on("alpha")
    meta = (AttributeSet((NvPair("is-managed", "false"),)),)
    world.committed(home, Put(Primitive(id=ResourceId("alpha"), agent=MARK_AGENT, meta=meta)))
    world.run(1_000)
    switch_off_all_but(world, home)
    world.daemon(home).take(Terminate())
    world.run(4_000)
    assert world.host(home).agents.active() == ["alpha"]
    assert f"{home}: cannot leave: still running: alpha." in world.timeline.tail(2_000)


def test_a_failed_stop_does_not_delay_unrelated_stops() -> None:
    world = settled(3)
    (home,) = world.active_on("service")
    agents = world.host(home).agents
    agents.broken.add(("alpha", "stop"))
    agents.slow_ms["service", "stop"] = 800
    assert agents.active() == ["alpha", "disk", "service"]
    switch_off_all_but(world, home)
    world.run(3_000)
    assert agents.active() == ["alpha"]
