"""Restarts that outlast a plan: which ones its starts imply, and what an earlier plan has left half done."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, TypeAlias

from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.ordering.link_steps import CONFIRMED, TASK_OF
from hashelld.policy.ordering.steps import Graph, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation


Place: TypeAlias = tuple[ResourceId, NodeId]
Implied: TypeAlias = dict[tuple[ResourceId, NodeId, str], frozenset[Place]]
"""For a resource, a node and `start` or `promote`: the running resources that restart because of it."""

_UP: Final = frozenset({"start", "promote"})


def implied_restarts(situation: Situation, graph: Graph) -> Implied:
    """The restarts that a plan needs only because it starts or promotes other resources."""
    implied: Implied = {}
    for stop in graph.steps:
        item = stop.item
        if stop.task != "stop" or stop.cause is None or item is None or stop.node is None or not stop.is_required:
            continue
        if stop.node != item.home or item.pending == "stop":
            continue
        place = ResourceId(item.history_id), situation.node_id(stop.node)
        for cause in _causes(graph, stop):
            if cause.item is not None and cause.item is not item and cause.node is not None and cause.is_required:
                key = ResourceId(cause.item.history_id), situation.node_id(cause.node), cause.task
                implied[key] = implied.get(key, frozenset()) | {place}
    return implied


def _causes(graph: Graph, stop: Step) -> Iterator[Step]:
    """The starts and promotions that have made a stop necessary; of a clone, those on the same node if it has any."""
    seen = {stop.index}
    step = stop.cause
    while step is not None and step.index not in seen:
        seen.add(step.index)
        name = step.task.removeprefix(CONFIRMED)
        task = TASK_OF.get(name, name)
        if task in _UP and step.item is not None:
            steps = [one for part in step.item.primitives() for one in graph.find(part, task) if one.is_required]
            yield from [one for one in steps if one.node == stop.node and step.item.is_collective] or steps
        step = step.cause


def resume_restarts(situation: Situation) -> None:
    """Note in the items what earlier plans have left half done; call it after `observe`."""
    view = situation.view
    if not (view.restarting or view.expected):
        return
    named: dict[str, list[Item]] = {}
    for item in situation.primitives():
        named.setdefault(item.history_id, []).append(item)
    if view.may_start:
        for resource, node in view.restarting:
            at = situation.node_by_id.get(node)
            for item in named.get(resource, ()):
                if at is not None and item.active == [at]:
                    item.forced_stops.setdefault(at, "what it needs was started again")
    for expected in view.expected:
        at = situation.node_by_id.get(expected.node)
        found = None if at is None else _stopped_one(named.get(expected.resource, []), at)
        if found is not None:
            found.expected_on, found.has_run_there = at, expected.has_run_there


def _stopped_one(items: list[Item], at: int) -> Item | None:
    """The instance to expect on a node: in a cloned group, the one beside the other members."""
    if any(at in item.active for item in items):
        return None
    stopped = [item for item in items if not item.seats()]
    if not stopped or stopped[0].clone is None:
        return next(iter(stopped), None)
    wholes = [(item, item if item.parent is item.clone or item.parent is None else item.parent) for item in stopped]
    return next((item for wanted in ([at], []) for item, whole in wholes if whole.seats() == wanted), None)
