"""Mistakes in a typed line: their place, a message, and a suggestion."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import islice
from typing import Final

import msgspec

from hashell.errors import NEXT_ERROR, Usage
from hashell.problems import Problem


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


def nearest(word: str, known: Iterable[str]) -> list[str]:
    """The known words that are most similar, if at most a third of their letters differ."""
    distances = {one: _distance(word.lower(), one.lower()) for one in known}
    near = {one: far for one, far in distances.items() if far <= max(1, max(len(word), len(one)) // 3)}
    least = min(near.values(), default=0)
    return [one for one, far in near.items() if far == least]


def suggestion(word: str, known: Iterable[str]) -> tuple[str, str]:
    """A hint, and the word that was meant. That is empty if another is as similar: node4 may be node1 or node2."""
    found = nearest(word, known)
    return f"did you mean '{found[0]}'?" if found else "", found[0] if len(found) == 1 else ""


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """The hint alone, or an empty text."""
    return suggestion(word, known)[0]


def _distance(left: str, right: str) -> int:
    """The edit distance: insertions, deletions, replacements and swaps of neighbours."""
    if abs(len(left) - len(right)) > 4:
        return 99
    before: list[int] = []
    row = list(range(len(right) + 1))
    for i, a in enumerate(left, 1):
        older, before, row = before, row, [i]
        for j, b in enumerate(right, 1):
            cost = min(before[j] + 1, row[j - 1] + 1, before[j - 1] + (a != b))
            if i > 1 and j > 1 and a == right[j - 2] and left[i - 2] == b:
                cost = min(cost, older[j - 2] + 1)
            row.append(cost)
    return row[-1]
