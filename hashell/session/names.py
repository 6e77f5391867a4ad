"""A word that begins with two hyphens is an option. Stored as a name, it is an option that somebody has misplaced."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashell.errors import Refused
from hashelld.cib.document import Object


OPTION: Final = "--"
_FREE_TEXT: Final = frozenset({"value", "description", "comments", "pattern", "unknown"})
"""The fields that hold values, which may begin with anything."""


def refuse_new_options(before: Iterable[Object], after: Iterable[Object], advice: str = "") -> None:
    """Raise `Refused` if the objects get a name that looks like an option. Those that they had may stay."""
    if new := _options_in(after):
        for name in new - _options_in(before):
            refuse_option(name, advice)


def refuse_option(name: str, advice: str = "") -> None:
    """Raise `Refused` if a name looks like an option."""
    if name.startswith(OPTION):
        raise Refused(f"'{name}' begins with --, so it is an option and cannot be a name. Nothing was changed.{advice}")


def _options_in(objects: Iterable[Object]) -> Counter[str]:
    suspects = (one for one in objects if b'"--' in msgspec.json.encode(one))
    return Counter(name for one in suspects for name in _names(one) if name.startswith(OPTION))


def _names(value: object) -> Iterator[str]:
    """All texts in an object, but for its values."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, msgspec.Struct):
        for field in value.__struct_fields__:
            inner = getattr(value, field)
            if field not in _FREE_TEXT and not (field == "options" and isinstance(inner, str)):
                yield from _names(inner)
    elif isinstance(value, tuple):
        for item in value:
            yield from _names(item[0] if isinstance(item, tuple) and item else item)  # A pair is a name and a value.
