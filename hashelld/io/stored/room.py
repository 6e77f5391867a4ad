"""Room on the store's disk: some is set aside, so that a node with a full disk can still vote and take over.

The blocks are allocated behind the end of SQLite's write-ahead log. A spare file would not do: whatever has filled the
disk would take its blocks as soon as it was deleted.
"""

from __future__ import annotations

import ctypes
import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashelld.io.stored.files import WAL


_WAL_BYTES: Final = 4 << 20
"""At about this size, SQLite begins to use its log again from the start."""
_SPARE_BYTES: Final = 1 << 20
"""Enough for several failovers."""
_LOW_BYTES: Final = 16 << 20
_LOW_SHARE: Final = 20
"""A disk counts as full with less than `_LOW_BYTES` free, if that is also less than one of so many parts."""
_BLOCK_BYTES: Final = 512
_KEEP_SIZE: Final = 1
_LIBC: Final = ctypes.CDLL(None)
_FALLOCATE: Final = getattr(_LIBC, "fallocate64", _LIBC.fallocate)
_FALLOCATE.argtypes = (ctypes.c_int, ctypes.c_int, ctypes.c_int64, ctypes.c_int64)


def reserve(store: Path) -> None:
    """Set room aside, as far as the file system can."""
    wal = Path(f"{store}{WAL}")
    with suppress(OSError):
        status = wal.stat()
        held, wanted = status.st_blocks * _BLOCK_BYTES, max(status.st_size, _WAL_BYTES) + _SPARE_BYTES
        if held >= wanted:
            return
        disk = os.statvfs(wal)
        free = disk.f_bavail * disk.f_frsize
        # The spare room matters most. The rest must leave some to the store's other files.
        wanted = min(wanted, max(status.st_size + _SPARE_BYTES, (held + free) // 2))
        with wal.open("r+b", 0) as opened:  # SQLite has no lock on this file that closing it could end.
            if _FALLOCATE(opened.fileno(), _KEEP_SIZE, 0, wanted):
                _FALLOCATE(opened.fileno(), _KEEP_SIZE, 0, held + free // 2)


def disk_flaw(directory: str) -> str:
    """Why the disk of this directory may refuse a write, as in `SelfCheck.disk_flaw`; empty if it has room."""
    try:
        return flaw_in(os.statvfs(directory), directory)
    except OSError as failure:
        return f"{directory} cannot be used ({failure.strerror})"


def flaw_in(disk: os.statvfs_result, directory: str) -> str:
    """The same by the figures of the disk. A file system without a fixed number of inodes, such as btrfs, tells 0."""
    if disk.f_flag & os.ST_RDONLY:
        return f"the disk of {directory} is read-only"
    if disk.f_bavail * disk.f_frsize < _LOW_BYTES and disk.f_bavail * _LOW_SHARE < disk.f_blocks:
        return f"the disk of {directory} is full"
    return f"the disk of {directory} has no free inodes" if disk.f_files and not disk.f_favail else ""
