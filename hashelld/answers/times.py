"""The times that Pacemaker's commands print."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime
from typing import Final

import msgspec

from hashelld.cib.view import TicketState
from hashelld.model.number import is_number
from hashelld.wire.log import Author


_SECONDS_DIGITS: Final = 11
"""More would lie beyond the years that can be printed."""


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


def last_granted(ticket: TicketState) -> str:
    """When a ticket was granted last; empty if that is not known."""
    text = ticket.attributes.get("last-granted", "")
    return moment(1000 * int(text)) if is_number(text) and len(text) <= _SECONDS_DIGITS else ""


def moment(ms: int) -> str:
    """A time as Pacemaker prints it, in the time zone of this process: `Fri Jan 15 08:00:00 2027`."""
    return datetime.fromtimestamp(ms / 1000, UTC).astimezone().strftime("%a %b %e %H:%M:%S %Y")
