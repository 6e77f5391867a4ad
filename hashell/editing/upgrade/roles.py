"""Replaces the names of roles everywhere in an object: Promoted and Unpromoted were called Master and Slave."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from hashelld.cib.document import Object, Properties
from hashelld.model.constraint import Colocation, Location, Order, ResourceSet, TicketConstraint
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Operation, Primitive, Template
from hashelld.model.rule import Rule


Change = Callable[[str], str]
_TARGET = "target-role"


def with_roles(item: Object, change: Change) -> Object:
    """The object with all its roles changed."""

    def role(name: str | None) -> str | None:
        return None if name is None else change(name)

    def sets(all_: tuple[ResourceSet, ...]) -> tuple[ResourceSet, ...]:
        return tuple(replace(one, role=role(one.role)) for one in all_)

    match item:
        case Primitive() | Template():
            operations = tuple(_operation(one, change) for one in item.operations)
            return replace(item, meta=_targets(item.meta, change), operations=operations)
        case Group() | Bundle() | Clone():
            return replace(item, meta=_targets(item.meta, change))
        case Location():
            rules = tuple(_rule(one, change) for one in item.rules)
            return replace(item, role=role(item.role), sets=sets(item.sets), rules=rules)
        case TicketConstraint():
            return replace(item, role=role(item.role), sets=sets(item.sets))
        case Colocation():
            roles = {"role": role(item.role), "with_role": role(item.with_role)}
            return replace(item, **roles, sets=sets(item.sets))
        case Order():
            return replace(item, sets=sets(item.sets))
        case Properties(kind="rsc_defaults"):
            return replace(item, set=_targets((item.set,), change)[0])
        case _:
            return item


def _rule(rule: Rule, change: Change) -> Rule:
    return rule if rule.role is None else replace(rule, role=change(rule.role))


def _operation(operation: Operation, change: Change) -> Operation:
    options = tuple(replace(p, value=change(p.value)) if p.name == "role" and p.value else p for p in operation.options)
    return replace(operation, options=options)


def _targets(sets: tuple[AttributeSet, ...], change: Change) -> tuple[AttributeSet, ...]:
    return tuple(
        replace(
            one,
            pairs=tuple(replace(p, value=change(p.value)) if p.name == _TARGET and p.value else p for p in one.pairs),
        )
        for one in sets
    )
