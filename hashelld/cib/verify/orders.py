"""Finds loops of order constraints, in which resources wait for each other and never start."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from hashelld.cib.document import Cib
from hashelld.cib.relations import Names, OrderKind, orders_of
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.constraint import Order
from hashelld.model.resource import Group


class _Step(NamedTuple):
    resource: str
    action: str


class _Steps(NamedTuple):
    """One side of an order. It stands between the single steps, so that two lists need no edge for each pair."""

    resources: Names
    action: str
    is_first: bool


_Vertex = _Step | int
"""A step, or the number of a `_Steps`: a long list is slow to look up."""
_Graph = dict[_Vertex, dict[_Vertex, Order | Group | None]]
"""What waits for each vertex. The edge between two sides has its order or group."""


def check_order_loops(verifier: Verifier) -> None:
    """Object if mandatory orders and groups together form a loop."""
    for source, loop in _loops(verifier.cib):
        steps = ", then ".join(f"{step.action} {step.resource}" for step in loop)
        hint = "remove one of the orders, or make it Optional"
        verifier.objection(source, "order-loop", f"{source.id} closes a loop: {steps}", loop[0].resource, hint)


def closing_old_loops(before: Cib, after: Cib) -> set[str]:
    """The orders and groups that are objected to in `after` for a loop that `before` had, too.

    Messages cannot tell that: they depend on where the search enters the loop.
    """

    def waited(first: _Step, then: _Step) -> bool:
        old = before.derived(_graph)
        return any(then in old[thens] for firsts in old.get(first, ()) for thens in old[firsts])

    return {source.id for source, loop in _loops(after) if all(waited(*pair) for pair in pairwise(loop))}


def _graph(cib: Cib) -> _Graph:
    graph: _Graph = {}
    numbers: dict[_Steps, int] = {}

    def vertex_of(side: _Steps) -> int:
        if side not in numbers:
            number = numbers[side] = len(numbers)
            for name in side.resources:
                step = _Step(name, side.action)
                if side.is_first:
                    graph.setdefault(step, {})[number] = None
                else:
                    graph.setdefault(number, {})[step] = None
        return numbers[side]

    for one in orders_of(cib):
        is_temporary = isinstance(one.source, Order) and bool(one.source.lifetime)
        if one.kind is OrderKind.MANDATORY and not one.is_one_enough and not is_temporary:
            firsts = vertex_of(_Steps(one.needed, one.needed_action, is_first=True))
            thens = vertex_of(_Steps(one.resources, one.action, is_first=False))
            graph.setdefault(firsts, {}).setdefault(thens, one.source)
    return graph


def _loops(cib: Cib) -> Iterator[tuple[Order | Group, list[_Step]]]:
    """One loop for each order or group that closes any. There is no recursion, because chains can be long."""
    graph = _graph(cib)
    done: set[_Vertex] = set()
    reported: set[str] = set()
    for start, edges in graph.items():
        if start in done:
            continue
        path: dict[_Vertex, Order | Group | None] = {start: None}  # Each with the latest source on the way to it.
        trail = [(start, iter(edges))]
        while trail:
            vertex, waiting = trail[-1]
            following = next(waiting, None)
            if following is None:
                trail.pop()
                done.add(path.popitem()[0])
                continue
            source = graph[vertex][following] or path[vertex]
            if following in path:
                assert source is not None
                if source.id not in reported:
                    reported.add(source.id)
                    yield source, _loop_from(following, list(path))
            elif following not in done:
                path[following] = source
                trail.append((following, iter(graph.get(following, ()))))


def _loop_from(vertex: _Vertex, path: list[_Vertex]) -> list[_Step]:
    steps = [one for one in path[path.index(vertex) :] if isinstance(one, _Step)]
    return [*steps, steps[0]]
