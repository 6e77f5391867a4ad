"""Whole numbers in texts of any length.

`int` alone is not safe for them: it refuses more than 4300 digits, and `²`, which `isdigit` accepts. And what does not
fit into 64 bits can be neither stored nor sent.
"""

from __future__ import annotations

from typing import Final

from hashelld.model.pattern import pattern


_DIGITS_MAX: Final = 18
_VERSION: Final = pattern(r"(?a)(\d{1,6})\.(\d{1,6})\.(\d{1,6})")


def is_number(text: str) -> bool:
    """Is this a whole number without a sign, of at most 18 digits?"""
    return len(text) <= _DIGITS_MAX and text.isascii() and text.isdecimal()


def saturated(digits: str) -> int:
    """The value of decimal digits with an optional sign; ±10**20, which is beyond 64 bits, if it is more than that."""
    body = digits.lstrip("+-").lstrip("0") or "0"
    value = int(body) if len(body) <= _DIGITS_MAX + 2 else 100_000_000_000_000_000_000
    return -value if digits.startswith("-") else value


def version_numbers(version: str) -> tuple[int, ...]:
    """The numbers with which a version begins, for comparisons; none if it is not known."""
    found = _VERSION.match(version)
    return tuple(map(int, found.groups())) if found else ()
