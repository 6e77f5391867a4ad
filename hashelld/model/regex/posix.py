"""POSIX's extended regular expressions, with what the GNU C library adds to them, as Pacemaker reads them."""

from __future__ import annotations

import re
from typing import Final

from hashelld.model.regex.program import Again, BadPattern, Program, Text
from hashelld.model.regex.reading import Reader


_ANCHORS: Final = {
    "^": r"\A",
    "$": r"\Z",
    "\\`": r"\A",
    "\\'": r"\Z",
    r"\b": r"(?a:\b)",
    r"\B": r"(?a:(?!\b))",
    r"\<": r"(?a:\b(?=\w))",
    r"\>": r"(?a:\b(?<=\w))",
}
_SETS: Final = {".": "(?s:.)", r"\w": r"(?a:\w)", r"\W": r"(?a:\W)", r"\s": r"(?a:\s)", r"\S": r"(?a:\S)"}
_CLASSES: Final = {
    "alnum": "0-9A-Za-z",
    "alpha": "A-Za-z",
    "blank": r" \t",
    "cntrl": r"\x00-\x1f\x7f",
    "digit": "0-9",
    "graph": "!-~",
    "lower": "a-z",
    "print": " -~",
    "punct": r"!-/:-@\[-`{-~",
    "space": r" \t-\r",
    "upper": "A-Z",
    "xdigit": "0-9A-Fa-f",
}
"""As in the locale C, which Pacemaker never leaves."""


class PosixReader(Reader):
    """Reads a pattern as `regcomp` does with REG_EXTENDED."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self._complete: set[int] = set()
        """The groups that a reference may name: those that have ended, unless in another branch."""

    def branches(self) -> list[Program]:
        """The branches, none of which can refer to a group of another."""
        before = set(self._complete)
        found = [self.branch()]
        while self.take(r"\|"):
            earlier, self._complete = self._complete, set(before)
            found.append(self.branch())
            self._complete |= earlier
        return found

    def piece(self) -> Program:
        """An anchor, or an atom with any number of repetitions."""
        word = self.text[self.at : self.at + (2 if self.text[self.at] == "\\" else 1)]
        self.at += len(word)
        if word in _ANCHORS:
            return (Text(_ANCHORS[word]),)
        program = self._atom(word)
        while (counts := self.counts()) is not None:
            program = self.repeat(program, *counts)
        return program

    def _atom(self, word: str) -> Program:
        if word in "*+?":
            raise BadPattern(f"there is nothing that '{word}' could repeat")
        if word == "{":
            raise BadPattern("'{' must begin a repetition such as {2} or {1,3}, after what it repeats")
        if word == "\\":
            raise BadPattern("it ends with a backslash")
        if word == "(":
            number = self.groups + 1
            program = self.numbered()
            self._complete.add(number)
            return program
        if word[1:] and word[1] in "123456789":
            if int(word[1]) not in self._complete:
                raise BadPattern(f"{word} refers to a group that does not come before it")
            self.referred.add(int(word[1]))
            return (Again(int(word[1])),)
        return (Text(self._bracket() if word == "[" else _SETS.get(word) or re.escape(word[-1])),)

    def _bracket(self) -> str:
        """A bracket expression whose `[` has been read."""
        opening = "[^" if self.take(r"\^") else "["
        members = [self._member()]
        while not self.take(r"\]"):
            if self.take(r"-(?=[^\]])"):
                raise BadPattern("in brackets, a '-' must come first, last, or between the two ends of a range")
            members.append(self._member())
        return f"{opening}{''.join(members)}]"

    def _member(self) -> str:
        """A class, a range or a character."""
        if named := self.take(r"\[:(.*?):\]"):
            if named[1] not in _CLASSES:
                raise BadPattern(f"there is no class {named[0]}")
            return _CLASSES[named[1]]
        if equal := self.take(r"\[=(.)=\]"):
            return re.escape(equal[1])
        low = self._character()
        if not self.take(r"-(?=[^\]])"):
            return re.escape(low)
        high = self._character()
        if high < low:
            raise BadPattern(f"the range {low}-{high} ends before it begins")
        return f"{re.escape(low)}-{re.escape(high)}"

    def _character(self) -> str:
        found = self.take(r"\[\.(.)\.\]|(?!\[[.:=])(.)")
        if found is None and self.at == len(self.text):
            raise BadPattern("a '[' is not closed")
        if found is None:
            raise BadPattern(f"'{self.text[self.at : self.at + 2]}' does not begin a valid class or character here")
        return found[1] or found[2]
