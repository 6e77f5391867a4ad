"""Reads a copy of a store that no daemon uses any more."""

from __future__ import annotations

import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

from hashelld.cib.edit import EditRefused
from hashelld.core.log import Log
from hashelld.io.stored.files import WAL, Damaged, check_files, connect
from hashelld.io.stored.tables import Tables
from hashelld.wire.log import Checkpoint


def last_state(database: bytes, wal: bytes) -> tuple[Checkpoint | None, int]:
    """The state after all entries, if there are any, and the wall time of the last. Raises `ValueError` for damage."""
    try:
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder) / "store"
            path.write_bytes(database)
            Path(f"{path}{WAL}").write_bytes(wal)
            check_files(path, was_used=False)
            with closing(connect(path, is_writing=True)) as connection:
                stored = Tables(connection).load()
        tail = Log(stored.checkpoint, stored.entries, None).tail
    except (Damaged, EditRefused, sqlite3.Error, OSError) as failure:
        raise ValueError(str(failure)) from failure
    return tail, stored.entries[-1].at_ms if stored.entries else 0
