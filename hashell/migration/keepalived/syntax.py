"""The statements of keepalived.conf: words in lines, and blocks in braces. Each has its entry in the account."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashell.migration.account import DEPTH_MAX, TOO_DEEP, Account, Entry
from hashell.migration.keepalived.lines import Line


_TOKEN: Final = re.compile(r'"([^"]*)"?|([{}])|((?:\$\{\w*\}|[^\s{}"$]+|\$)+)')
_TAKES_THE_REST: Final = re.compile(r"script|notify(_(master|backup|fault|stop))?|misc_path|auth_pass")
"""Braces in a command or a password are no blocks."""
_CLOSING_BACKWARDS: Final = re.compile(r'(?:\}(?:\s+|(?=")))+')
"""The braces that end a line, read from its end: from the front, a search would start again at each one."""
_SECONDS: Final = re.compile(r"\d{1,7}(\.\d*)?|\.\d+")
_AUTHENTICATION: Final = "authentication"
_LISTS: Final = frozenset(
    {
        "track_script",
        "track_process",
        "track_file",
        "track_interface",
        "virtual_ipaddress",
        "virtual_routes",
        "unicast_peer",
        "group",
    }
)
"""Their lines begin with a name or an address, so messages call them by the block."""


class Statement(msgspec.Struct):
    """One line: its words and, in braces, its inner statements."""

    words: tuple[str, ...]
    entry: Entry
    text: str = ""
    """The words as they are written, with their quotes."""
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

    def items(self, *keys: str) -> list[Statement]:
        """The lines in the inner blocks with one of these names."""
        for block in self.all(*keys):
            if block.inner:
                block.ends_after(1)
            elif not block.value:
                block.entry.ignore("it is empty")
        return [line for block in self.all(*keys) for line in block.inner]

    def one(self, *keys: str, first: bool = False) -> Statement | None:
        """The inner statement that counts: of several, the last or the first."""
        found = self.all(*keys)
        if not found:
            return None
        chosen = found.pop(0 if first else -1)
        for other in found:
            other.entry.notice(
                f"keepalived uses the line at {chosen.entry.where} instead, and so does the import", warns=False
            )
        return chosen

    def take(self, count: int = 2) -> None:
        """So many words are carried over."""
        self.entry.carry()
        self.ends_after(count)

    def ends_after(self, count: int) -> None:
        """Nothing reads the words behind so many. The account names the first of them."""
        if len(self.words) > count:
            self.entry.enter(self.words[count])

    def has(self, *keys: str) -> bool:
        """Is there this inner line of one word? It is carried over."""
        for line in self.all(*keys):
            line.take(1)
        return bool(self.all(*keys))

    def word(self, key: str, *, first: bool = False) -> str:
        """The value of an inner line, which is carried over; empty without one."""
        line = self.one(key, first=first)
        if line is None or not line.value:
            return ""
        line.take()
        return line.value

    def number(self, key: str, low: int, high: int) -> int | None:
        """The number in an inner line, which is carried over; None without a valid one."""
        line = self.one(key)
        found = None if line is None else line.number_at(1, low, high)
        if line is not None and found is not None:
            line.take()
        return found

    def number_at(self, at: int, low: int, high: int) -> int | None:
        """One of the words as a number; None, and a notice, if it is not valid."""
        word = "".join(self.words[at : at + 1])
        if re.fullmatch(r"[-+]?\d{1,10}", word) and low <= int(word) <= high:
            return int(word)
        self.entry.notice(f"'{word}' is not a number from {low} to {high}, so the default is used")
        return None

    def span_ms(self, *keys: str) -> int | None:
        """The seconds in an inner line, which is carried over; None without valid ones."""
        line = self.one(*keys)
        if line is None:
            return None
        if not _SECONDS.fullmatch(line.value):
            line.entry.notice(f"'{line.value}' is not a number of seconds, so the default is used")
            return None
        line.take()
        return round(float(line.value) * 1000)

    def walk(self) -> Iterator[Statement]:
        """All statements in this block, at any depth."""
        waiting = self.inner[::-1]
        while waiting:
            yield (one := waiting.pop())
            waiting += one.inner[::-1]


def parse(lines: Iterable[Line], name: str, account: Account) -> Statement:
    """The whole file as one block."""
    top = Statement((), Entry(account, name, name, None))
    blocks = [top]
    for line in lines:
        for piece in _pieces(line.text):
            block = blocks[-1]
            if piece == "{" and len(blocks) > DEPTH_MAX:
                account.error(line.where, TOO_DEEP)
                return top
            if piece == "{":
                blocks.append(block.inner[-1] if block.inner else block)
            elif piece != "}":
                block.inner.append(_statement(piece, line.where, None if block is top else block, account))
            elif len(blocks) > 1:
                blocks.pop()
            else:
                account.enter("}", line.where).notice(
                    "it closes no block: check whether the previous block ends too early"
                )
    for block in [one for one in blocks if one is not top][:1]:
        account.notice(block.entry.where, f"{block.key}: a closing brace is missing, so the rest of the file is inside")
    return top


def _pieces(text: str) -> Iterator[str]:
    """The braces of a line, and the texts between them."""
    begun, is_first = 0, True
    for token in _TOKEN.finditer(text):
        if token[2]:
            yield from filter(None, (text[begun : token.start()].strip(), token[2]))
            begun = token.end()
        elif is_first and _TAKES_THE_REST.fullmatch(token[0]):
            closing = match[0] if (match := _CLOSING_BACKWARDS.match(text[begun:][::-1])) else ""
            yield text[begun : len(text) - len(closing)].strip()
            yield from re.findall(r"\}", closing)
            return
        is_first = bool(token[2])
    yield from filter(None, (text[begun:].strip(),))


def _statement(text: str, where: str, block: Statement | None, account: Account) -> Statement:
    words = tuple(token[0] if token[1] is None else token[1] for token in _TOKEN.finditer(text))
    is_secret = block is not None and block.key == _AUTHENTICATION and words[0] not in {"auth_type", "auth_pass"}
    word = _AUTHENTICATION if is_secret else words[0].partition("=")[0]
    if block is not None and block.key in _LISTS and not block.value:
        word = f"{block.key} {word}"
    return Statement(words, account.enter(word, where) if block is None else block.entry.enter(word, where), text)
