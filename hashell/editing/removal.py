"""Removes references to deleted objects from the objects that remain."""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping

import msgspec

from hashelld.cib.document import Object, key_of
from hashelld.cib.edit import EditRefused
from hashelld.cib.references import Part, names_in, parts_of, references_in
from hashelld.cib.rights.rules import DENY
from hashelld.cib.rights.shortcuts import xpath_of_id
from hashelld.model.administration import AclRole, AclTarget, Permission, Topology
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.ids import ResourceId
from hashelld.model.resource import Bundle, Group, Tag
from hashelld.model.rule import Rule


replace = msgspec.structs.replace

Doomed = Mapping[str, Object]
"""The deleted objects by key."""


def names_any(item: Object, doomed: Doomed) -> bool:
    """Does an object refer to a deleted one, or to a part of one?"""
    return bool(names_in(item) & doomed.keys()) or bool(_lost_parts(item, doomed))


def _lost_parts(item: Object, doomed: Doomed) -> list[tuple[Part, str]]:
    wanted = list(references_in(item))
    if not wanted:
        return []
    gone = {name for o in doomed.values() if o.id != item.id for _, name in parts_of(o)}
    gone |= {o.id for o in doomed.values() if key_of(o) == o.id}
    return [one for one in wanted if one[1] in gone]


def without(item: Object, doomed: Doomed) -> Object | None:
    """The object without references to deleted ones; None if nothing useful remains.

    Raises `EditRefused` if the object takes its settings from a deleted one.
    """
    lost = _lost_parts(item, doomed)
    if isinstance(item, Location) and item.rules and all(part is Part.RULE for part, _ in lost):
        item = _without_rules(item, frozenset(name for _, name in lost))
        lost = []
        if not item.rules or not names_in(item) & doomed.keys():
            return item if item.rules else None
    template = getattr(item, "template", None)
    settings = {name for _, name in lost} | ({template} & doomed.keys() if template is not None else set())
    if settings:
        uses = ", ".join(sorted(settings))
        raise EditRefused(f"'{item.id}' takes its settings from {uses}: change or delete it first")
    if isinstance(item, Location | Colocation | Order | TicketConstraint):
        return _constraint_without(item, doomed)
    return _collection_without(item, doomed)


def _without_rules(location: Location, lost: frozenset[str]) -> Location:
    rules: tuple[Rule, ...] = tuple(rule for rule in location.rules if rule.id_ref not in lost)
    return replace(location, rules=rules)


def _collection_without(item: Object, doomed: Doomed) -> Object | None:
    match item:
        case Group():
            members = _kept(item.members, doomed)
            return replace(item, members=members) if members else None
        case Tag():
            tagged = tuple(m for m in item.members if m not in doomed)
            return replace(item, members=tagged) if tagged else None
        case Bundle():
            return replace(item, child=None)
        case Topology():
            return _topology_without(item, doomed)
        case AclRole():
            permissions = permissions_without(item, doomed)
            return replace(item, permissions=permissions) if permissions else None
        case AclTarget():
            roles = tuple(r for r in item.roles if r not in doomed)
            return replace(item, roles=roles) if roles else None
        case _:
            return None


def permissions_without(role: AclRole, gone: Container[str]) -> tuple[Permission, ...]:
    """The permissions that refer to no deleted object. A `deny` becomes an XPath: it holds for the next such object."""
    kept = []
    for one in role.permissions:
        if one.reference is None or one.reference not in gone:
            kept.append(one)
        elif one.right == DENY:
            kept.append(replace(one, reference=None, xpath=xpath_of_id(one.reference)))
    return tuple(kept)


def _kept(members: Iterable[ResourceId], doomed: Doomed) -> tuple[ResourceId, ...]:
    return tuple(m for m in members if m not in doomed)


def _topology_without(topology: Topology, doomed: Doomed) -> Topology | None:
    levels = []
    for level in topology.levels:
        devices = _kept(level.devices, doomed)
        if devices and f"node:{level.target}" not in doomed:
            levels.append(replace(level, devices=devices))
    return replace(topology, levels=tuple(levels)) if levels else None


def _constraint_without(constraint: Constraint, doomed: Doomed) -> Constraint | None:
    """Remove deleted members from the resource sets; None if too few members are left."""
    if not constraint.sets or (isinstance(constraint, Location) and f"node:{constraint.node}" in doomed):
        return None
    shrunk = (replace(one, members=_kept(one.members, doomed)) for one in constraint.sets)
    sets = tuple(one for one in shrunk if one.members or one.id_ref is not None)
    count = sum(len(one.members) for one in sets)
    least = 1 if isinstance(constraint, Location | TicketConstraint) else 2
    if count < least and all(one.id_ref is None for one in sets):
        return None
    return _simplified(replace(constraint, sets=sets))


def _simplified(constraint: Constraint) -> Constraint:
    """Write a constraint without sets if only two resources (for a ticket: one) are left in them."""
    match constraint:
        case Location():
            return constraint
        case TicketConstraint():
            if len(constraint.sets) != 1 or len(constraint.sets[0].members) != 1:
                return constraint
            one = constraint.sets[0]
            return replace(constraint, sets=(), resource=one.members[0], role=one.role)
        case Colocation() | Order():
            pair = _two_in_sequence(constraint.sets)
            if pair is None:
                return constraint
            (first, first_set), (second, second_set) = pair
            if isinstance(constraint, Order):
                actions = {"first_action": first_set.action, "then_action": second_set.action}
                return replace(constraint, sets=(), first=first, then=second, **actions)
            if first_set is second_set:
                # Within a set, later members depend on earlier ones; between two sets it is the other way round.
                first, second = second, first
            roles = {"role": first_set.role, "with_role": second_set.role}
            return replace(constraint, sets=(), resource=first, with_resource=second, **roles)


def _two_in_sequence(
    sets: tuple[ResourceSet, ...],
) -> tuple[tuple[ResourceId, ResourceSet], tuple[ResourceId, ResourceSet]] | None:
    """The two resources, if the sets say no more than that one comes after the other."""
    members = [(member, one) for one in sets for member in one.members]
    is_plain = all((one.score, one.kind, one.ordering, one.id_ref) == (None,) * 4 for one in sets)
    if len(members) != 2 or not is_plain or any(one.require_all is False for one in sets):
        return None
    if len(sets) == 1 and sets[0].sequential is False:
        return None
    return members[0], members[1]
