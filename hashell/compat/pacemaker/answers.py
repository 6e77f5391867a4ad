"""What a tool answers: its output and Pacemaker's exit codes."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Final

import msgspec


OK: Final = 0
ERROR: Final = 1
USAGE: Final = 64
INVALID: Final = 78
NOT_CONNECTED: Final = 102
OLD: Final = 103
NOT_FOUND: Final = 105
EXISTS: Final = 108


class Answer(msgspec.Struct, frozen=True):
    """The output and exit code of a tool."""

    out: str = ""
    err: str = ""
    code: int = OK


class LastChange(msgspec.Struct, frozen=True):
    """The last change of the configuration; empty if it is not known."""

    time: str = ""
    user: str = ""
    client: str = ""
    origin: str = ""


class ToolFailed(Exception):
    """The tool cannot do what it was asked for; the text says why, in Pacemaker's words where scripts look for them."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


def moment(ms: int) -> str:
    """A local time as Pacemaker prints it: `Fri Jan 15 08:00:00 2027`."""
    return datetime.fromtimestamp(ms / 1000, UTC).astimezone().strftime("%a %b %e %H:%M:%S %Y")
