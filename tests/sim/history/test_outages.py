"""Every interruption of a service is recorded once, with its true times and cause, whichever node is DC meanwhile."""

from __future__ import annotations

import pytest

from hashell.run import run_line
from hashell.session.session import Session
from hashelld.cib.edit import Put
from hashelld.core.events import Terminate
from hashelld.model.ids import NodeId
from hashelld.model.incident import DOUBLE, FAILURE, LOST, OUTAGE
from hashelld.wire.client import Acknowledge, Done, Refused, SetAttribute
from hashelld.wire.peer import Join
from tests.build import configuration
from tests.searches import tiered
from tests.sim.checks.interruptions import SERVICES, SLACK_MS, Interruptions
from tests.sim.checks.witness import SimClient
from tests.sim.faults.settings import Faults
from tests.sim.scenarios.record_steps import crash, home, told, told_by_all
from tests.sim.scenarios.steps import finish, leave, mark_commit, other, pair, resource_of, settled, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

SOON_MS = 8_000
LOSSY = Faults(loss=0.02, message_loss=0.03, duplicate=0.02, latency_max_ms=30)


def say(world: SimWorld, line: str) -> None:
    run_line(Session(SimClient(world, NodeId(world.dc()))), line)
    world.run(SOON_MS)


def stop_cleanly(world: SimWorld, node: str) -> None:
    """The node leaves and comes back; the record has every move that follows, as a planned one."""
    truth, before = Interruptions(world), told_by_all(world, OUTAGE)
    leave(world, node)
    world.run(SOON_MS)
    world.host(node).start_daemon()
    world.run(3 * SOON_MS)
    recorded = told_by_all(world, OUTAGE)
    assert recorded[: len(before)] == before
    truth.check(recorded[len(before) :])
    lost_ms = min((one.at_ms for one in told_by_all(world, LOST)), default=None)
    assert lost_ms is None or world.faults.message_loss
    assert all(one.is_planned for one in recorded if lost_ms is None or one.ended_ms < lost_ms), recorded
    assert told_by_all(world, DOUBLE) == []


@pytest.mark.parametrize("stonith", [True, False])
def test_every_move_is_recorded_when_a_node_of_two_stops_cleanly(stonith: bool) -> None:
    world = settled(2, stonith=stonith)
    for node in pair(world):
        stop_cleanly(world, node)
    services = {one.resource: one.service for one in told_by_all(world, OUTAGE)}
    assert services == {"alpha": "", "beta": "", "gamma": "", "disk": "stack", "service": "stack"}


@pytest.mark.parametrize("seed", tiered(range(24)))
def test_every_move_is_recorded_whichever_node_stops_cleanly(seed: int) -> None:
    world = settled(2 + seed % 3 // 2, seed=seed, stonith=seed % 2 == 0, faults=LOSSY if seed % 4 > 1 else Faults())
    stop_cleanly(world, home(world, "disk"))
    stop_cleanly(world, world.dc())


@pytest.mark.parametrize(("nodes", "stop_ms"), [(3, 10), (3, 300), (4, 10)])
def test_every_move_is_recorded_once_when_the_dc_hands_over_late(nodes: int, stop_ms: int) -> None:
    """The next DC ends the outages that this one has begun. Meanwhile a node is slow to join."""
    world = settled(nodes)
    dc, late = pair(world)
    leave(world, late)
    world.run(2_000)
    truth, before = Interruptions(world), told(world, dc, OUTAGE)
    world.network.tongues[NodeId(late)] = lambda envelope: [] if isinstance(envelope.body, Join) else [envelope]
    world.host(late).start_daemon()
    world.run(1_000)
    world.host(dc).agents.slow_ms["*", "stop"] = stop_ms
    mark_commit(world, dc, "last")  # No other node has this entry yet, so the DC cannot hand over at once.
    leave(world, dc)
    del world.network.tongues[NodeId(late)]
    world.run(SOON_MS)
    world.host(dc).start_daemon()
    world.run(2 * SOON_MS)
    truth.check(told_by_all(world, OUTAGE)[len(before) :])


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_dc_that_has_no_successor_tells_the_members_which_outages_it_stores(nodes: int) -> None:
    """They are leaving, too. One of them may be the next DC, and would record the same outages again."""
    world = settled(nodes)
    dc, member = pair(world)
    before = told(world, member, OUTAGE)
    for name in sorted(set(world.names) - {dc}):
        world.host(name).agents.slow_ms["*", "stop"] = 3_000
        world.daemon(name).take(Terminate())
    world.run(200)
    own = {name for name in SERVICES if world.active_on(name) == [dc]}
    assert own
    leave(world, dc)
    world.run(50)
    assert own <= {one.resource for one in told(world, member, OUTAGE)[len(before) :]}


@pytest.mark.parametrize("after_ms", [100, 400, 900, 1_500])
def test_a_move_keeps_its_cause_when_the_dc_changes_in_the_middle_of_it(after_ms: int) -> None:
    world = settled(3)
    dc, member = pair(world)
    for host in world.hosts.values():
        host.agents.slow_ms |= {("*", "stop"): 600, ("*", "start"): 600}
    truth = Interruptions(world)
    world.ask(member, SetAttribute(node=NodeId(member), name="standby", value="on"))
    world.run(after_ms)
    world.host(dc).crash_daemon(restart_after_ms=300)
    world.run(3 * SOON_MS)
    recorded = told_by_all(world, OUTAGE)
    truth.check(recorded)
    assert all(one.is_planned for one in recorded)
    assert {one.reason for one in recorded if one.node == member} == {f"{member} in standby"}


@pytest.mark.parametrize("stop_ms", [10, 30, 70])
def test_a_dc_that_is_lost_just_after_it_stopped_a_service_leaves_no_double_run(stop_ms: int) -> None:
    world = settled(3)
    dc = world.dc()
    name = resource_of(world, dc)
    target = world.host(other(world, dc))
    target.agents.slow_ms[name, "start"] = 300
    world.host(dc).agents.slow_ms[name, "stop"] = stop_ms
    world.commit(dc, *map(Put, configuration(f"location there {name} inf: {target.name}").objects))
    for _ in range(SOON_MS):
        if not target.agents.is_active(name):
            world.run(1)
    world.host(dc).power_cut()
    world.run(SOON_MS)
    assert told(world, target.name, DOUBLE) == []


def test_new_dcs_leave_outages_as_they_are_and_make_none_of_what_a_user_stopped() -> None:
    world = settled(3)
    crash(world, "alpha")
    world.run(SOON_MS)
    say(world, f"resource move beta {other(world, home(world, 'beta'))}")
    say(world, "resource stop gamma")
    say(world, "resource start gamma")
    before = told_by_all(world, OUTAGE)
    for _ in range(3):
        world.host(world.dc()).crash_daemon(restart_after_ms=100)
        world.run(2 * SOON_MS)
    for name in world.names:
        world.host(name).crash_daemon(restart_after_ms=100)
        world.run(300)
    world.run(2 * SOON_MS)
    assert told_by_all(world, OUTAGE) == before


def test_a_move_has_its_true_length_after_the_clock_of_the_dc_was_set_back() -> None:
    world = settled(3)
    world.host(world.dc()).jump_wall(-3_600_000)
    world.run(1_000)
    truth = Interruptions(world)
    say(world, f"resource move alpha {other(world, home(world))}")
    ((_, began_ms, back_ms),) = (one for one in truth.seen if one[0] == "alpha")
    (moved,) = told_by_all(world, OUTAGE, "alpha")
    assert abs(moved.ended_ms - moved.at_ms - (back_ms - began_ms)) < SLACK_MS / 5


def test_a_stop_that_only_the_next_dc_sees_counts_after_the_clock_of_its_node_was_set_back() -> None:
    world = settled(3)
    dc, member = pair(world)
    name = resource_of(world, member)
    say(world, f"resource restart {name}")  # Its monitor is now the node's newest result, which the stop will replace.
    world.host(member).agents.slow_ms[name, "stop"] = 300
    world.host(member).jump_wall(-3_600_000)
    world.run(1_000)
    target = other(world, dc, member)
    world.commit(dc, *map(Put, configuration(f"location there {name} inf: {target}").objects))
    world.run(200)
    world.host(dc).crash_daemon(restart_after_ms=300)
    world.run(3 * SOON_MS)
    assert told(world, member, DOUBLE) == []
    assert (member, target) in {(one.node, one.to) for one in told(world, member, OUTAGE, name)}


def test_a_change_of_parameters_and_a_move_are_planned() -> None:
    world = settled(3)
    say(world, "resource param disk set state on --force")
    say(world, f"resource move alpha {other(world, home(world))}")
    recorded = told_by_all(world, OUTAGE)
    assert {one.resource for one in recorded} >= {"alpha", "disk", "service"}
    assert all(one.is_planned for one in recorded)


def test_what_restarts_because_another_resource_failed_is_not_planned() -> None:
    world = settled(3)
    say(world, "configure order first Mandatory: stack alpha")
    crash(world, "disk")
    world.run(2 * SOON_MS)
    planned = {one.resource: one.is_planned for one in told_by_all(world, OUTAGE)}
    assert planned == {"disk": False, "service": False, "alpha": False}
    say(world, f"node standby {home(world, 'disk')}")
    assert told_by_all(world, OUTAGE, "disk")[-1].is_planned


def test_a_move_away_from_a_node_that_has_lost_its_gateway_is_not_planned() -> None:
    world = settled(3)
    say(world, "configure location linked alpha rule -inf: defined pingd and pingd lte 0")
    node = home(world)
    world.ask(node, SetAttribute(node=NodeId(node), name="pingd", value="0"))
    world.run(SOON_MS)
    assert [one.is_planned for one in told_by_all(world, OUTAGE, "alpha")] == [False]


@pytest.mark.parametrize("trouble", ["the start fails", "the node is lost"])
def test_a_planned_move_that_goes_wrong_is_an_outage(trouble: str) -> None:
    world = settled(3)
    target = next(name for name in world.names if name not in (home(world), world.dc()))
    agents = world.host(target).agents
    agents.slow_ms["alpha", "start"] = 3_000
    agents.broken.add(("alpha", "start"))
    world.commit(world.dc(), *map(Put, configuration(f"location there alpha inf: {target}").objects))
    world.until(lambda: agents.is_active("alpha"), what="alpha is being started")
    if trouble == "the node is lost":
        world.host(target).power_cut()
    world.run(SOON_MS)
    assert not told(world, world.dc(), OUTAGE, "alpha")[0].is_planned


# -- acknowledgements


def acknowledged(world: SimWorld) -> list[str]:
    return [one.acknowledged_by for one in told_by_all(world, FAILURE)]


@pytest.mark.parametrize("is_at_dc", [True, False])
def test_an_acknowledgement_reaches_all_nodes_at_once_and_survives_restarts(is_at_dc: bool) -> None:
    world = settled(3)
    for _ in range(2):
        crash(world, "alpha")
        world.run(SOON_MS)
    node, first = pair(world)[not is_at_dc], told_by_all(world, FAILURE)[0]
    version = status_of(world, node).version
    assert world.answer(node, Acknowledge((first.id,))) == Done("acknowledged 1 incident")
    world.run(200)
    assert acknowledged(world) == ["sim", ""]
    assert status_of(world, node).version == version
    assert {one.kind for one in status_of(world, node).incidents} == {FAILURE, OUTAGE}
    for name in world.names:
        world.host(name).crash_daemon(restart_after_ms=1_000)
    world.run(2 * SOON_MS)
    assert acknowledged(world) == ["sim", ""]


def test_an_acknowledgement_on_a_node_that_is_cut_off_reaches_the_others_later() -> None:
    world = settled(3, stonith=False)
    crash(world, "alpha")
    world.run(SOON_MS)
    (failure,), (_, member) = told_by_all(world, FAILURE), pair(world)
    world.isolate(member)
    world.run(SOON_MS)
    assert isinstance(world.answer(member, Acknowledge((failure.id,))), Done)
    finish(world)
    assert acknowledged(world) == ["sim"]


def test_what_is_unknown_or_not_over_cannot_be_acknowledged() -> None:
    world = settled(3)
    for host in world.hosts.values():
        host.agents.broken.add(("alpha", "start"))
    crash(world, "alpha")
    world.run(2 * SOON_MS)
    (outage,) = told_by_all(world, OUTAGE, "alpha")
    for name, why in ((outage.id, "is not over"), ("outage.nothing.1", "there is no incident")):
        answer = world.answer(world.dc(), Acknowledge((name,)))
        assert isinstance(answer, Refused)
        assert why in answer.text
