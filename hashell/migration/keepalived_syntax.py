"""The syntax of keepalived.conf: words in lines, blocks in braces, definitions, conditions and included files."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final

import msgspec

from hashell.migration.findings import Findings


_WORD: Final = re.compile(r'"([^"]*)"?|([{}])|([^\s{}"#!]+)|([#!])')
_DEFINITION: Final = re.compile(r"\$(\w+)\s*=\s*(.*)")
_USE: Final = re.compile(r"\$\{(\w+)\}|\$(\w+)")
_INCLUDES: Final = frozenset({"include", "includer", "includea", "includem", "includew", "includeb"})
_DEPTH_MAX: Final = 8
_NEWLINE: Final = "\n"

Include = Callable[[str, str], Iterable[tuple[str, str]]]
"""The names and texts of the files that a pattern names, relative to the file that includes them."""


class Statement(msgspec.Struct):
    """One line: its words and, in braces, its inner statements."""

    words: tuple[str, ...]
    where: str
    condition: str = ""
    """`@WORD` or `@^WORD`: the line counts only on this host, or on all others."""
    inner: list[Statement] = []

    @property
    def key(self) -> str:
        """The first word."""
        return self.words[0] if self.words else ""

    @property
    def value(self) -> str:
        """The second word; empty if there is none."""
        return self.words[1] if len(self.words) > 1 else ""

    def all(self, *keys: str) -> list[Statement]:
        """The inner statements that begin with one of these words."""
        return [one for one in self.inner if one.key in keys]


class _Token(msgspec.Struct, frozen=True):
    text: str
    where: str
    condition: str = ""
    is_quoted: bool = False

    def is_mark(self, mark: str) -> bool:
        return self.text == mark and not self.is_quoted


def parse(text: str, name: str, include: Include, findings: Findings) -> Statement:
    """The whole file as one block."""
    tokens = list(_tokens(text, name, include, {}, _DEPTH_MAX, findings))
    top = Statement((), name)
    end = _block(tokens, 0, top)
    if end < len(tokens):
        findings.error(tokens[end].where, "'}' closes no block")
    return top


def _tokens(
    text: str, name: str, include: Include, defined: dict[str, str], depth: int, findings: Findings
) -> Iterator[_Token]:
    for number, raw in enumerate(text.splitlines(), start=1):
        where, line, condition = f"{name}:{number}", raw.strip(), ""
        if line.startswith("@"):
            condition, line = (*line.split(None, 1), "")[:2]
        definition = _DEFINITION.match(line)
        if definition:
            defined[definition[1]] = definition[2].strip()
            continue
        words = list(_words(_expanded(line, defined), where, condition))
        if words and words[0].text in _INCLUDES and len(words) > 1:
            if not depth:
                findings.error(where, "files include each other without end")
                return
            found = list(include(words[1].text, name))
            if not found:
                findings.notice(where, f"{words[1].text}: there is no such file here")
            for inner, content in found:
                yield from _tokens(content, inner, include, defined, depth - 1, findings)
            continue
        yield from words
        yield _Token(_NEWLINE, where)


def _expanded(line: str, defined: Mapping[str, str]) -> str:
    return _USE.sub(lambda found: defined.get(found[1] or found[2], found[0]), line)


def _words(line: str, where: str, condition: str) -> Iterator[_Token]:
    for found in _WORD.finditer(line):
        quoted, brace, word, comment = found.groups()
        if comment:
            return
        if quoted is not None:
            yield _Token(quoted, where, condition, is_quoted=True)
        else:
            yield _Token(brace or word, where, condition)


def _block(tokens: list[_Token], at: int, block: Statement) -> int:
    """Read statements into a block up to its '}'. Returns where that stands."""
    words: list[_Token] = []

    def end() -> None:
        if words:
            texts = tuple(token.text for token in words)
            block.inner.append(Statement(texts, words[0].where, words[0].condition, []))
            words.clear()

    while at < len(tokens):
        token = tokens[at]
        if token.is_mark("}"):
            end()
            return at
        if token.is_mark("{"):
            end()
            owner = block.inner[-1] if block.inner else Statement((), token.where)
            at = _block(tokens, at + 1, owner) + 1
            continue
        if token.is_mark(_NEWLINE):
            end()
        else:
            words.append(token)
        at += 1
    end()
    return at


def for_host(block: Statement, names: Iterable[str]) -> Statement:
    """The block as a host with one of these names reads it."""
    known = frozenset(names)
    inner = [for_host(one, known) for one in block.inner if _counts(one.condition, known)]
    return Statement(block.words, block.where, "", inner)


def _counts(condition: str, names: frozenset[str]) -> bool:
    if not condition:
        return True
    is_negated = condition.startswith("@^")
    return (condition.lstrip("@^") in names) is not is_negated


def conditions(block: Statement) -> dict[str, str]:
    """The words of all conditions, with their first places."""
    found: dict[str, str] = {}
    for one in block.inner:
        if one.condition:
            found.setdefault(one.condition.lstrip("@^"), one.where)
        for word, where in conditions(one).items():
            found.setdefault(word, where)
    return found
