"""Sets and removes single values: meta attributes, parameters, node attributes, properties."""

from __future__ import annotations

import msgspec

from hashelld.cib.diagnostic import suggest
from hashelld.cib.document import DEFAULT_SETS, PROPERTY, Cib, Object, Properties
from hashelld.cib.edit import Delete, Edit, EditRefused, Put
from hashelld.cib.properties import names_in, with_property
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import (
    AttributeSet,
    Bundle,
    Clone,
    Group,
    NvPair,
    Primitive,
    Resource,
    Template,
    with_value,
)


Edits = tuple[Edit, ...]


def set_meta(cib: Cib, resource: str, name: str, value: str) -> Edits:
    """Set a meta attribute of a resource."""
    found = resource_of(cib, resource)
    return put(found, msgspec.structs.replace(found, meta=with_plain_value(found.meta, name, value)))


def unset_meta(cib: Cib, resource: str, name: str) -> Edits:
    """Remove a meta attribute of a resource."""
    found = resource_of(cib, resource)
    _demand(found.meta, name, f"the meta attribute '{name}' of {resource}")
    return put(found, msgspec.structs.replace(found, meta=with_value(found.meta, name, None)))


def set_param(cib: Cib, resource: str, name: str, value: str) -> Edits:
    """Set a parameter of a resource."""
    found = resource_of(cib, resource)
    return put(found, msgspec.structs.replace(found, params=with_plain_value(found.params, name, value)))


def unset_param(cib: Cib, resource: str, name: str) -> Edits:
    """Remove a parameter of a resource."""
    found = resource_of(cib, resource)
    _demand(found.params, name, f"the parameter '{name}' of {resource}")
    return put(found, msgspec.structs.replace(found, params=with_value(found.params, name, None)))


def set_node_attribute(cib: Cib, node: str, name: str, value: str, *, utilization: bool = False) -> Edits:
    """Set a permanent node attribute (`standby`, `maintenance` or any other) or, with `utilization`, a capacity."""
    found = node_of(cib, node)
    if utilization:
        return put(found, msgspec.structs.replace(found, utilization=with_plain_value(found.utilization, name, value)))
    return put(found, msgspec.structs.replace(found, attributes=with_plain_value(found.attributes, name, value)))


def unset_node_attribute(cib: Cib, node: str, name: str, *, utilization: bool = False) -> Edits:
    """Remove a permanent attribute of a node or, with `utilization`, a capacity."""
    found = node_of(cib, node)
    if utilization:
        _demand(found.utilization, name, f"the capacity '{name}' of {node}")
        return put(found, msgspec.structs.replace(found, utilization=with_value(found.utilization, name, None)))
    _demand(found.attributes, name, f"the attribute '{name}' of {node}")
    return put(found, msgspec.structs.replace(found, attributes=with_value(found.attributes, name, None)))


def set_property(cib: Cib, name: str, value: str, kind: str = PROPERTY) -> Edits:
    """Set a cluster property (or a default, with `kind`), in the sets that already have it or else in the usual set."""
    holders: list[Object | None] = [*_properties_with(cib, name, kind)] or [cib.find(DEFAULT_SETS[kind])]
    return tuple(edit for holder in holders for edit in _set_in(holder, name, value, kind))


def unset_property(cib: Cib, name: str, kind: str = PROPERTY) -> Edits:
    """Remove a cluster property under all its names (or a default, with `kind`). A set left empty is deleted."""
    holders = _properties_with(cib, name, kind)
    if not holders:
        raise EditRefused(f"the {_what(kind)} '{name}' is not set")
    left = (with_property(holder, name, None) for holder in holders)
    return tuple(Put(each) if each.set.pairs or each.set.rules else Delete(each.id) for each in left)


def put(old: Object, new: Object) -> Edits:
    """The edit that replaces an object; empty if nothing changed."""
    return () if old == new else (Put(new),)


def resource_of(cib: Cib, name: str) -> Resource:
    """The resource with this id; raises `EditRefused` if there is none."""
    found = cib.find(name)
    if isinstance(found, Primitive | Group | Clone | Bundle | Template):
        return found
    if found is not None:
        raise EditRefused(f"'{name}' is a {type(found).__name__.lower()}, not a resource")
    raise EditRefused(missing(cib, name, "resource"))


def node_of(cib: Cib, name: str) -> Node:
    """The node with this name; raises `EditRefused` if there is none."""
    found = cib.node(NodeId(name))
    if found is None:
        hint = suggest(name, (n.id for n in cib.nodes))
        raise EditRefused(f"no node '{name}' in this configuration" + (f": {hint}" if hint else ""))
    return found


def missing(cib: Cib, name: str, what: str) -> str:
    """The message for an object that does not exist. It suggests a similar name."""
    candidates = cib.resources if what == "resource" else cib.objects
    hint = suggest(name, (o.id for o in candidates))
    return f"no {what} '{name}' in this configuration" + (f": {hint}" if hint else "")


def _demand(sets: tuple[AttributeSet, ...], name: str, what: str) -> None:
    if not any(pair.name == name for found in sets for pair in found.pairs):
        hint = suggest(name, (pair.name for found in sets for pair in found.pairs))
        raise EditRefused(f"{what} is not set" + (f": {hint}" if hint else ""))


def _set_in(holder: Object | None, name: str, value: str, kind: str) -> Edits:
    if holder is None:
        return (Put(Properties(id=DEFAULT_SETS[kind], kind=kind, set=AttributeSet((NvPair(name, value),)))),)
    if not isinstance(holder, Properties):
        raise EditRefused(
            f"the id '{holder.id}' is needed for a set of properties, but another object has it: rename that object"
        )
    if is_conditional(holder.set):
        raise EditRefused(f"'{holder.id}' has rules, so its values do not always apply: edit it, or give it another id")
    return put(holder, with_property(holder, name, value))


def _properties_with(cib: Cib, name: str, kind: str) -> list[Properties]:
    """The sets that contain a value and always apply; if there is none, the first other set that contains it."""
    sets = (o for o in cib.objects if isinstance(o, Properties) and o.kind == kind)
    having = [each for each in sets if any(pair.name in names_in(each, name) for pair in each.set.pairs)]
    return [each for each in having if not is_conditional(each.set)] or having[:1]


def is_conditional(attribute_set: AttributeSet) -> bool:
    """Do the values of a set depend on rules, or on another set?"""
    return bool(attribute_set.rules) or attribute_set.id_ref is not None


def with_plain_value(sets: tuple[AttributeSet, ...], name: str, value: str) -> tuple[AttributeSet, ...]:
    """The sets with a value that applies unless a set with rules overrides it."""
    plain = [one for one in sets if not is_conditional(one)]
    if not plain:
        return (*sets, AttributeSet((NvPair(name, value),)))
    target = next((one for one in plain if any(p.name == name for p in one.pairs)), plain[0])
    return tuple(with_value((one,), name, value)[0] if one is target else one for one in sets)


def _what(kind: str) -> str:
    return {"property": "cluster property", "rsc_defaults": "resource default"}.get(kind, "operation default")
