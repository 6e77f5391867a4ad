"""When a write waits for the disk, and when it is counted and reported. Triggers in the file watch or refuse writes."""

from __future__ import annotations

import threading
from contextlib import closing
from pathlib import Path

import pytest

from hashelld.core.effects import Persist, Record
from hashelld.core.events import Persisted, StoreFailed
from hashelld.io.store import MARK_NAME, Store, StoreUnusable
from hashelld.io.stored.files import lock_directory
from hashelld.io.stored.mark import Mark
from tests.io.build import CLOCK
from tests.io.stored.steps import A, again, incident, log, opened, run, sql


FULL = 2
"""The value of SQLite's `synchronous` with which a commit waits for the disk."""
VOTE, NOTHING = Persist(token=1, promised=4, voted=A), Persist(token=2)
ENTRY, INCIDENT, REFUSED = Persist(token=3, entries=log(1)), Record((incident("a"),)), Record((incident("refused"),))


def watched(place: Path, refusal: str = "abort") -> Store:
    """A store that notes `synchronous` at each counted write, and cannot write `REFUSED` while it has no log."""
    again(place)
    sql(place, "create table levels (level)")
    note = "insert into levels select * from pragma_synchronous"
    sql(place, f"create trigger watch after insert on facts when new.name = 'seal' begin {note}; end")
    when, refuse = "new.id = 'refused' and not exists (select 1 from entries)", f"select raise({refusal}, 'no room')"
    sql(place, f"create trigger refuse before insert on incidents when {when} begin {refuse}; end")
    return opened(place)


@pytest.mark.parametrize(
    ("jobs", "waits"),
    [
        pytest.param([VOTE, ENTRY], 2, id="each change waits"),
        pytest.param([NOTHING], 0, id="an empty write does not wait"),
        pytest.param([VOTE, Persist(token=2, promised=4, voted=A)], 1, id="a repeated vote does not wait"),
        pytest.param([INCIDENT], 0, id="an incident does not wait"),
        pytest.param([INCIDENT, VOTE], 1, id="a vote after an incident waits"),
        pytest.param([REFUSED, ENTRY], 1, id="an entry after a failed incident waits"),
        pytest.param([INCIDENT, NOTHING, Persist(token=3)], 1, id="the first empty write after an incident waits"),
    ],
)
def test_a_write_waits_for_the_disk_if_anything_is_not_on_it(
    tmp_path: Path, jobs: list[Persist | Record], waits: int
) -> None:
    assert run(watched(tmp_path), *jobs) == [Persisted(job.token) for job in jobs if isinstance(job, Persist)]
    of_incarnation, *of_writes = sql(tmp_path, "select * from levels")
    assert (of_incarnation, of_writes) == ((FULL,), [(FULL,)] * waits)
    assert (tmp_path / MARK_NAME).exists() == bool(waits)


@pytest.mark.parametrize("refusal", ["abort", "rollback"])
def test_an_incident_that_cannot_be_written_goes_with_the_next_write(tmp_path: Path, refusal: str) -> None:
    store = watched(tmp_path, refusal)
    assert run(store, REFUSED) == []
    assert store.incidents_failure.endswith("no room")
    store = opened(tmp_path)
    assert run(store, REFUSED, ENTRY) == [Persisted(ENTRY.token)]
    assert (store.incidents_failure, again(tmp_path).incidents) == ("", REFUSED.incidents)


def test_a_write_is_counted_in_the_mark_before_it_is_reported(tmp_path: Path) -> None:
    store, positions = opened(tmp_path), []
    store.start(lambda _: positions.append(Mark(tmp_path / MARK_NAME).position()))
    store.write(VOTE)
    store.write(ENTRY)
    store.close(60_000)
    counter = store.load().incarnation.counter
    assert positions == [(counter, 2), (counter, 3)]


def test_a_write_is_committed_before_it_is_counted_and_fails_if_it_cannot_be_counted(tmp_path: Path) -> None:
    store, mark = opened(tmp_path), tmp_path / MARK_NAME
    mark.mkdir()
    assert run(store, VOTE) == [StoreFailed(f"{mark}: Is a directory")]
    mark.rmdir()
    assert again(tmp_path).voted == A


def test_a_store_that_is_not_writing_queues_no_incidents(tmp_path: Path) -> None:
    store = opened(tmp_path)
    store.keep(INCIDENT)
    run(store, VOTE)
    assert again(tmp_path).incidents == ()


def test_the_disk_is_silent_for_as_long_as_a_write_waits(tmp_path: Path) -> None:
    with closing(opened(tmp_path)) as store:
        assert store.silent_ms(CLOCK.now() + 500) == 0
        store.write(VOTE)
        assert store.silent_ms(CLOCK.now() + 500) >= 500


def test_the_directory_stays_locked_while_the_thread_may_still_write(tmp_path: Path) -> None:
    store, release = opened(tmp_path), threading.Event()
    store.start(lambda _: release.wait(60))
    store.write(VOTE)
    store.close(0)
    try:
        with pytest.raises(StoreUnusable, match="another hashelld"):
            lock_directory(tmp_path / MARK_NAME)
    finally:
        release.set()
        store.close(60_000)
    assert again(tmp_path).voted == A
    store.close()  # A second time does no harm.
