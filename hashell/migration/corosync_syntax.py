"""The syntax of corosync.conf: `key: value` lines in nested sections."""

from __future__ import annotations

import re
from typing import Final

import msgspec

from hashell.migration.account import DEPTH_MAX, TOO_DEEP, Account, Entry
from hashelld.model.number import is_number


_BRACE: Final = re.compile(r"(?:([^:{}#]*)(?::[:\s]*)?\{|(\}))\s*(?:#.*)?\Z")
"""corosync drops colons behind the name of a section."""
_NAME: Final = re.compile(r"[A-Za-z_][\w.-]{0,39}(?![^\s=])")
_SWITCHED_ON: Final = ("1", "yes", "on", "true")


class Value(msgspec.Struct, frozen=True):
    """A value, and its entry in the account."""

    text: str
    entry: Entry


class Section(msgspec.Struct):
    """A section with its values and inner sections. If a key is written twice, the last one counts."""

    name: str
    where: str
    entry: Entry | None = None
    """None for the whole file, and for a section that is not in it."""
    values: dict[str, Value] = {}
    sections: list[Section] = []

    def get(self, key: str) -> str:
        """A value; empty if it is missing. This marks nothing in the account."""
        found = self.values.get(key)
        return found.text if found is not None else ""

    def take(self, key: str) -> str:
        """A value that is carried over."""
        if self.get(key):
            self.values[key].entry.carry()
        return self.get(key)

    def number(self, key: str) -> int | None:
        """A whole number; None if it is missing, or something else."""
        return int(self.get(key)) if is_number(self.get(key)) else None

    def take_number(self, key: str) -> int | None:
        """A whole number that is carried over."""
        return None if self.number(key) is None else int(self.take(key))

    def ignore(self, reason: str, *keys: str) -> None:
        """Those of these values and sections that exist have no effect."""
        for key in keys:
            for entry in self._entries(key):
                entry.ignore(reason, whole=True)

    def notice(self, key: str, text: str, *, warns: bool = True) -> None:
        """Tell the user about a value or an inner section, if it exists."""
        for entry in self._entries(key):
            entry.notice(text, warns=warns, whole=True)

    def _entries(self, key: str) -> list[Entry]:
        value = [self.values[key].entry] if key in self.values else []
        return [*value, *(inner.entry for inner in self.all(key) if inner.entry)]

    def at(self, key: str) -> str:
        """Where a value is written, or the section if it is missing."""
        found = self.values.get(key)
        return found.entry.where if found is not None else self.where

    def is_on(self, key: str) -> bool:
        """Is a switch on?"""
        return self.get(key).lower() in _SWITCHED_ON

    def all(self, *path: str) -> list[Section]:
        """All sections at this path."""
        found = [self]
        for name in path:
            found = [inner for outer in found for inner in outer.sections if inner.name == name]
        return found

    def first(self, *path: str) -> Section:
        """The first section at this path; an empty one if there is none."""
        return next(iter(self.all(*path)), Section(path[-1], self.where))


def parse(text: str, name: str, account: Account) -> Section:
    """Read the text. A comment begins a line; behind a value, it would belong to the value."""
    top = Section("", name)
    open_sections = [top]
    for number, raw in enumerate(text.splitlines(), start=1):
        line, where, outer = raw.strip(), f"{name}:{number}", open_sections[-1]
        brace = _BRACE.match(line)
        if brace is None:
            _statement(line, where, outer, account)
        elif not brace[2] and len(open_sections) > DEPTH_MAX:
            account.error(where, TOO_DEEP)
            return top
        elif not brace[2]:
            outer.sections.append(Section(brace[1].strip(), where, _enter(brace[1], where, outer, account)))
            open_sections.append(outer.sections[-1])
        elif outer is top:
            account.error(where, "'}' closes no section")
            return top
        elif (closed := open_sections.pop().entry) and not closed.inner:
            closed.ignore("it is empty")
    if len(open_sections) > 1:
        account.error(open_sections[-1].where, f"the section {open_sections[-1].name} has no end: '}}' is missing")
    return top


def _statement(line: str, where: str, section: Section, account: Account) -> None:
    if not line or line.startswith("#"):
        return
    key, colon, value = (part.strip() for part in line.partition(":"))
    entry = _enter(key, where, section, account)
    if not colon:
        entry.notice("this line is neither KEY: VALUE nor the beginning or end of a section, and is left out")
        return
    section.ignore("a later line has the same key", *({key} & section.values.keys()))
    section.values[key] = Value(_without_comment(value, entry, account), entry)


def _enter(text: str, where: str, outer: Section, account: Account) -> Entry:
    """Only what looks like a name is entered: a stray line may be a piece of a key."""
    word = found[0] if (found := _NAME.match(text)) else "text"
    return outer.entry.enter(word, where) if outer.entry else account.enter(word, where)


def _without_comment(value: str, entry: Entry, account: Account) -> str:
    text, mark, comment = value.partition("#")
    if not mark or (text and not text[-1].isspace()):
        return value
    shown = "the rest of the line" if entry.word == "key" else f"'#{comment}'"
    account.notice(entry.where, f"{entry.word}: {shown} is taken for a comment; to corosync it is a part of the value")
    return text.strip()
