"""Which primitives stop only after a given one, according to groups and order constraints. No rule is evaluated."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.references import children_of
from hashelld.cib.relations import DOWN, UP, Names, is_ordered, orders_of
from hashelld.model.resource import Group, Primitive


_NEAREST: Final = 8
"""Indirect ones are named until there are so many. They only matter if all between have stopped already."""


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
    opened: dict[Names, dict[str, None]] = {}  # Many orders may name the same large tag.
    for sooner, later in _pairs(cib):
        if later not in opened:
            opened[later] = dict.fromkeys(_primitives(cib, later, slice(-1, None)))
        for name in _primitives(cib, sooner, slice(1)):
            found.setdefault(name, {}).update(opened[later])
    return found


def _pairs(cib: Cib) -> Iterator[tuple[Names, Names]]:
    """Ids that stop sooner, with ids that stop later."""
    for one in orders_of(cib):
        actions = {one.needed_action, one.action}
        is_symmetrical = isinstance(one.source, Group) or one.source.symmetrical is not False
        if actions <= DOWN:
            yield one.needed, one.resources
        elif actions <= UP and is_symmetrical:
            yield one.resources, one.needed


def _primitives(cib: Cib, names: Iterable[str], end: slice) -> Iterator[str]:
    """The primitives that these ids stand for. Of an ordered group, one `end` is enough."""
    pending, seen = list(names), set[str]()
    for name in pending:
        one = None if name in seen else cib.find(name)
        seen.add(name)
        if isinstance(one, Primitive):
            yield name
        else:
            pending += one.members[end] if isinstance(one, Group) and is_ordered(one) else children_of(one)
