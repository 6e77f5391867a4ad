"""A machine starts with the store of another cluster, as after a restore: it gives no quorum, and deposes nobody."""

from __future__ import annotations

import pytest

from hashelld.model.ids import NodeId
from tests.sim.faults.guards import Guard, without
from tests.sim.machines.disk import Content
from tests.sim.scenarios.steps import finish, other, pair, settled, shots, status_of
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def store_of_another_cluster(name: str) -> Content:
    """It has had more elections than the cluster that it meets."""
    world = settled(3, seed=2)
    for _ in range(3):
        world.host(world.dc()).crash_daemon(2_000)
        world.run(5_000)
    finish(world)
    return world.host(name).disk.snapshot()


@built_once
def joined_by_a_foreigner() -> tuple[SimWorld, str, str, str]:
    """A cluster, its DC and another member, and the machine that now runs with an old store."""
    world = settled(3)
    dc, member = pair(world)
    stranger = other(world, dc, member)
    world.boots_fenced = False
    world.host(stranger).power_cut()
    world.run(10_000)
    world.host(stranger).disk.restore(store_of_another_cluster(stranger))
    world.checkers.forget(NodeId(stranger))
    return world, dc, member, stranger


def test_a_node_of_another_cluster_deposes_no_dc_and_has_no_quorum() -> None:
    world, dc, _, stranger = joined_by_a_foreigner()
    epoch, since_ms = world.daemon(dc).node.state.epoch, world.timeline.now
    world.boot(stranger)
    for _ in range(100):
        world.run(150)
        status = status_of(world, stranger)
        assert (status.dc, status.quorum.has_quorum) == (None, False)
    assert world.daemon(dc).node.state.epoch == epoch
    assert not shots(world, since_ms)
    for name, peer in ((dc, stranger), (stranger, dc)):
        status = status_of(world, name)
        assert any(told.startswith(f"{peer} belongs to another cluster") for told in status.notices)
        assert not status.takeovers


def test_without_the_guard_it_deposes_the_dc() -> None:
    world, dc, _, stranger = joined_by_a_foreigner()
    epoch = world.daemon(dc).node.state.epoch
    with without(Guard.OWN_CLUSTER):
        world.boot(stranger)
        world.run(3_000)
    assert world.daemon(dc).node.state.epoch > epoch


def test_a_node_of_another_cluster_gives_no_quorum() -> None:
    world, dc, member, stranger = joined_by_a_foreigner()
    world.boot(stranger)
    world.run(3_000)
    world.host(member).power_cut()
    world.until(lambda: not world.dcs(), 2_000, "the DC gives up")
    assert not status_of(world, dc).quorum.has_quorum


@pytest.mark.parametrize("is_switched_off", [False, True])
def test_it_joins_once_its_store_is_moved_away(*, is_switched_off: bool) -> None:
    world, dc, _, stranger = joined_by_a_foreigner()
    world.boot(stranger)
    world.run(3_000)
    if is_switched_off:
        world.host(stranger).power_cut()
        world.run(5_000)
    else:
        world.host(stranger).crash_daemon(1_000)
    world.host(stranger).disk.wipe(set_aside=False)
    world.checkers.forget(NodeId(stranger))
    world.boot(stranger)
    finish(world)
    assert not status_of(world, dc).notices
