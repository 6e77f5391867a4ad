"""Errors, which prevent the import, and notices, which say how a line was imported."""

from __future__ import annotations

import msgspec


class Remark(msgspec.Struct, frozen=True):
    """A notice that needs no decision."""

    where: str
    text: str

    def __str__(self) -> str:
        return f"{self.where}: {self.text}"


class Messages:
    """Collects errors and notices, each with its file and, if known, its line."""

    def __init__(self) -> None:
        self._errors: list[str] = []
        self._notices: dict[str, Remark | None] = {}
        self._first_files: dict[str, str] = {}
        self.repeats: list[str] = []
        """The notices that another file has caused before, as the files of two nodes do."""

    def error(self, where: str, text: str) -> None:
        """Add an error that heartbeat or hashelld would report. `where` is `FILE` or `FILE:LINE`."""
        self._errors.append(f"{where}: {text}")

    def notice(self, where: str, text: str, *, warns: bool = True) -> None:
        """Add a notice about something that hashelld does differently or not at all. Repetitions are dropped.

        It `warns` unless it leaves the user nothing to decide.
        """
        self._notices[f"{where}: {text}"] = None if warns else Remark(where, text)
        file = where.rpartition(":")[0] or where
        if self._first_files.setdefault(text, file) != file:
            self.repeats.append(f"{where}: {text}")

    @property
    def errors(self) -> tuple[str, ...]:
        """All errors, in the order in which they were found."""
        return tuple(self._errors)

    @property
    def notices(self) -> tuple[str, ...]:
        """All notices, in the order in which they were found."""
        return tuple(self._notices)

    @property
    def remarks(self) -> tuple[Remark, ...]:
        """Those of the notices that are no warnings."""
        return tuple(filter(None, self._notices.values()))


class Gaps(Messages):
    """What is missing is an error; in a trial, it is only told."""

    def __init__(self, *, is_trial: bool = False) -> None:
        super().__init__()
        self._is_trial = is_trial
        self.is_elsewhere = False
        """It is a trial on a machine that is none of the nodes. These may know what is missing here."""
        self.has_gaps = False

    def missing(self, where: str, text: str) -> None:
        """Something has to be given before the files can be used."""
        self.has_gaps = True
        (self.notice if self._is_trial else self.error)(where, text)
