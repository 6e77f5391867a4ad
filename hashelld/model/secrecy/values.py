"""Secrets in typed values: a configuration, a status, a plan, the outcome of a command.

One walk visits every text of any value, so a new field or class is masked without a line of its own.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, Final, TypeVar, cast

import msgspec
from msgspec.structs import replace

from hashelld.model.secrecy.names import STEMS
from hashelld.model.secrecy.programs import OPTION_SIGNS
from hashelld.model.secrecy.texts import masked_value, secrets_of_value


T = TypeVar("T")
Change = Callable[[str, str], str]
"""Gets the name of a value, which is empty for other texts, and the text. Returns what stands in its place."""

SIGNS: Final = tuple(msgspec.json.encode(sign)[1:-1] for sign in (*STEMS, *OPTION_SIGNS, "://", "%"))
"""The JSON of a value with a secret contains one of these."""
_BY_NAME: Final = frozenset(
    {"fields", "attributes", "parameters", "meta", "utilization", "effective", "private", "options"}
)
"""Fields with names and their values. In other mappings the keys are ids, and a resource may be called `secrets`."""
_NAMING: Final = ("name", "attribute")
"""The fields that name what the field `value` is."""
_LONG: Final = 8
"""In a sequence of so many items, each is searched for signs before it is visited."""
_PIECE: Final = 32
"""A longer one is searched in pieces, so that one sign does not cause a search of each item."""


def masked(value: T) -> T:
    """The value with stars for its secrets."""
    return rewritten(value, masked_value, SIGNS)


def secrets_in(value: object) -> set[str]:
    """The secrets that `masked` would hide."""
    return {secret for name, text in texts_in(value, SIGNS) for secret in secrets_of_value(name, text)}


def texts_in(value: object, signs: Iterable[bytes] = ()) -> list[tuple[str, str]]:
    """The texts that `rewritten` visits, each with its name."""
    found: list[tuple[str, str]] = []

    def keep(name: str, text: str) -> str:
        found.append((name, text))
        return text

    rewritten(value, keep, signs)
    return found


def rewritten(value: T, change: Change, signs: Iterable[bytes] = ()) -> T:
    """The value with each text changed; the same object if nothing differs.

    With `signs`, only parts whose JSON in lower case contains one of them need to be visited. That is much faster.
    """
    return cast("T", _Walk(change, tuple(signs)).visit(value))


class _Walk:
    __slots__ = ("_change", "_signs")

    def __init__(self, change: Change, signs: tuple[bytes, ...]) -> None:
        self._change = change
        self._signs = signs

    def may_differ(self, value: object) -> bool:
        if not self._signs:
            return True
        try:
            written = msgspec.json.encode(value).lower()
        except (TypeError, UnicodeError):
            return True
        return any(map(written.__contains__, self._signs))

    def visit(self, value: object, name: str = "") -> object:
        if type(value) is str:
            changed = self._change(name, value)
            return value if changed == value else changed
        if isinstance(value, msgspec.Struct):
            return self._struct(value)
        if type(value) in (tuple, list, frozenset):
            return self._items(cast("tuple[object, ...]", value))
        if isinstance(value, dict):
            named = _name_among(value.get)
            return self._mapping(value, lambda key: named if key == "value" else "")
        return value

    def _struct(self, value: msgspec.Struct) -> object:
        changed = {}
        for field in value.__struct_fields__:
            old = getattr(value, field)
            if not old or isinstance(old, int):
                continue
            if field in _BY_NAME:
                new = self._pairs(old)
            else:
                new = self.visit(old, _name_among(lambda key: getattr(value, key, None)) if field == "value" else "")
            if new is not old:
                changed[field] = new
        return replace(value, **changed) if changed else value

    def _pairs(self, value: object) -> object:
        if isinstance(value, dict):
            return self._mapping(value, str)
        if isinstance(value, tuple) and all(type(pair) is tuple and len(pair) == 2 for pair in value):
            pairs = tuple((self.visit(name), self.visit(text, str(name))) for name, text in value)
            return value if pairs == value else pairs
        return self.visit(value)

    def _items(self, items: tuple[object, ...]) -> tuple[object, ...]:
        if len(items) > _PIECE:
            whole = tuple(items)
            new = [item for at in range(0, len(whole), _PIECE) for item in self._items(whole[at : at + _PIECE])]
        elif self.may_differ(items):
            new = [item if len(items) >= _LONG and not self.may_differ(item) else self.visit(item) for item in items]
        else:
            return items
        return items if all(one is old for one, old in zip(new, items, strict=True)) else type(items)(new)

    def _mapping(self, mapping: dict[Any, object], name_of: Callable[[Any], str]) -> object:
        if not self.may_differ(mapping):
            return mapping
        new = {self.visit(key): self.visit(item, name_of(key)) for key, item in mapping.items()}
        return mapping if new == mapping else new


def _name_among(field: Callable[[str], object]) -> str:
    return next((name for name in map(field, _NAMING) if isinstance(name, str)), "")
