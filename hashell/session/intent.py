"""What a command is about to change. The session shows it to the gate before anything happens."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.cib.edit import Edit
from hashelld.cib.view import Event
from hashelld.wire import client as wire
from hashelld.wire.access_tokens import ListTokens


if TYPE_CHECKING:
    from hashell.outcomes import Outcome


_READS: Final = (
    wire.GetCib,
    wire.GetStatus,
    wire.GetForecast,
    wire.GetHistory,
    wire.GetLog,
    wire.AskCommit,
    wire.Subscribe,
    ListTokens,
)


class Intent(msgspec.Struct, frozen=True, kw_only=True):
    """A change that has not been made yet."""

    deeds: tuple[str, ...] = ()
    """What hashell itself does, such as "write /etc/hosts". Without any, the requests speak for themselves."""
    edits: tuple[Edit, ...] = ()
    requests: tuple[wire.Request, ...] = ()
    """Changes other than commits."""
    events: tuple[Event, ...] = ()
    """What else happens to the cluster. The first comes with the edits, each further one when the cluster is idle."""
    stops: tuple[str, ...] = ()
    """The nodes whose running daemons are stopped or restarted."""
    question: str = ""
    """What the user has to agree to in any case, also in a script."""
    warnings: tuple[str, ...] = ()
    """What a dry run warns of, beside what it finds itself."""
    is_whole: bool = False
    """The command has told all that it will do, so its single requests need not be looked at."""

    @property
    def concerns_cluster(self) -> bool:
        """Could the cluster act because of it?"""
        return bool(self.edits or self.requests or self.events)


class Foreseen(BaseException):
    """Ends a command that runs with --dry-run, just before its first change.

    It is no `Exception`: a command that goes on after an error must not go on after this.
    """

    def __init__(self, outcome: Outcome) -> None:
        super().__init__()
        self.outcome = outcome


def is_change(request: wire.Request) -> bool:
    """Can this request change anything? It can, unless it is known to only read."""
    return not isinstance(request, _READS) and not (isinstance(request, wire.ForceStart) and request.is_question)


def intent_of(request: wire.Request) -> Intent:
    """The intent of a command that sends this request."""
    return Intent(edits=request.edits) if isinstance(request, wire.MakeCommit) else Intent(requests=(request,))
