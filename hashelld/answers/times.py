"""The times that Pacemaker's commands print."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime

import msgspec

from hashelld.wire.log import Author


class LastChange(msgspec.Struct, frozen=True):
    """The last change of the configuration; empty if it is not known."""

    time: str = ""
    user: str = ""
    client: str = ""
    origin: str = ""


def last_change(entries: Iterable[tuple[int, Author | None]]) -> LastChange:
    """The first change that has an author. `entries` are the times and authors of the log's entries, newest first."""
    for at_ms, author in entries:
        if author is not None:
            return LastChange(moment(at_ms), author.user, "hashell", author.node or "")
    return LastChange()


def moment(ms: int) -> str:
    """A time as Pacemaker prints it, in the time zone of this process: `Fri Jan 15 08:00:00 2027`."""
    return datetime.fromtimestamp(ms / 1000, UTC).astimezone().strftime("%a %b %e %H:%M:%S %Y")
