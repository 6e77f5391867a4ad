"""Diagnostics about a configuration: what is wrong, where, and what to do about it."""

from __future__ import annotations

import unicodedata
from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from enum import Enum
from functools import lru_cache
from typing import Final

import msgspec

from hashelld.model.controls import printable
from hashelld.model.secrecy.texts import masked_text


SHOWN_LENGTH_MAX: Final = 50_000


class Severity(Enum):
    """An error prevents a change, an objection prevents it unless it is forced, and a warning is only shown."""

    ERROR = "error"
    OBJECTION = "objection"
    WARNING = "warning"


class Diagnostic(msgspec.Struct, frozen=True, omit_defaults=True):
    """A diagnostic. `code` is stable. `line` and `column` count from 1; they are 0 if there is no text to point at.

    `object` is the id of the object concerned, and `word` the word to point at in that object's statement. `operation`
    is the place of the operation that has this word, if several can have it.
    """

    severity: Severity
    code: str
    message: str
    line: int = 0
    column: int = 0
    length: int = 1
    hint: str = ""
    object: str = ""
    word: str = ""
    operation: int | None = None

    @property
    def is_error(self) -> bool:
        """Does it prevent the change, even if forced?"""
        return self.severity is Severity.ERROR

    @property
    def is_objection(self) -> bool:
        """Does it prevent the change unless forced?"""
        return self.severity is Severity.OBJECTION

    @property
    def is_warning(self) -> bool:
        """Is it only shown?"""
        return self.severity is Severity.WARNING


def errors(diagnostics: Iterable[Diagnostic]) -> list[Diagnostic]:
    """The diagnostics that prevent the change, even if forced."""
    return [found for found in diagnostics if found.is_error]


def suggest(word: str, candidates: Iterable[str]) -> str:
    """A hint such as `did you mean 'web'?` if a candidate is similar to the word, otherwise an empty text."""
    known = tuple(candidates)
    found = nearest(word, known) or resembling(word, known)
    return f"did you mean '{found[0]}'?" if found else ""


def nearest(word: str, candidates: Iterable[str]) -> list[str]:
    """The candidates that the fewest slips of the fingers turn into the word, if at most a third of the letters differ.

    Only these may correct a command: by mere resemblance, `resume` would become `remove`.
    """
    slips, typed = {}, word.casefold()
    letters = Counter(typed)
    for one in candidates:
        length = max(len(word), len(one))
        most = 1 if length == 2 else length // 3
        shared = (Counter(one.casefold()) & letters).total()  # This rules out most candidates quickly.
        if length - shared <= most and (count := _slips(typed, one.casefold())) <= most:
            slips[one] = count
    fewest = min(slips.values(), default=0)
    return [one for one, count in slips.items() if count == fewest]


def resembling(word: str, candidates: Iterable[str]) -> list[str]:
    """The candidates that have much in common with the word, as `cidr_netmask` with `netmask`; the best first."""
    from difflib import get_close_matches  # Only a mistake needs it.

    known = {candidate.casefold(): candidate for candidate in candidates}
    return [known[one] for one in get_close_matches(word.casefold(), known)]


def _slips(word: str, meant: str) -> int:
    """The edit distance: how many letters are wrong, missing or too many. Swapped neighbours count as one."""
    while word and word[0] == meant[:1]:  # Long names begin alike, and the rest is quadratic.
        word, meant = word[1:], meant[1:]
    above, row = list[int](), list(range(len(meant) + 1))
    for i, typed in enumerate(word):
        two_above, above, row = above, row, [i + 1]
        for j, right in enumerate(meant):
            ways = [above[j] if typed == right else above[j] + 1, above[j + 1] + 1, row[j] + 1]
            if i and j and (word[i - 1], typed) == (right, meant[j - 1]):
                ways.append(two_above[j - 1] + 1)
            row.append(min(ways))
    return row[-1]


def render(diagnostic: Diagnostic, source_text: str = "") -> str:
    """A diagnostic as plain text: the message, and the source line with a mark below the word."""
    head = f"{diagnostic.severity.value}[{diagnostic.code}] {diagnostic.message}"
    if not diagnostic.line or not source_text:
        return f"{head}\n  {diagnostic.hint}" if diagnostic.hint else head
    shown = _printable(_source_of(source_text).line(diagnostic.line))
    number = str(diagnostic.line)
    before, marked = shown[: diagnostic.column - 1], shown[diagnostic.column - 1 :][: diagnostic.length]
    if (hidden := masked_text(shown)) != shown:
        before, until = masked_text(before), masked_text(before + marked)
        shown, marked = hidden, until[len(before) :]
    mark = " " * _width(before) + "^" * max(1, _width(marked))
    hint = f" {diagnostic.hint}" if diagnostic.hint else ""
    return f"{head}\n  {number} │ {shown}\n  {' ' * len(number)} │ {mark}{hint}"


def all_rendered(diagnostics: Sequence[Diagnostic], rendered: Callable[[Diagnostic], str]) -> list[str]:
    """The texts of the first errors, and the number of the others. Each repeats its line, which can be long."""
    texts, length = list[str](), 0
    for one in diagnostics:
        if length > SHOWN_LENGTH_MAX:
            return [*texts, f"and {len(diagnostics) - len(texts)} more"]
        texts.append(rendered(one))
        length += len(texts[-1])
    return texts


@lru_cache(maxsize=1)
def _source_of(text: str) -> Source:
    return Source(text)


def _printable(line: str) -> str:
    return printable(line.replace("\t", " "), "·")


def _width(text: str) -> int:
    if text.isascii():
        return len(text)
    wide = sum(unicodedata.east_asian_width(c) in "WF" for c in text)
    return len(text) + wide - sum(unicodedata.combining(c) != 0 for c in text)


class Source:
    """A text and the offsets of its lines. Columns count characters, not bytes."""

    __slots__ = ("_starts", "text")

    def __init__(self, text: str) -> None:
        self.text = text
        self._starts = [0]
        at = text.find("\n")
        while at >= 0:
            self._starts.append(at + 1)
            at = text.find("\n", at + 1)

    def place(self, offset: int) -> tuple[int, int]:
        """The line and column of an offset."""
        line = bisect_right(self._starts, offset)
        return line, offset - self._starts[line - 1] + 1

    def line(self, number: int) -> str:
        """A line without its newline; empty if there is no such line."""
        if not 1 <= number <= len(self._starts):
            return ""
        start = self._starts[number - 1]
        end = self._starts[number] - 1 if number < len(self._starts) else len(self.text)
        return self.text[start:end].removesuffix("\r")
