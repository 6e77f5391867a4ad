"""Split a line into words, with their places, and join words into a line, with quotes where needed."""

from __future__ import annotations

import msgspec


class Word(msgspec.Struct, frozen=True):
    """A word: its text without quotes, and its place in the line (`end` is the column after it)."""

    text: str
    start: int
    end: int
    is_closed: bool = True
    """False if a quote is not closed."""


def split(line: str) -> list[Word]:
    """Split a line at blanks. Text in '…' is literal; "…" allows `\\"` and `\\\\`; elsewhere `\\x` becomes `x`."""
    words: list[Word] = []
    at = 0
    while True:
        while at < len(line) and line[at].isspace():
            at += 1
        if at >= len(line) or (not words and line[at] == "#"):
            return words
        word = _word(line, at)
        words.append(word)
        at = word.end


def _word(line: str, start: int) -> Word:
    text: list[str] = []
    at = start
    while at < len(line) and not line[at].isspace():
        if line[at] in "'\"":
            piece, at, is_closed = _quoted(line, at)
            text.append(piece)
            if not is_closed:
                return Word("".join(text), start, at, is_closed=False)
            continue
        if line[at] == "\\" and at + 1 < len(line):
            at += 1
        text.append(line[at])
        at += 1
    return Word("".join(text), start, at)


def _quoted(line: str, start: int) -> tuple[str, int, bool]:
    """The text in quotes, the column after it, and whether the quote is closed."""
    quote = line[start]
    text: list[str] = []
    at = start + 1
    while at < len(line):
        if line[at] == quote:
            return "".join(text), at + 1, True
        if quote == '"' and line[at] == "\\" and line[at + 1 : at + 2] in ('"', "\\"):
            at += 1
        text.append(line[at])
        at += 1
    return "".join(text), at, False


def quote(text: str) -> str:
    """The word as it must be typed, in quotes if it has special characters."""
    is_special = not text or text[0] == "#" or any(sign in "'\"\\" or sign.isspace() for sign in text)
    return "'" + text.replace("'", "'\"'\"'") + "'" if is_special else text


def join(words: list[str]) -> str:
    """A line that `split` turns into these words."""
    return " ".join(quote(word) for word in words)


def is_continued(line: str) -> bool:
    """Does the statement continue on the next line?"""
    return line.rstrip().endswith("\\") and not line.lstrip().startswith("#")


def glue(lines: list[str]) -> str:
    """Join the lines of a statement, without the backslashes at their ends and without indentation."""
    return "".join(line.strip().rstrip("\\") if is_continued(line) else line.strip() for line in lines)
