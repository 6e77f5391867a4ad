"""Checks that the ids of objects and their parts are unique and valid in XML."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.cib.document import Object
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.administration import AclTarget, Topology, Unmodelled
from hashelld.model.node import Node


_ELSEWHERE: Final = (Node, AclTarget, Topology, Unmodelled)
"""Objects without an id, or with an id in a separate namespace."""
_XML_ID: Final = re.compile(r"[^\W\d][\w.-]*\Z")


def check_ids(verifier: Verifier) -> None:
    """Check that all ids are valid and unique, and that nodes have different numbers."""
    owners: dict[str, Object] = {o.id: o for o in verifier.cib.objects if not isinstance(o, _ELSEWHERE)}
    numbers: dict[str, Object] = {}
    for found in verifier.cib.objects:
        for name in _inside(found):
            if _XML_ID.match(name) is None:
                message = f"{found.id}: '{name}' is not a valid id"
                verifier.error(found, "bad-id", message, name, "use a letter or _, then letters, digits, _ . -")
            _claim(verifier, owners, name, found)
        if isinstance(found, Node):
            _claim(verifier, numbers, found.number or found.id, found)


def _claim(verifier: Verifier, owners: dict[str, Object], name: str, item: Object) -> None:
    owner = owners.get(name)
    owners.setdefault(name, item)
    if owner is not None:
        where = "in the same object" if owner is item else f"by '{owner.id}'"
        message = f"{item.id}: the id '{name}' is already used {where}"
        verifier.error(item, "duplicate-id", message, name, "each id can be used only once in a configuration")


def _inside(struct: msgspec.Struct) -> Iterator[str]:
    """The ids that the user chose for the parts of an object."""
    for field in struct.__struct_fields__:
        value = getattr(struct, field)
        if not value and field != "operations_id":
            continue
        if isinstance(value, msgspec.Struct):
            yield from _of_part(value)
        elif isinstance(value, tuple):
            for item in value:
                if isinstance(item, msgspec.Struct):
                    yield from _of_part(item)
        elif field == "operations_id" and value is not None:
            yield value


def _of_part(part: msgspec.Struct) -> Iterator[str]:
    name = getattr(part, "id", None)
    if isinstance(name, str):
        yield name
    yield from _inside(part)
