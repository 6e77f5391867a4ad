"""Finds the step that makes another one necessary or impossible, and puts that cause into words."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from hashelld.model.action import ActionKind
from hashelld.policy.ordering.steps import NEEDS_ANY, Edge, Graph, Step
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind


def causes_of(step: Step) -> Iterator[Step]:
    """The steps of other resources that make this one necessary, nearest first.

    Steps of the same resource, and of the groups and clones around it, are left out.
    """
    return _others(step, lambda at: at.cause)


def blockers_of(step: Step) -> Iterator[Step]:
    """The steps of other resources that this one waits for and that cannot be taken, nearest first."""
    return _others(step, lambda at: at.blocker)


def _others(step: Step, next_of: Callable[[Step], Step | None]) -> Iterator[Step]:
    seen = {step.index}
    at = next_of(step)
    while at is not None and at.index not in seen:
        seen.add(at.index)
        if at.item is None or not _is_around(at.item, step.item):
            yield at
        at = next_of(at)


def _is_around(whole: Item, item: Item | None) -> bool:
    while item is not None and item is not whole:
        item = item.parent
    return item is whole


def cause_text(situation: Situation, graph: Graph, step: Step) -> str:
    """The cause of another step in words: `vip restarts`, `db is demoted`, `n1 is leaving`."""
    item = step.item
    if item is not None:
        where = _where(situation, item)
        text = f"{item.called} {movement(situation, graph, item, step.task)}"
        return f"{text} on {where}" if where and f" to {where}" not in text else text
    if step.kind is ActionKind.SHUTDOWN:
        return step.reason
    if step.node is None:
        return shortage(step)
    node = situation.node_id(step.node)
    return f"{node} must be unfenced first" if step.task == "on" else f"{node} is fenced"


def is_only_missed(graph: Graph, cause: Step) -> bool:
    """Is the cause a promotion that cannot be made, or a step of a blocked or unmanaged resource? Neither happens."""
    if cause.item is None or cause.is_runnable:
        return False
    parts = list(cause.item.primitives())
    stops = any(_is_done(step) for part in parts for step in graph.find(part, "stop"))
    return cause.task in {"promote", "promoted"} or not (stops or all(part.is_managed for part in parts))


def shortage(step: Step) -> str:
    """Says that too few of the required instances can start (`clone-min`, `require-all`); empty for other steps."""
    if not step.flags & NEEDS_ANY:
        return ""
    firsts = [first.item for first, edge in step.before if edge & Edge.MIN_RUNNABLE and first.item is not None]
    count = step.required_before
    around = {item.parent for item in firsts}
    clone = around.pop() if len(around) == 1 else None
    if clone is not None and clone.kind is Kind.CLONE:
        return f"{'no instance' if count <= 1 else f'fewer than {count} instances'} of {clone.called} can start"
    names = ", ".join(dict.fromkeys(item.called for item in firsts))
    return f"{'none' if count <= 1 else f'fewer than {count}'} of {names} can start"


def movement(situation: Situation, graph: Graph, item: Item, task: str = "") -> str:
    """What happens to a resource, as others see it: it `restarts`, `stops`, `moves to n2`…"""
    if task in {"demote", "demoted"}:
        return "is demoted"
    if task in {"promote", "promoted"}:
        return "is promoted"
    starts = [step for part in item.primitives() for step in graph.find(part, "start") if _is_done(step)]
    if not starts:
        return "stops"
    if not any(step.is_required for part in item.primitives() for step in graph.find(part, "stop")):
        return "starts"
    homes = {step.node for step in starts if step.node is not None}
    if len(homes) == 1 and homes.isdisjoint(item.active_nodes()):
        return f"moves to {situation.node_id(homes.pop())}"
    return "restarts"


def _is_done(step: Step) -> bool:
    return step.is_required and step.is_runnable


def _where(situation: Situation, item: Item) -> str:
    """The node of an anonymous instance; empty for other resources, whose names say enough."""
    if not item.is_anonymous:
        return ""
    nodes = item.active_nodes() or [part.home for part in item.primitives() if part.home is not None]
    return situation.node_id(nodes[0]) if nodes else ""
