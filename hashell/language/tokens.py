"""The scanner: splits text into logical lines and words, and keeps the position of each word.

Words are split as in a POSIX shell, but nothing is expanded. A backslash at the end of a line joins it with the next
one; both are stripped and joined without a space. `$'…'` is an extension for values with control characters. The XML of
an `xml` statement is a single word. Comment lines belong to the statement that follows them.
"""

from __future__ import annotations

import re
from typing import Final

import msgspec

from hashelld.cib.diagnostic import Diagnostic, Severity, Source
from hashelld.model.pattern import pattern


class Word(msgspec.Struct, frozen=True):
    """A word without its quotes, and its position in the text."""

    text: str
    line: int
    column: int
    length: int
    is_quoted: bool = False
    """The word began with a quote, so it cannot be a keyword."""

    def diagnostic(self, code: str, message: str, hint: str = "") -> Diagnostic:
        """Create an error that points at this word."""
        return Diagnostic(Severity.ERROR, code, message, self.line, self.column, self.length, hint)


class LogicalLine(msgspec.Struct, frozen=True):
    """The words of a statement, and the comment lines before it."""

    words: tuple[Word, ...]
    comments: tuple[str, ...] = ()


_BLANK: Final = " \t\r\n\f\v"
_PLAIN: Final = re.compile(r"[^ \t\r\n\f\v'\"\\$]+")
_DOUBLE: Final = pattern(r"[^\"\\]+")
_ESCAPES: Final = {"n": "\n", "r": "\r", "t": "\t", "\\": "\\", "'": "'", '"': '"', "0": "\0", "a": "\a", "e": "\x1b"}
_CODES: Final = {"x": 2, "u": 4, "U": 8}
_HEX: Final = pattern(r"[0-9a-fA-F]+\Z")
_XML: Final = pattern(r"\s*xml\s+(?=<)", re.IGNORECASE)


def scan(text: str) -> tuple[list[LogicalLine], list[Diagnostic]]:
    """Split a text into the words of its statements. Empty lines are skipped; unclosed quotes are errors."""
    source = Source(text)
    lines: list[LogicalLine] = []
    found: list[Diagnostic] = []
    comments: list[str] = []
    for joined, offsets in _logical_lines(text):
        if joined.startswith("#"):
            comments.append(joined.rstrip())
            continue
        try:
            words = _Scanner(joined, offsets, source).words()
        except _Unbalanced as unbalanced:
            line, column = source.place(offsets[unbalanced.at])
            found.append(
                Diagnostic(Severity.ERROR, unbalanced.code, unbalanced.message, line, column, 1, unbalanced.hint)
            )
            words = []
        if words:
            lines.append(LogicalLine(tuple(words), tuple(comments)))
        comments.clear()
    return lines, found


def is_unfinished(text: str) -> bool:
    """Does the last line end in a backslash, so that another line must follow?"""
    return text.rstrip("\n").rpartition("\n")[2].strip().endswith("\\")


def _logical_lines(text: str) -> list[tuple[str, list[int]]]:
    """The joined lines, with the original offset of each character."""
    result: list[tuple[str, list[int]]] = []
    pieces: list[str] = []
    offsets: list[int] = []
    start = 0
    for physical in text.split("\n"):
        body = physical.strip()
        at = start + (len(physical) - len(physical.lstrip()))
        start += len(physical) + 1
        kept = body.rstrip("\\")
        pieces.append(kept)
        offsets.extend(range(at, at + len(kept)))
        if len(kept) == len(body):
            result.append(("".join(pieces), offsets))
            pieces, offsets = [], []
    if pieces:
        result.append(("".join(pieces), offsets))
    return [(joined, places) for joined, places in result if joined.strip()]


def _is_character(code: int) -> bool:
    return code <= 0x10FFFF and not 0xD800 <= code <= 0xDFFF


class _Unbalanced(Exception):
    def __init__(self, at: int, code: str, message: str, hint: str) -> None:
        self.at, self.code, self.message, self.hint = at, code, message, hint
        super().__init__(message)


class _Scanner:
    """Splits one logical line."""

    __slots__ = ("_at", "_offsets", "_source", "_text")

    def __init__(self, text: str, offsets: list[int], source: Source) -> None:
        self._text, self._offsets, self._source = text, offsets, source
        self._at = 0

    def words(self) -> list[Word]:
        words: list[Word] = []
        xml = _XML.match(self._text)
        while self._skip_blanks():
            start = self._at
            text = self._rest() if xml is not None and words else self._word()
            line, column = self._source.place(self._offsets[start])
            length = self._offsets[self._at - 1] - self._offsets[start] + 1
            words.append(Word(text, line, column, length, self._text[start] in "'\"" or self._is_ansi(start)))
        return words

    def _rest(self) -> str:
        """The rest of the line, unchanged."""
        rest = self._text[self._at :]
        self._at = len(self._text)
        return rest.rstrip()

    def _skip_blanks(self) -> bool:
        while self._at < len(self._text) and self._text[self._at] in _BLANK:
            self._at += 1
        return self._at < len(self._text)

    def _is_ansi(self, at: int) -> bool:
        return self._text.startswith("$'", at)

    def _word(self) -> str:
        pieces: list[str] = []
        text = self._text
        while self._at < len(text) and text[self._at] not in _BLANK:
            char = text[self._at]
            if char == "'":
                pieces.append(self._single())
            elif char == '"':
                pieces.append(self._double())
            elif char == "\\":
                pieces.append(text[self._at + 1 : self._at + 2])
                self._at += 2
            elif self._is_ansi(self._at):
                pieces.append(self._ansi())
            else:
                plain = _PLAIN.match(text, self._at)
                end = plain.end() if plain else self._at + 1  # A `$` that does not begin `$'…'`.
                pieces.append(text[self._at : end])
                self._at = end
        return "".join(pieces)

    def _single(self) -> str:
        end = self._text.find("'", self._at + 1)
        if end < 0:
            raise self._unclosed("'")
        piece = self._text[self._at + 1 : end]
        self._at = end + 1
        return piece

    def _double(self) -> str:
        text, at, pieces = self._text, self._at + 1, []
        while at < len(text) and text[at] != '"':
            if text[at] == "\\":
                follows = text[at + 1 : at + 2]
                pieces.append(follows if follows in ('"', "\\") else "\\" + follows)
                at += 2
                continue
            run = _DOUBLE.match(text, at)
            assert run is not None
            pieces.append(run.group())
            at = run.end()
        if at >= len(text):
            raise self._unclosed('"')
        self._at = at + 1
        return "".join(pieces)

    def _ansi(self) -> str:
        text, at, pieces = self._text, self._at + 2, []
        while at < len(text) and text[at] != "'":
            if text[at] != "\\":
                pieces.append(text[at])
                at += 1
                continue
            letter = text[at + 1 : at + 2]
            if letter in _CODES:
                digits = text[at + 2 : at + 2 + _CODES[letter]]
                if len(digits) != _CODES[letter] or not _HEX.match(digits) or not _is_character(int(digits, 16)):
                    raise _Unbalanced(at, "bad-escape", f"invalid escape sequence '\\{letter}{digits}'", "")
                pieces.append(chr(int(digits, 16)))
                at += 2 + _CODES[letter]
                continue
            pieces.append(_ESCAPES.get(letter, "\\" + letter))
            at += 2
        if at >= len(text):
            raise self._unclosed("'")
        self._at = at + 1
        return "".join(pieces)

    def _unclosed(self, quote: str) -> _Unbalanced:
        hint = "put the value in double quotes" if quote == "'" else 'write a quote inside a value as \\"'
        return _Unbalanced(self._at, "unclosed-quote", f"the quote {quote} is never closed", hint)
