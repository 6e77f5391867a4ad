"""What the schema of Pacemaker 3 (pacemaker-4.0) has dropped: how it is written instead, or what replaces it."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count, takewhile
from types import MappingProxyType
from typing import Final

from msgspec.structs import replace

from hashell.editing.upgrade.upgrade import upgraded
from hashelld.cib.document import Cib, Object, key_of
from hashelld.cib.xml.tree import Element
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId
from hashelld.model.resource import Clone
from hashelld.model.wording import listed


_NO_SUCCESSOR: Final = "remove it, nothing replaces it"
_ELEMENTS: Final = MappingProxyType(
    {
        "master": "use a clone with the meta attribute promotable=true",
        "rkt": "use podman or docker",
        "lifetime": "use a rule with a date in a location; orders and colocations cannot end by themselves",
    }
)
_ATTRIBUTES: Final = MappingProxyType(
    {
        ("date_spec", "moon"): _NO_SUCCESSOR,
        ("docker", "masters"): "use promoted-max",
        ("podman", "masters"): "use promoted-max",
    }
)
_VALUES: Final = MappingProxyType(
    {
        **{(tag, "class", "upstart"): "use a unit of systemd" for tag in ("primitive", "template")},
        **{(tag, "class", "nagios"): "use an OCF agent" for tag in ("primitive", "template")},
        ("node", "type", "ping"): "use a member that is in standby",
    }
)
_PROPERTIES: Final = MappingProxyType(
    {
        "crmd-finalization-timeout": "use join-finalization-timeout",
        "crmd-integration-timeout": "use join-integration-timeout",
        "crmd-transition-delay": "use transition-delay",
        "remove-after-stop": _NO_SUCCESSOR,
    }
)
_OF_OPERATIONS: Final = MappingProxyType({"can_fail": "use on-fail=ignore", "role_after_failure": "use on-fail"})
_OF_RESOURCES: Final = MappingProxyType({"restart-type": "use an order of the kind Mandatory"})
_OBJECTS: Final = frozenset(
    {"node", "primitive", "template", "group", "clone", "master", "bundle", "alert", "fencing-level"}
    | {"rsc_location", "rsc_colocation", "rsc_order", "cluster_property_set"}
)


def rewritten(cib: Cib) -> tuple[Cib, tuple[str, ...]]:
    """The configuration with the same effect, without `ms` and with one rule in each location; and what was changed.

    A location with several rules becomes ID-part-1, ID-part-2 and so on. It replaces the parts of an earlier time, so
    the same line may be given again. No part keeps the plain id: deleting that one would leave the others unnoticed.
    """
    split = {found.id: _parts(found, cib) for found in cib.objects if isinstance(found, Location) and found.rules[1:]}
    stale = {name for whole, parts in split.items() if parts for name in _earlier_parts(whole, cib)}
    objects: list[Object] = []
    told: list[str] = []
    for found in cib.objects:
        if isinstance(found, Clone) and found.is_master:
            objects += upgraded(Cib((found,))).objects
            told.append(f"{found.id} is written as a promotable clone: Pacemaker 3 has no ms")
        elif isinstance(found, Location) and (parts := split.get(found.id)):
            objects += parts
            names = listed([part.id for part in parts])
            told.append(f"{found.id} is written as {names}: Pacemaker 3 takes one rule in a location")
        elif key_of(found) not in stale:
            objects.append(found)
    return (Cib(tuple(objects)), tuple(told)) if told else (cib, ())


def _part_names(whole: str) -> Iterator[ConstraintId]:
    return (ConstraintId(f"{whole}-part-{number}") for number in count(1))


def _earlier_parts(whole: str, cib: Cib) -> list[ConstraintId]:
    def is_part(name: str) -> bool:
        found = cib.find(name)
        return isinstance(found, Location) and len(found.rules) == 1

    return list(takewhile(is_part, _part_names(whole)))


def _parts(location: Location, cib: Cib) -> tuple[Location, ...]:
    """One location for each rule; none if another object has one of their ids."""
    unnamed = replace(location, sets=tuple(replace(one, id=None) for one in location.sets), comments=())
    parts = tuple(
        replace(unnamed if at else location, id=name, rules=(rule,))
        for at, (name, rule) in enumerate(zip(_part_names(location.id), location.rules, strict=False))
    )
    earlier = _earlier_parts(location.id, cib)
    return parts if all(part.id in earlier or cib.find(part.id) is None for part in parts) else ()


def dropped(element: Element, above: tuple[str, ...] = (), owner: str = "") -> Iterator[str]:
    """A sentence for each dropped word in a configuration's XML, with its object and what replaces it."""
    if element.tag in _OBJECTS or not owner:
        owner = element.get("uname") or element.get("id") or ""
    for word, advice in (*_of_element(element), *(_of_pair(element, above) if element.tag == "nvpair" else ())):
        yield f"{owner}: Pacemaker 3 does not take {word}; {advice}"
    for child in element.children:
        yield from dropped(child, (*above, element.tag), owner)


def _of_element(element: Element) -> Iterator[tuple[str, str]]:
    tag = element.tag
    if tag in _ELEMENTS:
        yield tag, _ELEMENTS[tag]
    for name, value in element.attributes.items():
        if (tag, name) in _ATTRIBUTES:
            yield name, _ATTRIBUTES[tag, name]
        if (tag, name, value) in _VALUES:
            yield f"the {name} {value}", _VALUES[tag, name, value]
    if tag == "rsc_location" and len(element.all("rule")) > 1:
        yield "several rules in a location", "use one location for each"
    index = element.get("index") or ""
    if tag == "fencing-level" and index.isdecimal() and len(index.lstrip("0")) > 1:
        yield f"the level {index}", "use 1 to 9"


def _of_pair(pair: Element, above: tuple[str, ...]) -> Iterator[tuple[str, str]]:
    name, value = pair.get("name") or "", pair.get("value")
    if pair.get("id-ref") is not None:
        if name:
            yield f"a reference under another name ({name})", "give the value itself"
        return
    if value is None:
        yield f"{name} without a value", f'write {name}=""'
    if above[-1] == "cluster_property_set":
        if name in _PROPERTIES:
            yield name, _PROPERTIES[name]
        if (name, value) == ("stonith-action", "poweroff"):
            yield "stonith-action=poweroff", "use stonith-action=off"
    elif above[-1] == "meta_attributes" and "alerts" not in above:
        names = _OF_OPERATIONS if above[-2] in ("op", "op_defaults") else _OF_RESOURCES
        if name in names:
            yield name, names[name]
