"""Orders, running agents and fencing when the DC changes."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Delete, Put
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Agent, AttributeSet, NvPair, Primitive
from hashelld.wire.client import Cleanup, MakeCommit
from hashelld.wire.peer import Envelope, LeaveGranted, Order
from tests.searches import tiered
from tests.sim.configuration import device, primitive, properties
from tests.sim.machines.agents import Running
from tests.sim.machines.disk import Trouble
from tests.sim.scenarios.steps import (
    finish,
    leave,
    mark_commit,
    other,
    pair,
    settled,
    shots,
    shown_by,
    starts,
    status_of,
)
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

SLOW_MS = 5_000
FINISH_MS = 30_000
VM = replace(primitive("vm"), meta=(AttributeSet((NvPair("allow-migrate", "true"),)),))


def slow_start(world: SimWorld, instance: str, span_ms: int = SLOW_MS) -> None:
    """Make an instance start slowly on every node."""
    for host in world.hosts.values():
        host.agents.slow_ms[instance, "start"] = span_ms


def begin_slow_start(world: SimWorld) -> str:
    """Add a resource that starts slowly; return the node on which it is being started."""
    slow_start(world, "slow")
    world.committed(world.dc(), Put(primitive("slow", timeout="60s")))
    world.until(lambda: bool(world.active_on("slow")), 10_000, "the slow start began")
    world.run(100)
    (where,) = world.active_on("slow")
    return where


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_start_in_flight_at_dc_change(seed: int) -> None:
    """The DC dies during a start on another node: that node tells the new DC when it joins, and it is not repeated."""
    world = settled(3, seed=seed)
    where = begin_slow_start(world)
    began = world.timeline.now
    dc = world.dc()
    if dc == where:
        world.host(dc).crash_daemon(restart_after_ms=2_000)
    else:
        world.host(dc).power_cut()
    world.run(SLOW_MS + 1_000)  # Until the start is done; when the old DC is back, load may be balanced again.
    if dc != where:
        assert world.active_on("slow") == [where]
        assert starts(world, "slow", began) == []
    finish(world)


def test_order_unanswered_then_late() -> None:
    """An unanswered order stays pending: it is not given to another node, and is carried out once."""
    world = settled(3)
    dc = world.dc()
    world.network.delayed = (Order,)
    for name in world.names:
        if name != dc:
            world.network.delay_ms[world.host(dc).name, world.host(name).name] = 1_500
    began = world.timeline.now
    world.commit(dc, Put(primitive("late")))
    world.run(15_000)
    assert len(starts(world, "late", began)) <= 1
    world.network.delay_ms.clear()
    finish(world)
    assert len(starts(world, "late", began)) >= 1


def test_order_after_reconnect_new_incarnation() -> None:
    """The request to join and the orders that were meant for a daemon reach its next incarnation, which refuses them.

    They arrive when it is about as old as the other one was, so that the heartbeats which they name seem recent.
    """
    world = settled(3)
    dc, target = map(NodeId, pair(world))
    sent: list[tuple[int, Envelope]] = []

    def is_start(envelope: Envelope) -> bool:
        return isinstance(envelope.body, Order) and envelope.body.action.label.startswith("one_start")

    def hold_the_start(envelope: Envelope) -> list[Envelope]:
        if envelope.receiver == target:
            sent.append((world.timeline.now - began, envelope))
        return [] if is_start(envelope) else [envelope]

    began = world.timeline.now
    world.host(target).crash_daemon(restart_after_ms=0)
    world.network.tongues[dc] = hold_the_start
    there = Location(id=ConstraintId("there"), resource=ResourceId("one"), node=target, score="INFINITY")
    world.commit(dc, Put(primitive("one")), Put(there))
    world.until(lambda: any(is_start(envelope) for _, envelope in sent), 2_000, "the start is ordered")

    world.host(target).crash_daemon(restart_after_ms=0)
    world.network.tongues[dc] = lambda envelope: [] if envelope.receiver == target else [envelope]
    restarted = world.timeline.now
    for age_ms, envelope in sent:
        world.timeline.run_until(restarted + age_ms + 200)
        world.network.travel(envelope)
    world.run(300)
    assert starts(world, "one", began) == []

    world.network.tongues.clear()
    finish(world)
    assert starts(world, "one", began) == [target]


def test_dc_reelected_own_queue() -> None:
    """A DC that is deposed and elected again does not carry out its old orders to itself."""
    world = settled(3)
    dc = world.dc()
    slow_start(world, "queued", 3_000)
    world.committed(dc, Put(primitive("queued", timeout="60s")))
    world.run(50)
    world.isolate(dc)
    world.run(700)
    world.heal()
    world.run(12_000)
    finish(world)


@pytest.mark.parametrize("seed", [1, 2, 3, 4])
def test_daemon_killed_agent_survives(seed: int) -> None:
    """kill -9 during a start: the restarted daemon ends the agent, joins, and probes before anything is started."""
    world = settled(3, seed=seed)
    where = begin_slow_start(world)
    world.host(where).crash_daemon(restart_after_ms=400)
    world.run(SLOW_MS + 5_000)
    finish(world)


def test_never_reported_start_on_lost_node() -> None:
    """The old DC's last order went to a node that is lost with it: nothing starts elsewhere before that node is off."""
    world = settled(5)
    slow_start(world, "hidden", 1_000)
    dc = world.dc()
    asked = world.commit(dc, Put(primitive("hidden", timeout="60s")))
    world.until(lambda: bool(world.active_on("hidden")), 10_000, "the start began")
    assert asked.answer is not None
    (where,) = world.active_on("hidden")
    lost = {dc, where}
    began = world.timeline.now
    world.partition(lost, set(world.names) - lost)
    world.run(15_000)
    assert lost <= {target for _, target in shots(world, began)}
    finish(world)


def test_fence_delay_target_returns() -> None:
    """The node is heard again before the fencing delay is over: no device is called."""
    world = settled(3)
    dc, target = pair(world)
    known = device(world.names)
    params = AttributeSet((*known.params[0].pairs, NvPair("pcmk_delay_base", "8s")))
    world.committed(dc, Put(type(known)(id=known.id, agent=known.agent, params=(params,))))
    world.run(3_000)
    began = world.timeline.now
    world.isolate(target)
    world.run(3_000)
    world.heal()
    world.run(12_000)
    assert shots(world, began) == []
    finish(world)


def test_deposed_dc_fence_retry() -> None:
    """The device of a DC fails, and the DC loses quorum: it does not try again."""
    world = settled(3)
    dc, target = pair(world)
    world.host(dc).agents.broken |= {("*", "off"), ("*", "reboot"), (target, "off"), (target, "reboot")}
    world.host(target).power_cut()
    world.until(lambda: (dc, target) in shots(world), 10_000, "the first try")
    world.isolate(dc)
    world.run(1_000)
    began = world.timeline.now
    world.run(10_000)
    assert dc not in {by for by, _ in shots(world, began)}
    finish(world)


def test_new_dc_status_rebuild_under_load() -> None:
    """A new DC learns what runs when the nodes join it: it does not start, stop or move anything without need."""
    world = settled(3)
    dc = world.dc()
    names = ("alpha", "beta", "gamma", "service", "disk")
    before = {name: world.active_on(name) for name in names}
    began = world.timeline.now
    for number in range(20):
        mark_commit(world, other(world, dc), f"mark{number}")
        world.run(20)
    world.host(dc).crash_daemon(restart_after_ms=300)
    world.run(15_000)
    finish(world)
    assert {name: world.active_on(name) for name in names} == before
    assert all(starts(world, name, began) == [] for name in names)
    assert shots(world, began) == []


def test_maintenance_over_dc_change() -> None:
    """In maintenance-mode no resource is touched, whichever node is DC."""
    world = settled(3)
    dc = world.dc()
    names = ("alpha", "beta", "gamma", "service", "disk")
    world.committed(dc, properties(stonith_enabled="true", maintenance_mode="true"))
    world.run(2_000)
    before = {name: world.active_on(name) for name in names}
    began = world.timeline.now
    world.host(dc).crash_daemon(restart_after_ms=8_000)
    world.run(5_000)
    for host in world.hosts.values():
        host.agents.running.pop("alpha", None)
    world.run(15_000)
    assert shots(world, began) == []
    assert all(starts(world, name, began) == [] for name in names)
    assert {name: world.active_on(name) for name in names if name != "alpha"} == {
        name: places for name, places in before.items() if name != "alpha"
    }
    world.committed(world.dc(), properties(stonith_enabled="true"))
    finish(world)
    assert status_of(world, world.dc()).blocked == ()


def test_an_unsupported_remote_node_does_not_hold_up_other_resources() -> None:
    """No daemon is asked to connect to it, and the other resources start."""
    world = settled(3)
    agent = Agent("ocf", "pacemaker", "remote")
    edits = Put(Primitive(id=ResourceId("far"), agent=agent)), Put(primitive("later"))
    world.answer(world.dc(), MakeCommit(id="forced", base=shown_by(world, world.dc()).version, edits=edits, force=True))
    world.until(lambda: bool(world.active_on("later")), 10_000, "another resource is started")
    world.committed(world.dc(), Delete("far"))
    finish(world)


def test_a_leave_that_is_granted_only_in_the_log_counts() -> None:
    """The DC's message is lost, but the leaving node finds its departure in the log."""
    world = settled(3)
    dc, leaver = pair(world)
    world.network.delayed = (LeaveGranted,)
    world.network.delay_ms[world.host(dc).name, world.host(leaver).name] = 120_000
    world.host(leaver).is_wanted = False
    leave(world, leaver, 15_000)
    finish(world)


@pytest.mark.parametrize("slow", ["service", "disk"])
def test_a_resource_that_is_being_probed_stops_before_those_that_it_needs(slow: str) -> None:
    """A restarted daemon loses quorum while a probe hangs: the probe may still find the resource running."""
    world = settled(3)
    (where,) = world.active_on("disk")
    world.host(where).agents.slow_ms[slow, "monitor"] = 8_000
    world.host(where).crash_daemon(300)
    world.run(2_000)
    world.isolate(where)
    world.until(lambda: not world.host(where).agents.active(), 30_000, f"{where} stops everything")
    finish(world)


def test_a_paused_node_with_a_broken_store_still_stops_its_resources() -> None:
    """A stop waits for a slow start when the daemon is paused: the stop is dropped, and ordered again."""
    world = settled(3)
    where = begin_slow_start(world)
    for host in world.hosts.values():
        host.agents.broken |= {(where, "off"), (where, "reboot")}
    world.checkers.excused.add(world.host(where).name)
    world.host(where).disk.trouble = Trouble.SYNC_FAILS
    mark_commit(world, world.dc(), "mark-broken")
    world.run(500)
    world.host(where).pause()
    world.run(900)
    world.host(where).resume()
    world.until(lambda: not world.host(where).agents.active(), 30_000, f"{where} stops everything")
    finish(world)


@pytest.mark.parametrize("seed", [1, 4, 5])
def test_services_keep_running_when_all_daemons_restart(seed: int) -> None:
    """A node probes its services before it hears that the new DC has quorum: that does not count as losing quorum."""
    world = settled(3, seed=seed, stonith=False)
    began = world.timeline.now
    for host in world.hosts.values():
        host.crash_daemon(restart_after_ms=200)
    world.run(12_000)
    assert world.dc()
    assert [start for start in world.checkers.starts if start[0] > began] == []


def preferred(node: str) -> Put:
    return Put(Location(id=ConstraintId("there"), resource=ResourceId("vm"), score="1000", node=NodeId(node)))


def send(world: SimWorld, source: str, target: str, span_ms: int = 2_000) -> None:
    """Begin a slow live migration."""
    agents = world.host(source).agents
    world.committed(world.dc(), Put(VM), preferred(source))
    world.until(lambda: agents.running.get("vm") is Running.YES, FINISH_MS, "vm runs")
    world.run(2_000)
    agents.slow_ms["vm", "migrate_to"] = span_ms
    world.committed(world.dc(), preferred(target))
    world.until(lambda: any(p.operation == "migrate_to" for p in agents.processes), FINISH_MS, "vm is being sent")


def send_with_slow_fencing(world: SimWorld, fencing_ms: int, *, is_dc: bool) -> tuple[str, str, str]:
    """Begin a migration from the DC, or to it; returns the source, the target and the third node."""
    dc, member = pair(world)
    third = other(world, dc, member)
    source, target = (dc, member) if is_dc else (member, dc)
    for name in world.names:
        world.host(name).agents.slow_ms[source, "reboot"] = fencing_ms
    send(world, source, target)
    return source, target, third


def test_a_node_without_a_dc_ends_after_it_has_sent_a_resource() -> None:
    world = settled(3, stonith=False)
    dc, member = pair(world)
    world.host(dc).agents.slow_ms["vm", "migrate_from"] = 5_000
    send(world, member, dc)
    world.until(lambda: world.host(dc).agents.is_active("vm"), FINISH_MS, "vm has been sent")
    world.isolate(member)
    leave(world, member)


@pytest.mark.parametrize("is_dc", [True, False])
def test_the_copy_on_the_target_is_found(*, is_dc: bool) -> None:
    """A node is lost while it sends a resource to another one, and the cluster then prefers a third one."""
    world = settled(3)
    source, _, third = send_with_slow_fencing(world, 4_000, is_dc=is_dc)
    world.committed(world.dc(), preferred(third))
    world.run(500)
    world.isolate(source)
    most = 0

    def is_settled() -> bool:
        nonlocal most
        active = [name for name in world.names if world.host(name).agents.is_active("vm")]
        most = max(most, len(active))
        return active == [third]

    world.until(is_settled, 2 * FINISH_MS, "vm runs on the third node")
    assert most == 1
    finish(world)


@pytest.mark.parametrize("seed", tiered([1, 2, 3]))
@pytest.mark.parametrize("is_dc", [True, False])
@pytest.mark.parametrize("nodes", [2, 3])
def test_the_copy_is_found_when_the_daemon_that_sent_it_restarts(nodes: int, seed: int, *, is_dc: bool) -> None:
    """The agent ends while no daemon runs, and the cluster prefers the source again by then."""
    world = settled(nodes, seed=seed)
    dc, member = pair(world)
    source, target = (dc, member) if is_dc else (member, dc)
    send(world, source, target)
    world.committed(dc, preferred(source))
    world.run(1_500)
    world.host(source).crash_daemon(restart_after_ms=600)
    world.until(lambda: world.active_on("vm") == [target], FINISH_MS, "vm has arrived")
    finish(world, tidy=False)
    assert world.active_on("vm") == [source]


@pytest.mark.parametrize("is_dc", [True, False])
def test_the_copy_is_found_after_a_cleanup_on_the_source(*, is_dc: bool) -> None:
    """Maintenance begins during a migration, so the target does not take the resource over."""
    world = settled(3)
    dc, member = pair(world)
    source, target = (dc, member) if is_dc else (member, dc)
    send(world, source, target)
    world.committed(dc, preferred(source), properties(maintenance_mode="true"))
    world.run(3_000)
    world.answer(dc, Cleanup(resource=VM.id, node=NodeId(source)))
    world.run(1_000)
    assert world.active_on("vm") == [target]
    world.committed(dc, properties(maintenance_mode="false"))
    finish(world, tidy=False)
    assert world.active_on("vm") == [source]


@pytest.mark.parametrize("is_dc", [True, False])
def test_a_migration_that_no_other_node_heard_of(*, is_dc: bool) -> None:
    """The source is cut off as the migration begins, and the cluster then prefers a third node."""
    world = settled(3)
    source, target, third = send_with_slow_fencing(world, 8_000, is_dc=is_dc)
    world.isolate(source)
    world.run(5_000)
    assert world.active_on("vm") == [target]
    world.committed(third, preferred(third))
    world.until(lambda: third in world.active_on("vm"), FINISH_MS, "vm runs on the third node")
    assert world.active_on("vm") == [third]
    finish(world)


@pytest.mark.parametrize("is_dc", [True, False])
def test_all_daemons_restart_during_a_migration(*, is_dc: bool) -> None:
    """The target is probed before the resource arrives, and the source after it has left."""
    world = settled(3)
    dc, member = pair(world)
    source, target = (dc, member) if is_dc else (member, dc)
    send(world, source, target, SLOW_MS)
    world.committed(dc, preferred(source))
    for name in world.names:
        world.host(name).crash_daemon(restart_after_ms=SLOW_MS + 100 if name == source else 100)
    world.until(lambda: world.active_on("vm") == [target], FINISH_MS, "vm has arrived")
    finish(world, tidy=False)
    assert world.active_on("vm") == [source]
