"""Utilization: which nodes have enough capacity for a resource and for those that must run with it."""

from __future__ import annotations

from functools import cmp_to_key

from hashelld.model.score import INFINITY, Score
from hashelld.policy.placing.colocation_scores import Colocations, applies_in_advance
from hashelld.policy.state.items import Item
from hashelld.policy.state.node import Node
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind
from hashelld.policy.state.table import Table


Needed = dict[str, int]


def consume(node: Node, item: Item) -> None:
    """Subtract the item's utilization from the node's free capacity."""
    for name, amount in item.utilization.items():
        if name in node.utilization:
            node.utilization[name] -= amount


def release(node: Node, item: Item) -> None:
    """Give the item's utilization back to the node."""
    for name, amount in item.utilization.items():
        node.utilization[name] = node.utilization.get(name, 0) + amount


def compare_capacity(left: Node, right: Node) -> int:
    """Negative when the left node has more free capacity, by the number of attributes in which it leads."""
    result = 0
    for name in left.utilization.keys() | right.utilization.keys():
        difference = left.utilization.get(name, 0) - right.utilization.get(name, 0)
        result += -1 if difference > 0 else 1 if difference < 0 else 0
    return result


def emptiest(states: list[Node], nodes: list[int]) -> list[int]:
    """Those of the nodes that no other one leads in free capacity; all of them if each is led by another.

    With several attributes, capacities have no order: a node can tie with two others of which one leads the other.
    """
    unbeaten = [at for at in nodes if all(compare_capacity(states[at], states[other]) <= 0 for other in nodes)]
    return unbeaten or nodes


def ban_where_too_small(situation: Situation, item: Item) -> int | None:
    """Ban an item from nodes with too little capacity for it and the resources that must run with it.

    If no node has room for all of them, only the item itself has to fit; the node with the most free capacity is then
    returned.
    """
    company = _company(item)
    needed: Needed = {}
    counted: set[int] = set()
    for other in company:
        _add_need(other, needed, counted)
    nodes = situation.nodes
    able = [at for at in item.table.allowed(len(nodes)) if nodes[at].is_usable and item.table.score(at) >= 0]
    if any(_has_room(nodes[at], needed) for at in able):
        _ban_small(situation, item, able, needed)
        return None
    most_free: int | None = None
    for at in able:
        if most_free is None or compare_capacity(nodes[at], nodes[most_free]) < 0:
            most_free = at
    _ban_small(situation, item, able, item.utilization)
    return most_free


def _ban_small(situation: Situation, item: Item, able: list[int], needed: Needed) -> None:
    for at in able:
        node = situation.nodes[at]
        if not _has_room(node, needed):
            item.table.set(at, -INFINITY)
            situation.note(item, f"{node.id} has too little capacity left", at, -INFINITY)


def _has_room(node: Node, needed: Needed) -> bool:
    return all(node.utilization.get(name, 0) >= amount for name, amount in needed.items())


def _add_need(item: Item, needed: Needed, counted: set[int]) -> None:
    """Add what an unplaced item needs: for a clone one instance, for a group all members that run together."""
    if item.is_assigned or item.index in counted:
        return
    counted.add(item.index)
    if item.kind is Kind.PRIMITIVE:
        for name, amount in item.utilization.items():
            needed[name] = needed.get(name, 0) + amount
    elif item.kind is Kind.GROUP:
        is_cloned = item.parent is not None and item.parent.kind is Kind.CLONE
        for member in item.children if item.is_collocated or is_cloned else item.children[:1]:
            _add_need(member, needed, counted)
    elif item.kind is Kind.CLONE:
        if not any(part.index in counted for part in item.primitives()):
            for child in item.children[:1]:
                _add_need(child, needed, counted)
    else:
        for container in item.containers()[:1]:
            _add_need(container, needed, counted)


def _company(item: Item) -> list[Item]:
    """The item and all resources that must run on the same node."""
    found: dict[int, Item] = {}
    _gather(item, item, found)
    found.setdefault(item.index, item)
    return list(found.values())


def _gather(item: Item, origin: Item, items: dict[int, Item]) -> None:
    if item.index in items:
        return
    if item.kind is Kind.GROUP and (item.is_collocated or (item.parent is not None and item.parent.kind is Kind.CLONE)):
        items[item.index] = item
        for member in item.children:
            _gather(member, origin, items)
        _follow(item, origin, items)
        return
    items[item.index] = item
    _follow(item, origin, items)
    parent = item.parent
    if parent is None:
        return
    is_end = parent.kind is Kind.GROUP and item in {parent.children[0], parent.children[-1]}
    if is_end or parent.kind is Kind.CLONE:
        _follow(parent, origin, items)


def _follow(item: Item, origin: Item, items: dict[int, Item]) -> None:
    for tie in item.ties_with:
        if tie.primary is not origin and tie.score >= INFINITY and applies_in_advance(tie, item, tie.primary):
            _gather(tie.primary, origin, items)
    for tie in item.ties_of:
        if tie.dependent is origin or (item.kind is Kind.CLONE and tie.dependent.kind is not Kind.CLONE):
            continue
        if tie.score >= INFINITY and applies_in_advance(tie, tie.dependent, item):
            _gather(tie.dependent, origin, items)


def sort_by_scores(situation: Situation, colocations: Colocations) -> list[Item]:
    """The outermost items in the order of placement: by priority; with a placement-strategy also by scores."""
    if situation.settings.placement == "default":
        return sorted(situation.top, key=lambda item: -item.priority)
    return sorted(situation.top, key=cmp_to_key(_ByScores(situation, colocations).compare))


class _ByScores:
    def __init__(self, situation: Situation, colocations: Colocations) -> None:
        self._situation = situation
        self._colocations = colocations
        self._tables: dict[int, Table] = {}
        nodes = situation.nodes
        is_balanced = situation.settings.placement == "balanced"
        order = sorted(nodes, key=lambda node: (not node.is_usable, node.id))
        if is_balanced:
            order.sort(key=cmp_to_key(compare_capacity))
        self._nodes = [node.index for node in order]

    def compare(self, left: Item, right: Item) -> int:
        if left.priority != right.priority:
            return right.priority - left.priority
        of_left, of_right = self._table(left), self._table(right)
        at_left, at_right = left.seats(), right.seats()
        if at_left and at_right:
            score_left, score_right = of_left.score(at_left[0]), of_right.score(at_right[0])
            if score_left != score_right:
                return 1 if score_left < score_right else -1
        elif at_left or at_right:
            present = of_left.score(at_left[0]) if at_left else -INFINITY
            other = of_right.score(at_right[0]) if at_right else -INFINITY
            if present != other:
                return 1 if present < other else -1
        for node in self._nodes:
            score_left, score_right = _score(of_left, node), _score(of_right, node)
            if score_left != score_right:
                return 1 if score_left < score_right else -1
        return 0

    def _table(self, item: Item) -> Table:
        found = self._tables.get(item.index)
        if found is None:
            bearer = item
            while bearer.kind is Kind.GROUP:
                bearer = bearer.children[-1]
            found = bearer.table.copy()
            bearer.is_merging = True
            if self._colocations.any_usable(found):
                for tie in self._colocations.this_with(bearer):
                    factor = tie.score / INFINITY
                    found = self._colocations.with_preferences(
                        found, tie.primary, tie, factor, is_optional=True, is_upward=True
                    )
            bearer.is_merging = False
            self._tables[item.index] = found
        return found


def _score(table: Table, node: int) -> Score:
    return table.score(node) if table.allows(node) else -INFINITY
