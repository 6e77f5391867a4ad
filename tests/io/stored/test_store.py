"""The store on a real disk: writes are atomic and in order, and damaged data is never returned."""

from __future__ import annotations

import sqlite3
from pathlib import Path

import msgspec
import pytest

from hashelld.core.effects import KeepTokens, Persist, Record, Remembered, Stored
from hashelld.core.events import Event, Persisted, StoreFailed
from hashelld.io.clock import Clock
from hashelld.io.store import FILE_NAME, Store, StoreUnusable
from hashelld.model.ids import Incarnation, NodeId
from hashelld.wire.access_tokens import AccessToken
from hashelld.wire.log import Entry
from tests.io.build import CLOCK, until
from tests.io.stored.steps import A, again, checkpoint, incident, log, version


class LaterClock(Clock):
    """The wall clock, ten seconds later."""

    def wall_ms(self) -> int:
        return super().wall_ms() + 10_000


def after(directory: Path, *jobs: Persist) -> Stored:
    """The store as the next start finds it after these writes."""
    store = Store(str(directory), CLOCK)
    store.load()
    reports: list[Event] = []
    store.start(reports.append)
    for job in jobs:
        store.write(job)
    until(lambda: len(reports) == len(jobs))
    assert reports == [Persisted(job.token) for job in jobs]
    assert store.silent_ms(CLOCK.now()) == 0
    store.close()
    return again(directory)


@pytest.fixture
def place(tmp_path: Path) -> Path:
    return tmp_path / "state"


def test_a_new_store_is_empty_and_private(place: Path) -> None:
    stored = again(place)
    assert msgspec.structs.replace(stored, incarnation=Incarnation(0, "")) == Stored(incarnation=Incarnation(0, ""))
    assert place.stat().st_mode & 0o777 == 0o711
    assert {found.stat().st_mode & 0o777 for found in place.iterdir()} == {0o600}


def test_each_start_is_a_new_incarnation(place: Path) -> None:
    one, two, three = again(place).incarnation, again(place).incarnation, again(place).incarnation
    assert one.counter < two.counter < three.counter
    assert len({one.token, two.token, three.token}) == 3


def test_the_incarnation_keeps_rising_after_the_store_was_lost(place: Path) -> None:
    before = after(place).incarnation
    (place / FILE_NAME).unlink()
    assert again(place, LaterClock()).incarnation.counter > before.counter


def test_everything_that_was_written_can_be_read(place: Path) -> None:
    entries = log(3)
    remember = {NodeId("b"): Remembered(Incarnation(4, "x"), version(2))}
    stored = after(
        place,
        Persist(token=1, promised=4, voted=A, may_vote=False),
        Persist(token=2, entries=entries[:1]),
        Persist(token=3, entries=entries[1:], acknowledged=version(2), remember=remember),
    )
    assert (stored.promised, stored.voted, stored.may_vote) == (4, A, False)
    assert stored.entries == entries
    assert stored.acknowledged == version(2)
    assert stored.remembered == remember
    assert stored.checkpoint is None
    assert not stored.was_set_aside


def test_a_promise_without_a_vote_deletes_the_older_vote(place: Path) -> None:
    stored = after(place, Persist(token=1, promised=4, voted=A), Persist(token=2, promised=5))
    assert (stored.promised, stored.voted) == (5, None)


def test_a_checkpoint_replaces_the_log_up_to_it(place: Path) -> None:
    entries = log(4)
    stored = after(place, Persist(token=1, entries=entries), Persist(token=2, checkpoint=checkpoint(entries[1])))
    assert stored.checkpoint == checkpoint(entries[1])
    assert stored.entries == entries[2:]


def test_removed_entries_are_kept_in_a_separate_table(place: Path) -> None:
    entries = log(3)
    newer = log(2, 2, entries[0])
    stored = after(place, Persist(token=1, entries=entries), Persist(token=2, truncate_after=version(1), entries=newer))
    assert stored.entries == (entries[0], *newer)
    database = sqlite3.connect(place / FILE_NAME)
    rows = database.execute("select reason, body from aside order by at").fetchall()
    database.close()
    assert [(reason, msgspec.msgpack.decode(body, type=Entry)) for reason, body in rows] == [
        ("tail", entries[1]),
        ("tail", entries[2]),
    ]


def test_the_whole_log_can_be_replaced(place: Path) -> None:
    entries, other = log(3), log(5, 7)
    stored = after(
        place,
        Persist(token=1, entries=entries),
        Persist(token=2, checkpoint=checkpoint(entries[0])),
        Persist(token=3, checkpoint=checkpoint(other[3]), replaces_log=True, entries=other[4:]),
    )
    assert stored.checkpoint == checkpoint(other[3])
    assert stored.entries == other[4:]
    database = sqlite3.connect(place / FILE_NAME)
    reasons = [row[0] for row in database.execute("select reason from aside order by at")]
    database.close()
    assert reasons == ["lineage: checkpoint", "lineage", "lineage"]


def test_a_failed_write_is_reported_and_leaves_nothing_behind(place: Path) -> None:
    store = Store(str(place), CLOCK)
    store.load()
    reports: list[Event] = []
    store.start(reports.append)
    entries = log(2)
    store.write(Persist(token=1, entries=entries[:1]))
    store.write(Persist(token=2, promised=9, entries=entries[:1]))
    store.write(Persist(token=3, promised=10))
    until(lambda: len(reports) == 2)
    assert reports[0] == Persisted(1)
    assert isinstance(reports[1], StoreFailed)
    store.close()
    stored = again(place)
    assert (stored.promised, stored.entries) == (0, entries[:1])


def test_two_daemons_cannot_share_a_directory(place: Path) -> None:
    store = Store(str(place), CLOCK)
    store.load()
    with pytest.raises(StoreUnusable, match="another hashelld"):
        Store(str(place), CLOCK)
    store.close()


@pytest.mark.parametrize("damage", ["header", "sum", "hole", "chain", "kind"])
def test_a_corrupt_store_is_renamed_and_the_node_remembers_that(place: Path, damage: str) -> None:
    before = after(place, Persist(token=1, promised=4, entries=log(5)))
    path = place / FILE_NAME
    if damage == "header":
        path.write_bytes(b"no database" * 100)
    else:
        database = sqlite3.connect(path)
        database.execute(
            {
                "sum": "update entries set body = body || x'00' where serial = 5",
                "hole": "delete from entries where serial = 3",
                "chain": "delete from entries where serial = 1",
                "kind": "update facts set body = 7 where name = 'promised'",
            }[damage]
        )
        database.commit()
        database.close()
    stored = again(place, LaterClock())
    assert stored.was_set_aside
    assert (stored.promised, stored.entries, stored.checkpoint) == (0, (), None)
    assert stored.incarnation.counter >= before.incarnation.counter
    assert any(".corrupt-" in found.name for found in place.iterdir())
    assert again(place).was_set_aside
    assert not after(place, Persist(token=1, entries=log(1))).was_set_aside


def test_a_directory_that_other_users_can_write_to_is_refused(place: Path) -> None:
    place.mkdir(mode=0o777)
    place.chmod(0o777)
    with pytest.raises(StoreUnusable, match="other users can write"):
        Store(str(place), CLOCK)
    (place.parent / "file").touch()
    with pytest.raises(StoreUnusable):
        Store(str(place.parent / "file"), CLOCK)


def test_incidents_are_kept_changed_and_dropped(place: Path) -> None:
    store = Store(str(place), CLOCK)
    store.load()
    reports: list[Event] = []
    store.start(reports.append)
    store.keep(Record((incident("a"), incident("b"), incident("c"))))
    store.keep(Record((incident("b", ended_ms=9),), dropped=("a",)))
    store.write(Persist(token=1, promised=4))
    until(lambda: reports == [Persisted(1)])
    store.close()
    assert again(place).incidents == (incident("b", ended_ms=9), incident("c"))


def test_an_unreadable_incident_costs_nothing_else(place: Path) -> None:
    after(place, Persist(token=1, promised=4))
    with sqlite3.connect(place / FILE_NAME) as database:
        database.execute("insert into incidents values ('a', x'c1'), ('b', 'text')")
    database.close()
    stored = again(place)
    assert (stored.promised, stored.incidents, stored.was_set_aside) == (4, (), False)


def test_a_store_without_incidents_is_opened_by_this_release_and_by_the_first_one(place: Path) -> None:
    """The first release knows no table of incidents; its tables are unchanged."""
    after(place, Persist(token=1, promised=4))
    with sqlite3.connect(place / FILE_NAME) as database:
        database.execute("drop table incidents")
    database.close()
    stored = again(place)
    assert (stored.promised, stored.incidents) == (4, ())


def test_access_tokens_are_kept_until_they_end_and_damaged_ones_are_dropped(place: Path) -> None:
    one, two = (AccessToken(id=name, user="anna", made_ms=1, ends_ms=2) for name in ("one", "two"))
    store = Store(str(place), CLOCK)
    store.load()
    reports: list[Event] = []
    store.start(reports.append)
    store.keep(KeepTokens({"a": one, "b": two}))
    store.keep(KeepTokens({}, ("a",)))
    store.write(Persist(token=1, promised=4))
    until(lambda: reports == [Persisted(1)])
    store.close()
    assert again(place).tokens == {"b": two}
    with sqlite3.connect(place / FILE_NAME) as database:
        database.execute("update tokens set body = ?", (msgspec.msgpack.encode(one),))
    database.close()
    stored = again(place)
    assert (stored.promised, stored.tokens, stored.was_set_aside) == (4, {}, False)
