"""Pairs the instances of two clones that run together."""

from __future__ import annotations

from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.policy.state.stages import Kind, Stage


def home_of(item: Item) -> int | None:
    """The one node on which all parts of the item will run; None if there is none, or several."""
    if item.kind is Kind.PRIMITIVE:
        return item.home
    homes = {part.home for part in item.primitives() if part.home is not None}
    return homes.pop() if len(homes) == 1 else None


def is_blocked(item: Item) -> bool:
    """Is any part of it blocked?"""
    return item.is_blocked or any(part.is_blocked for part in item.primitives())


def partner_of(situation: Situation, dependent: Item, primary: Item, stage: Stage = Stage.UNKNOWN) -> Item | None:
    """The primary's instance (in the given role) that an instance of another clone runs with.

    That is the one on the same node; while the dependent has no node, the one on the best node that allows it.
    """
    home = home_of(dependent)
    if home is not None:
        return _on(primary, home, stage)
    bearer = next(dependent.primitives())
    bearer.heeds_load = True
    nodes = situation.nodes
    order = sorted(
        bearer.table.allowed(len(nodes)),
        key=lambda node: (
            -bearer.table.score(node) if nodes[node].is_usable else 1 << 40,
            nodes[node].load,
            nodes[node].id,
        ),
    )
    for node in order:
        found = _on(primary, node, stage)
        if found is not None:
            return found
    return None


def _on(primary: Item, node: int, stage: Stage) -> Item | None:
    instances = primary.containers() if primary.kind is Kind.BUNDLE else primary.children
    for child in instances:
        if home_of(child) != node or is_blocked(child):
            continue
        if stage is Stage.UNKNOWN or child.highest_next() is stage:
            return child
    return None
