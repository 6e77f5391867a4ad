"""Tells which processes another one watches."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path


def watched_by(pid: int) -> set[int]:
    """The processes for which this one has a pidfd."""
    found: set[int] = set()
    for handle in Path(f"/proc/{pid}/fdinfo").iterdir():
        with suppress(OSError):
            found.update(map(int, re.findall(r"(?m)^Pid:\t(\d+)$", handle.read_text())))
    return found
