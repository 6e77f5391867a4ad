"""Finds the sbd of this machine and the disks that it watches; tells fencing agents the disks of sbd's file.

The titles of sbd's processes say what it really does, whatever its file and its pid file say. Its main process is the
inquisitor. That starts a watcher for each disk, which sets its title when it has found its slot there.
"""

from __future__ import annotations

import math
import mmap
import os
import re
import stat
import threading
from contextlib import suppress
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from hashelld.config.reading import text_in
from hashelld.config.sbd_file import default_disks, told_disks
from hashelld.core.effects import RunAgent
from hashelld.core.events import SbdSeen
from hashelld.io.agents.journal import ProcessStat, read_stat
from hashelld.io.calls import LastKnown


_INQUISITOR: Final = "sbd: inquisitor"
_WATCHER: Final = re.compile(r"sbd: watcher: (/.*) - slot: (\d{1,3})\b")
_IDLE: Final = "ZXTt"
"""The states of processes that have ended or are stopped."""
_BLOCK_BYTES: Final = 4096
_NAME_BYTES: Final = 64
_SLOT_WAIT_S: Final = 0.02
"""How long the loop waits for the name of a slot. A later look finds one that took longer."""


class SbdWatch:
    """Looks at sbd. A look lists the processes, and reads only those that are new or are sbd's."""

    def __init__(self, wait_ms: float = math.inf) -> None:
        self._files = LastKnown(wait_ms)
        self._is_sbd: dict[str, bool] = {}
        self._process = ""
        self._slots: dict[str, str] = {}
        """The name of the slot on each disk that this inquisitor has had a watcher for, by sbd's path of the disk."""

    def look(self, disks: tuple[str, ...]) -> SbdSeen:
        """What sbd does now. It is also told which of its disks these paths, and those of its file, lead to."""
        default: tuple[str, ...] = self._files.get((), default_disks)
        titled = self._processes()
        main = next((one for one, title in titled if title.startswith(_INQUISITOR)), None)
        if main is None:
            return SbdSeen(default_disks=default)
        if (process := f"{main.pid}.{main.start}") != self._process:
            self._process, self._slots = process, {}
        titles = (_WATCHER.match(title) for one, title in titled if one.parent == main.pid)
        watchers = {found[1]: int(found[2]) for found in titles if found}
        for disk in watchers.keys() - self._slots.keys():
            self._begin_reading(disk, watchers[disk])
        places = {disk: self._files.get(disk, _place, disk) for disk in (*disks, *default, *self._slots)}
        return SbdSeen(
            process=process,
            default_disks=default,
            places=places,
            slots={places[disk]: name for disk, name in self._slots.items()},
            ended=frozenset(places[disk] for disk in self._slots.keys() - watchers.keys()),
        )

    def _processes(self) -> list[tuple[ProcessStat, str]]:
        """The processes of sbd that run, with their titles. sbd forks them, so they have its name from the start."""
        pids, known = filter(str.isdecimal, os.listdir("/proc")), self._is_sbd  # noqa: PTH208 - names, not paths
        self._is_sbd = {pid: known.get(pid, True) and _is_own_sbd(pid) for pid in pids}
        found = []
        for pid in (pid for pid, is_sbd in self._is_sbd.items() if is_sbd):
            with suppress(OSError):
                if (process := read_stat(int(pid))) is not None and process.state not in _IDLE:
                    found.append((process, text_in(f"/proc/{pid}/cmdline")))
        return found

    def _begin_reading(self, disk: str, slot: int) -> None:
        """Read the name of a slot in a thread, because the disk may hang."""
        slots = self._slots
        slots[disk] = ""

        def read() -> None:
            with suppress(OSError):
                slots[disk] = _slot_name(disk, slot)

        thread = threading.Thread(target=read, name="sbd-slot", daemon=True)
        thread.start()
        thread.join(_SLOT_WAIT_S)


def _place(disk: str) -> str:
    """What is the same for all paths of a disk. After an `OSError`, a path that has vanished keeps what it had."""
    status = None if "\0" in disk else Path(disk).stat()
    return str(status.st_rdev) if status is not None and stat.S_ISBLK(status.st_mode) else disk


def _is_own_sbd(pid: str) -> bool:
    """Is it root's sbd, and not that of a container, which would reset only the container?"""
    folder = Path("/proc", pid)
    try:
        is_named = text_in(folder / "comm") == "sbd\n" and folder.stat().st_uid == 0
        return is_named and (folder / "ns/pid").readlink() == Path("/proc/self/ns/pid").readlink()
    except OSError:
        return False


def _slot_name(disk: str, slot: int) -> str:
    """The header has the size of a sector at byte 12. Sector 1 + 2n has a flag, and then the name of slot n."""
    handle = os.open(disk, os.O_RDONLY | os.O_DIRECT | os.O_CLOEXEC)
    try:
        with mmap.mmap(-1, _BLOCK_BYTES) as block:
            os.preadv(handle, [block], 0)
            number, offset = divmod((1 + 2 * slot) * int.from_bytes(block[12:16], "big"), _BLOCK_BYTES)
            os.preadv(handle, [block], number * _BLOCK_BYTES)
            return block[offset + 1 : offset + 1 + _NAME_BYTES].partition(b"\0")[0].decode(errors="replace")
    finally:
        os.close(handle)


def with_disks(effect: RunAgent) -> RunAgent:
    """A fencing agent is told the disks of sbd."""
    environment, stdin = told_disks(effect.disks_parameter, effect.environment, effect.stdin)
    return replace(effect, environment=environment, stdin=stdin)
