"""Replaces ids in objects, wherever they refer to other objects or their parts."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from hashelld.cib.document import Object, Properties
from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX, UTILIZATION_SUFFIX
from hashelld.cib.rights.shortcuts import renamed_xpath
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.ids import ConstraintId, ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, NvPair, Primitive, Tag, Template
from hashelld.model.rule import Condition, Rule


replace = msgspec.structs.replace

Change = Callable[[str], str]
"""Returns the new id for an old one."""

SetChange = Callable[[str, AttributeSet], AttributeSet]
"""Returns the replacement for a set. The first argument is the suffix that generated ids of this kind have."""


def with_id(item: Object, new: str) -> Object:
    """The object with a new id."""
    match item:
        case Location() | Colocation() | Order() | TicketConstraint():
            return replace(item, id=ConstraintId(new))
        case Primitive() | Template() | Group() | Clone() | Bundle():
            return replace(item, id=ResourceId(new))
        case Node():
            return item
        case _:
            return replace(item, id=new)


def with_names(item: Object, old: str, new: str) -> Object:
    """The object with all references to another object (not a node) changed to that object's new id."""

    def name(text: ResourceId | None) -> ResourceId | None:
        return ResourceId(new) if text == old else text

    def names(members: tuple[ResourceId, ...]) -> tuple[ResourceId, ...]:
        return tuple(ResourceId(new) if member == old else member for member in members)

    match item:
        case Group():
            return replace(item, members=names(item.members))
        case Clone():
            return replace(item, child=ResourceId(new) if item.child == old else item.child)
        case Bundle():
            return replace(item, child=name(item.child))
        case Primitive():
            return replace(item, template=name(item.template))
        case Location() | Colocation() | Order() | TicketConstraint():
            sets = tuple(replace(one, members=names(one.members)) for one in item.sets)
            return _with_renamed_ends(replace(item, sets=sets), name)
        case Topology():
            return replace(item, levels=tuple(replace(one, devices=names(one.devices)) for one in item.levels))
        case _:
            return _with_names_in_administration(item, old, new)


def _with_names_in_administration(item: Object, old: str, new: str) -> Object:
    match item:
        case Tag():
            return replace(item, members=tuple(new if member == old else member for member in item.members))
        case AclTarget():
            return replace(item, roles=tuple(new if role == old else role for role in item.roles))
        case AclRole():
            return _with_renamed_rights(item, old, new)
        case _:
            return item


def _with_renamed_rights(role: AclRole, old: str, new: str) -> AclRole:
    permissions = tuple(
        replace(
            one,
            reference=new if one.reference == old else one.reference,
            xpath=None if one.xpath is None else renamed_xpath(one.xpath, old, new),
        )
        for one in role.permissions
    )
    return replace(role, permissions=permissions)


def _with_renamed_ends(constraint: Constraint, name: Callable[[ResourceId | None], ResourceId | None]) -> Constraint:
    match constraint:
        case Location() | TicketConstraint():
            return replace(constraint, resource=name(constraint.resource))
        case Colocation():
            return replace(constraint, resource=name(constraint.resource), with_resource=name(constraint.with_resource))
        case Order():
            return replace(constraint, first=name(constraint.first), then=name(constraint.then))


def with_references(item: Object, change: Change) -> Object:
    """The object with all references to parts of others (sets, rules, operations…) changed."""
    changed = with_sets(item, lambda _, one: _with_references_in_set(one, change))
    match changed:
        case Primitive() | Template():
            operations = tuple(replace(o, id_ref=_changed(o.id_ref, change)) for o in changed.operations)
            return replace(changed, operations=operations, operations_ref=_changed(changed.operations_ref, change))
        case Location() | Colocation() | Order() | TicketConstraint():
            sets: tuple[ResourceSet, ...] = tuple(
                replace(one, id_ref=_changed(one.id_ref, change)) for one in changed.sets
            )
            constraint = replace(changed, sets=sets, lifetime=_rules(changed.lifetime, change))
            if isinstance(constraint, Location):
                return replace(constraint, rules=_rules(constraint.rules, change))
            return constraint
        case _:
            return changed


def _with_references_in_set(attribute_set: AttributeSet, change: Change) -> AttributeSet:
    pairs: tuple[NvPair, ...] = tuple(replace(p, id_ref=_changed(p.id_ref, change)) for p in attribute_set.pairs)
    return replace(
        attribute_set,
        id_ref=_changed(attribute_set.id_ref, change),
        pairs=pairs,
        rules=_rules(attribute_set.rules, change),
    )


def _rules(rules: tuple[Rule, ...], change: Change) -> tuple[Rule, ...]:
    return tuple(_rule(rule, change) for rule in rules)


def _rule(rule: Rule, change: Change) -> Rule:
    conditions: tuple[Condition, ...] = tuple(
        _rule(condition, change) if isinstance(condition, Rule) else condition for condition in rule.conditions
    )
    return replace(rule, id_ref=_changed(rule.id_ref, change), conditions=conditions)


def _changed(name: str | None, change: Change) -> str | None:
    return None if name is None else change(name)


def with_sets(item: Object, change: SetChange) -> Object:
    """The object with all its attribute sets changed."""

    def each(suffix: str, sets: tuple[AttributeSet, ...]) -> tuple[AttributeSet, ...]:
        return tuple(change(suffix, one) for one in sets)

    match item:
        case Primitive() | Template():
            operations = tuple(
                replace(o, params=each(PARAMS_SUFFIX, o.params), meta=each(META_SUFFIX, o.meta))
                for o in item.operations
            )
            return replace(
                item,
                params=each(PARAMS_SUFFIX, item.params),
                meta=each(META_SUFFIX, item.meta),
                utilization=each(UTILIZATION_SUFFIX, item.utilization),
                operations=operations,
            )
        case Group() | Clone() | Bundle():
            return replace(item, params=each(PARAMS_SUFFIX, item.params), meta=each(META_SUFFIX, item.meta))
        case Node():
            return replace(
                item,
                attributes=each(PARAMS_SUFFIX, item.attributes),
                utilization=each(UTILIZATION_SUFFIX, item.utilization),
            )
        case Alert():
            recipients = tuple(
                replace(one, params=each(PARAMS_SUFFIX, one.params), meta=each(META_SUFFIX, one.meta))
                for one in item.recipients
            )
            params, meta = each(PARAMS_SUFFIX, item.params), each(META_SUFFIX, item.meta)
            return replace(item, params=params, meta=meta, recipients=recipients)
        case Properties():
            return replace(item, set=change(META_SUFFIX, item.set))
        case _:
            return item
