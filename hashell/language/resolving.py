"""Resolves what depends on the whole configuration: references by an owner's id, fencing levels for every node."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

import msgspec

from hashell.editing.renaming import with_references, with_sets
from hashelld.cib.document import Object, Properties, candidate_keys
from hashelld.cib.references import Part, parts_of, references_in, sections_of
from hashelld.model.administration import Topology
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Primitive, Template


def resolved(item: Object, objects: Mapping[str, Object]) -> Iterator[Object]:
    """Turn references to an object into references to its part, and return the objects that change.

    `$id-ref=web` in `meta` means the first `meta` set of web, and in a rule it means web's first rule. In `operations`
    it means web's operations, which get an id if they have none.
    """
    if not any(True for _ in references_in(item)):
        return

    def change(suffix: str, one: AttributeSet) -> AttributeSet:
        meant = None if one.id_ref is None else _first_set(one.id_ref, suffix, objects)
        return one if meant is None else msgspec.structs.replace(one, id_ref=meant)

    changed = _with_rules(with_sets(item, change), objects)
    if isinstance(changed, Primitive | Template) and changed.operations_ref is not None:
        owner = objects.get(changed.operations_ref) or objects.get(changed.operations_ref.removesuffix("-operations"))
        if isinstance(owner, Primitive | Template) and owner.id != changed.id:
            operations_id = owner.operations_id or f"{owner.id}-operations"
            changed = msgspec.structs.replace(changed, operations_ref=operations_id)
            yield msgspec.structs.replace(owner, operations_id=operations_id)
    yield changed


def _with_rules(item: Object, objects: Mapping[str, Object]) -> Object:
    """The object with references to the first rule of another one where it names the other one itself."""
    meant: dict[str, str] = {}
    for part, name in references_in(item):
        owner = objects.get(name) if part is Part.RULE else None
        rules = () if owner is None else (one for kind, one in parts_of(owner) if kind is Part.RULE)
        first = next(iter(rules), None)
        if first is not None:
            meant[name] = first
    return with_references(item, lambda name: meant.get(name, name)) if meant else item


def _first_set(name: str, suffix: str, objects: Mapping[str, Object]) -> str | None:
    """The id of an object's first set of a kind; None if there is no such object or set."""
    owner = next((objects[key] for key in candidate_keys(name) if key in objects), None)
    if owner is None or isinstance(owner, Properties):
        return None
    for section in sections_of(owner):
        if section.generated_id == f"{owner.id}-{suffix}" and section.sets:
            first = section.sets[0]
            return first.id_ref or first.id or section.generated_id
    return None


def expanded(topology: Topology, nodes: Iterable[Node]) -> Topology:
    """The topology with each level for every node replaced by one level for each single node."""
    names = [node.id for node in nodes]
    for_all = [level for level in topology.levels if level.is_for_all]
    if not names or not for_all:
        return topology
    levels = [msgspec.structs.replace(level, target=name, id=None) for name in names for level in for_all]
    others = (level for level in topology.levels if not level.is_for_all)
    return msgspec.structs.replace(topology, levels=(*levels, *others))
