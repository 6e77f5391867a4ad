"""Finds loops of order constraints, in which resources wait for each other and never start."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise, product

from hashelld.cib.document import Object
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.constraint import Order
from hashelld.model.resource import Group


Step = tuple[str, str]
"""A resource and an action."""
_START = "start"


def check_order_loops(verifier: Verifier) -> None:
    """Object if mandatory orders and groups together form a loop."""
    later: dict[Step, list[tuple[Step, Object]]] = {}
    for found in verifier.cib.objects:
        for before, after in _pairs(found):
            if before == after:
                continue  # Another check reports this.
            later.setdefault(before, []).append((after, found))
    done: set[Step] = set()
    for first in list(later):
        if first not in done:
            _walk(verifier, later, first, done)


def _walk(verifier: Verifier, later: dict[Step, list[tuple[Step, Object]]], first: Step, done: set[Step]) -> None:
    """Follow all orders from a step. There is no recursion, because chains can be long."""
    path: dict[Step, None] = {first: None}
    trail = [iter(later.get(first, ()))]
    while trail:
        following = next(trail[-1], None)
        if following is None:
            trail.pop()
            done.add(path.popitem()[0])
            continue
        step, order = following
        if step in path:
            loop = [*list(path)[list(path).index(step) :], step]
            steps = ", then ".join(f"{action} {resource}" for resource, action in loop)
            message = f"{order.id} closes a loop: {steps}"
            verifier.objection(order, "order-loop", message, step[0], "remove one of the orders, or make it Optional")
        elif step not in done:
            path[step] = None
            trail.append(iter(later.get(step, ())))


def _pairs(item: Object) -> Iterator[tuple[Step, Step]]:
    """Pairs of steps: the first must be done before the second."""
    if isinstance(item, Group):
        yield from pairwise((member, _START) for member in item.members)
    if not isinstance(item, Order) or item.kind not in (None, "Mandatory"):
        return
    if item.first is not None and item.then is not None:
        first = (item.first, item.first_action or _START)
        yield first, (item.then, item.then_action or item.first_action or _START)
        return
    before: tuple[Step, ...] = ()
    for one in item.sets:
        steps = tuple((member, one.action or _START) for member in one.members)
        is_sequence = one.sequential is not False
        if is_sequence:
            yield from pairwise(steps)
        yield from product(before, steps[:1] if is_sequence else steps)
        # With require-all=false any member is enough, so no particular one must come first.
        before = () if one.require_all is False else steps[-1:] if is_sequence else steps
