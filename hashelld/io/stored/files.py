"""The state directory, and the store's files as files: they are locked, opened and set aside."""

from __future__ import annotations

import fcntl
import os
import sqlite3
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashelld.config.limits import STORE_BUSY_MS


WAL: Final = "-wal"
_HEADER: Final = b"SQLite format 3\0"
_VERSIONS: Final = slice(18, 20)
"""Where the header has the versions of the format. With an unknown one, SQLite takes the file for read-only."""


class StoreUnusable(Exception):
    """The state directory or the store cannot be used. The text says why. Nothing was changed."""


class Damaged(Exception):
    """The store contains something that hashelld did not write, or lacks something that it wrote."""


def make_directory(directory: str) -> None:
    """Create the state directory. Refuse one that other users can write to.

    Its files can be read only by their owner. Other users may pass through it: some agents call the commands in
    `shims` as another user.
    """
    path = Path(directory)
    try:
        if not path.exists():
            path.mkdir(mode=0o711, parents=True)
        status = path.stat()
    except OSError as failure:
        raise StoreUnusable(f"{path}: {failure.strerror} (choose another directory with [node] state)") from failure
    if not path.is_dir():
        raise StoreUnusable(f"{path}: not a directory (choose another path with [node] state)")
    if status.st_uid not in (0, os.geteuid()) or status.st_mode & 0o022:
        raise StoreUnusable(
            f"{path}: other users can write to it (it must belong to the daemon's user, with mode 0711)"
        )


def lock_directory(store: Path) -> int:
    """Lock the store's directory until the returned handle is closed.

    SQLite's own lock is on a file that may be missing or read-only. It is enough where directories cannot be locked.
    """
    try:
        handle = os.open(store.parent, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    except OSError as failure:
        raise StoreUnusable(f"{store.parent}: {failure.strerror}") from failure
    with suppress(OSError):
        try:
            fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(handle)
            raise in_use(store) from None
    return handle


def in_use(store: Path) -> StoreUnusable:
    """The error for a store that is locked."""
    return StoreUnusable(f"{store}: another hashelld is using it")


def check_files(store: Path, *, was_used: bool) -> None:
    """Find the damage that SQLite would cover up: it creates a missing file, and deletes the WAL of an empty one.

    Call this before the store is opened, because closing a file ends all of SQLite's locks on it.
    """
    try:
        with store.open("rb") as opened:
            header = opened.read(_VERSIONS.stop)
    except FileNotFoundError:
        header = b""
    wal = Path(f"{store}{WAL}")
    if not header and (was_used or (wal.exists() and wal.stat().st_size)):
        raise Damaged("the file is missing or empty")
    if header.startswith(_HEADER) and header[_VERSIONS] not in (b"\1\1", b"\2\2"):
        raise Damaged("its header is wrong")


def connect(store: Path, *, is_writing: bool) -> sqlite3.Connection:
    """Open the database without reading it. Only for reading, it takes no locks, and works on a read-only disk."""
    has_wal = Path(f"{store}{WAL}").exists()
    options = "" if is_writing else "?mode=ro&vfs=unix-none" if has_wal else "?immutable=1"
    database = sqlite3.connect(
        store.absolute().as_uri() + options,
        uri=True,
        timeout=STORE_BUSY_MS / 1000,
        isolation_level=None,
        check_same_thread=False,
    )
    # A damaged record may contain invalid text. Read bytes, so that the checksum finds it.
    database.text_factory = bytes
    # Exclusive, so a daemon of any release on the same directory gets an error. Saves a shared memory file, too.
    database.execute("pragma locking_mode=exclusive")
    return database


def put_aside(store: Path, aside: Path) -> None:
    """Rename the files. Do this before the database is closed: then SQLite leaves them as they are."""
    for ending in ("", WAL, "-shm", "-journal"):  # After a crash, no main file must be left without its WAL.
        with suppress(FileNotFoundError):
            Path(f"{store}{ending}").rename(f"{aside}{ending}")
    sync_directory(store.parent)


def identity(store: Path) -> tuple[int, ...]:
    """Which files have the store's names now; `OSError` if one is gone."""
    found = (store.stat(), Path(f"{store}{WAL}").stat())
    return tuple(number for status in found for number in (status.st_dev, status.st_ino))


def sync_directory(path: Path) -> None:
    """Wait until the names in a directory are on disk."""
    handle = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)
