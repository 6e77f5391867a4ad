"""Finds the resources that rest in a finished plan.

Resources act on each other through containers and constraints, which `reach` follows, and through the load of nodes,
which `Turn` records. Every other way is named here: while one of them is in use, nothing rests. Whoever adds such
a way to the policy engine has to add it here, too.
"""

from __future__ import annotations

import msgspec

from hashelld.model.ids import without_number
from hashelld.model.resource import Bundle
from hashelld.policy.graph import Transition
from hashelld.policy.ordering.steps import BUSY, OPTIONAL, SHOWN, Graph
from hashelld.policy.placing.colocation_scores import Colocations
from hashelld.policy.state.build_items import ITEMS_MAX
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.resting import Resting
from hashelld.policy.state.situation import Premises, Situation
from hashelld.policy.state.stages import Kind, Needs, Stage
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


def is_coupled(situation: Situation) -> bool:
    """May resources that no constraint links depend on each other, or on the time?"""
    return (
        situation.settings.placement != "default"
        or situation.attributes.has_dates_or_references
        or len(situation.items) + sum(one.size for one in situation.resting.values()) > ITEMS_MAX
        or any(map(_is_shared, situation.nodes))
        or any(map(_needs_others, situation.items))
    )


def _is_shared(node: Node) -> bool:
    """May the state of the node follow from a resource, or does it say more about resources than their histories?"""
    if node.is_remote or node.is_unclean or node.is_standby_on_fail:
        return True
    return node.view is not None and bool(node.view.outdated or node.view.status.locks or node.view.status.containers)


def _needs_others(item: Item) -> bool:
    """Does it depend on a resource or a node that no constraint names?"""
    return (
        isinstance(item.source, Bundle)
        or item.needs is Needs.UNFENCING
        or item.is_remote_connection
        or "container" in item.meta
        or "remote-node" in item.meta
    )


def _is_calm(item: Item) -> bool:
    """Is it as planned, and will it be so at any time and with any load? Devices count for all, so they never are."""
    if item.heeds_load or item.is_device or item.obstacle or item.is_blocked or item.tallies:
        return False
    if item.kind is not Kind.PRIMITIVE:
        return True
    if item.failure_timeout_ms and any(one.is_failed for results in item.results.values() for one in results):
        return False
    if item.home is None:
        return not item.active
    is_in_role = item.stage is item.next and not (item.is_promotable and item.stage is Stage.STARTED)
    return is_in_role and item.active == [item.home]
