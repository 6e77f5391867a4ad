"""The controller knows why it made its newest plan."""

from __future__ import annotations

from hashelld.cib.edit import Put
from hashelld.core.dc.controller import Controller
from hashelld.wire.client import Cleanup, FenceNode
from tests.sim.configuration import primitive
from tests.sim.scenarios.steps import pair, settled
from tests.sim.world import SimWorld


def controller_of(world: SimWorld) -> Controller:
    dc = world.daemon(world.dc()).node.role.dc
    assert dc is not None
    return dc.controller


def await_plan(world: SimWorld, reason: str) -> None:
    """Wait until the newest plan was made for this reason."""
    controller = controller_of(world)
    world.until(lambda: reason in controller.plan_reasons, 30_000, f"a plan because {reason}")


def test_each_plan_has_only_the_reasons_that_came_since_the_plan_before() -> None:
    world = settled(3)
    controller = controller_of(world)
    world.commit(world.dc(), Put(primitive("new")))
    await_plan(world, "the configuration changed")
    assert controller.plan_reasons == ("the configuration changed",)
    world.run(5_000)
    assert controller.plan_reasons == ("the last plan was carried out",)
    assert not controller.nodes.needs_plan


def test_pending_reasons_are_kept_in_order_and_once_each() -> None:
    world = settled(3)
    controller = controller_of(world)
    number = controller.transition_number
    for reason in ("one change", "another change", "one change"):
        controller.nodes.replan(reason)
    world.run(1_000)
    assert controller.plan_reasons == ("one change", "another change")
    assert controller.transition_number == number + 1


def test_a_lost_node_is_named() -> None:
    world = settled(3)
    _, member = pair(world)
    world.host(member).power_cut()
    await_plan(world, f"{member} is lost")


def test_a_request_to_fence_is_a_reason() -> None:
    world = settled(3)
    dc, member = pair(world)
    world.ask(dc, FenceNode(member))
    await_plan(world, f"fencing of {member} was requested")


def test_a_cleanup_is_a_reason() -> None:
    world = settled(3)
    world.ask(world.dc(), Cleanup())
    await_plan(world, "a cleanup was requested")
