"""Ranges as monitoring plugins write them: `10`, `2:`, `~:5`, `1:3`, `@1:3`."""

from __future__ import annotations

import math

import msgspec


class Range(msgspec.Struct, frozen=True):
    """The values that raise no alert; with `is_inverted`, the values that do."""

    low: float
    high: float
    is_inverted: bool
    text: str

    def alerts(self, value: float) -> bool:
        """Does this value raise an alert?"""
        return (self.low <= value <= self.high) == self.is_inverted


def parse_range(text: str) -> Range | None:
    """None if it is not a range. `10` means 0 to 10, `2:` at least 2, `~:5` at most 5; `@` inverts."""
    low, colon, high = text.removeprefix("@").partition(":")
    if not colon:
        low, high = "0", low
    try:
        found = Range(
            -math.inf if low == "~" else float(low or 0),
            math.inf if colon and not high else float(high),
            text.startswith("@"),
            text,
        )
    except ValueError:
        return None
    return found if found.low <= found.high else None
