"""What the move of a serving cluster has to remember, so that it can go on after an interruption."""

from __future__ import annotations

from pathlib import Path
from typing import Final

import msgspec

from hashell.migration.live.serving.old import OldNode


FILE: Final = Path("/etc/hashell/import.json")


class ImportRecord(msgspec.Struct, kw_only=True):
    """One move. It is written before the first change, and after each step."""

    kind: str
    again: str
    """The command that goes on with it."""
    toml: str
    configuration: str
    before: dict[str, OldNode]
    """The nodes as they were before the old cluster was touched."""
    places: dict[str, str] = {}
    """The node on which each service ran."""
    done: list[str] = []
    """The names of the steps that are complete."""
    is_released: bool = False
    """May hashelld have got the right to act?"""
    failure: str = ""
    """Why the move goes back."""
