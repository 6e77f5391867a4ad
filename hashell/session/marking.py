"""Marks what a command changes, so that `undo` and `history log` find all of it in the cluster's log, from any node."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashell.errors import HashellError
from hashelld.model.secrecy.texts import masked_command
from hashelld.wire.client import RecordCommand
from hashelld.wire.marks import AUTOMATIC, LISTED, PROCEDURE, UNFINISHED, Mark


if TYPE_CHECKING:
    from hashell.client.port import Client


ANSWER_MS: Final = 2_000
_LOGIN_LENGTH: Final = 64
_ON_CLUSTER: Final = frozenset(
    {"resource", "node", "stonith", "cluster", "maintenance", "acknowledge", "configure rsctest"}
)
"""The levels and commands that can act on the cluster or its machines without a commit."""
_ON_FILES: Final = frozenset(
    f"cluster {name}" for name in ("init", "join", "import", "export", "backup", "restore", "qdisk")
)
"""These write files, or make a cluster that has no log yet."""


class Marking:
    """The marks of one session."""

    def __init__(self) -> None:
        name = os.environ.get("SUDO_USER", "")[:_LOGIN_LENGTH]
        self.login = "".join(letter if letter.isalnum() or letter in ".@-" else "_" for letter in name)
        self.is_automatic = "OCF_RESOURCE_INSTANCE" in os.environ
        self.public_line = ""
        """What the record of this command has in place of its line."""
        self._is_held = self._needs_record = False
        self._mark = _new_mark()

    @property
    def mark(self) -> Mark:
        """The mark of the next entry."""
        flags = self._mark.flags
        if self.is_automatic:
            flags += AUTOMATIC
        return replace(self._mark, flags=flags, login=self.login)

    def begin(self) -> None:
        """A new command begins, unless it is a part of another one."""
        if not self._is_held:
            self._mark, self._needs_record = _new_mark(), False

    @contextmanager
    def command(self, path: str = "") -> Iterator[None]:
        """A command runs. The lines that it runs itself belong to it."""
        level = path.partition(" ")[0]
        self._needs_record = path not in _ON_FILES and not _ON_CLUSTER.isdisjoint((level, path))
        if level == "cluster":
            self._mark = replace(self._mark, flags=PROCEDURE)
        was_held, self._is_held = self._is_held, True
        try:
            yield
        finally:
            self._is_held, self._needs_record, self.public_line = was_held, False, ""

    @contextmanager
    def flagged(self, flag: str) -> Iterator[None]:
        """The commits of the block have this flag."""
        flags, self._mark = self._mark.flags, replace(self._mark, flags=self._mark.flags + flag)
        try:
            yield
        finally:
            self._mark = replace(self._mark, flags=flags)

    def on_committed(self) -> None:
        """The command has made a commit."""
        self._mark = replace(self._mark, number=self._mark.number + 1)

    def undoing(self, serial: int, *, is_finished: bool) -> None:
        """The next entries take back the command that begins with this serial."""
        self._mark = replace(self._mark, undoes=serial, flags="" if is_finished else UNFINISHED)
        self._needs_record = is_finished

    def record(self, client: Client, line: str) -> None:
        """Write into the log, once, that the command does something other than a commit.

        A failure is ignored: such commands repair clusters that have no DC.
        """
        if not self._needs_record or self.is_automatic:
            return
        self._needs_record = False
        with suppress(HashellError), self.flagged(LISTED):
            if keeps_commands(client):
                client.ask(RecordCommand(masked_command(self.public_line or line), str(self.mark)), ANSWER_MS)


def keeps_commands(client: Client) -> bool:
    """Does this cluster's log tell commands apart?"""
    return client.software == "hashelld" and client.has_cluster


def _new_mark() -> Mark:
    return Mark(step=os.urandom(6).hex())
