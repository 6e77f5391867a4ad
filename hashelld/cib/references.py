"""References between objects: which parts have ids, and which objects refer to others or to their parts."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum

import msgspec

from hashelld.cib.document import DEFAULT_SETS, Cib, Object, Properties, key_of
from hashelld.model.administration import AclRole, AclTarget, Alert, Topology
from hashelld.model.constraint import Colocation, Constraint, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.ids import ResourceId
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Operation, Primitive, Tag, Template
from hashelld.model.rule import Rule


PARAMS_SUFFIX, META_SUFFIX, UTILIZATION_SUFFIX = "instance_attributes", "meta_attributes", "utilization"


class Part(Enum):
    """The kinds of parts to which other objects can refer by id."""

    SET = "set of attributes"
    PAIR = "attribute"
    RULE = "rule"
    OPERATION = "operation"
    OPERATIONS = "operations"
    RESOURCE_SET = "resource set"


Named = tuple[Part, str]
"""The kind and the id of a part."""


class Sections(msgspec.Struct, frozen=True):
    """An object's attribute sets of one kind, and the generated id of the first one."""

    generated_id: str
    sets: tuple[AttributeSet, ...]


def sections_of(item: Object) -> Iterator[Sections]:
    """All attribute sets of an object by kind, including those of its operations and recipients."""
    match item:
        case Node():
            yield Sections(f"{item.id}-{PARAMS_SUFFIX}", item.attributes)
            yield Sections(f"{item.id}-{UTILIZATION_SUFFIX}", item.utilization)
        case Primitive() | Template() | Group() | Clone() | Bundle():
            yield Sections(f"{item.id}-{PARAMS_SUFFIX}", item.params)
            yield Sections(f"{item.id}-{META_SUFFIX}", item.meta)
            if isinstance(item, Primitive | Template):
                yield Sections(f"{item.id}-{UTILIZATION_SUFFIX}", item.utilization)
                for operation in (one for one in item.operations if one.params or one.meta):
                    op_id = _operation_id(item.id, operation)
                    yield Sections(f"{op_id}-{PARAMS_SUFFIX}", operation.params)
                    yield Sections(f"{op_id}-{META_SUFFIX}", operation.meta)
        case Properties():
            yield Sections(item.id, (item.set,))
        case Alert():
            yield Sections(f"{item.id}-{PARAMS_SUFFIX}", item.params)
            yield Sections(f"{item.id}-{META_SUFFIX}", item.meta)
            for at, recipient in enumerate(item.recipients):
                recipient_id = recipient.id or generated_id(f"{item.id}-recipient", at)
                yield Sections(f"{recipient_id}-{PARAMS_SUFFIX}", recipient.params)
                yield Sections(f"{recipient_id}-{META_SUFFIX}", recipient.meta)
        case _:
            return


def operation_id(resource: str, name: str, interval: str | None) -> str:
    """The id that is generated for an operation in XML if the user did not choose one."""
    return f"{resource}-{name}-{interval or '0'}"


def generated_id(base: str, at: int) -> str:
    """The id that is generated in XML for the first (0), second… part of a kind if the user did not choose one."""
    return base if at == 0 else f"{base}-{at - 1}"


def _operation_id(owner: str, operation: Operation) -> str:
    return operation.id or operation_id(owner, operation.name, operation.option("interval"))


def parts_of(item: Object) -> Iterator[Named]:
    """The parts of an object to which others can refer, by their ids (chosen or generated).

    Objects that differ only in their ids return their parts in the same order.
    """
    for section in sections_of(item):
        unnamed = 0
        for attribute_set in section.sets:
            if attribute_set.id_ref is not None:
                continue
            set_id = attribute_set.id or generated_id(section.generated_id, unnamed)
            unnamed += attribute_set.id is None
            yield (Part.SET, set_id)
            yield from ((Part.PAIR, p.id or f"{set_id}-{p.name}") for p in attribute_set.pairs if p.id_ref is None)
            yield from _rules(attribute_set.rules, set_id)
    if isinstance(item, Primitive | Template):
        yield (Part.OPERATIONS, item.operations_id or f"{item.id}-operations")
        yield from ((Part.OPERATION, _operation_id(item.id, o)) for o in item.operations if o.id_ref is None)
    if isinstance(item, Location | Colocation | Order | TicketConstraint):
        yield from ((Part.RESOURCE_SET, name) for name, _set in own_sets(item))
        yield from _rules(item.lifetime, f"{item.id}-lifetime")
    if isinstance(item, Location):
        yield from _rules(item.rules, item.id)


def own_sets(constraint: Constraint) -> list[tuple[str, ResourceSet]]:
    """The resource sets of a constraint with their ids, without those that only refer to another."""
    return [(one.id or f"{constraint.id}-{at}", one) for at, one in enumerate(constraint.sets) if one.id_ref is None]


def _rules(rules: Iterable[Rule], owner: str) -> Iterator[Named]:
    for at, rule in enumerate(rule for rule in rules if rule.id_ref is None):
        yield (Part.RULE, rule.id or generated_id(f"{owner}-rule", at))


def references_in(item: Object) -> Iterator[Named]:
    """The parts of other objects to which an object refers. The id of an object can stand for its attribute set."""
    rules: list[Rule] = []
    for section in sections_of(item):
        for attribute_set in section.sets:
            if attribute_set.id_ref is not None:
                yield (Part.SET, attribute_set.id_ref)
            yield from ((Part.PAIR, p.id_ref) for p in attribute_set.pairs if p.id_ref is not None)
            rules.extend(attribute_set.rules)
    if isinstance(item, Primitive | Template):
        yield from ((Part.OPERATION, o.id_ref) for o in item.operations if o.id_ref is not None)
        if item.operations_ref is not None:
            yield (Part.OPERATIONS, item.operations_ref)
    if isinstance(item, Location | Colocation | Order | TicketConstraint):
        yield from ((Part.RESOURCE_SET, s.id_ref) for s in item.sets if s.id_ref is not None)
        rules.extend(item.lifetime)
    if isinstance(item, Location):
        rules.extend(item.rules)
    yield from _rule_references(rules)


def _rule_references(rules: Iterable[object]) -> Iterator[Named]:
    for rule in rules:
        if isinstance(rule, Rule):
            if rule.id_ref is not None:
                yield (Part.RULE, rule.id_ref)
            yield from _rule_references(rule.conditions)


def known_parts(cib: Cib) -> dict[Part, frozenset[str]]:
    """All ids to which objects can refer: those of parts and, for attribute sets, also those of their owners."""
    known: dict[Part, set[str]] = {part: set() for part in Part}
    known[Part.SET].update(DEFAULT_SETS.values())
    for found in cib.objects:
        for part, name in parts_of(found):
            known[part].add(name)
            if part is Part.SET:
                known[part].add(found.id)
    return {part: frozenset(names) for part, names in known.items()}


def referred_ids(cib: Cib) -> frozenset[str]:
    """The ids of all parts to which an object refers."""
    return frozenset(name for found in cib.objects for _, name in references_in(found))


def referrers(cib: Cib, name: str) -> tuple[Object, ...]:
    """The objects that refer to this one (an id or key): containers, constraints, users of a template or of parts."""
    meant = [o for o in cib.objects if o.id == name or key_of(o) == name]
    keys = {key_of(o) for o in meant} or {name}
    ids = {part_id for o in meant for _, part_id in parts_of(o)} | {o.id for o in meant if key_of(o) == o.id}
    if not any(key_of(o) == o.id for o in meant):
        # Tags and access rights can refer to nodes too, by their plain names.
        keys |= {o.id for o in meant if cib.find(o.id) is o}
    return tuple(
        o
        for o in cib.objects
        if key_of(o) not in keys and (names_in(o) & keys or any(part_id in ids for _, part_id in references_in(o)))
    )


def children_of(item: Object | None) -> tuple[ResourceId, ...]:
    """The resources directly inside a container."""
    if isinstance(item, Group):
        return item.members
    child = item.child if isinstance(item, (Clone, Bundle)) else None
    return () if child is None else (child,)


def names_in(item: Object) -> frozenset[str]:
    """The keys of the other objects to which an object refers."""
    return frozenset(name for name in _names_in(item) if name is not None)


def _names_in(item: Object) -> Iterable[str | None]:
    match item:
        case Group() | Clone() | Bundle():
            return children_of(item)
        case Tag():
            return item.members
        case Primitive():
            return (item.template,)
        case Location() | Colocation() | Order() | TicketConstraint():
            return (*_ends_of(item), *(member for one in item.sets for member in one.members))
        case Topology():
            devices = (device for level in item.levels for device in level.devices)
            return (*devices, *(_node_key(level.target) for level in item.levels))
        case AclRole():
            return (permission.reference for permission in item.permissions)
        case AclTarget():
            return item.roles
        case _:
            return ()


def _ends_of(constraint: Constraint) -> tuple[str | None, ...]:
    match constraint:
        case Location():
            return (constraint.resource, _node_key(constraint.node))
        case Colocation():
            return (constraint.resource, constraint.with_resource)
        case Order():
            return (constraint.first, constraint.then)
        case TicketConstraint():
            return (constraint.resource,)


def _node_key(name: str | None) -> str | None:
    return None if name is None else f"node:{name}"
