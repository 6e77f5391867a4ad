"""Collects what an upgrade changed: one sentence for each kind of change, with the lines of the file."""

from __future__ import annotations

from typing import Final

from hashelld.model.wording import by_count


NAMED_MAX: Final = 8
"""At most this many lines are named for one kind of change."""


class Changes:
    """The changes so far, in the order in which their kinds were first met."""

    __slots__ = ("_lines",)

    def __init__(self) -> None:
        self._lines: dict[str, list[int]] = {}

    def add(self, line: int, text: str) -> None:
        """Add a change. `line` is 0 if it concerns the whole file."""
        lines = self._lines.setdefault(text, [])
        if line and line not in lines:
            lines.append(line)

    def sentences(self) -> tuple[str, ...]:
        """All changes: `line 3: …`, `lines 3, 7: …`."""
        return tuple([f"{_place(lines)}{text}" for text, lines in self._lines.items()])


def _place(lines: list[int]) -> str:
    if not lines:
        return ""
    named = ", ".join(map(str, lines[:NAMED_MAX]))
    more = f" and {len(lines) - NAMED_MAX} more" if len(lines) > NAMED_MAX else ""
    return f"{by_count(len(lines), 'line')} {named}{more}: "
