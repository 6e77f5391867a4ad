"""The shell's errors and their exit codes: 1 refused, 2 wrong usage, 3 no cluster answers, 4 timed out or unknown."""

from __future__ import annotations

import errno
import os
from typing import ClassVar, Final

from hashelld.model.unplannable import Unplannable


NEXT_ERROR: Final = "\nerror: "
"""Joins several errors into one text. Whoever shows it labels the first."""


class HashellError(Exception):
    """An error that is shown to the user as a message, without a traceback."""

    exit_code: ClassVar[int] = 1
    kind: ClassVar[str] = "refused"
    """The name that scripts see."""
    label: ClassVar[str] = "error"
    """Stands before the message."""


class Refused(HashellError):
    """The request was refused, and nothing was changed. `line` is the number of the wrong line in a text, if any."""

    exit_code = 1

    def __init__(self, text: str, *, line: int = 0) -> None:
        super().__init__(text)
        self.line = line


class SignedOut(Refused):
    """The access token of a client has ended, or was revoked. Nothing was changed."""

    kind = "signed-out"


class NoSuch(Refused):
    """The command line names something that does not exist."""

    exit_code = 2
    kind = "usage"


class Failed(HashellError):
    """The change was made, but the cluster could not carry it out."""

    exit_code = 1
    kind = "failed"


class Usage(HashellError):
    """The command line is wrong."""

    exit_code = 2
    kind = "usage"


class Incomplete(Usage):
    """A command lacks something. `words` is what follows the command in its usage."""

    def __init__(self, command: str, needed: str, words: str) -> None:
        super().__init__(f"{command} needs {needed}.\n  usage: {command} {words}")


class Unreachable(HashellError):
    """No cluster answers."""

    exit_code = 3
    kind = "unreachable"


class TimedOut(HashellError):
    """Waiting took too long, or the result of a request is unknown."""

    exit_code = 4
    kind = "timed-out"


def message_of(error: Exception) -> str:
    """The text for any error: its own if it is meant for users, else one line that names it as our bug."""
    return str(error) if isinstance(error, HashellError) else _internal(error)


def report_of(bug: Exception) -> str:
    """The line for an error that nothing has handled. With HASHELL_DEBUG it is raised again, to show its traceback."""
    if os.environ.get("HASHELL_DEBUG"):
        raise bug
    if isinstance(bug, Unplannable) or _foreign_byte(bug):
        return _internal(bug)
    return unwritten(bug) or f"{_internal(bug)} (HASHELL_DEBUG=1 shows where)"


def _internal(bug: Exception) -> str:
    if isinstance(bug, Unplannable):
        return f"cannot plan with this configuration: {bug}"
    return unwritten(bug) or _foreign_byte(bug) or f"internal error: {type(bug).__name__}: {bug}"


def _foreign_byte(error: Exception) -> str:
    """The message if an argument had a byte that is not UTF-8, and cannot be sent or stored; otherwise empty."""
    if not isinstance(error, UnicodeEncodeError) or not "\udc80" <= (sign := error.object[error.start]) <= "\udcff":
        return ""
    return f"the byte {ord(sign) - 0xDC00:#04x} is not UTF-8: convert the text, or set your terminal to UTF-8"


def unwritten(error: Exception) -> str:
    """The message if output was lost because its disk is full; otherwise empty. That is no bug of ours."""
    if not isinstance(error, OSError) or error.errno not in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG):
        return ""
    return f"cannot write{f' {error.filename}' if error.filename else ''}: {os.strerror(error.errno).lower()}"
