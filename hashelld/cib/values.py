"""The single values of objects: attributes of nodes, properties, and parameters. Two writers merge value by value."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, TypeAlias

from msgspec.structs import replace

from hashelld.cib.document import Object, Properties
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, pairs_of, with_value


Name: TypeAlias = tuple[str, str]
"""The field of an object, and a name in it."""

_SET: Final = "set"
_FIELDS: Final[dict[type, tuple[str, ...]]] = {
    Node: ("attributes", "utilization"),
    Primitive: ("params", "meta", "utilization"),
    Group: ("params", "meta"),
    Clone: ("params", "meta"),
    Bundle: ("meta",),
    Properties: (_SET,),
}


def values_of(item: Object | None) -> dict[Name, str | None]:
    """The first value of each name; rules are ignored."""
    found: dict[Name, str | None] = {}
    for field, sets in _sets(item).items():
        for pair in pairs_of(sets):
            found.setdefault((field, pair.name), pair.value)
    return found


def changed_values(old: Object | None, new: Object | None) -> dict[Name, str | None]:
    """The values that differ, as they are in the new object; None: removed."""
    was, now = values_of(old), values_of(new)
    return {name: now.get(name) for name in was | now if was.get(name) != now.get(name)}


def with_values(item: Object, values: Mapping[Name, str | None]) -> Object:
    """The object with these values set, or (None) removed."""
    known, fields = values_of(item), _sets(item)
    for (field, name), value in values.items():
        if field in fields and known.get((field, name)) != value:
            fields[field] = with_value(fields[field], name, value)
    if not isinstance(item, Properties):
        return replace(item, **fields)
    pairs = tuple(pair for one in fields[_SET] for pair in one.pairs)
    return replace(item, set=replace(item.set, pairs=pairs))


def merged_values(base: Object | None, theirs: Object, ours: Object) -> Object | None:
    """Both sides' changes together, if one side has changed nothing but values, and not the other's. Else None."""
    if base is None or type(theirs) is not type(ours):
        return None
    their_values, our_values = changed_values(base, theirs), changed_values(base, ours)
    if any(our_values.get(name, value) != value for name, value in their_values.items()):
        return None
    if _beside_values(base) == _beside_values(ours):
        return with_values(theirs, our_values)
    return with_values(ours, their_values) if _beside_values(base) == _beside_values(theirs) else None


def _sets(item: Object | None) -> dict[str, tuple[AttributeSet, ...]]:
    if isinstance(item, Properties):
        return {_SET: (item.set,)}
    return {field: getattr(item, field) for field in _FIELDS.get(type(item), ())}


def _beside_values(item: Object) -> Object:
    """The object without what `values_of` tells in full."""
    if isinstance(item, Properties):
        return replace(item, set=next(iter(_rest((item.set,))), AttributeSet()))
    return replace(item, **{field: _rest(sets) for field, sets in _sets(item).items()})


def _rest(sets: tuple[AttributeSet, ...]) -> tuple[AttributeSet, ...]:
    """Nothing for a single plain set; else all of them."""
    is_plain = len(sets) == 1 and not (sets[0].rules or sets[0].id_ref or sets[0].score)
    return () if is_plain and all(pair.value is not None for pair in sets[0].pairs) else sets
