"""The values that `crm_attribute` and `crm_resource` keep in the configuration: where they are, and their edits."""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.agents.shims.requests import NO_SUCH, NOT_FOUND, FixedAnswer, Get, Place, Set, Slot, Style
from hashelld.answers.resource_values import configured_resource
from hashelld.cib.document import DEFAULT_SETS, OP_DEFAULTS, PROPERTY, RSC_DEFAULTS, Cib, Properties
from hashelld.cib.edit import Edit, Put
from hashelld.cib.properties import FENCING_TIMEOUT, properties, with_property
from hashelld.cib.resources import containers_of, members_of
from hashelld.model.ids import NodeId
from hashelld.model.node import Node
from hashelld.model.resource import AttributeSet, Bundle, Clone, Group, Primitive, value_of, with_value


OF_NODES: Final = frozenset({Place.STATUS, Place.NODES, Place.NODE_UTILIZATION})
"""The places whose owner is a node."""
_KINDS: Final = {Place.CRM_CONFIG: PROPERTY, Place.RSC_DEFAULTS: RSC_DEFAULTS, Place.OP_DEFAULTS: OP_DEFAULTS}
_NODE_FIELDS: Final = {Place.NODES: "attributes", Place.NODE_UTILIZATION: "utilization"}
_RESOURCE_FIELDS: Final = {Place.PARAMS: "params", Place.META: "meta", Place.UTILIZATION: "utilization"}
_FIELDS: Final = _NODE_FIELDS | _RESOURCE_FIELDS
_OF_SBD_PLUGIN: Final = Get(slot=Slot(place=Place.CRM_CONFIG, name=FENCING_TIMEOUT), style=Style.PLAIN, default="20s")
_Owner = Node | Primitive | Group | Clone | Bundle


def configured_value(cib: Cib, slot: Slot, own: NodeId) -> str | None:
    """The value in a slot. `own` is the node that is meant if the slot names none."""
    if slot.place in _KINDS:
        return _property(cib, slot)
    return value_of(_sets(_owner(cib, slot, own), slot) or (), slot.name)


def asked_value(cib: Cib, wish: Get, own: NodeId) -> str | None:
    """The value for a query. That of external/sbd gets the timeout that is in force, in the only unit that it can read.

    With `2min`, another name of the property, or the default, the plug-in would fail or change the property.
    """
    if wish == _OF_SBD_PLUGIN:
        return f"{properties(cib).fencing_timeout_ms // 1_000}s"
    return configured_value(cib, wish.slot, own)


def printed(program: str, wish: Get, value: str | None, own: NodeId) -> FixedAnswer:
    """The answer to a query."""
    value = wish.default if value is None else value
    if value is None:
        return FixedAnswer(NOT_FOUND, err=f"{program}: Error performing operation: {NO_SUCH}\n")
    return FixedAnswer(out=wish.line(wish.slot.owner or own, value))


def edits_of(cib: Cib, wish: Set, own: NodeId) -> tuple[Edit, ...] | None:
    """The edits that set a value, or remove it; None if its owner is not configured."""
    slots = [slot for slot in _slots(cib, wish, own) if configured_value(cib, slot, own) != wish.value]
    edits = [_edit_of(cib, slot, wish.value, own) for slot in slots]
    is_unknown = wish.slot.place in _RESOURCE_FIELDS and configured_resource(cib, wish.slot.owner) is None
    return None if is_unknown or None in edits else tuple(filter(None, edits))


def _slots(cib: Cib, wish: Set, own: NodeId) -> list[Slot]:
    """The slot, and those of other sets and resources in which a value would hide the change, or stay in force.

    Otherwise a member with its own target-role would run on when its group is stopped.
    """
    slot = wish.slot
    if slot.place in _KINDS and not slot.owner:
        sets = (one.id for one in cib.objects if isinstance(one, Properties) and one.kind == _KINDS[slot.place])
        named = [msgspec.structs.replace(slot, owner=name) for name in sets]
        return [one for one in named if configured_value(cib, one, own) is not None] or [slot]
    found = configured_resource(cib, slot.owner) if slot.place in (Place.PARAMS, Place.META) else None
    if found is None or wish.is_exact:
        return [slot]
    names = list(members_of(cib, found.id))
    if wish.value is None and configured_value(cib, slot, own) is None and isinstance(cib.parent_of(found.id), Clone):
        names += containers_of(cib, found.id)
    others = (msgspec.structs.replace(slot, owner=name) for name in names if name != found.id)
    return [slot, *(one for one in others if configured_value(cib, one, own) is not None)]


def _edit_of(cib: Cib, slot: Slot, value: str | None, own: NodeId) -> Edit | None:
    """The edit that sets a value, or removes it; None if its owner is not configured."""
    if slot.place in _KINDS:
        kind = _KINDS[slot.place]
        name = slot.owner or DEFAULT_SETS[kind]
        found = cib.find(name)
        known = found if isinstance(found, Properties) else Properties(id=name, kind=kind)
        return Put(with_property(known, slot.name, value))
    owner = _owner(cib, slot, own)
    sets = _sets(owner, slot)
    if owner is None or sets is None:
        return None
    return Put(msgspec.structs.replace(owner, **{_FIELDS[slot.place]: with_value(sets, slot.name, value)}))


def no_owner(program: str, slot: Slot) -> FixedAnswer:
    """The answer if there is no edit."""
    return FixedAnswer(NOT_FOUND, err=f"{program}: no '{slot.owner}' in the configuration: {NO_SUCH}\n")


def _property(cib: Cib, slot: Slot) -> str | None:
    if not slot.owner:
        kind = _KINDS[slot.place]
        return properties(cib).values.given(slot.name) if kind == PROPERTY else cib.property_value(slot.name, kind)
    found = cib.find(slot.owner)
    return value_of((found.set,), slot.name) if isinstance(found, Properties) else None


def _owner(cib: Cib, slot: Slot, own: NodeId) -> _Owner | None:
    return cib.node(NodeId(slot.owner) or own) if slot.place in _NODE_FIELDS else configured_resource(cib, slot.owner)


def _sets(owner: _Owner | None, slot: Slot) -> tuple[AttributeSet, ...] | None:
    """The attribute sets of an object for a slot; None if it has no such sets."""
    found: tuple[AttributeSet, ...] | None = getattr(owner, _FIELDS[slot.place], None)
    return found
