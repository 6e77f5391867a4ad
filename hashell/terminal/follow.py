"""Print a line for every event in the cluster until Ctrl-C, to a terminal or a pipe."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from typing import TextIO

import msgspec

from hashell.errors import HashellError, Refused
from hashell.interrupts import raise_if_ending
from hashell.outcomes import StatusReport
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.changes import Changes
from hashell.status.events import events, logged
from hashell.views.events import Event, line_of, lines_of
from hashell.views.redaction.typed import without_controls
from hashell.views.render import theme_of
from hashelld.model.controls import clean_json
from hashelld.model.ids import Version
from hashelld.model.secrecy.values import masked
from hashelld.wire.client import GetHistory, HistoryIs


EVENT_MS = 1_000
ENTRIES_MAX = 100
"""At most this many log entries are read after an event; the oldest are skipped."""


def follow(
    session: Session, stream: TextIO, *, as_json: bool = False, wants_routine: bool = False, announces: bool = False
) -> None:
    """Write new events until Ctrl-C; raises `BrokenPipeError` when the reader of the pipe has ended."""
    write = _writer(stream, as_json=as_json)
    try:
        news = News(session, wants_routine=wants_routine or as_json)
        if announces:
            told = "Following the events from here on."
            write([Event(at_ms=session.status().wall_ms, what="following", text=told, kind="events", told=told)])
        for found in news.follow(session, EVENT_MS):
            write(found)
    except KeyboardInterrupt:
        raise_if_ending()


class News:
    """What has happened in the cluster since it was looked at last. Routine is left out, unless it is wanted."""

    def __init__(self, session: Session, seen: Version | None = None, *, wants_routine: bool = False) -> None:
        known = _history(session, GetHistory(1, with_incidents=True))
        self._changes = Changes(_report(session), has_record=known.incidents is not None)
        self._seen = max((entry.version for entry in known.entries), default=None) if seen is None else seen
        self._wants_routine = wants_routine

    def latest(self, session: Session, limit: int) -> list[Event]:
        """The newest events that happened before, oldest first."""
        known = _history(session, GetHistory(limit, with_incidents=True))
        entries = [entry for entry in known.entries if self._seen is not None and entry.version <= self._seen]
        return self._wanted(events(entries, session.status(), known.incidents or ()))[-limit:]

    def fresh(self, session: Session) -> list[Event]:
        """New entries of the log, then the differences in the status."""
        known = _history(session, GetHistory(ENTRIES_MAX)).entries
        entries = [entry for entry in known if self._seen is None or entry.version > self._seen]
        self._seen = max((entry.version for entry in entries), default=self._seen)
        return self._wanted([*map(logged, entries), *self._changes.since_last(_report(session))])

    def follow(self, session: Session, silence_ms: int) -> Iterator[list[Event]]:
        """The events of each change, and none after each `silence_ms` without a change."""
        for turn, change in enumerate(session.client.events(silence_ms)):
            # The subscription begins in the first turn: a change before it was not heard.
            yield self.fresh(session) if change is not None or not turn else []

    def _wanted(self, found: list[Event]) -> list[Event]:
        return [masked(event) for event in found if self._wants_routine or not event.is_routine]


def _writer(stream: TextIO, *, as_json: bool) -> Callable[[Iterable[Event]], None]:
    theme = theme_of(stream, is_tty=stream.isatty())

    def line(event: Event) -> str:
        if as_json:
            return clean_json(msgspec.json.encode(event).decode()) + "\n"
        event = without_controls(event)
        return "\n".join(lines_of(event, theme) if stream.isatty() else [line_of(event, theme)]) + "\n"

    def write(found: Iterable[Event]) -> None:
        stream.writelines(map(line, found))
        stream.flush()

    return write


def _report(session: Session) -> StatusReport:
    outcome = run_line(session, "status").outcome
    if not isinstance(outcome, StatusReport):
        raise HashellError("status returned no report")
    return outcome


def _history(session: Session, request: GetHistory) -> HistoryIs:
    """Nothing if this user may not read the log, since the status has events, too."""
    try:
        return session.expect(request, HistoryIs)
    except Refused:
        return HistoryIs(())
