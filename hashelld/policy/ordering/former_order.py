"""Resources stop in the order that they had, also if their group or constraint is gone. Their nodes remember it.

Such an order makes nothing stop, and gives way to a configured one.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.cib.stop_order import stopped_after
from hashelld.model.action import ActionKind
from hashelld.model.ids import ResourceId, without_number
from hashelld.policy.ordering.link_steps import DOWN
from hashelld.policy.ordering.steps import BUSY, PSEUDO, RUNNABLE, Edge, Graph, Step
from hashelld.policy.placing.tickets import cannot_wait
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation


DEPENDENT_STOPPED: Final = "dependent_stopped"
"""The event that stands for a stop which does not happen in this plan."""


def former_order(situation: Situation, graph: Graph, kept: dict[int, Step]) -> list[tuple[int, int]]:
    """Pairs of steps, first and then. `kept` are the steps to take; it adds events to them."""
    downs: dict[str, list[Step]] = {}
    for step in kept.values():
        if step.task in DOWN and step.item is not None and step.item.active and not step.flags & PSEUDO:
            downs.setdefault(without_number(step.item.history_id), []).append(step)
    if not downs or cannot_wait(situation):
        return []
    pairs = []
    for item in situation.primitives():
        for probe in graph.probes(item):  # It may find something that has to stop first.
            if probe.index in kept and probe.node is not None:
                pairs += [(probe.index, then.index) for then in _waiting(situation, item, probe.node, downs)]
        own = downs.get(without_number(item.history_id), [])
        may_hold = item.is_removed or item.is_blocked or not item.is_managed
        if not own and not may_hold:
            continue
        for at in item.active:
            firsts = [step for step in own if step.item is item and step.node == at]
            thens = list(_waiting(situation, item, at, downs))
            pairs += [(first.index, then.index) for first in firsts for then in thens]
            if may_hold and not firsts and not situation.nodes[at].is_unclean:
                _hold(graph, kept, item, thens, f"the stop of {item.called} on {situation.node_id(at)}")
    return pairs


def _waiting(situation: Situation, item: Item, at: int, downs: dict[str, list[Step]]) -> Iterator[Step]:
    """The steps that only the record of the node puts after the stop of the item."""
    view = situation.nodes[at].view
    terms = None if view is None else view.status.started.get(ResourceId(item.history_id))
    if terms is None or downs.keys().isdisjoint(terms.before):
        return
    configured = set(() if item.is_removed else stopped_after(situation.cib, item.base_id))
    for name in terms.before:
        yield from (step for step in downs.get(name, ()) if name not in configured or _is_of_deleted(step))


def _hold(graph: Graph, kept: dict[int, Step], item: Item, thens: list[Step], reason: str) -> None:
    """The item cannot stop now, so the deleted resources that it needs go on. Configured ones do only if it is
    deleted and has failed: otherwise, removing a constraint would not set them free.
    """
    held = [step for step in thens if _is_of_deleted(step) or (item.is_removed and item.is_failed)]
    if held:
        event = graph.add(ActionKind.PSEUDO, None, None, DEPENDENT_STOPPED, PSEUDO | RUNNABLE | BUSY)
        event.reason, kept[event.index] = reason, event
        graph.link_all([event], held, Edge.SEQUENCE)


def _is_of_deleted(step: Step) -> bool:
    return step.item is not None and step.item.is_removed
