"""Converts attribute sets and operations from XML and to XML."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from hashelld.cib.references import META_SUFFIX, PARAMS_SUFFIX, UTILIZATION_SUFFIX, operation_id
from hashelld.cib.xml.naming import ID, ID_REF, Naming, Reading
from hashelld.cib.xml.rules import RULE, read_rules, written_rules
from hashelld.cib.xml.scores import read_score, written_score
from hashelld.cib.xml.tree import Element
from hashelld.model.resource import AttributeSet, NvPair, Operation
from hashelld.model.written import layout_of


PARAMS: Final = PARAMS_SUFFIX
META: Final = META_SUFFIX
UTILIZATION: Final = UTILIZATION_SUFFIX
OPERATIONS: Final = "operations"
_WRAPPER: Final = "attributes"
"""An element between a set and its pairs that only the oldest schemas have."""
_SET_NAMES: Final = frozenset({ID, ID_REF, "score"})
_SET_TAGS: Final = ("nvpair", RULE, _WRAPPER)
_PAIR_NAMES: Final = frozenset({ID, ID_REF, "name", "value"})
_OPERATIONS_NAMES: Final = frozenset({ID, ID_REF})


SECTIONS: Final = {PARAMS: "params", META: "meta", UTILIZATION: "utilization", OPERATIONS: OPERATIONS}
"""The names of a resource's sections in its layout."""


def read_layout(element: Element, sections: Mapping[str, str] = SECTIONS) -> tuple[str, ...]:
    """The order of an object's sections; empty if it is the usual one. `sections` maps tags to names of sections."""
    order: list[str] = []
    for child in element.children:
        section = sections.get(child.tag)
        if section is None or (child.tag == OPERATIONS and (OPERATIONS in order or not _says_something(child))):
            continue
        order.append(section)
    return layout_of(order) if len(order) > 1 else ()


def _says_something(element: Element) -> bool:
    return bool(element.children or element.attributes)


def read_sets(reading: Reading, parent: Element, tag: str, owner: str) -> tuple[AttributeSet, ...]:
    """Read the sets of one kind in an element. Their generated ids begin with `owner`."""
    found = [child for child in parent.children if child.tag == tag]
    return tuple([read_set(reading, child, f"{owner}-{tag}") for child in found]) if found else ()


def read_set(reading: Reading, element: Element, generated: str) -> AttributeSet:
    """Read a set. `generated` is the id that the writer would generate for it."""
    reading.complete(element, _SET_NAMES, _SET_TAGS)
    if (id_ref := element.get(ID_REF)) is not None:
        return AttributeSet(id_ref=id_ref, score=read_score(reading, element))
    set_id = element.get(ID)
    # This order must be the same as the one in which the writer generates ids.
    chosen = reading.chosen(set_id, generated)
    pairs = tuple(_read_pairs(reading, element, set_id or generated))
    rules = read_rules(reading, element, set_id or generated)
    return AttributeSet(pairs, chosen, None, read_score(reading, element), rules)


def _read_pairs(reading: Reading, parent: Element, set_id: str) -> Iterator[NvPair]:
    for child in parent.children:
        if child.tag == "nvpair":
            reading.complete(child, _PAIR_NAMES)
            get = child.attributes.get
            if (id_ref := get(ID_REF)) is not None:
                yield NvPair(get("name") or "", get("value"), id_ref=id_ref)
                continue
            name = child.demand("name")
            yield NvPair(name, get("value"), reading.chosen(get(ID), f"{set_id}-{name}"))
        elif child.tag == _WRAPPER:
            yield from _read_pairs(reading, child, set_id)


def written_sets(naming: Naming, tag: str, owner: str, sets: tuple[AttributeSet, ...]) -> list[Element]:
    """Write an object's sets of one kind."""
    return [_written_set(naming, tag, f"{owner}-{tag}", found) for found in sets]


def _written_set(naming: Naming, tag: str, generated: str, attribute_set: AttributeSet) -> Element:
    ref = attribute_set.id_ref
    attributes = {ID: naming.name(attribute_set.id, generated)} if ref is None else {ID_REF: ref}
    return written_set(naming, tag, attributes, attribute_set)


def written_set(naming: Naming, tag: str, attributes: dict[str, str], attribute_set: AttributeSet) -> Element:
    """Write a set whose id (or reference) is already in `attributes`."""
    score = written_score(attribute_set.score)
    if score is not None:
        attributes["score"] = score
    if attribute_set.id_ref is not None:
        return Element(tag, attributes)
    set_id = attributes[ID]
    children: list[Element] = []
    for pair in attribute_set.pairs:
        if pair.id_ref is not None:
            nvpair = {ID_REF: pair.id_ref} if not pair.name else {ID_REF: pair.id_ref, "name": pair.name}
        else:
            nvpair = {ID: naming.name(pair.id, f"{set_id}-{pair.name}"), "name": pair.name}
        if pair.value is not None:
            nvpair["value"] = pair.value
        children.append(Element("nvpair", nvpair))
    # Rules come first in the set, but the ids of pairs are generated first.
    return Element(tag, attributes, children=[*written_rules(naming, attribute_set.rules, set_id), *children])


class Operations:
    """The operations of a resource, and the `id` or `id-ref` of the element that contains them."""

    __slots__ = ("found", "id", "ref")

    def __init__(self, reading: Reading, parent: Element, owner: str) -> None:
        self.found: tuple[Operation, ...] = ()
        self.id: str | None = None
        self.ref: str | None = None
        for child in parent.children:
            if child.tag == OPERATIONS:
                reading.complete(child, _OPERATIONS_NAMES, ("op",))
                self.id = child.get(ID) or self.id
                self.ref = child.get(ID_REF) or self.ref
                self.found += tuple([_read_operation(reading, op, owner) for op in child.children if op.tag == "op"])


def _read_operation(reading: Reading, element: Element, owner: str) -> Operation:
    reading.complete(element, frozenset(element.attributes), (PARAMS, META))
    if (id_ref := element.get(ID_REF)) is not None:
        return Operation(element.get("name") or "", id_ref=id_ref)
    name = element.demand("name")
    generated = operation_id(owner, name, element.get("interval"))
    given = element.get(ID)
    chosen = reading.chosen(given, generated)
    options = tuple([NvPair(k, v) for k, v in element.attributes.items() if k not in (ID, "name")])
    if not element.children:
        return Operation(name, options, id=chosen)
    params = read_sets(reading, element, PARAMS, given or generated)
    return Operation(name, options, params, read_sets(reading, element, META, given or generated), chosen)


def written_operations(
    naming: Naming, owner: str, operations: tuple[Operation, ...], given_id: str | None, given_ref: str | None = None
) -> list[Element]:
    """Write the `<operations>` of a resource if it has any."""
    if not operations and given_id is None and given_ref is None:
        return []
    attributes = {} if given_id is None else {ID: given_id}
    if given_ref is not None:
        attributes[ID_REF] = given_ref
    return [Element(OPERATIONS, attributes, children=[_written_operation(naming, owner, o) for o in operations])]


def _written_operation(naming: Naming, owner: str, operation: Operation) -> Element:
    if operation.id_ref is not None:
        return Element(
            "op", {"name": operation.name, ID_REF: operation.id_ref} if operation.name else {ID_REF: operation.id_ref}
        )
    op_id = naming.name(operation.id, operation_id(owner, operation.name, operation.option("interval")))
    options = {option.name: option.value or "" for option in operation.options}
    children = [*written_sets(naming, PARAMS, op_id, operation.params)]
    children.extend(written_sets(naming, META, op_id, operation.meta))
    return Element("op", {"name": operation.name, **options, ID: op_id}, children=children)
