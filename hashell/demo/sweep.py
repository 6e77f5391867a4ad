"""End all processes of a demo, and delete its folder. As a program, it does this for a demo that was itself killed."""

from __future__ import annotations

import os
import signal
import sys
from contextlib import suppress
from pathlib import Path
from shutil import rmtree

from hashell.client.demo_folder import MARK
from hashelld.config.reading import content_of


def marked(folder: Path) -> list[int]:
    """The processes of a node, or of all nodes of a demo: daemons, agents, and what they started."""
    mark = os.fsencode(f"{MARK}={folder}")
    return [int(entry.name) for entry in Path("/proc").iterdir() if entry.name.isdigit() and _has(entry, mark)]


def _has(process: Path, mark: bytes) -> bool:
    try:
        variables = content_of(process / "environ").split(b"\0")
    except OSError:
        return False  # The process has ended, or belongs to another user.
    return any(one == mark or one.startswith(mark + b"/") for one in variables)


def kill_marked(folder: Path, spared: int = 0) -> int:
    """Kill these processes, and those that they start meanwhile. Returns their number."""
    killed: set[int] = set()
    while pids := set(marked(folder)) - {spared}:
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        killed |= pids
    return len(killed)


def sweep(demo: Path) -> None:
    """Leave nothing of a demo."""
    kill_marked(demo)
    rmtree(demo, ignore_errors=True)


if __name__ == "__main__":
    sweep(Path(sys.argv[1]))
