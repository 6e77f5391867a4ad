"""What the screen of `mon` asks its threads to do, and what they tell it."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from hashell.outcomes import Outcome, StatusReport
from hashell.views.events import Event


class Job(msgspec.Struct, frozen=True):
    """Command lines to run. `ticket` is in all that is told about them."""

    ticket: int
    lines: tuple[str, ...]
    only_reads: bool = False
    """The lines change nothing, so nobody has to wait for them at the end."""
    is_agreed: bool = False
    """The user has seen the preview and said yes: the command does not ask again."""


class Result(msgspec.Struct, frozen=True):
    """The result of a command line: an outcome or an error."""

    outcome: Outcome | None = None
    error: str = ""


class Done(msgspec.Struct, frozen=True):
    """A job has ended, with a result for each of its lines."""

    ticket: int
    results: tuple[Result, ...]


class Said(msgspec.Struct, frozen=True):
    """A command has written a part of its progress."""

    ticket: int
    text: str


class Waits(msgspec.Struct, frozen=True):
    """What a command is waiting for."""

    ticket: int
    text: str


class Asks(msgspec.Struct, frozen=True):
    """A command has a question, and goes on when `answer` is called."""

    ticket: int
    question: str
    answer: Callable[[bool], None]


class Looked(msgspec.Struct, frozen=True):
    """The present state of the cluster."""

    report: StatusReport


class Happened(msgspec.Struct, frozen=True):
    """New events, the newest last."""

    events: tuple[Event, ...]


class Lost(msgspec.Struct, frozen=True):
    """The cluster does not answer."""

    trouble: str


Told = Done | Said | Waits | Asks | Looked | Happened | Lost
