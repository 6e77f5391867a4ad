"""Compares two configurations, and applies edits to a configuration that has changed since."""

from __future__ import annotations

from bisect import bisect_left

import msgspec

from hashelld.cib.document import Cib, Object, Properties, key_of
from hashelld.cib.edit import Delete, Edit, Put, apply, names_for_edits
from hashelld.cib.values import merged_values
from hashelld.model.node import Node
from hashelld.model.resource import NvPair


class Conflict(msgspec.Struct, frozen=True, kw_only=True):
    """An object that two people changed at the same time. A version is None if the object does not exist in it."""

    id: str
    base: Object | None
    theirs: Object | None
    ours: Object | None


def difference(old: Cib, new: Cib) -> tuple[Edit, ...]:
    """The edits that turn the old configuration into the new one, including the order of the objects."""
    names = names_for_edits(old, new)
    before = {key_of(o): at for at, o in enumerate(old.objects)}
    kept = _longest_rising([(key, before[key]) for o in new.objects if (key := key_of(o)) in before])
    edits: list[Edit] = [Delete(names[key]) for key in before if key not in kept]
    follower: str | None = None
    for found in reversed(new.objects):
        key = key_of(found)
        if key not in kept:
            edits.append(Put(found, follower))
        elif old.objects[before[key]] != found:
            edits.append(Put(found))
        follower = names[key]
    return tuple(edits)


def _longest_rising(places: list[tuple[str, int]]) -> frozenset[str]:
    """The largest set of objects that can keep their places: a longest increasing subsequence of the old places."""
    tails: list[int] = []
    tail_at: list[int] = []
    previous: list[int] = []
    for at, (_, place) in enumerate(places):
        length = bisect_left(tails, place)
        previous.append(tail_at[length - 1] if length else -1)
        if length == len(tails):
            tails.append(place)
            tail_at.append(at)
        else:
            tails[length], tail_at[length] = place, at
    kept: set[str] = set()
    at = tail_at[-1] if tail_at else -1
    while at >= 0:
        kept.add(places[at][0])
        at = previous[at]
    return frozenset(kept)


def rebase(base: Cib, theirs: Cib, edits: tuple[Edit, ...]) -> tuple[tuple[Edit, ...], tuple[Conflict, ...]]:
    """Adapt edits that were made for `base` to a configuration that has changed since.

    If only one side changed an object, that change is used. Sets of properties and nodes, which agents write as
    well, are merged value by value. Any other object that both sides changed is a conflict, and its edits are left out
    of the result.
    """
    result = apply(base, edits)
    names = names_for_edits(base, theirs, result)
    mine = {key_of(o): o for o in result.objects}
    was = {key_of(o): o for o in base.objects}
    now = {key_of(o): o for o in theirs.objects}
    settled: dict[str, Object | None] = {}
    conflicts: dict[str, Conflict] = {}
    keyed = [(_key(edit, base), edit) for edit in edits]
    for key, _ in keyed:
        ours, before, current = mine.get(key), was.get(key), now.get(key)
        if current == before or key in settled or key in conflicts:
            continue
        merged = _merge(before, current, ours)
        if merged is None and current != ours:
            conflicts[key] = Conflict(id=names.get(key, key), base=before, theirs=current, ours=ours)
        else:
            settled[key] = merged if merged is not None else ours
    kept: list[Edit] = [
        Delete(names.get(key, key)) if isinstance(edit, Delete) else edit
        for key, edit in keyed
        if key not in settled and key not in conflicts
    ]
    kept.extend(Put(o) for key, o in settled.items() if o is not None and o != now.get(key))
    return tuple(kept), tuple(conflicts.values())


def _key(edit: Edit, base: Cib) -> str:
    if isinstance(edit, Put):
        return key_of(edit.object)
    found = base.find(edit.id)
    return edit.id if found is None else key_of(found)


def _merge(base: Object | None, theirs: Object | None, ours: Object | None) -> Object | None:
    """Merge both sides' changes to a node or to properties; None if both changed one value, or for other objects."""
    if isinstance(theirs, Node) and isinstance(ours, Node):
        return merged_values(base, theirs, ours)
    if not isinstance(theirs, Properties) or not isinstance(ours, Properties) or theirs.kind != ours.kind:
        return None
    if base is not None and not isinstance(base, Properties):
        return None
    old = _values(base) if base is not None else {}
    mine, pairs = _values(ours), _values(theirs)
    if _beside_values(theirs) != _beside_values(ours):
        return None
    for name in {**old, **mine}:
        if mine.get(name) == old.get(name):
            continue
        if pairs.get(name) != old.get(name) and pairs.get(name) != mine.get(name):
            return None
        _set(pairs, name, mine.get(name))
    return msgspec.structs.replace(theirs, set=msgspec.structs.replace(theirs.set, pairs=tuple(pairs.values())))


def _values(properties: Properties) -> dict[str, NvPair]:
    return {p.name or f"@{p.id_ref}": p for p in properties.set.pairs}


def _beside_values(properties: Properties) -> Properties:
    """The set without its values: its score, rules and comments."""
    return msgspec.structs.replace(properties, set=msgspec.structs.replace(properties.set, pairs=()))


def _set(pairs: dict[str, NvPair], name: str, pair: NvPair | None) -> None:
    if pair is None:
        pairs.pop(name, None)
    else:
        pairs[name] = pair
