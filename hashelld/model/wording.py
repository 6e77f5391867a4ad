"""Counts and lists in messages, with the forms of nouns and verbs that fit them: `3 nodes`, `web and db are`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final


_PLURAL_VERBS: Final = {"is": "are", "was": "were", "has": "have", "does": "do"}


def by_count(count: float, singular: str, plural: str = "") -> str:
    """The form that fits the count. By default the plural is the singular with an s."""
    return singular if count == 1 else plural or f"{singular}s"


def counted(count: int, thing: str, plural: str = "") -> str:
    """How many things: `1 node`, `3 nodes`. `thing` is one of them."""
    return f"{count} {by_count(count, thing, plural)}"


def times(count: int) -> str:
    """How often."""
    return "once" if count == 1 else f"{count} times"


def listed(words: Iterable[str], conjunction: str = "and") -> str:
    """`a`, `a and b`, `a, b and c`."""
    *first, last = (*words,) or ("",)
    return f"{', '.join(first)} {conjunction} {last}" if first else last


def shortened(words: Iterable[str], most: int) -> str:
    """As `listed`, in at most so many parts: `a, b, c and 97 more`."""
    found = tuple(words)
    return listed(found if len(found) <= most else (*found[: most - 1], f"{len(found) - most + 1} more"))


def stated(subjects: Iterable[str], predicate: str) -> str:
    """A statement about one thing or several: `web is stopped`, `web and db are stopped`.

    `predicate` is written for one thing, and begins with `is`, `was`, `has` or `does`.
    """
    names = tuple(subjects)
    verb, space, rest = predicate.partition(" ")
    return f"{listed(names)} {by_count(len(names), verb, _PLURAL_VERBS[verb])}{space}{rest}"


def capitalized(text: str) -> str:
    """With a capital first letter. Unlike `str.capitalize`, it leaves names as they are."""
    return text[:1].upper() + text[1:]
