"""Keeps `validate-with` true: the schema that a document names must allow what the document contains.

A schema that does not is replaced by the oldest one that does.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from types import MappingProxyType
from typing import Final

from msgspec.structs import replace

from hashell.editing.upgrade.dropped import rewritten
from hashell.editing.upgrade.roles import with_roles
from hashell.editing.upgrade.upgrade import accepted
from hashelld.cib.document import Cib
from hashelld.cib.xml.document import XmlDocument
from hashelld.cib.xml.tree import Element
from hashelld.cib.xml.write import configuration
from hashelld.model.options import older_role


VALIDATE_WITH: Final = "validate-with"
_PREFIX: Final = "pacemaker-"
_VERSION: Final = re.compile(_PREFIX + r"(\d{1,9})\.(\d{1,9})\Z")

Schema = tuple[int, int]

NEWEST: Final[Schema] = (3, 9)
OF_PACEMAKER_3: Final[Schema] = (4, 0)
"""This version refuses many older words: see `dropped`."""
_OLDEST: Final[Schema] = (1, 2)
"""Pacemaker 1.1 had it from the beginning. The only one before it lacks templates, tickets and capacities."""
_REVISED: Final[Schema] = (3, 0)
"""This version refuses what has had no effect for a long time."""
_WITH_NEW_ROLES: Final[Schema] = (3, 7)

_ELEMENTS: Final = MappingProxyType[str, Schema](
    {
        "tag": (1, 3),
        "acl_permission": (2, 0),
        "acl_target": (2, 0),
        "alert": (2, 5),
        "bundle": (2, 8),
        "select": (2, 10),
        "rkt": (2, 10),
        "podman": (3, 2),
        "rsc_expression": (3, 4),
        "op_expression": (3, 4),
    }
)
"""The first schema that has an element, from the second one on."""
_ATTRIBUTES: Final = MappingProxyType[tuple[str, str], Schema](
    {
        ("nvpair", "id-ref"): (1, 3),
        ("resource_set", "ordering"): (2, 1),
        ("rsc_location", "resource-discovery"): (2, 2),
        ("rsc_order", "require-all"): (2, 3),
        ("fencing-level", "target-attribute"): (2, 4),
        ("rsc_location", "rsc-pattern"): (2, 6),
        ("expression", "value-source"): (2, 9),
        ("docker", "promoted-max"): (3, 0),
        ("rkt", "promoted-max"): (3, 0),
        ("network", "add-host"): (3, 0),
        ("rsc_colocation", "influence"): (3, 6),
        ("acl_target", "name"): (3, 8),
        ("acl_group", "name"): (3, 8),
    }
)
"""The first schema that has an attribute."""
_VALUES: Final = MappingProxyType[tuple[str, str, str], Schema](
    {
        ("node", "type", "remote"): (1, 3),
        ("op", "on-fail", "demote"): (3, 4),
        ("expression", "type", "integer"): (3, 5),
    }
)
"""The first schema that has a value."""


def fitted(document: XmlDocument) -> XmlDocument:
    """The document with a schema that allows its content.

    An old schema is kept as long as possible, so that old versions of Pacemaker can still read the document.
    """
    attributes = dict(document.attributes)
    named = schema_of(attributes.get(VALIDATE_WITH, ""))
    if named is None:
        return document
    if named >= OF_PACEMAKER_3:
        return replace(document, cib=rewritten(document.cib)[0])
    if named >= NEWEST:
        return document
    version = max(named, _OLDEST, _needed(configuration(document.cib)))
    cib = accepted(document.cib)[0] if named < _REVISED <= version else document.cib
    if version < _WITH_NEW_ROLES:
        cib = Cib(tuple(with_roles(one, older_role) for one in cib.objects))
    attributes[VALIDATE_WITH] = f"{_PREFIX}{version[0]}.{version[1]}"
    return replace(document, cib=cib, attributes=tuple(attributes.items()))


def schema_of(name: str) -> Schema | None:
    """The version in a name such as `pacemaker-3.9`; None if it has none."""
    found = _VERSION.match(name)
    return None if found is None else (int(found[1]), int(found[2]))


def schema_for(root: Element) -> Schema:
    """The first schema that allows everything in a tree, with the roles as they are written."""
    roles = (value for element in _all(root) for name, value in element.attributes.items() if name.endswith("role"))
    has_new_roles = any(role in ("Promoted", "Unpromoted") for role in roles)
    return max(_needed(root), _WITH_NEW_ROLES if has_new_roles else _OLDEST)


def _needed(root: Element) -> Schema:
    """The first schema that allows everything in a tree."""
    return max((schema for element in _all(root) for schema in _needed_by(element)), default=_OLDEST)


def _needed_by(element: Element) -> Iterator[Schema]:
    yield _ELEMENTS.get(element.tag, _OLDEST)
    for name, value in element.attributes.items():
        yield _ATTRIBUTES.get((element.tag, name), _OLDEST)
        yield _VALUES.get((element.tag, name, value), _OLDEST)


def _all(element: Element) -> Iterator[Element]:
    yield element
    for child in element.children:
        yield from _all(child)
