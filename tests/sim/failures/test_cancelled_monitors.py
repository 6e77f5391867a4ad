"""Maintenance cancels monitors. `status` still shows what they saw last."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from hashelld.cib.edit import Put
from hashelld.model.ids import NodeId
from hashelld.model.resource import AttributeSet, NvPair, Operation
from tests.sim.checks.shown import cib_on
from tests.sim.checks.witness import runs_on, shown_on
from tests.sim.configuration import primitive, properties, with_attribute, with_target_role
from tests.sim.machines.agents import Running
from tests.sim.scenarios.steps import settled
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


MONITORED_MS = 7_000
Maintenance = Callable[[SimWorld, NodeId, str], Put]


def unmanaged(*more: NvPair) -> Put:
    plain = primitive("alpha")
    if_stopped = Operation("monitor", (NvPair("interval", "6s"), NvPair("role", "Stopped")))
    meta = AttributeSet((NvPair("is-managed", "false"), *more))
    return Put(replace(plain, meta=(meta,), operations=(*plain.operations, if_stopped)))


KINDS: dict[str, Maintenance] = {
    "cluster": lambda world, node, value: properties(stonith_enabled="true", maintenance_mode=value),
    "node": lambda world, node, value: with_attribute(cib_on(world, node), node, "maintenance", value),
    "resource": lambda world, node, value: unmanaged(NvPair("maintenance", value)),
}
pytestmark = [pytest.mark.gate, pytest.mark.parametrize("maintenance", KINDS.values(), ids=KINDS)]


def change(world: SimWorld, edit: Put) -> None:
    world.committed(world.dc(), edit)
    world.run(MONITORED_MS)


def by_hand(world: SimWorld, node: NodeId, state: Running) -> None:
    world.host(node).agents.running["alpha"] = state
    world.run(MONITORED_MS)


@built_once
def left_alone() -> tuple[SimWorld, NodeId]:
    """A cluster in which alpha is monitored but not managed, and alpha's node."""
    world = settled(3)
    change(world, unmanaged())
    (node,) = runs_on(world, "alpha")
    return world, node


def shown(world: SimWorld) -> tuple[str, tuple[str, ...], tuple[str, ...]]:
    """What all nodes say of alpha."""
    found = (shown_on(world, viewer)["alpha"] for viewer in world.names)
    (agreed,) = {(one.role, one.nodes, one.may_run_on) for one in found}
    return agreed


def test_a_resource_that_was_found_stopped_is_shown_so_until_it_is_recovered(maintenance: Maintenance) -> None:
    world, node = left_alone()
    by_hand(world, node, Running.NO)
    change(world, maintenance(world, node, "true"))
    assert shown(world) == ("Stopped", (), ())
    change(world, maintenance(world, node, "false"))
    change(world, Put(primitive("alpha")))
    assert shown(world) == ("Started", tuple(runs_on(world, "alpha")), ())


def test_a_resource_whose_monitor_failed_may_be_running(maintenance: Maintenance) -> None:
    world, node = left_alone()
    world.host(node).agents.broken.add(("alpha", "monitor"))
    world.run(MONITORED_MS)
    change(world, maintenance(world, node, "true"))
    assert shown(world) == ("Unknown", (), (node,))
    ordered = world.timeline.watch("note action.ordered")
    world.run(1_000)
    assert not ordered


def test_a_failure_that_was_over_does_not_count(maintenance: Maintenance) -> None:
    world, node = left_alone()
    world.host(node).agents.broken.add(("alpha", "monitor"))
    world.run(MONITORED_MS)
    world.host(node).agents.broken.clear()
    world.run(MONITORED_MS)
    change(world, maintenance(world, node, "true"))
    assert shown(world) == ("Started", (node,), ())


def test_a_failure_before_an_earlier_maintenance_does_not_count(maintenance: Maintenance) -> None:
    world, node = left_alone()
    by_hand(world, node, Running.NO)
    change(world, maintenance(world, node, "true"))
    by_hand(world, node, Running.YES)
    for value in ("false", "true"):
        change(world, maintenance(world, node, value))
        assert shown(world) == ("Started", (node,), ())


def test_a_resource_that_was_found_running_is_not_shown_as_stopped(maintenance: Maintenance) -> None:
    world, node = left_alone()
    change(world, with_target_role(cib_on(world, node), "alpha", "Stopped"))
    change(world, unmanaged())
    by_hand(world, node, Running.YES)
    change(world, maintenance(world, node, "true"))
    assert shown(world) == ("Unknown", (), (node,))
