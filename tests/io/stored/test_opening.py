"""A start with a store that has lost writes, that is in use, or whose disk takes no writes."""

from __future__ import annotations

import sqlite3
from contextlib import closing, nullcontext
from pathlib import Path

import pytest

from hashelld.core.effects import Persist
from hashelld.io.clock import Clock
from hashelld.io.store import FILE_NAME, MARK_NAME, Store, StoreUnusable
from hashelld.io.stored.mark import Mark, Position
from tests.io.stored.steps import A, again, checkpoint, full_disk, log, opened, run, sql


VOTE = Persist(token=1, promised=4, voted=A)
ENTRIES, CHECKPOINT = Persist(token=1, entries=log(2)), Persist(token=1, checkpoint=checkpoint(log(1)[0]))


class UnsetClock(Clock):
    """The wall clock stands at 1970, so incarnations count from 1."""

    def wall_ms(self) -> int:
        return 0


def fill(place: Path, job: Persist, marked: Position | None = None) -> None:
    """A store at position (1, 2), perhaps with a mark that says otherwise."""
    run(Store(str(place), UnsetClock()), job)
    if marked is not None:
        with closing(Mark(place / MARK_NAME)) as mark:
            mark.write(marked)


@pytest.mark.parametrize(
    ("marked", "is_whole"),
    [
        pytest.param(Position(1, 2), True, id="the mark is equal"),
        pytest.param(Position(1, 1), True, id="a power cut has left an older mark"),
        pytest.param(Position(1, 3), False, id="one write is lost"),
        pytest.param(Position(5, 1), False, id="whole incarnations are lost"),
    ],
)
def test_a_store_that_is_behind_its_mark_has_no_vote(tmp_path: Path, marked: Position, is_whole: bool) -> None:
    fill(tmp_path, ENTRIES, marked)
    stored = again(tmp_path, UnsetClock())
    assert (stored.may_vote, stored.incarnation.counter) == (is_whole, marked.counter + 1)


@pytest.mark.parametrize("job", [VOTE, ENTRIES, CHECKPOINT], ids=["no log", "entries", "a checkpoint"])
def test_a_store_that_has_lost_writes_keeps_the_rest_and_remembers_the_loss(tmp_path: Path, job: Persist) -> None:
    fill(tmp_path, job, Position(1, 3))
    for stored in (again(tmp_path), again(tmp_path)):
        assert (stored.entries, stored.checkpoint, stored.voted) == (job.entries, job.checkpoint, job.voted)
        assert (stored.may_vote, stored.was_set_aside) == (False, job is VOTE)
        assert Path(stored.damaged_file).is_file()


@pytest.mark.parametrize(
    ("job", "lost", "is_marked"),
    [
        pytest.param(Persist(token=1), "", False, id="a store that has never held anything gets no mark"),
        pytest.param(ENTRIES, "", True, id="a mark is carried on"),
        pytest.param(VOTE, "mark", True, id="a store with a promise gets a mark"),
        pytest.param(ENTRIES, "mark and entries", True, id="a damaged store gets a mark"),
    ],
)
def test_the_start_of_a_used_store_is_counted(tmp_path: Path, job: Persist, lost: str, is_marked: bool) -> None:
    fill(tmp_path, job)
    if "mark" in lost:
        (tmp_path / MARK_NAME).unlink()
    if "entries" in lost:
        sql(tmp_path, "delete from entries")
    counter = again(tmp_path).incarnation.counter
    assert Mark(tmp_path / MARK_NAME).position() == ((counter, 1) if is_marked else None)


@pytest.mark.parametrize("has_mark", [True, False], ids=["with a mark", "without a mark"])
def test_damage_is_remembered_if_the_new_store_cannot_be_written(tmp_path: Path, has_mark: bool) -> None:
    fill(tmp_path, ENTRIES)
    (tmp_path / FILE_NAME).write_bytes(b"no database" * 100)
    if not has_mark:
        (tmp_path / MARK_NAME).unlink()
    with pytest.raises(StoreUnusable, match="the store is damaged, too"), full_disk(100):
        opened(tmp_path)
    stored = again(tmp_path)
    assert (stored.may_vote, stored.was_set_aside, stored.previous_counter) == (False, True, 1 if has_mark else 0)


@pytest.mark.parametrize("job", [ENTRIES, CHECKPOINT], ids=["entries", "a checkpoint"])
@pytest.mark.parametrize("is_full", [True, False], ids=["the disk is full", "the WAL cannot be created"])
def test_a_store_that_takes_no_writes_is_read_and_is_not_damaged(tmp_path: Path, job: Persist, is_full: bool) -> None:
    fill(tmp_path, job)
    if not is_full:
        (tmp_path / f"{FILE_NAME}-wal").symlink_to("nowhere/wal")
    with full_disk() if is_full else nullcontext(), closing(Store(str(tmp_path), UnsetClock())) as store:
        stored = store.load()
    assert (stored.entries, stored.checkpoint, stored.incarnation.counter) == (job.entries, job.checkpoint, 2)
    assert store.failure
    assert "damaged" not in store.failure


def test_a_full_disk_does_not_hide_that_writes_are_missing(tmp_path: Path) -> None:
    fill(tmp_path, ENTRIES, Position(1, 3))
    with full_disk(), closing(opened(tmp_path)) as store:
        stored = store.load()
    assert (stored.entries, stored.may_vote, store.damage) == (ENTRIES.entries, False, "its newest writes are missing")


def test_a_node_without_a_log_does_not_start_on_a_full_disk(tmp_path: Path) -> None:
    fill(tmp_path, VOTE)
    with pytest.raises(StoreUnusable, match="stop them by hand"), full_disk():
        opened(tmp_path)
    assert again(tmp_path).voted == A


def test_a_store_is_in_use_even_if_only_sqlite_has_locked_it(tmp_path: Path) -> None:
    fill(tmp_path, ENTRIES)
    with closing(sqlite3.connect(tmp_path / FILE_NAME, isolation_level=None)) as other:
        other.execute("begin exclusive")
        with pytest.raises(StoreUnusable, match="another hashelld"):
            opened(tmp_path)
