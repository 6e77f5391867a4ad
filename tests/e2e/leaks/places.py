"""Every place of the configuration that takes text, found by the model's types, and a configuration with marks in them.

A new field is planted by itself. A new class fails here until `EXHIBITS` has an instance of it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, Final

import msgspec
from msgspec import inspect
from msgspec.structs import replace

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib, Object
from hashelld.cib.verify.configuration import verify
from hashelld.cib.xml.read import read_xml
from hashelld.cib.xml.tree import XmlRefused
from hashelld.cib.xml.write import write_xml
from hashelld.model.administration import Unmodelled
from hashelld.model.resource import AttributeSet, NvPair, Unknown
from hashelld.model.secrecy.values import rewritten
from tests.e2e.leaks.marks import Marks


EXHIBITS: Final = """\
primitive x-plain ocf:test:Dummy params 1: rule x eq 1 and date spec hours=1 x=1 params y=1 op other
rsc_template x-model ocf:test:Dummy
primitive x-member @x-model
group x-group x-member
primitive x-copy ocf:test:Dummy
clone x-clone x-copy
bundle x-bundle podman image=web network control-port=3121 port-mapping port=80 \
    storage storage-mapping source-dir=/a target-dir=/b
node x-node
tag x-tag x-plain
location x-location x-plain rule 5: x eq 1 and y eq 2
colocation x-colocation 5: x-plain x-group x-clone
order x-order Optional: x-plain x-group
rsc_ticket x-ticket site: x-plain
property x-properties: x=1
op_defaults x-defaults: rule resource ::Other and op start timeout=60s
primitive x-device stonith:fence_test params ip=192.0.2.1
fencing_topology attr:x=1 x-device node1: power node3: power attr:y=1 x-device
alert x-alert /bin/false select attributes { x } to { x }
role x-role read xpath:/cib
acl_target x-user x-role
"""
"""An instance of each class. They are only there to be shown."""
_OTHER: Final = Unmodelled(id="x-other", section="other", xml='<other id="x-other"/>')
_NAMES: Final = ("Node.number", "NvPair.name", "Operation.name", "Alert.attributes")
"""Ids are made of these. A name is no secret, so they only get an escape sequence."""
Change = Callable[[Any], Any]


class Place(msgspec.Struct, frozen=True):
    """A field, and how an instance of its class gets the marks."""

    name: str
    owner: type
    change: Change
    is_last: bool = False
    """Take the last instance: the first one has the marks of the single fields."""


class Planted(msgspec.Struct, frozen=True):
    """A valid configuration with marks, and for each place that takes no free text an invalid one."""

    cib: Cib
    invalid: dict[str, Object]


def classes_in(kind: inspect.Type, found: dict[type, inspect.StructType]) -> dict[type, inspect.StructType]:
    """The classes that a value of this type can contain."""
    if isinstance(kind, inspect.StructType):
        if kind.cls not in found:
            found[kind.cls] = kind
            for field in kind.fields:
                classes_in(field.type, found)
    else:
        for inner in _inside(kind):
            classes_in(inner, found)
    return found


def _inside(kind: inspect.Type) -> tuple[inspect.Type, ...]:
    single = (getattr(kind, name, None) for name in ("item_type", "key_type", "value_type"))
    return (*getattr(kind, "types", ()), *getattr(kind, "item_types", ()), *filter(None, single))


def _shape(kind: inspect.Type) -> str:
    """Such as `str`, `[str]` or `[AttributeSet]`, without None."""
    inner = [_shape(one) for one in _inside(kind) if not isinstance(one, inspect.NoneType)]
    if isinstance(kind, inspect.UnionType):
        return "|".join(inner)
    if isinstance(kind, inspect.StructType):
        return kind.cls.__name__
    return f"[{','.join(inner)}]" if inner else type(kind).__name__.removesuffix("Type").lower()


def places_of(root: object, marks: Marks) -> Iterator[Place]:
    """The places of all classes that a value of this type can contain."""
    for cls, kind in classes_in(inspect.type_info(root), {}).items():
        for field in kind.fields:
            name, shape = f"{cls.__name__}.{field.name}", _shape(field.type)
            if re.search(r"\bstr\b", shape) or shape.strip("[]") in ("AttributeSet", "NvPair"):
                yield Place(name, cls, partial(_marked, field.name, _planter(shape, name, marks)))
        fields = {field.name for field in kind.fields}
        if "value" not in fields:
            continue
        for naming in fields & {"name", "attribute"}:
            name = f"{cls.__name__}.value of a password"
            named = {naming: "db_password", "value": marks.secret(name)}
            yield Place(name, cls, partial(replace, **named), is_last=True)


def _marked(field: str, plant: Change, instance: Any) -> Any:
    return replace(instance, **{field: plant(getattr(instance, field))})


def _planter(shape: str, name: str, marks: Marks) -> Change:
    """What adds marks to the value of a field. A shape that is not known here is an error."""
    text, secret = marks.escape(name) if name in _NAMES else marks.text(name), marks.secret(name)
    pairs = (NvPair(f"p{marks.places.index(name)}_password", secret), NvPair("note", marks.escape(name)))
    planters: dict[str, Change] = {
        "str": lambda old: f"{old or ''}{text}",
        "[str]": lambda old: (*(old or ()), f"# {text}" if name.endswith(".comments") else text),
        "[[str,str]]": lambda old: (*(old or ()), *((pair.name, pair.value) for pair in pairs)),
        "[str,str]": lambda old: {**old, **{pair.name: pair.value for pair in pairs}},
        "[str,int]": lambda old: {**old, text: 1},
        "[NvPair]": lambda old: (*old, pairs[0]),
        "AttributeSet": lambda old: replace(old, pairs=(*old.pairs, *pairs)),
        "[AttributeSet]": lambda old: (*old, AttributeSet(pairs)),
    }
    return planters[shape]


def _changed(value: Any, place: Place) -> Any:
    """The value with marks in one instance of the place's class; the same object if it has none."""
    if type(value) is place.owner:
        return place.change(value)
    parts = (
        list(msgspec.structs.astuple(value) if isinstance(value, msgspec.Struct) else value)
        if _has_parts(value)
        else []
    )
    for at in sorted(range(len(parts)), reverse=place.is_last):
        new = _changed(parts[at], place)
        if new is not parts[at]:
            if isinstance(value, tuple):
                return (*parts[:at], new, *parts[at + 1 :])
            return replace(value, **{value.__struct_fields__[at]: new})
    return value


def _has_parts(value: object) -> bool:
    return isinstance(value, msgspec.Struct | tuple)


def exhibits() -> Cib:
    """Without marks."""
    cib, found = read_cib(EXHIBITS)
    assert not errors(found), found
    return cib


def planted(marks: Marks, others: Cib) -> Planted:
    """Put marks into all places of the exhibits, which join the other objects."""
    cib = exhibits()
    spare = Cib((*cib.objects, _OTHER, replace(cib.objects[0], unknown=Unknown())))
    invalid: dict[str, Object] = {}
    for place in places_of(Object, marks):
        after = _changed(cib, place)
        if after is not cib and _is_valid(cib, after, others, marks, place.name):
            cib = after
            continue
        after = _changed(spare, place)
        assert after is not spare, f"EXHIBITS has no {place.owner.__name__}"
        invalid[place.name] = next(one for one in after.objects if one not in spare.objects)
    return Planted(Cib((*others.objects, *cib.objects)), invalid)


def in_xml(cib: Cib) -> str:
    """Of each escape sequence, the form that XML can carry is left."""
    return write_xml(rewritten(cib, lambda _name, text: text.replace("\x1b", "")))


def _is_valid(before: Cib, after: Cib, others: Cib, marks: Marks, place: str) -> bool:
    """Can a user write it in both languages, and does no mark hide another one?"""
    old, new = next(pair for pair in zip(before.objects, after.objects, strict=True) if pair[0] is not pair[1])
    try:
        again, found = read_cib(format_cib(Cib((new,))))
        read_xml(in_xml(Cib((new,))))
    except (KeyError, ValueError, XmlRefused):
        return False
    kept = marks.secrets_in(repr(again)) | marks.shown_in(repr(again))
    is_whole = kept >= {place, *marks.secrets_in(repr(old)), *marks.shown_in(repr(old))}
    return is_whole and not errors((*found, *verify(Cib((*others.objects, *after.objects)))))
