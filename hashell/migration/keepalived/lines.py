"""The lines of keepalived.conf as one host reads them: comments, conditions, definitions, loops and included files."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from itertools import chain, repeat
from typing import Final

import msgspec

from hashell.migration.account import Account, Entry
from hashelld.model.addresses.hosts import without_domain


_PIECE: Final = re.compile(r'"(?:\\.|[^"\\])*"?|\\.|[#!].*|[^"\\#!]+|.')
_DEFINITION: Final = re.compile(r"\$([A-Za-z_]\w*)\s*=\s*(.*)", re.DOTALL)
_USE: Final = re.compile(r"\$\{(\w+)\}|\$(\w+)(?!\S)")
_LOOP: Final = re.compile(r"~(SEQx?|LST)\(([^)]*)\)\s*(.*)")
_INCLUDE: Final = re.compile(r'include[ramwb]?\s+(?!\s)"?([^"]+)"?')
DEPTH_MAX: Final = 15
"""Includes, loops, conditions and uses of definitions within each other."""
LINES_MAX: Final = 100_000
LENGTH_MAX: Final = 8_000_000
"""Both count each line again whenever it is repeated or rewritten."""


class File(msgspec.Struct, frozen=True, kw_only=True):
    """A file that was read."""

    name: str
    """How messages call it."""
    folder: str
    text: str


Include = Callable[[str, File], Iterable[File]]
"""The files that a pattern names, relative to the file that includes them."""


class Line(msgspec.Struct, frozen=True):
    """A line without its comment, and with all definitions put in."""

    text: str
    where: str


class TooMuch(Exception):
    """Definitions, loops or included files give too much. The text says what."""


def ids_of(node: str) -> frozenset[str]:
    """The words behind `@` that mean this node."""
    return frozenset({node, without_domain(node)})


class Reader:
    """Reads a file for one node."""

    def __init__(self, node: str, nodes: Iterable[str], include: Include, account: Account) -> None:
        self.is_shared = False
        """The file tells nodes apart, so it describes all of them."""
        self._own = ids_of(node)
        self._known = frozenset(word for name in nodes for word in ids_of(name))
        self._include = include
        self._account = account
        self._values = {"_INSTANCE": without_domain(node), "_HASH": "#", "_BANG": "!"}
        self._entries: dict[str, Entry] = {}
        self._count = self._length = 0
        self._where = ""

    def read(self, file: File) -> list[Line]:
        """All lines that count on this node."""
        try:
            return list(self._file(file, DEPTH_MAX))
        except TooMuch as what:
            self._account.error(
                self._where, f"definitions, loops or included files expand without limit: more than {what}"
            )
            return []

    def _file(self, file: File, depth: int) -> Iterator[Line]:
        for number, text in _joined(file.text):
            yield from self._line(Line(text, f"{file.name}:{number}"), file, depth)

    def _line(self, line: Line, file: File, depth: int) -> Iterator[Line]:
        self._count += 1
        self._where = line.where
        if depth < 0:
            raise TooMuch(f"{DEPTH_MAX} levels")
        if self._count > LINES_MAX:
            raise TooMuch(f"{LINES_MAX} lines")
        self._spend(line.text)
        again = self._rewritten(line, file)
        if again is not None:
            for text in again:
                yield from self._line(Line(text.strip(), line.where), file, depth - 1)
        elif included := _INCLUDE.fullmatch(line.text):
            for inner in self._included(included[1], line, file):
                yield from self._file(inner, depth - 1)
        elif line.text:
            yield line

    def _spend(self, text: str) -> str:
        self._length += len(text)
        if self._length > LENGTH_MAX:
            raise TooMuch(f"{LENGTH_MAX} characters")
        return text

    def _rewritten(self, line: Line, file: File) -> Iterable[str] | None:
        """What stands in the place of a condition, a definition, a loop or a use; None for any other line."""
        if line.text.startswith("@"):
            condition, rest = (*line.text.split(None, 1), "")[:2]
            return (rest,) if self._counts(self._expanded(condition, file), line.where) else ()
        if definition := _DEFINITION.fullmatch(line.text):
            entry = self._entries[definition[1]] = self._account.enter(f"${definition[1]}", line.where)
            entry.ignore("it is not used")
            self._values[definition[1]] = definition[2]
            return ()
        if loop := _LOOP.fullmatch(line.text):
            return self._repeated(loop[1], self._expanded(loop[2], file), Line(loop[3], line.where))
        lines = self._expanded(line.text, file).split("\n")
        return None if lines == [line.text] else lines

    def _counts(self, condition: str, where: str) -> bool:
        word = condition.lstrip("@^")
        counts = (word in self._own) is not condition.startswith("@^")
        if word in self._known:
            self.is_shared = True
            if not counts:
                self._account.enter(condition, where).ignore("")
        else:
            what = "counts on every node" if counts else "is left out"
            self._account.enter(condition, where).notice(f"this line {what}: no node has the name {word}")
        return counts

    def _expanded(self, text: str, file: File) -> str:
        """A definition of several lines is only put in: its lines are read one by one, as they may define more."""

        def value(found: re.Match[str]) -> str:
            name = found[1] or found[2]
            self.is_shared |= name == "_INSTANCE"
            if name in self._entries:
                self._entries[name].carry()
            return self._spend(file.folder if name == "_PWD" else self._values.get(name, found[0]))

        return _USE.sub(value, text)

    def _repeated(self, kind: str, arguments: str, rest: Line) -> Iterator[str]:
        try:
            rounds = _listed(arguments) if kind == "LST" else _counted(arguments, "x" if kind == "SEQx" else "d")
        except ValueError:
            self._account.error(rest.where, f"~{kind}({arguments}) is not understood")
            return
        for values in rounds:
            self._values.update(values)
            yield rest.text

    def _included(self, pattern: str, line: Line, file: File) -> list[File]:
        entry, found = self._account.enter("include", line.where), list(self._include(pattern, file))
        if found:
            entry.carry()
        elif set(pattern) & set("*?["):
            entry.notice(f"include {pattern}: there is no such file here")
        else:
            entry.lose(f"include {pattern}: there is no such file here, so what it configures is lost; copy it here")
        return found


def _joined(text: str) -> Iterator[tuple[int, str]]:
    """Lines without comments, with their numbers. In a definition, a backslash at the end goes on in the next line."""
    begun, parts = 0, list[str]()
    for number, raw in enumerate(text.splitlines(), start=1):
        line = _without_comment(raw.strip())
        goes_on = raw.rstrip().endswith("\\") and bool(parts or re.match(r"(@\S+\s+)?\$\w+\s*=", line))
        begun = begun if parts else number
        parts.append(line.removesuffix("\\").rstrip() if goes_on else line)
        if not goes_on:
            yield begun, "\n".join(parts)
            parts = []


def _without_comment(line: str) -> str:
    pieces = (piece for piece in _PIECE.findall(line) if piece[0] not in "#!")
    return "".join(piece[1] if piece in {"\\#", "\\!"} else piece for piece in pieces).rstrip()


def _counted(arguments: str, form: str) -> Iterator[dict[str, str]]:
    """`NAME, [[START,] [STEP,]] END`."""
    name, *words = (word.strip() for word in arguments.split(","))
    *before, end = (int(word, 0) for word in words)
    if any(number.bit_length() > 63 for number in (*before, end)):
        raise ValueError(arguments)
    start = before[0] if before else (1 if end > 0 else -1)
    (step,) = before[1:] or (1 if end >= start else -1,)
    return ({name: format(value, form)} for value in range(start, end + (1 if step > 0 else -1), step))


def _listed(arguments: str) -> Iterator[dict[str, str]]:
    """`NAME, VALUE…`, or the same with several names and values in braces."""
    groups = re.findall(r"\{([^{}]*)\}", arguments) or arguments.split(",")
    names, *rows = ([word.strip() for word in group.split(",")] for group in groups)
    return (dict(zip(names, chain(row, repeat("")), strict=False)) for row in rows)
