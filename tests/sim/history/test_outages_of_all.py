"""All daemons are stopped at nearly the same time, so most of them end without a DC."""

from __future__ import annotations

import pytest

from hashelld.core.events import Terminate
from hashelld.model.incident import OUTAGE
from tests.sim.checks.interruptions import Interruptions
from tests.sim.scenarios.record_steps import crash, told, told_by_all
from tests.sim.scenarios.steps import leave, pair, resource_of, say, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

SOON_MS = 8_000


def stop_all(world: SimWorld, names: list[str], apart_ms: int = 0) -> None:
    for name in names:
        world.daemon(name).take(Terminate())
        if apart_ms:
            world.run(apart_ms)
    world.until(lambda: all(world.host(name).daemon is None for name in names), what="all daemons have ended")
    world.run(SOON_MS)


def start(world: SimWorld, *names: str) -> None:
    for name in names:
        world.host(name).start_daemon()
    world.run(3 * SOON_MS)


@pytest.mark.parametrize("nodes", [2, 3, 5])
@pytest.mark.parametrize("apart_ms", [0, 5, 50, 300, 2_000])
@pytest.mark.parametrize("is_dc_first", [True, False])
def test_each_interruption_is_recorded_once_as_a_planned_one(nodes: int, apart_ms: int, is_dc_first: bool) -> None:
    world = settled(nodes)
    truth, dc = Interruptions(world), world.dc()
    stop_all(world, sorted(world.names, key=lambda name: (name == dc) != is_dc_first), apart_ms)
    start(world, *world.names)
    recorded = told_by_all(world, OUTAGE)
    truth.check(recorded)
    assert all(one.is_planned for one in recorded)
    assert {one.outcome for one in recorded} <= {"restarted", "moved"}
    assert "EARLIER" not in [one.label for one in say(world, "status").findings]


def test_the_outage_that_only_a_late_node_knows_ends_with_the_first_start_after_it() -> None:
    """Its service has restarted since, and has a new DC."""
    world = settled(3, stonith=False)
    _dc, late = pair(world)
    truth, name = Interruptions(world), resource_of(world, late)
    stop_all(world, list(world.names))
    start(world, *(one for one in world.names if one != late))
    world.until(lambda: bool(world.active_on(name)), what="the others take over")
    world.run(SOON_MS)
    say(world, f"resource restart {name}")
    former = world.dc()
    world.host(former).crash_daemon(restart_after_ms=150)
    world.run(2 * SOON_MS)
    assert world.dc() != former, "only a DC that has not crashed remembers the first start: vary the time above"
    start(world, late)
    truth.check(told_by_all(world, OUTAGE))


def test_a_node_that_was_fenced_before_changes_nothing() -> None:
    world = settled(3)
    _dc, lost = pair(world)
    world.host(lost).power_cut()
    world.run(SOON_MS)
    others = [name for name in world.names if world.host(name).daemon is not None and name != lost]
    truth, before = Interruptions(world), told(world, others[0], OUTAGE)
    stop_all(world, others)
    start(world, *others)
    truth.check(told(world, others[0], OUTAGE)[len(before) :])


def test_a_node_that_ends_while_it_is_cut_off_leaves_the_record_to_the_dc() -> None:
    world = settled(3, stonith=False)
    dc, member = pair(world)
    name = resource_of(world, member)
    world.isolate(member)
    leave(world, member)
    world.until(lambda: bool(world.active_on(name)), what="the others take over")
    world.heal()
    start(world, member)
    assert [one.reason for one in told(world, dc, OUTAGE, name) if one.node == member] == [f"{member} was lost"]


def test_the_stop_of_what_has_just_failed_is_not_planned() -> None:
    world = settled(3)
    _dc, member = pair(world)
    name = resource_of(world, member)
    crash(world, name)
    world.host(member).agents.slow_ms[name, "stop"] = 3_000
    world.until(lambda: bool(told(world, member, OUTAGE, name)), what="the failure is noticed")
    stop_all(world, list(world.names))
    start(world, *world.names)
    assert [one.is_planned for one in told_by_all(world, OUTAGE, name)] == [False]
