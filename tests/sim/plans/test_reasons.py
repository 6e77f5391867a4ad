"""When the controller makes a plan, and that it knows why it made the newest one."""

from __future__ import annotations

import pytest

from hashelld.cib.edit import Put
from hashelld.core.dc.controller import Controller
from hashelld.core.events import MessageHeard, Woken
from hashelld.wire.client import Cleanup, FenceNode
from hashelld.wire.peer import Envelope
from tests.sim.configuration import primitive
from tests.sim.machines.agents import Running
from tests.sim.machines.network import MESSAGES
from tests.sim.scenarios.steps import pair, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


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
    reasons: set[str] = set()
    for _ in range(50):  # The plan waits for the nodes' answers, and the next one follows within milliseconds.
        reasons.update(controller_of(world).plan_reasons)
        world.run(1)
    assert "a cleanup was requested" in reasons


def test_a_dc_that_reads_many_failures_late_does_not_plan_for_each() -> None:
    world = settled(3)
    dc, member = pair(world)
    controller = controller_of(world)
    names = [f"new{at}" for at in range(8)]
    agents = world.host(member).agents
    agents.running |= dict.fromkeys(names, Running.YES)
    agents.broken |= {(name, "monitor") for name in names}
    agents.slow_ms |= {(name, "monitor"): 100 for name in names}
    world.committed(dc, *(Put(primitive(name)) for name in names))
    world.cut_way(member, dc, [MESSAGES])
    world.run(world.deadtime_ms + 300)
    before = controller.transition_number
    world.heal()
    world.run(100)
    results = controller.nodes.status_of(world.host(member).name).operations
    assert {result.resource for result in results if result.is_failed} == set(names)
    assert controller.transition_number == before + 1
    world.until(lambda: controller.transition_number > before + 1, world.deadtime_ms, "a plan for the other failures")


def stale_message(world: SimWorld) -> MessageHeard:
    """A message of a member to the DC that was sent seconds ago."""
    dc, member = pair(world)
    sent: list[Envelope] = []
    world.network.ears.append(sent.append)
    world.committed(member, Put(primitive("new")))
    world.run(5_000)
    old = next(envelope for envelope in sent if (envelope.sender, envelope.receiver) == (member, dc))
    return MessageHeard(old, world.daemon(dc).heartbeats.sent_ms(old.beat))


def test_stale_messages_make_plans_rare_but_never_prevent_them() -> None:
    world = settled(3)
    stale, daemon, controller = stale_message(world), world.daemon(world.dc()), controller_of(world)
    before = controller.transition_number
    for _ in range(3 * world.deadtime_ms // 10 - 1):
        daemon.take(stale)
        controller.nodes.replan("a change")
        daemon.take(Woken())
        world.run(10)
    assert controller.transition_number == before + 3


def test_a_stale_message_is_dropped_without_any_other_work() -> None:
    """The plan that is due shows whether the node did all that it does after other events."""
    world = settled(3)
    stale, daemon, controller = stale_message(world), world.daemon(world.dc()), controller_of(world)
    daemon.take(Woken())
    before = controller.transition_number
    controller.nodes.replan("a change")
    daemon.take(stale)
    assert controller.transition_number == before
    daemon.take(Woken())
    assert controller.transition_number == before + 1
