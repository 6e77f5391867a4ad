"""Merges statements into properties and nodes that already exist."""

from __future__ import annotations

import msgspec

from hashelld.cib.document import Properties
from hashelld.cib.properties import names_in
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, with_value


def merge_properties(old: Properties, new: Properties) -> Properties:
    """The old set with the values and rules of the new one added; values of the same name are replaced.

    So are those under another name of the same property, unless the new set has that name as well.
    """
    if old.set.id_ref is not None or new.set.id_ref is not None:
        return new
    named = {pair.name for pair in new.set.pairs}
    implied = {
        name: pair.value
        for pair in new.set.pairs
        for name in names_in(new, pair.name)
        if name not in named and pair.value is not None
    }
    pairs = (msgspec.structs.replace(p, value=implied.get(p.name, p.value)) for p in old.set.pairs)
    merged = (msgspec.structs.replace(old.set, pairs=tuple(pairs)),)
    for pair in new.set.pairs:
        if pair.value is None or pair.id or pair.id_ref:
            kept = tuple(p for p in merged[0].pairs if p.name != pair.name or not p.name)
            merged = (msgspec.structs.replace(merged[0], pairs=(*kept, pair)),)
        else:
            merged = (with_value(merged, pair.name, pair.value)[0],)
    score = new.set.score if new.set.score is not None else old.set.score
    rules = (*old.set.rules, *(rule for rule in new.set.rules if rule not in old.set.rules))
    return msgspec.structs.replace(
        old,
        set=msgspec.structs.replace(merged[0], score=score, rules=rules),
        unknown=new.unknown or old.unknown,
        comments=(*old.comments, *(comment for comment in new.comments if comment not in old.comments)),
    )


def replace_node(old: Node, new: Node) -> Node:
    """The new node. If its statement has no number, the old number is kept."""
    return msgspec.structs.replace(new, number=new.number if new.number is not None else old.number)


def merge_node(old: Node, new: Node) -> Node:
    """The old node with everything changed that the new one mentions."""
    return msgspec.structs.replace(
        replace_node(old, new),
        kind=new.kind or old.kind,
        description=new.description if new.description is not None else old.description,
        score=new.score if new.score is not None else old.score,
        attributes=_merge_sets(old.attributes, new.attributes),
        utilization=_merge_sets(old.utilization, new.utilization),
        unknown=new.unknown or old.unknown,
        comments=new.comments or old.comments,
        layout=old.layout or new.layout,
    )


def _merge_sets(old: tuple[AttributeSet, ...], new: tuple[AttributeSet, ...]) -> tuple[AttributeSet, ...]:
    if not old or not new:
        return old or new
    merged = old
    for attribute_set in new:
        if attribute_set.id or attribute_set.id_ref or attribute_set.score is not None or attribute_set.rules:
            merged = (*merged, attribute_set)
            continue
        for pair in attribute_set.pairs:
            merged = with_value(merged, pair.name, pair.value if pair.value is not None else "")
    return merged
