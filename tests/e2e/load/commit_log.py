"""Reads the log of real daemons while clients commit, and checks that its entries never change."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TypeVar

from hashell.client.zmq import ZmqClient
from hashell.errors import Unreachable
from hashelld.cib.document import Object, Properties
from hashelld.cib.edit import Put
from hashelld.model.ids import Version
from hashelld.wire.client import (
    Answer,
    AskCommit,
    CibIs,
    Committed,
    GetCib,
    GetHistory,
    HistoryEntry,
    HistoryIs,
    Refused,
    Request,
)
from tests.e2e.load.writers import Attempt, Outcome
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import wait_until


WRITERS = tuple(f"writer{number}" for number in range(4))
LIMIT_S = 60.0
HISTORY_MAX = 1_000
STEP_S = 0.1
T = TypeVar("T", bound=Answer)
Mark = tuple[str, int]
"""A writer, and the number in its object after one of its commits."""


class Reader:
    """A connection to one node, which may still be starting."""

    def __init__(self, cluster: LoopbackCluster, name: str) -> None:
        self.name = name
        self._client = ZmqClient(str(cluster[name].socket))

    def __enter__(self) -> Reader:
        return self

    def __exit__(self, *_: object) -> None:
        self._client.close()

    def ask(self, request: Request, *kinds: type[T]) -> T:
        """Send a request until the node answers. The answer must be of one of these types."""
        answer = wait_until(lambda: self._try(request), LIMIT_S, f"{self.name} answers", STEP_S)
        assert isinstance(answer, kinds), f"{self.name} answers {answer}"
        return answer

    def _try(self, request: Request) -> Answer | None:
        try:
            return self._client.ask(request)
        except Unreachable:
            self._client.close()
            return None

    def entries(self) -> tuple[HistoryEntry, ...]:
        """The newest acknowledged entries in the node's log."""
        return self.ask(GetHistory(HISTORY_MAX), HistoryIs).entries

    def counters(self) -> dict[str, int]:
        """The current numbers of the writers' objects."""
        return dict(marks(self.ask(GetCib(), CibIs).cib.objects))

    def version(self, commit: str) -> Version | None:
        """The version of a commit; None if the node does not know the commit."""
        answer = self.ask(AskCommit(commit), Committed, Refused)
        return answer.version if isinstance(answer, Committed) else None


class Record:
    """Everything that was ever seen of the log. Entries that were seen once must never change."""

    def __init__(self) -> None:
        self._entries: dict[int, tuple[Version, tuple[str, ...]]] = {}
        self._serials: dict[Mark, int] = {}
        self.attempts: dict[Mark, Attempt] = {}

    def see(self, node: str, entries: tuple[HistoryEntry, ...]) -> None:
        """Check that no entry has changed and that no commit is there twice."""
        versions = [entry.version for entry in entries]
        assert versions == sorted(versions), f"the log of {node} is out of order"
        for entry in entries:
            serial = entry.version.serial
            now = (entry.version, (entry.kind, entry.text, *map(repr, entry.edits)))
            before = self._entries.setdefault(serial, now)
            assert before == now, f"entry {serial} was {before}, on {node} it is {now}"
            for mark in marks_of(entry):
                assert self._serials.setdefault(mark, serial) == serial, f"{mark} was committed twice"

    def version(self, mark: Mark) -> Version | None:
        serial = self._serials.get(mark)
        return None if serial is None else self._entries[serial][0]

    def counters(self) -> dict[str, int]:
        """The number of each writer's object after its last commit in the log."""
        newest = sorted((serial, mark) for mark, serial in self._serials.items())
        return {name: number for _, (name, number) in newest}

    def check(self) -> None:
        """Check that all acknowledged commits are in the log with their versions, and no refused ones."""
        for mark, attempt in self.attempts.items():
            found = self.version(mark)
            if attempt.outcome is Outcome.ACKNOWLEDGED:
                assert found == attempt.version, f"{attempt} is {found} in the log"
            if attempt.outcome is Outcome.REFUSED:
                assert found is None, f"{attempt} is {found} in the log"
        assert self._serials.keys() <= self.attempts.keys()


def marks(objects: Iterable[Object]) -> list[Mark]:
    """The writers' objects among these, with their numbers."""
    own = [found for found in objects if isinstance(found, Properties) and found.id in WRITERS]
    return [(found.id, int(found.set.pairs[0].value or 0)) for found in own]


def marks_of(entry: HistoryEntry) -> list[Mark]:
    """The numbers that an entry of the log gives to the writers' objects."""
    return marks(edit.object for edit in entry.edits if isinstance(edit, Put))


def acknowledged(attempts: list[Attempt]) -> list[Attempt]:
    return [attempt for attempt in attempts if attempt.outcome is Outcome.ACKNOWLEDGED]


def check_order(attempts: list[Attempt]) -> None:
    """Check that a commit sent after another one was acknowledged has a higher version."""
    commits = acknowledged(attempts)
    for first in commits:
        assert first.version is not None
        for second in commits:
            assert second.version is not None
            if first.ended_s < second.asked_s:
                assert first.version < second.version, f"{second} was sent after {first} was acknowledged"
