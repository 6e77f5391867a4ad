"""No copy of a resource runs on where the DC does not look for it."""

from __future__ import annotations

import pytest

from hashell.editing.change import rename
from hashelld.cib.edit import Put
from hashelld.cib.view import NodeView
from hashelld.core.dc.arrivals import Arrivals
from hashelld.core.dc.orders import Orders
from hashelld.core.events import Terminate
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK, ActionResult, NodeStatus
from hashelld.model.ids import NodeId, ResourceId
from tests.build import configuration
from tests.sim.configuration import with_attribute
from tests.sim.scenarios.steps import leave, other, pair, resource_of, settled, starts, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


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


def test_a_migration_that_failed_on_a_node_whose_clock_is_ahead_is_recovered_once() -> None:
    """Each later stop on the target seems to be older than the migration."""
    world = settled(3)
    dc, source = pair(world)
    world.host(source).jump_wall(3_600_000)
    world.host(source).agents.broken.add(("vm", "migrate_to"))
    for node in (source, other(world, dc, source), dc):
        prefer(world, node)
        world.run(5_000)
    began = world.timeline.now
    world.run(5_000)
    assert (world.active_on("vm"), starts(world, "vm", began)) == ([dc], [])


def test_a_target_is_probed_again_although_its_last_probe_had_expected_the_resource() -> None:
    """That result counts as a failure, but says that the resource is stopped like any other."""
    arrivals, target = Arrivals(Orders()), NodeId("n2")
    probe = ActionResult(resource=ResourceId("vm"), operation="monitor", rc=OCF_NOT_RUNNING, expected_rc=OCF_OK)
    view = NodeView(node=target, online=True, status=NodeStatus(node=target, operations=(probe,)))
    (shown,) = arrivals.shown([view], configuration("primitive vm Dummy meta allow-migrate=true"))
    assert shown.outdated == ("vm",)


@pytest.mark.parametrize("after_ms", [0, 200, 1_050])
@pytest.mark.parametrize("is_dc", [False, True])
def test_a_target_that_is_told_to_end_during_a_migration_leaves_after_it(is_dc: bool, after_ms: int) -> None:
    world = settled(3)
    dc, source = pair(world)
    target = dc if is_dc else other(world, dc, source)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_000
    for node, span_ms in ((source, 2_000), (target, after_ms)):
        prefer(world, node)
        world.run(span_ms)
    leave(world, target, 10_000)
    world.run(3_000)
    assert world.active_on("vm") in ([name] for name in world.peers_of(NodeId(target)))


def maintain(world: SimWorld, node: str, value: str | None) -> None:
    world.committed(world.dc(), with_attribute(world.known_cib, NodeId(node), "maintenance", value))


def test_a_target_does_not_end_in_its_maintenance_before_the_migration_has() -> None:
    """Its last status would not have the resource, which would start elsewhere once the source has stopped it."""
    world = settled(3)
    dc, source = pair(world)
    target = other(world, dc, source)
    world.host(source).agents.slow_ms["vm", "migrate_to"] = 1_000
    for node, span_ms in ((source, 2_000), (target, 200)):
        prefer(world, node)
        world.run(span_ms)
    maintain(world, target, "on")
    world.daemon(target).take(Terminate())
    world.run(3_000)
    assert world.active_on("vm") == [target]
    assert any(f"may be unfinished; run node ready {target}" in text for text in status_of(world, dc).blocked)
    maintain(world, target, None)
    world.until(lambda: world.host(target).daemon is None, 20_000, "it leaves")
    world.run(3_000)
    assert world.active_on("vm") in ([dc], [source])


@pytest.mark.parametrize("role", ["Started", "Stopped"])
def test_a_daemon_ends_in_its_maintenance_again_and_again_if_nothing_migrates(role: str) -> None:
    """Each new daemon expects a migration, until the DC has told it otherwise."""
    world = settled(3)
    dc, member = pair(world)
    world.committed(
        dc, *map(Put, configuration(f"primitive vm Dummy meta allow-migrate=true target-role={role}").objects)
    )
    world.run(2_000)
    maintain(world, member, "on")
    for _ in range(3):
        leave(world, member, 3_000)
        world.host(member).start_daemon()
        world.run(2_000)


def test_a_resource_that_is_deleted_while_starts_wait_for_a_node_is_stopped() -> None:
    world = settled(3, stonith=False, timers={"takeover_delay_ms": 5_000})
    dc, member = pair(world)
    resource = resource_of(world, dc)
    world.isolate(member)
    world.run(1_500)
    world.committed(dc, *rename(world.promises.cib, resource, "renamed"))
    world.run(8_000)
    assert (world.active_on(resource), len(world.active_on("renamed"))) == ([], 1)
