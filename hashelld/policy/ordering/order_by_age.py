"""A renamed resource on a node of 0.2.0 or earlier has no record of its order. It stops in reverse order of starts."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection
from itertools import pairwise
from math import inf

from hashelld.policy.ordering.link_steps import DOWN
from hashelld.policy.ordering.steps import Step
from hashelld.policy.placing.tickets import cannot_wait
from hashelld.policy.state.items import Item
from hashelld.policy.state.parameters import last_beginning
from hashelld.policy.state.situation import Situation


def order_by_age(situation: Situation, kept: dict[int, Step], renamed: Collection[Item]) -> list[tuple[int, int]]:
    """Pairs of steps, first and then; none if all old ids have their records."""
    if all(_is_remembered(situation, old) for old in renamed) or cannot_wait(situation):
        return []
    downs: dict[Item, list[int]] = {}
    for step in kept.values():
        if step.task in DOWN and step.item is not None and step.item.active and not step.item.is_device:
            downs.setdefault(step.item, []).append(step.index)
    olds = sorted((item for item in downs if item.is_removed or item in renamed), key=_age)
    pairs = [(later, earlier) for earlier, later in pairwise(olds)]
    for item in downs:
        if not (item.is_removed or item in renamed):
            place = bisect_left(olds, _age(item), key=_age)
            pairs += [(item, earlier) for earlier in olds[max(place - 1, 0) : place]]
            pairs += [(later, item) for later in olds[place : place + 1]]
    return [(first, then) for one, other in pairs for first in downs[one] for then in downs[other]]


def _is_remembered(situation: Situation, item: Item) -> bool:
    views = (situation.nodes[at].view for at in item.active)
    return item.is_device or all(view is None or item.history_id in view.status.started for view in views)


def _age(item: Item) -> tuple[float, int]:
    """When it was started. If a configured resource was only found, it may need any other one."""
    begun = [last for at in item.active if (last := last_beginning(item, at)) is not None]
    known = (one for one in begun if item.is_removed or one.operation != "monitor")
    return min(((one.started_ms, one.call) for one in known), default=(inf, 0))
