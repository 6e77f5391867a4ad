"""What both dialects of patterns have in common: branches, groups and repetitions."""

from __future__ import annotations

import re
from abc import ABC, abstractmethod
from typing import Final

from hashelld.model.regex.program import BadPattern, Mark, PatternTooLarge, Program, either, repeated, sequence


NESTING_MAX: Final = 32
COPIES_MAX: Final = 50_000
"""Of parts, when the repetitions are written out: `x{1,255}` has 255, `([a-z]{1,63}[.]){1,127}` about 16,000."""
_SIGNS: Final[dict[str, tuple[int, int | None]]] = {"*": (0, None), "+": (1, None), "?": (0, 1)}
_COUNT_DIGITS: Final = 9


class Reader(ABC):
    """Reads one pattern from left to right. A dialect says what a piece of a branch is."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.at = 0
        self.depth = 0
        self.copies = 0
        self.groups = 0
        """How many groups have begun."""
        self.referred: set[int] = set()
        """The groups on whose text the rest of a match depends."""

    def program(self) -> Program:
        """The whole pattern; raises `BadPattern`."""
        return either(self.branches())

    @abstractmethod
    def piece(self) -> Program:
        """An atom with its repetitions."""

    def branches(self) -> list[Program]:
        """The branches up to the end of the group or of the pattern."""
        found = [self.branch()]
        while self.take(r"\|"):
            found.append(self.branch())
        return found

    def branch(self) -> Program:
        """The pieces up to the end of the branch. A `)` outside of any group is a piece."""
        pieces = []
        while self.at < len(self.text) and self.text[self.at] not in ("|)" if self.depth else "|"):
            pieces.append(self.piece())
        return sequence(pieces)

    def enclosed(self) -> list[Program]:
        """The branches of a group whose beginning has been read."""
        self.depth += 1
        if self.depth > NESTING_MAX:
            raise PatternTooLarge(f"it has more than {NESTING_MAX} levels of parentheses")
        found = self.branches()
        if not self.take(r"\)"):
            raise BadPattern("a '(' is not closed")
        self.depth -= 1
        return found

    def numbered(self) -> Program:
        """A group that has a number, and whose beginning has been read."""
        self.groups += 1
        number = self.groups
        return (Mark(2 * number), *either(self.enclosed()), Mark(2 * number + 1))

    def counts(self) -> tuple[int, int | None] | None:
        """How often the atom is to be repeated, at least and at most; None if no repetition follows."""
        found = self.take(r"[*+?]|\{(?!\})([0-9]*)(,?)([0-9]*)\}")
        if found is None:
            return None
        if found[0] in _SIGNS:
            return _SIGNS[found[0]]
        if max(len(found[1]), len(found[3])) > _COUNT_DIGITS:
            raise PatternTooLarge("the number of a repetition is too large")
        least = int(found[1] or 0)
        most = least if not found[2] else int(found[3]) if found[3] else None
        if most is not None and most < least:
            raise BadPattern(f"the first number of {found[0]} is larger than the second")
        return least, most

    def repeat(self, body: Program, least: int, most: int | None, *, is_lazy: bool = False) -> Program:
        """Write a repetition out, unless that makes the pattern too large."""
        self.copies += (most or least or 1) * (len(body) or 1)
        if self.copies > COPIES_MAX:
            raise PatternTooLarge(f"it has more than {COPIES_MAX} parts when its repetitions are written out")
        return repeated(body, least, most, is_lazy=is_lazy)

    def take(self, expression: str) -> re.Match[str] | None:
        """Read on if the text goes on like this."""
        found = re.compile(expression, re.DOTALL).match(self.text, self.at)
        if found is not None:
            self.at = found.end()
        return found
