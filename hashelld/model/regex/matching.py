"""Match a user's pattern. No choice is tried twice at one position, so the time grows only with the two lengths."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Final

import msgspec

from hashelld.model.regex.posix import PosixReader
from hashelld.model.regex.program import (
    Again,
    Around,
    Atomic,
    BadPattern,
    Choice,
    IfMatched,
    Jump,
    Mark,
    PatternTooLarge,
    Program,
    Step,
    Text,
)
from hashelld.model.regex.python import PythonReader, compiled, is_python, python_part
from hashelld.model.regex.reading import Reader
from hashelld.model.unplannable import Unplannable


PATTERN_LENGTH_MAX: Final = 16_384
STEPS_MAX: Final = 200_000
"""For one text. Patterns that people write take some hundred steps; references to groups can take any number."""

Match = tuple[str, ...]
"""The text that matches, followed by that of each group."""
_Marks = tuple[int, ...]
_State = tuple[int, int, _Marks]
"""The next instruction, the position in the text, and the marks so far (-1: not passed)."""


class TooManySteps(Unplannable):
    """It stays unknown whether a pattern matches a text."""


class Regex(msgspec.Struct, frozen=True, kw_only=True):
    """A pattern that has been read."""

    text: str
    program: Program
    groups: int
    referred: tuple[int, ...]
    """The marks of the groups to which the pattern refers."""
    is_python: bool
    """Python takes the preferred match, and POSIX the longest."""


@lru_cache(maxsize=32)
def regex(text: str, *, only_posix: bool = False) -> Regex:
    """Read a pattern as POSIX's, or as Python's if it relies on that. Raises `BadPattern`."""
    if len(text) > PATTERN_LENGTH_MAX:
        raise PatternTooLarge(f"it has more than {PATTERN_LENGTH_MAX} characters")
    if not only_posix and python_part(text) and is_python(text):
        return read(PythonReader(text))
    try:
        return read(PosixReader(text))
    except BadPattern:
        if only_posix or not is_python(text):
            raise
    return read(PythonReader(text))


def read(reader: Reader) -> Regex:
    """The pattern in the reader's dialect."""
    return Regex(
        text=reader.text,
        program=reader.program(),
        groups=reader.groups,
        referred=tuple(2 * group + end for group in sorted(reader.referred) for end in (0, 1)),
        is_python=isinstance(reader, PythonReader),
    )


def search(text: str, subject: str, *, only_posix: bool = False) -> Match | None:
    """The first match of a pattern in the subject; None if there is none. Raises `BadPattern` and `TooManySteps`."""
    found = _remembered(text, subject, only_posix=only_posix)
    if isinstance(found, Exception):
        raise type(found)(*found.args)
    return found


@lru_cache(maxsize=16_384)
def _remembered(text: str, subject: str, *, only_posix: bool) -> Match | BadPattern | TooManySteps | None:
    """Every plan asks for the same names again, and a failure took the longest."""
    try:
        return first_match(regex(text, only_posix=only_posix), subject)
    except (BadPattern, TooManySteps) as failure:
        return type(failure)(*failure.args)  # Without the traceback, which holds all that was tried.


def first_match(pattern: Regex, subject: str) -> Match | None:
    """The match that begins first; None if there is none. Raises `TooManySteps`."""
    run = _Run(pattern, subject)
    best: tuple[int, _Marks] | None = None
    for end, marks in run.matches(pattern.program, _starts(pattern.program, subject), run.no_marks):
        if best is not None and marks[0] != best[1][0]:
            break
        if best is None or end > best[0]:
            best = end, marks
        if pattern.is_python or end == len(subject):
            break
    if best is None:
        return None
    end, marks = best
    groups = (subject[marks[at] : marks[at + 1]] if marks[at + 1] >= 0 else "" for at in range(2, len(marks), 2))
    return (subject[marks[0] : end], *groups)


def matches_whole(pattern: Regex, subject: str) -> bool:
    """Does the pattern match from the first character to the last? Raises `TooManySteps`."""
    run = _Run(pattern, subject)
    return any(end == len(subject) for end, _ in run.matches(pattern.program, (0,), run.no_marks))


def _starts(program: Program, subject: str) -> Iterable[int]:
    """Where a match may begin. Most patterns begin with text, which `re` finds faster."""
    if program and isinstance(program[0], Text):
        return (found.start() for found in _expression(f"(?={program[0].expression})").finditer(subject))
    return range(len(subject) + 1)


_expression: Final = lru_cache(maxsize=4_096)(compiled)


class _Run:
    """The matching of one text, with its count of steps."""

    def __init__(self, pattern: Regex, subject: str) -> None:
        self._pattern = pattern
        self._subject = subject
        self._steps = 0
        self.no_marks = (-1,) * (2 * pattern.groups + 2)

    def matches(self, program: Program, starts: Iterable[int], marks: _Marks) -> Iterator[tuple[int, _Marks]]:
        """The ends and marks of matches: those of earlier starts first, and of one start the preferred first."""
        tried: set[tuple[int, ...]] = set()
        for start in starts:
            waiting: list[_State] = [(0, start, marks if marks[0] >= 0 else (start, *marks[1:]))]
            while waiting:
                at, position, marked = waiting.pop()
                self._count(1)
                if at == len(program):
                    yield position, marked
                    continue
                instruction = program[at]
                if not isinstance(instruction, Choice):
                    waiting += self._after(instruction, (at, position, marked))
                elif (key := (at, position, *(marked[one] for one in self._pattern.referred))) not in tried:
                    tried.add(key)
                    waiting += (at + instruction.second, position, marked), (at + instruction.first, position, marked)

    def _after(self, instruction: Step, state: _State) -> Iterable[_State]:
        """The state after an instruction that has no choice; none if it does not match."""
        at, position, marks = state
        match instruction:
            case Text(expression):
                found = _expression(expression).match(self._subject, position)
                return () if found is None else ((at + 1, found.end(), marks),)
            case Jump(distance):
                return ((at + distance, position, marks),)
            case Mark(number):
                self._count(len(marks) // 64)
                return ((at + 1, position, (*marks[:number], position, *marks[number + 1 :])),)
            case IfMatched(group, otherwise):
                return ((at + (1 if marks[2 * group + 1] >= 0 else otherwise), position, marks),)
            case Again():
                return self._after_again(instruction, state)
            case Atomic(program):
                first = next(self.matches(program, (position,), marks), None)
                return () if first is None else ((at + 1, *first),)
            case Around():
                return self._after_around(instruction, state)

    def _after_again(self, again: Again, state: _State) -> Iterable[_State]:
        at, position, marks = state
        start, end = marks[2 * again.group : 2 * again.group + 2]
        earlier, here = self._subject[start:end], self._subject[position : position + end - start]
        is_same = earlier.lower() == here.lower() if again.ignores_case else earlier == here
        return ((at + 1, position + len(here), marks),) if end >= 0 and is_same else ()

    def _after_around(self, around: Around, state: _State) -> Iterable[_State]:
        at, position, marks = state
        found = self.matches(around.program, range(0 if around.is_behind else position, position + 1), marks)
        inner = next((marked for end, marked in found if end == position or not around.is_behind), None)
        if around.is_negated:
            return ((at + 1, position, marks),) if inner is None else ()
        return () if inner is None else ((at + 1, position, inner),)

    def _count(self, steps: int) -> None:
        self._steps += steps
        if self._steps > STEPS_MAX:
            text = f"the pattern '{self._pattern.text}' takes more than {STEPS_MAX} steps to match '{self._subject}'"
            raise TooManySteps(text)
