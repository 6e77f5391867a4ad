"""The state directory, the store's files and its mark: what is refused, and what counts as damage."""

from __future__ import annotations

import errno
import os
import sqlite3
import sys
from contextlib import closing, nullcontext
from pathlib import Path

import pytest

from hashelld.io.store import FILE_NAME
from hashelld.io.stored.disk_errors import failure_text
from hashelld.io.stored.files import Damaged, StoreUnusable, check_files, connect, make_directory
from hashelld.io.stored.mark import Mark, Position
from hashelld.io.stored.tables import Tables
from tests.io.stored.steps import full_disk, opened


HEADER = b"SQLite format 3\0\x10\0"


@pytest.mark.parametrize(
    ("files", "was_used", "damage"),
    [
        pytest.param({}, False, "", id="a new store has no files"),
        pytest.param({"": b"", "-wal": b""}, False, "", id="a first start that crashed leaves empty files"),
        pytest.param({}, True, "missing or empty", id="a used store has lost its file"),
        pytest.param({"": b"", "-wal": b"x"}, False, "missing or empty", id="only the WAL is left"),
        pytest.param({"": HEADER + b"\2\2"}, True, "", id="the format is known"),
        pytest.param({"": HEADER + b"\3\2"}, True, "header is wrong", id="the format is unknown"),
    ],
)
def test_damage_that_sqlite_would_cover_up_is_found(
    tmp_path: Path, files: dict[str, bytes], was_used: bool, damage: str
) -> None:
    for ending, content in files.items():
        (tmp_path / f"store{ending}").write_bytes(content)
    with pytest.raises(Damaged, match=damage) if damage else nullcontext():
        check_files(tmp_path / "store", was_used=was_used)


def test_a_file_is_refused_as_the_state_directory(tmp_path: Path) -> None:
    (tmp_path / "file").touch(0o600)
    with pytest.raises(StoreUnusable, match="not a directory"):
        make_directory(str(tmp_path / "file"))


@pytest.mark.needs("root")
def test_a_state_directory_of_another_user_is_refused(tmp_path: Path) -> None:
    (tmp_path / "state").mkdir(0o711)
    os.chown(tmp_path / "state", 1, 1)
    with pytest.raises(StoreUnusable, match="other users can write"):
        make_directory(str(tmp_path / "state"))


def test_reading_takes_no_lock_and_finds_what_is_only_in_the_wal(tmp_path: Path) -> None:
    with closing(opened(tmp_path)) as store, closing(connect(tmp_path / FILE_NAME, is_writing=False)) as database:
        assert Tables(database).load().incarnation == store.load().incarnation


def test_a_mark_with_any_wrong_byte_has_no_position(tmp_path: Path) -> None:
    path = tmp_path / "mark"
    with closing(Mark(path)) as mark:
        mark.write(Position(7, 3))
    assert mark.position() == (7, 3)
    whole = path.read_bytes()
    for at, byte in enumerate(whole):
        with path.open("r+b") as file:
            file.write(whole[:at] + bytes([byte ^ 1]))
        assert mark.position() is None


def test_a_mark_that_is_written_in_part_has_failed(tmp_path: Path) -> None:
    with closing(Mark(tmp_path / "mark")) as mark, pytest.raises(OSError, match="No space"), full_disk(20):
        mark.write(Position(7, 3))


def test_only_the_first_mark_opens_the_file_and_waits_for_it_and_its_directory(tmp_path: Path) -> None:
    mark, calls, before = Mark(tmp_path / "mark"), [], sys.getprofile()
    watched = (os.open, os.pwrite, os.fsync, os.close)
    sys.setprofile(lambda _, event, called: event == "c_call" and called in watched and calls.append(called.__name__))
    try:
        mark.write(Position(7, 1))
        mark.write(Position(7, 2))
        mark.close()
    finally:
        sys.setprofile(before)
    assert calls == ["open", "pwrite", "fsync", "open", "fsync", "close", "pwrite", "close"]


@pytest.mark.parametrize(
    ("failure", "text"),
    [
        (OSError(errno.EIO, "broken", "mark"), "mark: broken"),
        (OSError(errno.EIO, "broken"), "store: broken"),
        (OSError("replaced"), "store: replaced"),
        (sqlite3.OperationalError("full"), "store: full"),
    ],
)
def test_a_failure_names_its_file(failure: Exception, text: str) -> None:
    assert failure_text(Path("store"), failure) == text
