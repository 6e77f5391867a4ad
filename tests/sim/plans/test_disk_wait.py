"""A planned move waits for slow disks before its stop, and nothing else waits with it."""

from __future__ import annotations

import pytest

from hashelld.core.dc.disk_wait import DISK_WAIT_MS
from hashelld.model.ids import Millis
from tests.sim.checks.witness import runs_on
from tests.sim.scenarios.steps import finish, mark_commit, other, pair, resource_of, say, settled, starts
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

SLOW_MS = 400


def begin_move(world: SimWorld, source: str, target: str) -> tuple[str, list]:
    """Commit a move. Returns the resource, and a list that gets the DC's orders."""
    resource, ordered = resource_of(world, source), world.timeline.watch("note action.ordered")
    say(world, f"configure location there {resource} inf: {target}")
    return resource, ordered


def time_to_order(world: SimWorld, ordered: list) -> Millis:
    began = world.timeline.now
    world.until(lambda: bool(ordered), what="the plan begins")
    return world.timeline.now - began


@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("is_from_dc", [True, False])
def test_a_move_does_not_wait_for_a_disk_while_the_service_is_down(nodes: int, is_from_dc: bool) -> None:
    world = settled(nodes)
    source, target = pair(world) if is_from_dc else reversed(pair(world))
    for host in world.hosts.values():
        host.disk.slow_ms = SLOW_MS
    began = world.timeline.now
    resource, _ = begin_move(world, source, target)
    assert runs_on(world, resource) == [source]
    world.until(lambda: not runs_on(world, resource), what="it is stopped")
    assert not any(world.daemon(name).node.state.is_writing for name in (source, target))
    world.until(lambda: starts(world, resource, began) == [target], SLOW_MS // 4, "its start begins")
    finish(world)


def test_the_disk_of_a_node_that_takes_no_part_is_not_waited_for() -> None:
    world = settled(3)
    dc, target = pair(world)
    say(world, "configure rsc_defaults resource-stickiness=100")
    world.run(DISK_WAIT_MS)
    world.host(other(world, dc, target)).disk.stall(3 * DISK_WAIT_MS)
    assert time_to_order(world, begin_move(world, dc, target)[1]) < DISK_WAIT_MS // 10
    finish(world)


def test_a_stalled_disk_holds_a_plan_for_a_limited_time() -> None:
    world = settled(3)
    dc, target = pair(world)
    world.host(target).disk.stall(3 * DISK_WAIT_MS)
    assert DISK_WAIT_MS // 2 < time_to_order(world, begin_move(world, dc, target)[1]) <= DISK_WAIT_MS + 10
    finish(world)


def test_further_commits_do_not_put_a_move_off() -> None:
    world = settled(3)
    dc, target = pair(world)
    world.host(target).disk.stall(3 * DISK_WAIT_MS)
    _, ordered = begin_move(world, dc, target)
    mark_commit(world, dc, "mark")
    assert time_to_order(world, ordered) < DISK_WAIT_MS // 10
    finish(world)
