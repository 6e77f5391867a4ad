"""Converts older configurations: what current Pacemaker refuses, and older spellings that it still accepts."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from types import MappingProxyType
from typing import Final

from msgspec.structs import replace

from hashell.editing.change import set_property
from hashell.editing.renaming import with_sets
from hashell.editing.upgrade.obsolete import GONE, MOVED, is_gone, is_obsolete
from hashell.editing.upgrade.roles import with_roles
from hashelld.cib.document import OP_DEFAULTS, PROPERTY, Cib, Object, Properties
from hashelld.cib.edit import Edit, EditRefused, Put, apply
from hashelld.cib.references import PARAMS_SUFFIX
from hashelld.model.constraint import Colocation
from hashelld.model.node import Node
from hashelld.model.option import parse_boolean
from hashelld.model.options import cluster_property, meta_attribute, newer_role
from hashelld.model.resource import (
    AttributeSet,
    Bundle,
    Clone,
    Group,
    NvPair,
    Primitive,
    Template,
    value_of,
    with_value,
)


_RENAMED: Final = MappingProxyType({"transition-idle-timeout": "cluster-delay"})
_REQUIRES: Final = "requires"
_COMMAND, _ACTION = "_cmd", "_action"
"""How parameters such as `pcmk_off_cmd` ended, and how they end now."""


def accepted(cib: Cib) -> tuple[Cib, tuple[str, ...]]:
    """The configuration without what current versions of Pacemaker refuse, and a sentence about each change.

    The result has the same effect. Older spellings that are still accepted are kept.
    """
    now = Cib(tuple(_accepted_object(found) for found in cib.objects))
    told: list[str] = []
    for found in now.objects:
        if isinstance(found, Properties) and found.kind == PROPERTY and found.set.id_ref is None:
            for pair in found.set.pairs:
                now, sentence = _without(now, found, pair)
                told += [sentence] if sentence else []
    return (now, tuple(told)) if now != cib else (cib, ())


def is_refused(item: Object) -> bool:
    """Does current Pacemaker refuse something in an object?"""
    pairs = item.set.pairs if isinstance(item, Properties) and item.kind == PROPERTY else ()
    return any(is_obsolete(pair.name, pair.value) for pair in pairs) or _accepted_object(item) != item


def _without(cib: Cib, properties: Properties, pair: NvPair) -> tuple[Cib, str]:
    """The configuration without a property that is refused, and what became of it."""
    name = pair.name.replace("_", "-")
    if is_gone(pair.name, pair.value):
        return _unset(
            cib, properties, pair.name
        ), f"{pair.name} is left out: {GONE.get(name, 'it no longer has an effect')}"
    if name not in MOVED:
        return cib, ""
    kind, new = MOVED[name]
    moved: tuple[Edit, ...] = ()
    if cib.property_value(new, kind) is None:
        try:
            moved = set_property(cib, new, pair.value or "", kind)
        except EditRefused:  # The existing defaults have a rule, so this one needs its own set.
            moved = (Put(Properties(id=f"{kind}-{new}", kind=kind, set=AttributeSet((NvPair(new, pair.value),)))),)
    return _unset(apply(cib, moved), properties, pair.name), f"{pair.name} is now {kind} {new}"


def _unset(cib: Cib, properties: Properties, name: str) -> Cib:
    """Remove a property. The set stays, even if it is empty, as it may be the one that the user named."""
    objects = (
        _less(one, name) if isinstance(one, Properties) and one.id == properties.id else one for one in cib.objects
    )
    return Cib(tuple(objects))


def _less(properties: Properties, name: str) -> Properties:
    pairs = tuple(pair for pair in properties.set.pairs if pair.name != name)
    return replace(properties, set=replace(properties.set, pairs=pairs))


def _accepted_object(item: Object) -> Object:
    match item:
        case Node(kind="normal"):
            return replace(item, kind=None)
        case Colocation() if any(name.startswith("score-attribute") for name, _ in item.options):
            return replace(item, options=tuple(o for o in item.options if not o[0].startswith("score-attribute")))
        case Primitive() | Template():
            return with_sets(_with_needs(item), _with_actions)
        case Properties(kind="property") if any("_" in pair.name for pair in item.set.pairs):
            return replace(item, set=_renamed(item.set, _property_name))
        case _:
            return item


def _with_needs(primitive: Primitive | Template) -> Primitive | Template:
    """What an operation requires is an option of the resource now; only that of start and promote counted."""
    needs = [(one.name, one.option(_REQUIRES)) for one in primitive.operations if one.option(_REQUIRES) is not None]
    if not needs:
        return primitive
    operations = tuple(
        replace(one, options=tuple(option for option in one.options if option.name != _REQUIRES))
        for one in primitive.operations
    )
    counted = next((value for name, value in needs if name in ("start", "promote")), None)
    is_new = counted is not None and value_of(primitive.meta, _REQUIRES) is None
    meta = with_value(primitive.meta, _REQUIRES, counted or "") if is_new else primitive.meta
    return replace(primitive, operations=operations, meta=meta)


def _with_actions(suffix: str, attribute_set: AttributeSet) -> AttributeSet:
    if suffix != PARAMS_SUFFIX:
        return attribute_set

    def name_of(name: str) -> str:
        is_old = name.startswith("pcmk_") and name.endswith(_COMMAND)
        return name.removesuffix(_COMMAND) + _ACTION if is_old else name

    return _renamed(attribute_set, name_of)


def upgraded(cib: Cib) -> Cib:
    """The configuration in today's spelling; an equal value if nothing in it is old."""
    return Cib(tuple(_upgraded_object(found) for found in accepted(cib)[0].objects if not _is_void(found, cib)))


def _is_void(item: Object, before: Cib) -> bool:
    """Did the conversion leave nothing of a set of properties?"""
    is_empty = isinstance(item, Properties) and not (item.set.pairs or item.set.rules or item.set.id_ref)
    return is_empty and before.find(item.id) != item


def _upgraded_object(item: Object) -> Object:
    now = with_roles(item, newer_role)
    match now:
        case Primitive() | Template() | Group() | Bundle():
            return replace(now, meta=tuple(_meta(now.meta)))
        case Clone():
            meta = tuple(_meta(now.meta))
            if now.is_master and parse_boolean(value_of(meta, "promotable") or "") is not True:
                meta = with_value(meta, "promotable", "true")
            return replace(now, meta=meta, is_master=False)
        case Properties() if now.kind != OP_DEFAULTS:
            return replace(now, set=_renamed(now.set, _property_name if now.kind == PROPERTY else _meta_name))
        case _:
            return now


def _meta(sets: tuple[AttributeSet, ...]) -> Iterator[AttributeSet]:
    return (_renamed(one, _meta_name) for one in sets)


def _renamed(attribute_set: AttributeSet, name_of: Callable[[str], str]) -> AttributeSet:
    """The set with other names. A name that it has already is not given twice."""
    taken = {pair.name for pair in attribute_set.pairs}
    pairs = tuple(
        one if (name := name_of(one.name)) in taken else replace(one, name=name) for one in attribute_set.pairs
    )
    return replace(attribute_set, pairs=pairs)


def _meta_name(name: str) -> str:
    option = meta_attribute(name)
    return name if option is None else option.name


def _property_name(name: str) -> str:
    """Only names with underscores are older: `fencing-enabled` is what Pacemaker calls `stonith-enabled` now."""
    if "_" not in name:
        return name
    hyphenated = name.replace("_", "-")
    current = _RENAMED.get(hyphenated, hyphenated)
    return current if cluster_property(current) is not None else name
