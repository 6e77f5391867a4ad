"""Patterns that rely on Python's syntax, such as `web\\d`. Earlier releases took them, so hashelld still does."""

from __future__ import annotations

import re
import warnings
from typing import Final

from hashelld.model.regex.program import Again, Around, Atomic, BadPattern, IfMatched, Jump, Program, Text, either
from hashelld.model.regex.reading import Reader


_BRACKET: Final = r"\[\^?\]?(?:\\.|[^\]\\])*\]"
_OCTAL: Final = r"\\(?:0[0-7]{0,2}|[0-7]{3})"
_SINGLE: Final = rf"{_BRACKET}|{_OCTAL}|\\(?:x..|u.{{4}}|U.{{8}}|N\{{[^}}]*\}}|.)|."
_ONLY_PYTHON: Final = r"\\[^\W1-9_bBsSwW]|\(\?.?|[*+?}][?+]"
_ONLY_POSIX: Final = r"\\[<>`']|\[\^?\]?[^\]]*?\[[:.=]"
_POSIX_BRACKET: Final = r"\[\^?\]?[^\]]*\]"


def python_part(text: str) -> str:
    """The first part of a pattern that is meant for Python, and that POSIX reads otherwise; empty if there is none."""
    for found in re.finditer(rf"({_ONLY_PYTHON})|({_POSIX_BRACKET})|\\.", text):
        escape = re.search(r"\\(?:[^\W_]|[-\]])", found[2] or "")
        if found[1] or escape:
            return escape[0] if escape else found[1]
    return ""


def is_python(text: str) -> bool:
    """Is this a valid pattern of Python's, with nothing that is meant for POSIX?"""
    if any(found[1] for found in re.finditer(rf"({_ONLY_POSIX})|{_BRACKET}|\\.", text)):
        return False
    try:
        compiled(text)
    except (re.error, OverflowError, RecursionError, ValueError):
        return False
    return True


def compiled(expression: str) -> re.Pattern[str]:
    """Like `re.compile`, but without warnings about what `[[` or `--` may mean in later Pythons."""
    with warnings.catch_warnings(action="ignore"):
        return re.compile(expression)


class PythonReader(Reader):
    """Reads a pattern for which `is_python` holds. It finds the structure, and leaves single characters to `re`."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self._flags: frozenset[str] = frozenset()
        self._names: dict[str, int] = {}

    def piece(self) -> Program:
        """An atom with at most one repetition, which may be lazy or possessive."""
        if self._skip():
            return ()
        program = self._atom()
        self._skip()
        counts = self.counts()
        if counts is None:
            return program
        if self.take(r"\+"):
            return (Atomic(self.repeat(program, *counts)),)
        return self.repeat(program, *counts, is_lazy=self.take(r"\?") is not None)

    def _skip(self) -> bool:
        """Read over comments, and over spaces where they mean nothing."""
        verbose = r"|[ \t-\r]|#[^\n]*" if "x" in self._flags else ""
        return self.take(rf"(?:\(\?#(?:\\.|[^)\\])*\){verbose})+") is not None

    def _atom(self) -> Program:
        if self.take(r"\(\?"):
            return self._extension()
        if self.take(r"\("):
            return self.numbered()
        if found := self.take(rf"(?!{_OCTAL})\\([0-9]{{1,2}})"):
            return (Again(self._refer(found[1]), "i" in self._flags),)
        found = self.take(_SINGLE)
        assert found is not None
        single = re.escape(found[0]) if found[0] in "{}" else found[0]
        return (Text(f"(?{''.join(sorted(self._flags - {'x'}))}:{single})"),)

    def _extension(self) -> Program:
        """What follows `(?`."""
        if found := self.take(r"P<([^>]+)>"):
            self._names[found[1]] = self.groups + 1
            return self.numbered()
        if found := self.take(r"P=([^)]+)\)"):
            return (Again(self._refer(found[1]), "i" in self._flags),)
        if found := self.take(r"(<?)([=!])"):
            return (Around(either(self.enclosed()), is_behind=bool(found[1]), is_negated=found[2] == "!"),)
        if self.take(">"):
            return (Atomic(either(self.enclosed())),)
        if found := self.take(r"\(([^)]+)\)"):
            group = self._refer(found[1])
            then, otherwise, *_ = (*self.enclosed(), ())
            return (IfMatched(group, len(then) + 2), *then, Jump(len(otherwise) + 1), *otherwise)
        return self._with_flags()

    def _with_flags(self) -> Program:
        found = self.take(r"([aimsux]*)(?:-([imsx]+))?([:)])")
        if found is None:
            raise BadPattern(f"'(?{self.text[self.at : self.at + 1]}' is not supported")
        before = self._flags
        kept = before - {"a", "u"} if {"a", "u"} & set(found[1]) else before
        self._flags = kept.union(found[1]).difference(found[2] or "")
        if found[3] == ")":
            return ()
        program = either(self.enclosed())
        self._flags = before
        return program

    def _refer(self, name: str) -> int:
        number = self._names.get(name) or int(name)
        self.referred.add(number)
        return number
