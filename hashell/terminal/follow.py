"""Print a line for every event in the cluster until Ctrl-C, to a terminal or a pipe."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TextIO

import msgspec

from hashell.errors import HashellError, Refused
from hashell.outcomes import StatusReport
from hashell.run import run_line
from hashell.session import Session
from hashell.views.events import Event, differences, from_log, line_of, with_last_places
from hashell.views.render import theme_of
from hashelld.model.ids import Version
from hashelld.wire.client import GetHistory, HistoryEntry, HistoryIs


EVENT_MS = 1_000
ENTRIES_MAX = 100
"""At most this many log entries are read after an event; the oldest are skipped."""


def follow(session: Session, stream: TextIO, *, as_json: bool = False) -> None:
    """Write new events until Ctrl-C; raises `BrokenPipeError` when the reader of the pipe has ended."""
    write = _writer(stream, as_json=as_json)
    try:
        _follow(session, write)
    except KeyboardInterrupt:
        return


def _follow(session: Session, write: Callable[[Iterable[Event]], None]) -> None:
    news = News(session)
    for event in session.client.events(EVENT_MS):
        if event is not None:
            write(news.fresh(session))


class News:
    """What has happened in the cluster since it was looked at last."""

    __slots__ = ("_before", "_seen")

    def __init__(self, session: Session, seen: Version | None = None) -> None:
        self._before = _report(session)
        self._seen = _newest(session) if seen is None else seen

    def latest(self, session: Session, limit: int) -> list[Event]:
        """The newest events that happened before, oldest first."""
        return from_log(_entries(session))[-limit:]

    def fresh(self, session: Session) -> list[Event]:
        """New entries of the log, then the differences in the status."""
        entries = [e for e in _entries(session) if self._seen is None or e.version > self._seen]
        self._seen = max((e.version for e in entries), default=self._seen)
        before, after = self._before, with_last_places(self._before, _report(session))
        self._before = after
        return [*from_log(entries), *differences(before, after)]


def _writer(stream: TextIO, *, as_json: bool) -> Callable[[Iterable[Event]], None]:
    theme = theme_of(stream, is_tty=stream.isatty())

    def line(event: Event) -> str:
        return (msgspec.json.encode(event).decode() if as_json else line_of(event, theme)) + "\n"

    def write(events: Iterable[Event]) -> None:
        stream.writelines(map(line, events))
        stream.flush()

    return write


def _report(session: Session) -> StatusReport:
    outcome = run_line(session, "status").outcome
    if not isinstance(outcome, StatusReport):
        raise HashellError("status returned no report")
    return outcome


def _entries(session: Session) -> tuple[HistoryEntry, ...]:
    """The newest log entries; none if this user may not read them, since the status has events, too."""
    try:
        return session.expect(GetHistory(ENTRIES_MAX), HistoryIs).entries
    except Refused:
        return ()


def _newest(session: Session) -> Version | None:
    return max((e.version for e in _entries(session)), default=None)
