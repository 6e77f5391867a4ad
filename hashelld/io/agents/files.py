"""Reads agents and init scripts, which tell what they can do."""

from __future__ import annotations

import stat
from pathlib import Path
from typing import Final


HEAD_BYTES: Final = 1 << 20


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
