"""The account of an import: what became of each statement of the old cluster's files.

A parser enters every statement that it finds. The importer marks each entry: carried over, without effect here, named
in a notice, or lost. An entry that nobody marks becomes a notice when the account is closed, so an importer cannot
forget a statement in silence.

An entry has the statement's own word and never its value, which may be a password.
"""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum
from typing import Final

import msgspec

from hashell.migration.notices import Gaps
from hashell.views.layout import one_line
from hashelld.model.wording import shortened


_NAMED_MAX: Final = 8


DEPTH_MAX: Final = 32
"""Levels of blocks or sections in a file. The account recurses for each."""
TOO_DEEP: Final = f"this is nested more than {DEPTH_MAX} levels deep"


class Fate(Enum):
    """What became of a statement. Of several marks, the one that stands last here counts."""

    UNREAD = "unread"
    """The importer does not know it. A notice says so."""
    NO_EFFECT = "no-effect"
    CARRIED = "carried-over"
    NOTICE = "notice"
    LOST = "lost"
    """Without it, the new cluster does not protect what the old one protected."""


_RANKS: Final = {fate: rank for rank, fate in enumerate(Fate)}


class Line(msgspec.Struct, frozen=True, kw_only=True):
    """One statement in the closed account."""

    file: str
    line: int
    word: str
    fate: Fate
    reason: str = ""
    is_inherited: bool = False
    """It has the fate and the reason of the block in which it stands."""


class Entry:
    """A statement, a block, an option in a line, or an element or attribute of XML.

    A block that is not marked itself has the fate of what is in it.
    """

    def __init__(self, account: Account, where: str, word: str, outer: Entry | None) -> None:
        self._account = account
        self.where, self.word, self.outer = where, word, outer
        self.fate, self.reason = Fate.UNREAD, ""
        self.inner: list[Entry] = []

    def enter(self, word: str, where: str = "") -> Entry:
        """Enter a statement inside of this block or, without `where`, an option of this line."""
        entry = Entry(self._account, where or self.where, word, self)
        self.inner.append(entry)
        return entry

    def carry(self) -> None:
        """It is carried over: without it, or with another value, the result would be another. Not so what is in it."""
        self._mark(Fate.CARRIED, "")

    def ignore(self, reason: str, *, whole: bool = False) -> None:
        """It has no effect here, for this reason. With `whole`, neither has anything in it."""
        self._mark(Fate.NO_EFFECT, reason, whole=whole)

    def notice(self, text: str, *, whole: bool = False, warns: bool = True) -> None:
        """Tell the user about it. With `whole`, the notice stands for everything in it, too."""
        self._mark(Fate.NOTICE, text, whole=whole)
        self._account.notice(self.where, self._with_word(text), warns=warns)

    def lose(self, text: str) -> None:
        """A service, a check or fencing is lost with it and all that is in it. `text` says what, and what to do."""
        self._mark(Fate.LOST, text, whole=True)
        self._account.loss(self.where, self._with_word(text))

    def walk(self) -> Iterator[Entry]:
        """This entry and all that are in it, in the order of the file."""
        yield self
        for entry in self.inner:
            yield from entry.walk()

    def _mark(self, fate: Fate, reason: str, *, whole: bool = False) -> None:
        if _RANKS[fate] > _RANKS[self.fate]:
            self.fate, self.reason = fate, reason
        if not whole:
            return
        for entry in self.walk():
            if entry.fate is Fate.UNREAD:
                entry.fate, entry.reason = fate, reason

    def _with_word(self, text: str) -> str:
        """People search their old file for the first word of a notice."""
        return text if text.startswith((f"{self.word} ", f"{self.word}:", f"{self.word}=")) else f"{self.word}: {text}"


class Account(Gaps):
    """The messages of an import, and the statements of all its files."""

    def __init__(self, *, is_trial: bool = False) -> None:
        super().__init__(is_trial=is_trial)
        self._entries: list[Entry] = []
        self._losses: dict[str, None] = {}

    def enter(self, word: str, where: str) -> Entry:
        """Enter a statement that is in no block. `where` is `FILE:LINE`."""
        entry = Entry(self, where, word, None)
        self._entries.append(entry)
        return entry

    def loss(self, where: str, text: str) -> None:
        """The new cluster would not protect something that the old one protected. Prefer `Entry.lose`."""
        self._losses[f"{where}: {text}"] = None

    @property
    def losses(self) -> tuple[str, ...]:
        """What is lost, in the order in which it was found."""
        return tuple(self._losses)

    def close(self) -> tuple[Line, ...]:
        """Make a notice of each statement that nobody has marked, and return all statements."""
        for entry in self._entries:
            _inherit(entry)
            self._tell_unread(entry)
        return tuple(dict.fromkeys(_line(entry) for top in self._entries for entry in top.walk()))

    def _tell_unread(self, entry: Entry) -> None:
        if entry.fate is not Fate.UNREAD:
            for inner in entry.inner:
                self._tell_unread(inner)
            return
        place = f" (in {entry.outer.word})" if entry.outer else ""
        words = dict.fromkeys(inner.word for inner in entry.inner)
        content = f", nor is what it contains: {shortened(words, _NAMED_MAX)}" if words else ""
        self.notice(entry.where, f"{entry.word}{place} is not carried over{content}; check whether you need it")


def without_effect(lines: tuple[Line, ...]) -> tuple[str, ...]:
    """Under a heading, one short line for each reason: the words that have no effect here, and the first place."""
    places: dict[tuple[str, str], dict[str, int]] = {}
    for line in lines:
        if line.fate is Fate.NO_EFFECT and line.reason and not line.is_inherited:
            places.setdefault((line.file, line.reason), {}).setdefault(line.word, line.line)
    reasons = (
        one_line(f"{file}:{min(words.values())}: {shortened(words, _NAMED_MAX)}: {reason}")
        for (file, reason), words in places.items()
    )
    return ("Without effect here:", *(f"  {reason}" for reason in reasons)) if places else ()


def _inherit(entry: Entry) -> None:
    for inner in entry.inner:
        _inherit(inner)
    if entry.fate is Fate.UNREAD:
        fates = {inner.fate for inner in entry.inner}
        entry.fate = Fate.CARRIED if Fate.CARRIED in fates else max(fates, key=_RANKS.__getitem__, default=Fate.UNREAD)


def _line(entry: Entry) -> Line:
    file, _, number = entry.where.rpartition(":")
    is_inherited = bool(entry.reason) and entry.outer is not None and entry.outer.reason == entry.reason
    return Line(
        file=file, line=int(number), word=entry.word, fate=entry.fate, reason=entry.reason, is_inherited=is_inherited
    )
