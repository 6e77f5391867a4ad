"""Which primitives stop only after a given one, according to groups and order constraints. No rule is evaluated."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.references import children_of
from hashelld.model.constraint import Order
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Group, Primitive, Tag, Template, value_of


_NEAREST: Final = 8
"""Indirect ones are named until there are so many. They only matter if all between have stopped already."""
_UP: Final = frozenset({"start", "promote"})
_DOWN: Final = frozenset({"stop", "demote"})

_Side = tuple[Sequence[str], str]
"""Ids in a constraint, and their action."""


def stopped_after(cib: Cib, name: str) -> tuple[str, ...]:
    """The primitives whose stops wait for that of this one, the nearest first."""
    direct = cib.derived(_direct)
    found = list(direct.get(name, ()))
    for near in found:
        if len(found) >= _NEAREST:
            break
        found += [far for far in direct.get(near, ()) if far != name and far not in found]
    return tuple(found)


def _direct(cib: Cib) -> dict[str, dict[str, None]]:
    found: dict[str, dict[str, None]] = {}
    for sooner, later in _pairs(cib):
        waiting = dict.fromkeys(_primitives(cib, later, slice(-1, None)))
        for name in _primitives(cib, sooner, slice(1)):
            found.setdefault(name, {}).update(waiting)
    return found


def _pairs(cib: Cib) -> Iterator[tuple[Sequence[str], Sequence[str]]]:
    """Ids that stop sooner, with ids that stop later."""
    for one in cib.objects:
        if isinstance(one, Group) and _is_ordered(one):
            yield from (([then], [first]) for first, then in pairwise(one.members))
        elif isinstance(one, Order) and (one.kind or "").lower() != "serialize":
            for (firsts, first_action), (thens, then_action) in _sides(one):
                actions = {first_action.lower(), then_action.lower()}
                if actions <= _DOWN:
                    yield firsts, thens
                elif actions <= _UP and one.symmetrical is not False:
                    yield thens, firsts


def _sides(order: Order) -> Iterator[tuple[_Side, _Side]]:
    if order.first is not None and order.then is not None:
        action = order.first_action or "start"
        yield ([order.first], action), ([order.then], order.then_action or action)
    sides: list[_Side] = []
    for one in order.sets:
        parts = [one.members] if one.sequential is False else [(member,) for member in one.members]
        sides += [(part, one.action or "start") for part in parts]
    yield from pairwise(sides)


def _primitives(cib: Cib, names: Iterable[str], end: slice) -> Iterator[str]:
    """The primitives that these ids stand for. Of an ordered group, one `end` is enough."""
    pending, seen = list(names), set[str]()
    for name in pending:
        one = None if name in seen else cib.find(name)
        seen.add(name)
        if isinstance(one, Primitive):
            yield name
        elif isinstance(one, Tag):
            pending += one.members
        elif isinstance(one, Template):
            pending += [user.id for user in cib.resources if isinstance(user, Primitive) and user.template == name]
        else:
            pending += one.members[end] if isinstance(one, Group) and _is_ordered(one) else children_of(one)


def _is_ordered(group: Group) -> bool:
    return parse_boolean(value_of(group.meta, "ordered") or "") is not False
