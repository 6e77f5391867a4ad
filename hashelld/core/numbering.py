"""Consecutive numbers."""

from __future__ import annotations


class Numbering:
    """Unlike `itertools.count`, it can be copied, as the simulator copies whole nodes."""

    def __init__(self, first: int = 1) -> None:
        self._next = first

    def take(self) -> int:
        """The next number."""
        self._next += 1
        return self._next - 1
