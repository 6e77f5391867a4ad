"""Tells the main processes of a resource from its workers.

A main process is one that an agent has left behind, so that init or another reaper has adopted it. Its children are not
watched, not even the server of a wrapper. A wrapper either ends with its server, or restarts it, as `mysqld_safe` does.
A monitor in that gap would fail, the stop would find nothing to stop, and the server would come up behind it.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import Final

import msgspec

from hashelld.agents.signs import process_sign
from hashelld.config.reading import content_of
from hashelld.io.agents.journal import read_stat
from hashelld.io.agents.watching import ticks_ms
from hashelld.model.ids import Millis


PID_FILE_BYTES_MAX: Final = 4_096
_OF_GALERA: Final = b"\0--wsrep_start_position="
"""`mysqld_safe` gives this argument to a member of Galera, which it never restarts."""


class MainProcess(msgspec.Struct, frozen=True, order=True):
    """A process whose end may be the end of its resource. The oldest sorts first."""

    started_ms: Millis
    pid: int


def reapers() -> set[int]:
    """The processes that can adopt what an agent leaves behind: init, and the ancestors of this one."""
    found, pid = {1}, os.getppid()
    while pid not in found and (stat := read_stat(pid)) is not None:
        found.add(pid)
        pid = stat.parent
    return found


def main_processes(marked: Iterable[int], pid_files: Iterable[str], adopters: set[int]) -> list[MainProcess]:
    """The main processes of a resource: those in its pid files first, then the oldest. A running agent is none."""
    return list(dict.fromkeys([*_main(_named(pid_files), adopters), *_main(marked, adopters)]))


def _main(pids: Iterable[int], adopters: set[int]) -> list[MainProcess]:
    living = (stat for stat in map(read_stat, pids) if stat is not None and stat.state not in "ZX")
    main = (stat for stat in living if stat.parent in adopters or _is_of_galera(stat.pid))
    return sorted(MainProcess(ticks_ms(stat.start), stat.pid) for stat in main)


def _named(pid_files: Iterable[str]) -> Iterator[int]:
    for path in pid_files:
        with suppress(OSError):
            if sign := process_sign(content_of(path, PID_FILE_BYTES_MAX).decode(errors="replace").lstrip(), ""):
                yield sign.pid


def _is_of_galera(pid: int) -> bool:
    with suppress(OSError):
        return _OF_GALERA in content_of(f"/proc/{pid}/cmdline")
    return False
