"""The machine from which a command comes, if it was started there with --host.

The command then runs on a node, but the files that its user has named are those of the caller. `hashell.files` asks
here whose file a path means; `hashell.api.host.server` is the only one that sets `CALLER`.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextvars import ContextVar
from typing import Final, Literal, Protocol


Verb = Literal["read", "list", "is_stream", "replace", "write", "append", "install", "create", "publish", "republish"]
"""What is done with a file: a function of `hashell.files`, or a way of writing. Only 0.5.0 sends "create"."""


class Caller(Protocol):
    """The other end of ssh."""

    def has(self, path: str) -> bool:
        """Does this path mean a file of the caller?"""

    def on_file(self, verb: Verb, path: str, content: bytes, mode: int, *, is_dry: bool) -> bytes:
        """Have the caller do it, or raise `Refused`. Returns what was read; for a question, something if it is true."""

    def go_on_with(self, words: Sequence[str]) -> None:
        """Tell the caller the command that it is to run here after the next boot."""


CALLER: Final[ContextVar[Caller | None]] = ContextVar("caller", default=None)


def owner_of(path: str) -> Caller | None:
    """The caller, if this path means one of its files."""
    caller = CALLER.get()
    return caller if caller is not None and caller.has(path) else None


def go_on_with(words: Sequence[str]) -> bool:
    """This machine is about to reboot: have the caller run this command here afterwards. False without a caller."""
    caller = CALLER.get()
    if caller is not None:
        caller.go_on_with(words)
    return caller is not None
