"""Edits: the single changes that make up a commit. `apply` is pure; an impossible edit raises `EditRefused`."""

import msgspec

from hashelld.cib.document import Cib, Object, candidate_keys, key_of


class Put(msgspec.Struct, frozen=True, tag="put"):
    """Create an object, or replace the one with the same key."""

    object: Object
    before: str | None = None
    """Insert a new object before this one (an id or a key). By default, it is added at the end."""


class Delete(msgspec.Struct, frozen=True, tag="delete"):
    """Delete the object with this id or key. If a node shares the id with another object, the other one is deleted."""

    id: str


Edit = Put | Delete
"""The shell turns higher-level changes (set a value, rename, add to a group) into these two."""


class EditRefused(Exception):
    """The edit is not possible in this configuration; the text says why."""


def apply(cib: Cib, edits: tuple[Edit, ...]) -> Cib:
    """Apply the edits in order and return the new configuration."""
    objects: list[Object | None] = list(cib.objects)
    place = {key_of(found): at for at, found in enumerate(cib.objects)}
    # No object moves, or many edits would take quadratic time: a deleted one leaves a gap, and a new one is added last.
    inserted: dict[int, list[int]] = {}
    for edit in edits:
        if isinstance(edit, Put):
            at = place.get(key := key_of(edit.object))
            if at is not None:
                objects[at] = edit.object
                continue
            if edit.before is not None and (follower := _key_in(place, edit.before)) is not None:
                inserted.setdefault(place[follower], []).append(len(objects))
            place[key] = len(objects)
            objects.append(edit.object)
        elif (deleted := _key_in(place, edit.id)) is not None:
            objects[place.pop(deleted)] = None
        else:
            raise EditRefused(f"no object '{edit.id}' to delete")
    ordered = [objects[at] for at in _in_order(len(objects), inserted)] if inserted else objects
    return Cib(tuple(found for found in ordered if found is not None))


def _key_in(place: dict[str, int], name: str) -> str | None:
    return next((key for key in candidate_keys(name) if key in place), None)


def _in_order(count: int, inserted: dict[int, list[int]]) -> list[int]:
    """The places up to `count`, each directly after those that were inserted before it."""
    moved = {at for some in inserted.values() for at in some}
    left, backwards = [at for at in range(count) if at not in moved], []
    while left:
        backwards.append(at := left.pop())
        left += inserted.get(at, ())
    return backwards[::-1]


def names_for_edits(*cibs: Cib) -> dict[str, str]:
    """The name that edits use for each object: its id or, if several objects share the id, its key."""
    keys: dict[str, set[str]] = {}
    for cib in cibs:
        for found in cib.objects:
            keys.setdefault(found.id, set()).add(key_of(found))
    return {key: name if len(same) == 1 else key for name, same in keys.items() for key in same}


def touched(edits: tuple[Edit, ...]) -> frozenset[str]:
    """The ids of the objects that the edits create, change or delete."""
    return frozenset(edit.object.id if isinstance(edit, Put) else edit.id.rpartition(":")[2] for edit in edits)
