"""Control characters in the texts of an object. XML cannot carry most of them, and terminals would obey them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity
from hashelld.cib.document import Object, key_of
from hashelld.model.pattern import pattern
from hashelld.model.resource import NvPair


_CONTROL: Final = pattern("[\x00-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\ufffe\uffff]")
"""Tabs and line ends are text: XML carries them, and agents write them into attributes."""


def control_flaw(what: str, text: str) -> str:
    """Why a text is refused; empty if it is not. The answer does not repeat the text, which may be a secret."""
    found = None if text.isprintable() else _CONTROL.search(text)
    if found is None:
        return ""
    return f"{what} has the control character U+{ord(found[0]):04X} at position {found.start() + 1}: remove it"


def control_characters(item: Object) -> Iterator[Diagnostic]:
    """An error for each text of the object that has one."""
    parts: list[tuple[str, object]] = [("", item)]
    while parts:
        what, part = parts.pop()
        if isinstance(part, str):
            if flaw := control_flaw(what, part):
                where = f"{item.id}: " if item.id.isprintable() else ""
                yield Diagnostic(Severity.ERROR, "control-character", where + flaw, object=key_of(item), word=part)
        elif isinstance(part, tuple):
            parts.extend((what, one) for one in reversed(part))
        elif isinstance(part, msgspec.Struct):
            fields = zip(part.__struct_fields__, msgspec.structs.astuple(part), strict=True)
            parts.extend((_called(part, name), one) for name, one in fields if one)


def _called(part: msgspec.Struct, field: str) -> str:
    if isinstance(part, NvPair) and field == "value" and part.name.isprintable():
        return f"the value of {part.name}"
    return f"the {field.replace('_', '-')}"
