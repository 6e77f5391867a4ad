"""Reads agents and init scripts, which tell what they can do."""

from __future__ import annotations

import os
import stat
from pathlib import Path
from typing import Final

from hashelld.agents.heartbeat import HA_DIR
from hashelld.agents.lsb import INIT_DIR
from hashelld.io.calls import LastKnown
from hashelld.model.ids import Millis


HEAD_BYTES: Final = 1 << 20
_SCRIPTS: Final = (INIT_DIR, f"{HA_DIR}/resource.d")


class AgentFiles:
    """The core's `Read`. It waits at most `wait_ms` for a disk.

    Whether a script exists decides how a resource is run, so that must be known in any stall: the folders of scripts
    are listed from the start. The text of an agent only decides between a reload and a restart.
    """

    def __init__(self, wait_ms: Millis) -> None:
        self._known = LastKnown(wait_ms)
        self._at_start = {folder: _files_in(folder) for folder in _SCRIPTS}

    def read(self, path: str) -> str | None:
        """As `read_file`, but the text of a script is empty."""
        folder, _, name = path.rpartition("/")
        if folder in _SCRIPTS:
            return "" if name in self._known.get(self._at_start[folder], _files_in, folder) else None
        return self._known.get(None, read_file, path)


def _files_in(folder: str) -> frozenset[str]:
    try:
        with os.scandir(folder) as entries:
            return frozenset(one.name for one in entries if os.path.isfile(one))  # noqa: PTH113 - it never raises
    except (FileNotFoundError, NotADirectoryError, PermissionError):
        return frozenset()


def read_file(path: str) -> str | None:
    """The text of a file, or its first MiB; None if there is no such file, or it is not readable."""
    found = Path(path)
    try:
        if not stat.S_ISREG(found.stat().st_mode):
            return None
        with found.open("rb") as opened:
            return opened.read(HEAD_BYTES).decode(errors="replace")
    except OSError:
        return None
