"""Plans and checks that take long: hashelld-safety(7), A slow plan is checked against the present."""

from __future__ import annotations

from collections.abc import Callable
from itertools import count, pairwise

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Delete, Put
from hashelld.core.dc.plans.attempts import HOLD_MS
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import Committed, Conflict, GetCib, SetAttribute
from tests.sim.configuration import mark, primitive, with_attribute, with_target_role
from tests.sim.machines.clients import Asked
from tests.sim.plans.steps import Calls, put, rest
from tests.sim.plans.unplannable import ENDLESS, Slow, Troubled
from tests.sim.scenarios.steps import finish, leave, other, pair, resource_of, settled, shots, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

PLAN_MS = 1_800
NAMES = [f"r{number}" for number in range(12)]
GROUPS = "".join(
    [f"primitive {name} ocf:heartbeat:Dummy op monitor interval=10s\n" for name in NAMES]
    + [f"group g{at} {' '.join(NAMES[4 * at : 4 * at + 4])}\nlocation l{at} g{at} 50: n{at + 1}\n" for at in range(3)]
)


def slow(check_ms: Millis = 0) -> SimWorld:
    world = settled(3)
    assert 3 * world.deadtime_ms == PLAN_MS
    world.planning = Slow(PLAN_MS, check_ms)
    return world


def every(world: SimWorld, span_ms: Millis, deed: Callable[[int], object]) -> None:
    numbers = count()

    def again() -> None:
        deed(next(numbers))
        world.timeline.after(span_ms, again)

    again()


def set_attribute(world: SimWorld, node: str, name: str, value: object) -> None:
    world.ask(node, SetAttribute(node=NodeId(node), name=name, value=None if value is None else str(value)))


def stand_by(world: SimWorld, node: str, value: str | None) -> None:
    world.answer(node, GetCib())
    world.committed(node, with_attribute(world.known_cib, NodeId(node), "standby", value))


def run_without(world: SimWorld, node: str = "") -> None:
    def all_run() -> bool:
        return all(len(found := world.active_on(name)) == 1 and found != [node] for name in NAMES)

    world.until(all_run, 60_000, f"all run, and none on {node}")
    rest(world)


def test_load_standby_and_crash_keep_the_dc_and_its_peers() -> None:
    world = slow(check_ms=PLAN_MS)
    dc, member = pair(world)
    epoch, notes = status_of(world, dc).epoch, world.timeline.watch("note peer.lost", "note dc.ended", "note node.gap")
    put(world, GROUPS)
    run_without(world)
    stand_by(world, member, "on")
    run_without(world, member)
    stand_by(world, member, None)
    world.until(lambda: any(world.active_on(name) == [member] for name in NAMES), 60_000, "a group returns")
    run_without(world)
    assert notes == []
    world.boots_fenced = False
    world.host(member).power_cut()
    run_without(world, member)
    assert [detail for _, _, detail in notes] == [{"peer": member}] * 2
    assert (status_of(world, dc).epoch, shots(world)) == (epoch, [(dc, member)])


@pytest.mark.parametrize("plan_ms", [0, PLAN_MS])
def test_a_change_takes_one_plan_and_one_that_finds_it_done(plan_ms: Millis) -> None:
    world = settled(3)
    views = (planning := Slow(plan_ms)).views
    world.planning = planning
    _, member = pair(world)

    def plans_for(change: Callable[[], object]) -> int:
        before = len(views)
        change()
        rest(world)
        world.run(2 * PLAN_MS)
        return len(views) - before

    assert plans_for(lambda: put(world, GROUPS)) == 2
    world.answer(member, GetCib())
    assert plans_for(lambda: world.committed(member, with_target_role(world.known_cib, "r3", "Stopped"))) == 2
    assert plans_for(lambda: stand_by(world, member, "on")) == 2
    assert plans_for(lambda: world.daemon(world.dc()).node.role.dc.nodes.replan("nothing")) == 0
    assert all(replace(first, now_ms=second.now_ms) != second for first, second in pairwise(views))


@pytest.mark.parametrize("names", [1, 1_000], ids=["one", "always-another"])
def test_attributes_that_never_rest_do_not_prevent_a_recovery(names: int) -> None:
    world = slow()
    dc, member = pair(world)
    every(world, 700, lambda turn: set_attribute(world, dc, f"load{turn % names}", turn))
    resource, world.boots_fenced = resource_of(world, member), False
    world.host(member).power_cut()
    world.until(lambda: bool(world.active_on(resource)), 120_000, "it is recovered")
    assert shots(world)


def test_a_change_that_comes_once_outdates_a_plan_although_others_never_rest() -> None:
    world = slow()
    dc, member = pair(world)
    every(world, 700, lambda turn: set_attribute(world, dc, "load", turn))
    world.run(5 * PLAN_MS)
    calls, before = Calls(world), len(world.planning.views)
    set_attribute(world, member, "standby", "on")
    world.until(lambda: any(v.node(member).status.attributes for v in world.planning.views[before:]), 30_000, "a plan")
    set_attribute(world, member, "standby", None)
    world.run(8 * PLAN_MS)
    assert [process.operation for _, process in calls.ended if process.operation != "monitor"] == []


def test_commits_that_never_rest_wait_for_a_plan_and_are_all_made() -> None:
    world = slow()
    dc, member = pair(world)
    asked: list[Asked] = []
    every(world, 400, lambda turn: turn < 50 and asked.append(world.commit(dc, mark(f"mark{turn}"))))
    resource, world.boots_fenced = resource_of(world, member), False
    world.host(member).power_cut()
    world.until(lambda: bool(world.active_on(resource)), 19_000, "it is recovered")
    world.until(lambda: len(asked) == 50 and all(one.answer for one in asked), 30_000, "all answers")
    assert [type(one.answer) for one in asked] == [Committed] * 50


def test_commits_do_not_wait_long_for_a_plan_that_never_ends() -> None:
    world = settled(3)
    world.planning = Troubled()
    for edit in (mark(ENDLESS), *(mark(f"mark{turn}") for turn in range(8)), Delete(ENDLESS), Put(primitive("new"))):
        world.committed(world.dc(), edit, within_ms=HOLD_MS + 500)
        world.run(300)
    world.until(lambda: bool(world.active_on("new")), HOLD_MS, "new starts")


def test_commits_wait_for_the_check_of_the_one_before_and_are_judged_after_it() -> None:
    world = slow(check_ms=2_000)
    dc, member = pair(world)
    world.answer(dc, GetCib())
    first, copy = (world.commit(node, Put(primitive("new")), commit="first") for node in (dc, member))
    rival = world.commit(dc, Put(primitive("new", interval="7s")))
    world.run(1_000)
    assert first.answer is None
    world.run(4_000)
    assert (type(first.answer), copy.answer, type(rival.answer)) == (Committed, first.answer, Conflict)
    finish(world)


def test_a_node_that_is_far_behind_takes_few_entries_at_a_time_and_keeps_one_index() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.committed(dc, *(mark(f"mark{number}") for number in range(1_000)))
    leave(world, member)
    for number in range(14):
        world.commit(dc, Delete(f"mark{number}"), base=status_of(world, dc).version)
    rest(world)
    writes = world.timeline.watch("persist")
    world.host(member).start_daemon()
    world.until(lambda: status_of(world, member).version == status_of(world, dc).version, 5_000, "it has caught up")
    counts = [len(write.entries) for node, _, write in writes if node == member]
    assert (sum(counts) > 13, max(counts) <= 10) == (True, True)
    log = world.daemon(member).node.state.log
    documents = {id(cib): cib for serial in range(log.version.serial + 1) if (cib := log.cib_at(serial)) is not None}
    assert sum(bool(vars(cib)) for cib in documents.values()) == 1


def test_a_node_without_quorum_stops_its_resources_with_slow_plans_of_its_own() -> None:
    world = slow()
    member = other(world, world.dc())
    resource = resource_of(world, member)
    world.planning = Slow(300)
    world.partition(*([name] for name in world.names))
    world.until(lambda: bool(world.planning.jobs), 5_000, "a plan goes on beside the loop")
    world.until(lambda: not world.active_on(resource), 5_000, "it is stopped")
    finish(world)
