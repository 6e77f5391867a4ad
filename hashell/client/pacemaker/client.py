"""The client of a running Pacemaker: it answers the shell's requests like a daemon of hashelld.

What a single command does not need is imported only when it is used.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from hashell.client.pacemaker.events import Events
from hashell.client.pacemaker.refusals import FORCE_START, VOTES, refusal
from hashell.client.pacemaker.snapshot import Reader, Snapshot
from hashelld.cib.document import Cib
from hashelld.wire import client as wire


if TYPE_CHECKING:
    from hashell.client.pacemaker.commit import Commits
    from hashell.client.pacemaker.history import Archive
    from hashell.client.pacemaker.status import StatusReader


NO_DIGEST: Final = ""
"""Pacemaker compares its own digests."""


class PacemakerClient:
    """The client of the Pacemaker on this node. Do not share it between threads."""

    def __init__(self) -> None:
        self._reader = Reader()
        self._archive: Archive | None = None
        self._commits: Commits | None = None
        self._events: Events | None = None
        self._status_reader: StatusReader | None = None

    @property
    def name(self) -> str:
        """The name for the prompt."""
        return "pacemaker"

    @property
    def has_cluster(self) -> bool:
        """Does a cluster carry out what is committed?"""
        return True

    @property
    def software(self) -> str:
        """What answers."""
        return "Pacemaker"

    @property
    def socket(self) -> str:
        """Empty: no daemon of hashelld is involved."""
        return ""

    def refusal(self, level: str, command: str) -> str:
        """Why a command cannot work with Pacemaker, and what to do instead; empty if it can."""
        return refusal(level, command)

    def daemon_pid(self) -> int | None:
        """None: no daemon of hashelld is involved."""
        return None

    def another(self) -> PacemakerClient:
        """A second client of the same cluster, for another thread."""
        return PacemakerClient()

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        """Answer a request by means of Pacemaker's tools."""
        match request:
            case wire.GetCib(serial=serial):
                found = (None if serial is None else self._history.at(serial)) or self._reader.read()
                return wire.CibIs(found.version, NO_DIGEST, found.cib)
            case wire.GetStatus():
                return self._status(self._reader.read())
            case wire.MakeCommit():
                return self._committing.make(request)
            case wire.AskCommit():
                return self._committing.outcome(request)
            case wire.GetHistory(limit=limit, with_agents=with_agents):
                return self._history.entries(limit, self._reader.read(), with_agents=with_agents)
            case wire.GetLog(limit=limit):
                from hashell.client.pacemaker.history import log_lines

                return log_lines(limit)
            case wire.ChangeQuorum():
                return wire.Refused("unsupported", VOTES)
            case wire.ForceStart():
                return wire.Refused("unsupported", FORCE_START)
            case _:
                return self._order(request, timeout_ms)

    def as_committed(self, before: Cib, after: Cib) -> Cib:
        """The configuration as a commit would write it."""
        return self._committing.as_committed(before, after)

    def try_out(self, request: wire.MakeCommit) -> wire.Refused | None:
        """Why a commit would be refused. Nothing is changed."""
        return self._committing.try_out(request)

    def events(self, timeout_ms: int) -> Iterator[wire.Changed | None]:
        """Yield each change; None after each `timeout_ms` without one."""
        if self._events is None:
            self._events = Events()
        for event in self._events.follow(timeout_ms):
            self._reader.forget()
            yield event

    def close(self) -> None:
        """Close the connections."""
        if self._events is not None:
            self._events.close()

    @property
    def _committing(self) -> Commits:
        if self._commits is None:
            from hashell.client.pacemaker.commit import Commits

            self._commits = Commits(self._reader)
        return self._commits

    def _status(self, snapshot: Snapshot) -> wire.StatusIs:
        if self._status_reader is None:
            from hashell.client.pacemaker.status import StatusReader

            self._status_reader = StatusReader()
        status = self._status_reader.status(snapshot)
        self._reader.keep()
        return status

    @property
    def _history(self) -> Archive:
        if self._archive is None:
            from hashell.client.pacemaker.history import Archive

            self._archive = Archive()
        return self._archive

    def _order(self, request: wire.Request, timeout_ms: int) -> wire.Answer:
        """Orders to the cluster. What was read before them is out of date."""
        from hashell.client.pacemaker import fencing, requests

        self._reader.forget()
        match request:
            case wire.Cleanup():
                return requests.clean_up(request)
            case wire.SetAttribute():
                return requests.set_attribute(request, self._reader)
            case wire.SetTicket():
                return requests.set_ticket(request)
            case wire.FenceNode():
                return fencing.fence(request, self._reader.read().cib, timeout_ms)
            case _:
                return wire.Refused("unsupported", f"Pacemaker cannot do this ({type(request).__name__}).")
