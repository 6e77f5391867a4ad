"""No copy of a resource runs on where the DC does not look for it."""

from __future__ import annotations

import pytest

from hashelld.cib.change import rename
from hashelld.cib.edit import Put
from tests.build import configuration
from tests.sim.scenarios.steps import other, pair, resource_of, settled, starts
from tests.sim.world import SimWorld


def prefer(world: SimWorld, node: str, operations: str = "") -> None:
    text = f"primitive vm ocf:heartbeat:Dummy {operations} meta allow-migrate=true\nlocation at vm 100: {node}"
    world.committed(world.dc(), *map(Put, configuration(text).objects))


@pytest.mark.parametrize("stop_ms", [100, 2_000])
def test_a_migration_arrives_on_a_node_that_is_lost_for_a_moment(stop_ms: int) -> None:
    """The node is back after the source has stopped, or while it stops."""
    world = settled(4, stonith=False, timers={"takeover_delay_ms": 20_000})
    dc, source = pair(world)
    target = other(world, dc, source)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_600
    world.host(source).agents.slow_ms["vm", "stop"] = stop_ms
    for node in (source, target):
        prefer(world, node)
        world.run(700)
    world.isolate(target)
    prefer(world, dc)
    world.run(1_800)
    world.heal()
    world.run(8_000)
    assert world.active_on("vm") == [dc]


def test_a_migration_goes_on_after_it_has_waited_for_a_third_node() -> None:
    """Meanwhile, a monitor on the source would take the resource for failed."""
    world = settled(4)
    dc, source = pair(world)
    target = other(world, dc, source)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_000
    prefer(world, source, "op monitor interval=5s")
    world.run(2_000)
    began = world.timeline.now
    prefer(world, target, "op monitor interval=5s")
    world.host(other(world, dc, source, target)).crash_daemon(2_000)
    world.run(6_000)
    assert world.active_on("vm") == [target]
    assert starts(world, "vm", began) == []


@pytest.mark.parametrize("ahead_ms", [0, 3_600_000])
def test_a_migration_is_found_although_the_clock_of_its_target_is_ahead(ahead_ms: int) -> None:
    """The target's old probe seems to be newer than the migration, which a new plan gives up."""
    world = settled(3)
    dc, source = pair(world)
    target = other(world, dc, source)
    world.host(target).jump_wall(ahead_ms)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_000
    for node, span_ms in ((source, 2_000), (target, 500), (dc, 6_000)):
        prefer(world, node)
        world.run(span_ms)
    assert world.active_on("vm") == [dc]


def test_a_resource_that_is_deleted_while_starts_wait_for_a_node_is_stopped() -> None:
    world = settled(3, stonith=False, timers={"takeover_delay_ms": 5_000})
    dc, member = pair(world)
    resource = resource_of(world, dc)
    world.isolate(member)
    world.run(1_500)
    world.committed(dc, *rename(world.promises.cib, resource, "renamed"))
    world.run(8_000)
    assert (world.active_on(resource), len(world.active_on("renamed"))) == ([], 1)
