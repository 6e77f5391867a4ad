"""Mistakes in a typed line: their place, a message, and a suggestion."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice
from typing import Final

import msgspec

from hashell.errors import NEXT_ERROR, Usage
from hashell.problems import Problem
from hashelld.cib.diagnostic import nearest, suggest


SHOWN_MAX: Final = 20
"""Each mistake repeats the line, which can be long."""


class Mistake(msgspec.Struct, frozen=True, kw_only=True):
    """One mistake. `start` and `end` are columns, counted from 0."""

    text: str
    start: int
    end: int
    hint: str = ""
    missing: str = ""
    """The name, if the mistake is that no such thing exists."""
    meant: str = ""
    """The word that was probably meant."""


class BadLine(Usage):
    """A line that cannot be parsed, with all its mistakes."""

    def __init__(self, line: str, mistakes: Iterable[Mistake]) -> None:
        self.typed = line
        self.mistakes = tuple(mistakes)
        super().__init__(render(line, self.mistakes), problems=map(_problem, self.mistakes[:SHOWN_MAX]))


def _problem(mistake: Mistake) -> Problem:
    text = f"{mistake.text}; {mistake.hint}" if mistake.hint else mistake.text
    return Problem(code="not-found" if mistake.missing else Usage.kind, object=mistake.missing, text=text)


def render(line: str, mistakes: Iterable[Mistake]) -> str:
    """A message for each of the first mistakes, with the line and carets below the place."""
    return NEXT_ERROR.join(_one(line, mistake) for mistake in islice(mistakes, SHOWN_MAX))


def _one(line: str, mistake: Mistake) -> str:
    carets = "^" * max(1, mistake.end - mistake.start)
    hint = f" {mistake.hint}" if mistake.hint else ""
    # Tabs are kept, so that the carets are below the word on every terminal.
    indent = "".join(sign if sign == "\t" else " " for sign in line[: mistake.start])
    return f"{mistake.text}\n  {line}\n  {indent}{carets}{hint}"


def suggestion(word: str, known: Iterable[str]) -> tuple[str, str]:
    """A hint, and the word that was meant. That is empty if another is as similar: node4 may be node1 or node2."""
    found = nearest(word, known)
    return suggest(word, found), found[0] if len(found) == 1 else ""
