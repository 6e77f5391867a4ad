"""Finds the names in an object, and checks each by the rule for its kind. `verify` checks the ids."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Cib, Object, key_of
from hashelld.model.administration import Alert, FencingLevel, Unmodelled
from hashelld.model.constraint import Colocation, Location, Order, TicketConstraint
from hashelld.model.names import ATTRIBUTE, DEVICE_PARAMETER, FILE, NODE, OPERATION, PATH, XML, NameRule
from hashelld.model.node import Node
from hashelld.model.resource import Agent, Bundle, NvPair, Operation, Primitive, Template, Unknown, pairs_of
from hashelld.model.rule import AttributeTest, DateSpan, OperationTest, Rule


Named = tuple[NameRule, str | None]


def bad_names(item: Object) -> Iterator[Diagnostic]:
    """An error for each name in the object that is not valid."""
    for rule, name in _names_in(item):
        if name is not None and not rule.accepts(name):
            where = "" if name == item.id or not item.id.isprintable() else f"{item.id}: "
            yield Diagnostic(Severity.ERROR, "bad-name", where + rule.flaw(name), object=key_of(item), word=name)


def nodes_like_options(before: Cib, after: Cib) -> Iterator[Diagnostic]:
    """An error for each new node whose name begins like an option. Files and Pacemaker may have other odd names."""
    for node in after.nodes:
        if node.id.startswith("-") and before.find(key_of(node)) is None:
            yield from bad_names(node)


def _names_in(whole: msgspec.Struct) -> Iterator[Named]:
    parts: list[object] = [whole]
    while parts:
        part = parts.pop()
        if isinstance(part, tuple):
            parts.extend(reversed(part))
        elif isinstance(part, msgspec.Struct):
            yield from _of_part(part)
            yield from _of_place(part)
            yield from ((XML, name) for name in _in_xml(part))
            parts.append(msgspec.structs.astuple(part))


def _of_part(part: msgspec.Struct) -> Iterator[Named]:
    """The names of agents, operations and values."""
    match part:
        case Agent():
            yield FILE, part.standard or None
            yield FILE, part.provider or None
            yield FILE if part.standard == "systemd" else PATH, part.type
        case Primitive() | Template() if str(part.agent).startswith("stonith:fence_"):
            names = (pair.name for pair in pairs_of(part.params))
            yield from ((DEVICE_PARAMETER, name) for name in names if ATTRIBUTE.accepts(name))
        case Operation(id_ref=None) | OperationTest():
            yield OPERATION, part.name
        case NvPair() if part.name or part.id_ref is None:
            yield ATTRIBUTE, part.name
            yield NODE, (part.value or None) if part.name == "remote-node" else None
        case Alert():
            yield from ((ATTRIBUTE, name) for name in part.attributes)
        case TicketConstraint():
            yield ATTRIBUTE, part.ticket
        case _:
            return


def _of_place(part: msgspec.Struct) -> Iterator[Named]:
    """The names of nodes, and of the attributes that select nodes.

    A name that only refers to a node reaches no program, and need not be that of a host.
    """
    match part:
        case Node():
            yield NODE, part.id
            yield NODE, part.number if part.number != part.id else None
        case Location():
            yield ATTRIBUTE, part.node
        case FencingLevel():
            yield ATTRIBUTE, part.target
            yield ATTRIBUTE, part.attribute
        case AttributeTest():
            yield ATTRIBUTE, part.attribute
        case Rule():
            yield ATTRIBUTE, part.score_attribute
        case _:
            return


def _in_xml(part: msgspec.Struct) -> tuple[str, ...]:
    """What becomes the name of an element or an attribute when the part is written as XML."""
    match part:
        case Location() | Colocation() | Order() | TicketConstraint():
            return tuple(name for name, _ in part.options)
        case Bundle():
            return (part.container, *(name for name, _ in (*part.options, *(part.network or ()))))
        case DateSpan():
            return tuple(name for name, _ in part.fields)
        case Unknown():
            return tuple(name for name, _ in part.attributes)
        case Unmodelled():
            return (part.section,)
        case _:
            return ()
