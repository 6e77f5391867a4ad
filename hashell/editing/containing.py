"""Adapts constraints when their resources are put into a container (group, clone, bundle) or taken out of it.

A constraint on a member of a group or on the child of a clone is almost never what the user wants. So it is moved to
the container, and back to the resource when the container is deleted.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

import msgspec

from hashell.editing.renaming import with_names
from hashelld.cib.document import Cib, Object
from hashelld.cib.edit import Delete, Edit, Put
from hashelld.cib.references import children_of, names_in
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Bundle, Clone, Group


replace = msgspec.structs.replace


def following(cib: Cib, edits: tuple[Edit, ...]) -> tuple[Edit, ...]:
    """Further edits for the constraints on resources that the given edits put into containers.

    Constraints that the given edits create or change are left as they are.
    """
    made = {edit.object.id for edit in edits if isinstance(edit, Put)}
    into: dict[str, str] = {}
    for edit in edits:
        if isinstance(edit, Put) and isinstance(edit.object, Group | Clone | Bundle):
            into |= {child: edit.object.id for child in children_of(edit.object) if cib.parent_of(child) is None}
    if not into:
        return ()
    changed: list[Edit] = []
    for found in cib.constraints:
        if found.id not in made and names_in(found) & into.keys():
            left = redirected(found, into)
            changed.append(Delete(found.id) if left is None else Put(left))
    return tuple(changed)


def heirs(doomed: Mapping[str, Object]) -> dict[str, str]:
    """For each deleted container, the first remaining resource inside it, which takes its place in constraints."""
    found: dict[str, str] = {}
    for name, container in doomed.items():
        heir = _heir(container, doomed)
        if heir is not None:
            found[name] = heir
    return found


def _heir(container: Object, doomed: Mapping[str, Object]) -> str | None:
    for child in children_of(container):
        heir = _heir(doomed[child], doomed) if child in doomed else child
        if heir is not None:
            return heir
    return None


def redirected(constraint: Constraint, names: Mapping[str, str]) -> Constraint | None:
    """The constraint with its resources replaced; None if it would then relate a resource only to itself."""
    changed: Object = constraint
    for old, new in names.items():
        changed = with_names(changed, old, new)
    match changed:
        case Colocation():
            return (
                None if changed.resource is not None and changed.resource == changed.with_resource else _once(changed)
            )
        case Order():
            return None if changed.first is not None and changed.first == changed.then else _once(changed)
        case Location() | TicketConstraint():
            return _once(changed)
        case _:
            return constraint


def _once(constraint: Constraint) -> Constraint | None:
    """The constraint without duplicate members in its sets; None if too few members are left."""
    seen: set[str] = set()
    sets: list[ResourceSet] = []
    for one in constraint.sets:
        members = tuple(_new(one.members, seen))
        if members or one.id_ref is not None:
            sets.append(replace(one, members=members))
    is_relation = isinstance(constraint, Colocation | Order) and all(one.id_ref is None for one in sets)
    if constraint.sets and is_relation and len(seen) < 2:
        return None
    return replace(constraint, sets=tuple(sets))


def _new(members: Iterable[ResourceId], seen: set[str]) -> Iterable[ResourceId]:
    for member in members:
        if member not in seen:
            seen.add(member)
            yield member
