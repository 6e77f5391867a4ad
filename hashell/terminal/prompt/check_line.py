"""Check the line while the user types it, in a separate thread, so that keys never wait for the check."""

from __future__ import annotations

import threading
from collections.abc import Callable
from typing import TYPE_CHECKING

from hashell.grammar.pasted import pieces
from hashell.grammar.scope import Scope


if TYPE_CHECKING:
    # It imports the whole configure language, and the prompt must appear quickly.
    from hashell.terminal.prompt.mistakes import Remark


class LiveCheck:
    """Keeps the remarks of the last check. If several lines wait for a check, only the newest is checked."""

    def __init__(self, scope: Scope, changed: Callable[[], None]) -> None:
        self._scope = scope
        self._changed = changed
        self._woken = threading.Event()
        self._thread = threading.Thread(target=self._run, name="hashell-check", daemon=True)
        self._wanted: tuple[str, int] = ("", 0)
        self._checked = ""
        self._remarks: tuple[Remark, ...] = ()
        self._is_ended = False

    def start(self) -> None:
        """Start the thread."""
        self._thread.start()

    def stop(self) -> None:
        """End the thread, without waiting for a check that is running."""
        self._is_ended = True
        self._woken.set()

    def request(self, text: str, cursor: int) -> None:
        """Request a check of this text; returns at once."""
        self._wanted = (text, cursor)
        self._woken.set()

    def remarks_on(self, text: str) -> tuple[Remark, ...]:
        """The remarks about this text. If only its beginning has been checked, those that are still valid."""
        checked, found = self._checked, self._remarks
        if checked == text:
            return found
        return tuple(one for one in found if one.is_wrong and text[: one.end + 1] == checked[: one.end + 1])

    def _run(self) -> None:
        while True:
            self._woken.wait()
            self._woken.clear()
            if self._is_ended:
                return
            text, cursor = self._wanted
            _start, first = next(pieces(text), (0, ""))
            found = self._found(first, cursor)
            if self._wanted != (text, cursor):
                continue
            before, self._checked, self._remarks = (self._checked, self._remarks), text, found
            if before != (text, found):
                self._changed()

    def _found(self, text: str, cursor: int) -> tuple[Remark, ...]:
        """The remarks about a statement. Only the first of several is checked, because the others build on it."""
        try:
            from hashell.terminal.prompt.mistakes import remarks_while_typing

            return remarks_while_typing(as_one_line(text), cursor, self._scope)
        except Exception:  # noqa: BLE001 - without this check the line still runs, and the next one is checked
            return ()


def as_one_line(text: str) -> str:
    """Join the lines of a statement; every character keeps its position."""
    return text.replace("\\\n", "  ").replace("\n", " ")
