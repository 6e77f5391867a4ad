"""Marks what an agent starts, so that this daemon or a later one can tell to which resource a process belongs.

A process inherits the mark twice, because servers drop one or the other: as a variable, and as the name of an empty
file in memory that it has open.

The mark needs no privilege, no record for the next daemon, and no cleaning up. PostgreSQL, MariaDB, Redis, nginx,
Apache and HAProxy all keep it. The other means fall short:

- A control group: MariaDB's agents use `runuser -`, whose `pam_systemd` can move the server into another group. It also
  needs root, and delegation by systemd.
- A subreaper: It loses the processes when the daemon restarts, and does not tell from which agent an orphan comes.
- The pid file: Often only the agent or the server's configuration knows its path. It is used where a parameter names
  it.
- The session: `pg_ctl` and servers that detach themselves begin a new one.
- The variable alone: `runuser -` clears the environment, and Redis and nginx overwrite it with their titles.
- The open file alone: Some programs close all files when they detach themselves.
"""

from __future__ import annotations

import os
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Final

from hashelld.cib.digest import digest
from hashelld.config.reading import content_of
from hashelld.model.checksum import checksum
from hashelld.model.ids import Millis, ResourceId


MARK_HANDLE: Final = 123
"""Shells and scripts take the lowest numbers, 63 and below, 255 and below, or a round number."""
MARK_PREFIX: Final = "hashell-"
JOURNAL_NAME: Final = "agents.journal"
"""A daemon keeps this file of its state directory open."""
_VARIABLE: Final = "HASHELL_MARK"
START_VARIABLE: Final = "HASHELL_START"
PANE_VARIABLE: Final = "WINDOWID"
"""tmux gives a new session the client's value of this variable, unlike that of ours. Without X, it means nothing."""


def mark_of(state: str, resource: ResourceId) -> str:
    """The mark of a resource. The state directory tells the daemons of one machine apart."""
    return digest((os.fsencode(_real_path(state)), resource))


def start_mark_of(mark: str, start_ms: Millis) -> str:
    """The mark of one start of the resource with this mark."""
    return digest((mark, start_ms))


def pane_mark_of(start_mark: str) -> str:
    """The same mark as the number that `PANE_VARIABLE` has to be."""
    return str(int.from_bytes(checksum(start_mark.encode(), 4)))


@cache
def _real_path(path: str) -> str:
    return os.path.realpath(path)


def mark_variables(mark: str, start_mark: str) -> dict[str, str]:
    """What a marked agent has in its environment. LVM's commands would warn of the open file."""
    variables = {_VARIABLE: mark, "LVM_SUPPRESS_FD_WARNINGS": "1"}
    if start_mark:
        variables |= {START_VARIABLE: start_mark, PANE_VARIABLE: pane_mark_of(start_mark)}
    return variables


def state_of(daemon: int) -> str | None:
    """The state directory of a running daemon; None if that cannot be read."""
    with suppress(OSError):
        for handle in Path(f"/proc/{daemon}/fd").iterdir():
            with suppress(OSError):
                if (path := handle.readlink()).name == JOURNAL_NAME:
                    return str(path.parent)
    return None


def read_mark(pid: int) -> str:
    """The mark of a process; empty if it has none. This can block while the process hangs in the kernel."""
    return _read(pid, 0, _VARIABLE)


def read_start_mark(pid: int) -> str:
    """The same for the mark of its start. In the name of the file, that follows the other mark after a space."""
    return _read(pid, 1, START_VARIABLE)


def _read(pid: int, word: int, variable: str) -> str:
    with suppress(OSError, IndexError):
        name = os.readlink(f"/proc/{pid}/fd/{MARK_HANDLE}")  # noqa: PTH115 - a Path costs more than the call
        if name.startswith(prefix := f"/memfd:{MARK_PREFIX}"):
            return name.removeprefix(prefix).split(" ")[word]
    with suppress(OSError):
        rest = (b"\0" + content_of(f"/proc/{pid}/environ")).partition(f"\0{variable}=".encode())[2]
        return rest.partition(b"\0")[0].decode(errors="replace")
    return ""
