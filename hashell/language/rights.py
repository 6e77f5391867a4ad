"""Reads access roles. A right applies to `xpath:…`, `ref:…`, `type:… attr:…`, or a shortcut such as `meta:vip`."""

from __future__ import annotations

from typing import Final

from hashell.language.cursor import Cursor
from hashell.language.tokens import Word
from hashelld.cib.diagnostic import Severity
from hashelld.cib.rights.shortcuts import SHORTCUTS, xpath_of
from hashelld.model.administration import AclRole, Permission
from hashelld.model.ids import is_id


RIGHTS: Final = ("read", "write", "deny")
_XPATH, _REFERENCE, _TYPE, _ATTRIBUTE = "xpath", ("ref", "reference"), ("type", "tag"), ("attr", "attribute")
_SELECTORS: Final = (_XPATH, *_REFERENCE, *_TYPE, *_ATTRIBUTE)
_PAIRS: Final = ({"object_type", "attribute"}, {"object_type", "reference"})
"""The selectors that can be given together."""
_HINT: Final = "for example xpath:/cib, ref:ID, type:ELEMENT, meta:RESOURCE, property:NAME, node, status, cib"


def read_role(cursor: Cursor) -> AclRole:
    """`role ID [description=…] (read|write|deny) [ID:] [description=…] WHAT… …`."""
    name = cursor.take_id("role id")
    description = cursor.take_option("description")
    permissions: list[Permission] = []
    while (word := cursor.next) is not None:
        if cursor.peek_keyword(RIGHTS) is None:
            cursor.refuse_unknown(word, word.text, "right", RIGHTS)
        permissions += _read_permissions(cursor)
    if not permissions:
        cursor.refuse(name, "incomplete", f"the rights of {name.text} are missing", "read cib")
    return AclRole(id=name.text, description=description, permissions=tuple(permissions))


def _read_permissions(cursor: Cursor) -> tuple[Permission, ...]:
    right = cursor.take_keyword(RIGHTS) or ""
    opening = cursor.last
    permission_id: str | None = None
    word = cursor.next
    if word is not None and not word.is_quoted and word.text.endswith(":") and is_id(word.text[:-1]):
        permission_id = cursor.take("id").text[:-1]
    description = cursor.take_option("description")
    given: dict[str, str] = {}
    while (word := cursor.next) is not None and cursor.peek_keyword(RIGHTS) is None:
        _read_selector(cursor, cursor.take("selector"), given)
    if not given:
        cursor.refuse(opening, "incomplete", f"nothing is selected after '{opening.text}'", _HINT)
    if "attribute" in given and "object_type" not in given:
        cursor.report(opening, "incomplete", "attr:NAME can be used only together with type:ELEMENT")
    object_type = given.get("object_type")
    if object_type is None or "reference" not in given:
        return (Permission(right=right, id=permission_id, description=description, **given),)
    # crmsh's manual has this form, and crmsh makes two rights of it.
    message = f"these are two rights: to {right} '{given['reference']}', and to {right} every {object_type}"
    cursor.doubt(opening, "two-rights", message, "ref:ID alone selects one object", Severity.WARNING)
    one = Permission(right=right, id=permission_id, description=description, reference=given.pop("reference"))
    return one, Permission(right=right, description=description, **given)


def _read_selector(cursor: Cursor, word: Word, given: dict[str, str]) -> None:
    head, colon, rest = word.text.partition(":")
    kind = head.lower()
    if colon and kind in _SELECTORS:
        if not rest:
            cursor.report(word, "incomplete", f"a value is missing after '{word.text}'")
        field = "xpath" if kind == _XPATH else "reference" if kind in _REFERENCE else "attribute"
        field = "object_type" if kind in _TYPE else field
        value = rest
    else:
        expanded = xpath_of(kind, rest.split(":") if colon else [])
        if kind not in SHORTCUTS:
            cursor.refuse_unknown(word, head, "selector", (*_SELECTORS, *SHORTCUTS))
        if expanded is None:
            cursor.refuse(word, "bad-selector", f"'{word.text}' is incomplete or has too many parts", _HINT)
        field, value = "xpath", expanded
    is_pair = {field, *given} in _PAIRS
    if field in given or (given and not is_pair):
        cursor.report(
            word,
            "bad-selector",
            f"'{word.text}' cannot be combined with the previous selector",
            "write a separate right for it",
        )
    given[field] = value
