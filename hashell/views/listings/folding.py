"""Breaks the lines of a listing between words, so that the terminal does not break them inside one."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.views.layout import width_of
from hashell.views.listings.continuation import may_begin_continuation
from hashelld.model.pattern import pattern


_WORD: Final = pattern(r"""(?:"(?:[^"\\]|\\.)*"|'[^']*'|\S)+\s*""")
_PIECE: Final = pattern(r"\S+\s*")
_LABEL: Final = pattern(r" +\S+  +| *")
"""What stands before the text of a row with two columns, or else the indentation."""
_DEEPER: Final = "  "


def folded_statement(line: str, columns: int) -> list[str]:
    """A line of the configure language, continued with backslashes. It means the same when it is pasted.

    The language joins lines without their indentation, and keeps the blanks before a backslash. So even a quoted value
    can be broken, which is done only if no line has room for it.
    """
    if _width(line) <= columns:
        return [line]
    body = line.strip().rstrip("\\")
    first = line[: len(line) - len(line.lstrip())]
    indent = first + _DEEPER if first else "\t"
    words: list[str] = []
    for word in _WORD.findall(body):
        for piece in [word] if _width(indent + word) < columns else _PIECE.findall(word):
            words.append(piece if not words or may_begin_continuation(piece) else words.pop() + piece)
    *continued, last = _filled(words, first, indent, columns - 1)
    return [*(f"{one}\\" for one in continued), last + line.strip().removeprefix(body)]


def folded_prose(line: str, columns: int) -> list[str]:
    """A sentence, or a name with its meaning; further lines begin where the text does."""
    label = _LABEL.match(line)
    if label is None or _width(line) <= columns:
        return [line]
    indent = " " * min(label.end(), columns // 2)
    return [one.rstrip() for one in _filled(_PIECE.findall(line[label.end() :]), label[0], indent, columns)]


def folded_message(line: str, columns: int) -> list[str]:
    """A line of a message. What users copy stays whole: a value, a command, and a command after the last colon."""
    head, colon, tail = line.rpartition(": ")
    if line.lstrip().startswith("hashell") or not (colon or line.endswith((".", ":"))):
        return [line]
    may_be_command = colon and not tail.endswith(".") and ("hashell" in tail or _width(_DEEPER + tail) <= columns)
    if may_be_command and _width(line) > columns:
        return [*folded_prose(f"{head}:", columns), _DEEPER + tail.lstrip()]
    return folded_prose(line, columns)


def _filled(words: list[str], first: str, indent: str, columns: int) -> Iterator[str]:
    line = first
    for at, word in enumerate(words):
        if at and _width(line + word) > columns:
            yield line
            line = indent
        line += word
    yield line


def _width(text: str) -> int:
    return width_of(text.expandtabs())
