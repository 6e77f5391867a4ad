"""Tells the main processes of a resource from its workers.

A main process is one that an agent has left behind, so that init or another reaper has adopted it. Its children are
workers, unless it is only a wrapper: `mysqld_safe` is a script that outlives its server.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashelld.agents.signs import process_sign
from hashelld.config.reading import content_of
from hashelld.io.agents.watching import ticks_ms
from hashelld.io.journal import ProcessStat, read_stat
from hashelld.model.ids import Millis


PID_FILE_BYTES_MAX: Final = 4_096
_WRAPPERS: Final = frozenset({"su", "runuser", "sudo", "sh", "dash", "bash", "ksh", "ksh93", "mksh", "zsh", "busybox"})


class MainProcess(msgspec.Struct, frozen=True, order=True):
    """A process whose end may be the end of its resource. The oldest sorts first."""

    started_ms: Millis
    is_wrapped: bool
    """It is the child of a wrapper: the server, or only one of a script's commands."""
    pid: int


def reapers() -> set[int]:
    """The processes that can adopt what an agent leaves behind: init, and the ancestors of this one."""
    found, pid = {1}, os.getppid()
    while pid not in found and (stat := read_stat(pid)) is not None:
        found.add(pid)
        pid = stat.parent
    return found


def main_processes(pids: Iterable[int], adopters: set[int]) -> list[MainProcess]:
    """The main ones among the processes of a resource, the oldest first. A running agent is none."""
    children: dict[int, list[ProcessStat]] = {}
    for stat in map(read_stat, pids):
        if stat is not None and stat.state not in "ZX":
            children.setdefault(stat.parent, []).append(stat)
    found = []
    waiting = [stat for parent in adopters for stat in children.pop(parent, ())]
    while waiting:
        stat = waiting.pop()
        found.append(MainProcess(ticks_ms(stat.start), stat.parent not in adopters, stat.pid))
        if stat.pid in children and _is_wrapper(stat.pid):
            waiting += children.pop(stat.pid)
    return sorted(found)


def with_named(found: list[MainProcess], pid_files: Iterable[str]) -> list[MainProcess]:
    """Put the process first that one of these files names, if it lives."""
    for path in pid_files:
        with suppress(OSError):
            sign = process_sign(content_of(path, PID_FILE_BYTES_MAX).decode(errors="replace").lstrip(), "")
            if sign is not None and (stat := read_stat(sign.pid)) is not None and stat.state not in "ZX":
                named = MainProcess(ticks_ms(stat.start), is_wrapped=False, pid=stat.pid)
                return [named, *(one for one in found if one.pid != named.pid)]
    return found


def _is_wrapper(pid: int) -> bool:
    with suppress(OSError):
        return Path(f"/proc/{pid}/exe").readlink().name.removesuffix(" (deleted)") in _WRAPPERS
    return False
