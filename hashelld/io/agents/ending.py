"""Ends processes with SIGTERM, and with SIGKILL when it is of no use to wait any longer."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import suppress
from typing import Final, TypeAlias

from hashelld.config.reading import text_in
from hashelld.io.agents.journal import ProcessStat, read_stat
from hashelld.model.ids import Millis


Key: TypeAlias = tuple[int, int]
"""Pid and start time."""

PAUSE_MS: Final[Millis] = 20
"""The first pause between two looks. It only sets a pace."""
_LONGEST_PAUSE_MS: Final[Millis] = 320
"""The pause between two looks doubles up to this. It only sets a pace."""
_KILL_BEFORE_END_MS: Final[Millis] = 5_000
"""SIGKILL gets this much of a stop's time, and at most half. It depends on servers, not on timers."""
_IDLE_MS: Final[Millis] = 5_000
"""Processes that ignore SIGTERM are killed when they have saved nothing for so long. It does not depend on timers."""
_SAVING_BYTES: Final = 64 << 10
"""To write less in that time is no saving: a log grows as much."""
_TERM_BIT: Final = 1 << (signal.SIGTERM - 1)


class Ending:
    """Ends the processes of one stop.

    `asked` has those that have got SIGTERM, also from earlier stops: some servers take a second one as the order not
    to save. One that handles the signal keeps nearly all of the time, because nothing shows what it still has to do.
    """

    def __init__(self, asked: set[Key]) -> None:
        self._asked = asked
        self._ignored: dict[Key, bool] = {}
        """Did it ignore SIGTERM when it was first seen? A handler may begin by ignoring further ones."""
        self._written: dict[Key, int] = {}
        self._busy_ms: Millis | None = None
        """When a process last seemed to be shutting down."""
        self._saved_bytes = 0
        """What they have written since."""

    def ask(self, found: list[ProcessStat]) -> None:
        """Send SIGTERM to those that have not got it."""
        for one in found:
            if key_of(one) not in self._asked:
                self._asked.add(key_of(one))
                _signal(one, signal.SIGTERM)

    def end(self, found: list[ProcessStat], spent_ms: Millis, wait_ms: Millis) -> None:
        """Send the signals that are due. Call it at each look, with the processes that are left."""
        if not found:
            return
        if self._are_busy(found) or self._busy_ms is None:
            self._busy_ms, self._saved_bytes = spent_ms, 0
        self.ask(found)
        is_late = spent_ms >= wait_ms - min(_KILL_BEFORE_END_MS, wait_ms // 2)
        if is_late or spent_ms >= self._busy_ms + _IDLE_MS:
            for one in found:
                _signal(one, signal.SIGKILL)

    def _are_busy(self, found: list[ProcessStat]) -> bool:
        """Does one of them act on its SIGTERM, wait for a disk, or write to one? Then its helpers live on, too."""
        is_busy = False
        for one in found:
            key, ignores = key_of(one), _ignores_term(one.pid)
            if key in self._ignored and (one.state == "D" or not (ignores and self._ignored[key])):
                is_busy = True
            self._ignored.setdefault(key, ignores)
            written = int(_fields(one.pid, "io").get("write_bytes", "0"))
            self._saved_bytes += max(written - self._written.get(key, written), 0)
            self._written[key] = written
        return is_busy or self._saved_bytes >= _SAVING_BYTES


def key_of(process: ProcessStat) -> Key:
    """What tells a process from a later one with its pid."""
    return process.pid, process.start


def pauses_ms() -> Iterator[Millis]:
    """The pauses between the looks for processes."""
    pause_ms = PAUSE_MS
    while True:
        yield pause_ms
        pause_ms = min(pause_ms * 2, _LONGEST_PAUSE_MS)


def _ignores_term(pid: int) -> bool:
    """It neither has a handler nor reads the signal. The first process of a container then ignores it, too."""
    status = _fields(pid, "status")
    return "SigCgt" in status and not (int(status["SigCgt"], 16) | int(status["SigBlk"], 16)) & _TERM_BIT


def _fields(pid: int, file: str) -> dict[str, str]:
    with suppress(OSError):
        lines = text_in(f"/proc/{pid}/{file}").splitlines()
        return {name: value for name, _, value in (line.partition(":") for line in lines)}
    return {}


def _signal(process: ProcessStat, number: int) -> None:
    """The search may have taken long, and another process may have the pid by now."""
    if (found := read_stat(process.pid)) is not None and found.start == process.start:
        with suppress(ProcessLookupError, PermissionError):
            os.kill(process.pid, number)
