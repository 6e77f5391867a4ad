"""Finds the resources that rest in a finished plan."""

from __future__ import annotations

import msgspec

from hashelld.model.ids import without_number
from hashelld.policy.graph import Transition
from hashelld.policy.ordering.steps import BUSY, OPTIONAL, SHOWN, Graph
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.resting.coupling import is_coupled
from hashelld.policy.state.items import Item
from hashelld.policy.state.resting import Resting
from hashelld.policy.state.situation import Premises, Situation
from hashelld.policy.state.stages import Kind, Stage
from hashelld.policy.transition.choose_steps import placed


class Rest(msgspec.Struct, frozen=True):
    """What rests after a plan."""

    premises: Premises
    tops: dict[str, Resting]
    """By the id of the outermost resource."""


def rest_after(situation: Situation, colocations: Colocations, graph: Graph, transition: Transition) -> Rest | None:
    """The resources that the plan has left out, and those that rest in it. None if none can be planned by itself."""
    is_shared = any(step.item is None for step in graph.steps)  # Fencing, unfencing and shutdown.
    if is_shared or colocations.may_have_cut or is_coupled(situation):
        return None
    busy = {step.item for step in graph.steps if step.flags & (OPTIONAL | BUSY | SHOWN) != OPTIONAL}
    restless = {without_number(notice.resource) for notice in transition.blocked}
    restless.update(without_number(item.base_id) for item in situation.items[situation.configured :])
    restless.update(without_number(name) for node in situation.nodes for name in node.unasked)
    parts: dict[Item, list[Item]] = {}
    for item in situation.items:
        parts.setdefault(item.top, []).append(item)
        if item in busy or not _is_calm(item):
            restless.add(without_number(item.base_id))
    tops = dict(situation.resting)
    for top, items in parts.items():
        names = frozenset([item.base_id for item in items])
        if restless.isdisjoint(names) and not top.is_removed:
            tops[top.id] = Resting(names, len(items), situation.turns[top], placed(situation, items))
    return Rest(situation.premises, tops)


def _is_calm(item: Item) -> bool:
    """Is it as planned, and will it be so at any time and with any load? Devices count for all, so they never are."""
    if item.heeds_load or item.is_device or item.obstacle or item.is_blocked or item.tallies or item.old_on:
        return False
    if item.suspected_on:
        return False
    if item.kind is not Kind.PRIMITIVE:
        return True
    if not item.is_managed:
        return False  # Each plan tells the DC what is unmanaged.
    if item.failure_timeout_ms and any(one.is_failed for results in item.results.values() for one in results):
        return False
    if item.home is None:
        return not item.active
    is_in_role = item.stage is item.next and not (item.is_promotable and item.stage is Stage.STARTED)
    return is_in_role and item.active == [item.home]
