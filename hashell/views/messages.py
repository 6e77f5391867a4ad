"""Fit an error or a warning into a terminal: words stay whole, and marks stay below what they mark."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from hashell.views.layout import width_of, wrap
from hashelld.model.controls import clean


_MARKS: Final = re.compile(r"(?P<before>(?:\s*│)?\s*)(?P<marks>\^+)(?: (?P<hint>.*))?$")
_SOURCE: Final = re.compile(r"(\s*\d+ │ |\s*)(.*)$")
_HANGING: Final = " " * 4
"""Before the further lines of an error or a warning; more than before its hint."""
HINT_MIN: Final = 30
"""With fewer columns beside the marks, the hint stands on lines of its own."""


def fitted(text: str, columns: int) -> str:
    """The text in lines of at most `columns`."""
    lines = clean(text).split("\n")
    return "\n".join(part for at, line in enumerate(lines) for part in _line(lines, at, line, columns))


def _line(lines: list[str], at: int, line: str, columns: int) -> Iterator[str]:
    marked = _MARKS.match(lines[at + 1]) if at + 1 < len(lines) else None
    marks = _MARKS.match(line) if at else None
    if marked is not None and not marks:
        yield _source(line, marked, columns)[0]
    elif marks is not None:
        yield from _hinted(*_source(lines[at - 1], marks, columns)[1:], marks["hint"] or "", columns)
    elif width_of(line) <= columns:
        yield line
    else:
        indent = line[: len(line) - len(line.lstrip())]
        hanging = _HANGING if line.startswith(("error: ", "warning: ")) else ""
        first, *more = wrap(line, columns - len(indent + hanging))
        yield from (indent + first, *(indent + hanging + part for part in more))


def _source(line: str, marks: re.Match[str], columns: int) -> tuple[str, str, str]:
    """A line of the user's text, what stands before its marks, and the marks; a long one is cut around them."""
    before, signs = marks["before"], marks["marks"]
    found = _SOURCE.match(line)
    head = found[1] if found is not None else ""
    room = columns - len(head)
    if width_of(line) <= columns or room < len(signs) + 4:
        return line, before, signs
    body, at = line[len(head) :], max(len(before) - len(head), 0)
    first = max(0, min(at - room // 3, len(body) - room + 1))
    cut = body[first : first + room - (1 if first else 0)]
    last = first + len(cut) < len(body)
    shown = ("…" if first else "") + (f"{cut[:-1]}…" if last else cut)
    moved = at - first + (1 if first else 0)
    return head + shown, before[: len(head)] + " " * moved, signs[: max(room - moved, 1)]


def _hinted(before: str, signs: str, hint: str, columns: int) -> Iterator[str]:
    """The marks with the hint beside them, or below if there is little room."""
    start = f"{before}{signs} "
    room = columns - width_of(start)
    if width_of(hint) <= room:
        yield f"{start}{hint}".rstrip()
    elif room >= HINT_MIN:
        first, *more = wrap(hint, room)
        yield start + first
        yield from (" " * width_of(start) + part for part in more)
    else:
        yield start.rstrip()
        yield from (f"  {part}" for part in wrap(hint, columns - 2))
