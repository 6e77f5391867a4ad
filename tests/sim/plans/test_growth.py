"""The DC's work for one result does not grow with the number of resources. Calls and plans are counted."""

from __future__ import annotations

import sys
from collections.abc import Callable

import pytest

from hashelld.cib.edit import Put
from hashelld.core.effects import Effect
from hashelld.core.events import AgentEnded, Event, MessageHeard
from hashelld.core.node import Node
from hashelld.model.ids import Millis, ResourceId
from hashelld.model.resource import Group
from hashelld.wire.peer import OrderResult, Report
from tests.build import configuration
from tests.sim.configuration import primitive, properties, with_attribute
from tests.sim.machines.agents import Running
from tests.sim.plans.steps import rest
from tests.sim.scenarios.steps import pair, settled, starts
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

FEW, MANY = 16, 96


class Meter:
    """Counts the calls that a DC makes for each result in the middle of a transition."""

    def __init__(self, node: Node) -> None:
        assert node.role.dc is not None
        self._controller = node.role.dc.controller
        self._step: Callable[[Millis, Event], list[Effect]] = node.step
        self._calls = 0
        self._counts: list[int] = []
        node.step = self._counted

    def take_mean(self) -> float:
        counts, self._counts = self._counts, []
        assert len(counts) >= FEW
        return sum(counts) / len(counts)

    def _counted(self, now: Millis, event: Event) -> list[Effect]:
        body = event.envelope.body if isinstance(event, MessageHeard) else event
        if not isinstance(body, Report | OrderResult | AgentEnded):
            return self._step(now, event)
        self._calls, number, before = 0, self._controller.transition_number, sys.getprofile()
        sys.setprofile(self._on_call)
        try:
            effects = self._step(now, event)
        finally:
            sys.setprofile(before)
        if self._controller.is_on_course() and self._controller.transition_number == number:
            self._counts.append(self._calls)
        return effects

    def _on_call(self, _frame: object, kind: str, _argument: object) -> None:
        self._calls += kind in ("call", "c_call")


def await_running(world: SimWorld, names: list[str], avoided: str = "") -> None:
    def is_there(name: str) -> bool:
        return any(node != avoided for node in world.active_on(name))

    world.until(lambda: all(map(is_there, names)), 120_000, "all resources run")


def calls_for_a_result(size: int) -> dict[str, float]:
    """The limit makes most actions wait for room, so that a search through those would show."""
    world = settled(3)
    (dc, member), names = pair(world), [f"r{number}" for number in range(size)]
    groups = [
        Group(id=ResourceId(f"g{at}"), members=tuple(map(ResourceId, names[at : at + 4]))) for at in range(0, size, 4)
    ]
    meter, means = Meter(world.daemon(dc).node), {}
    primitives = [primitive(name, interval="1h") for name in names]
    world.committed(dc, properties(node_action_limit="1"), *map(Put, (*primitives, *groups)))
    await_running(world, names)
    means["load"] = meter.take_mean()
    world.committed(dc, with_attribute(world.known_cib, world.host(member).name, "standby", "on"))
    await_running(world, names, avoided=member)
    means["standby"] = meter.take_mean()
    world.committed(dc, with_attribute(world.known_cib, world.host(member).name, "standby", None))
    lost = next(name for name in world.names if name not in (dc, member))
    world.boots_fenced = False
    world.host(lost).power_cut()
    await_running(world, names)
    means["crash"] = meter.take_mean()
    return means


def test_a_result_costs_the_same_among_many_resources() -> None:
    few, many = calls_for_a_result(FEW), calls_for_a_result(MANY)
    for step, calls in many.items():
        assert calls < 1.3 * few[step], (few, many)


def test_probes_that_find_many_resources_running_do_not_cost_a_plan_each() -> None:
    world = settled(3)
    (dc, member), names = pair(world), [f"r{number}" for number in range(FEW)]
    office = world.daemon(dc).node.role.dc
    assert office is not None
    before = office.controller.transition_number
    world.host(member).agents.running |= dict.fromkeys(names, Running.YES)
    sticky = configuration("rsc_defaults resource-stickiness=100").objects
    world.committed(dc, properties(batch_limit="3"), *map(Put, (*sticky, *map(primitive, names))))
    rest(world)
    assert office.controller.transition_number - before <= 5
    assert [name for name in names if starts(world, name, 0)] == []
