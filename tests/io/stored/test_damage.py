"""Damage at random places of the store's files: the next start finds everything, or knows that something is lost."""

from __future__ import annotations

import random
import shutil
import sqlite3
from collections import Counter
from contextlib import closing
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashelld.core.effects import KeepTokens, Persist, Stored
from hashelld.core.events import Event, Persisted, StoreFailed
from hashelld.io.store import FILE_NAME, MARK_NAME, Store
from hashelld.model.ids import NO_INCARNATION, NodeId
from hashelld.wire.access_tokens import AccessToken
from tests.io.build import CLOCK, until
from tests.io.stored.damage import KINDS, damage
from tests.io.stored.steps import again, log, version


ENTRIES = log(12)
TOKEN = AccessToken(id="one", user="anna", made_ms=1, ends_ms=2)
WAL_NAME = f"{FILE_NAME}-wal"
LIVES = {"young": (12,), "stopped": (12, 0), "old": (6, 6)}
"""How many entries each daemon writes. The last one is killed, so its writes are only in the WAL."""


def write(store: Store, reports: list[Event], job: Persist) -> None:
    store.write(job)
    until(lambda: reports and reports[-1] == Persisted(job.token))


def lived(folder: Path, counts: tuple[int, ...]) -> Path:
    """The files of a store. Its last writes are a vote without an entry, and a revocation."""
    live, left, done = folder / "live", folder / "left", 0
    for count in filter(None, counts):
        store, reports = Store(str(live), CLOCK), list[Event]()
        store.start(reports.append)
        store.keep(KeepTokens({"revoked": TOKEN, "valid": TOKEN}))
        for serial in range(done + 1, done + count + 1):
            write(store, reports, Persist(token=serial, entries=(ENTRIES[serial - 1],), acknowledged=version(serial)))
        done += count
        write(store, reports, Persist(token=100, promised=done, voted=NodeId(f"n{done}")))
        store.keep(KeepTokens({}, ("revoked",)))
        write(store, reports, Persist(token=101))
        shutil.rmtree(left, ignore_errors=True)
        shutil.copytree(live, left)
        store.close()
    return left if counts[-1] else live


def content(stored: Stored) -> Stored:
    return replace(stored, incarnation=NO_INCARNATION, previous_counter=0, tokens={})


def judge(whole: Stored, place: Path) -> str:
    """Open a damaged store twice, and check what it says."""
    before = {file.name: file.read_bytes() for file in place.iterdir()}
    stored = again(place)
    assert "revoked" not in stored.tokens
    assert stored.incarnation.counter > whole.previous_counter
    assert content(again(place)) == content(stored), "the next start comes to the same verdict"
    if not stored.damaged_file:
        assert content(stored) == content(whole)
        return "whole"
    assert not stored.may_vote
    assert stored.entries == ENTRIES[: len(stored.entries)]
    assert stored.was_set_aside == (not stored.entries)
    for ending in ("", "-wal"):
        if before.get(FILE_NAME + ending):
            assert Path(stored.damaged_file + ending).read_bytes() == before[FILE_NAME + ending]
    return "older" if stored.entries else "empty"


def search(folder: Path, life: str, seeds: range) -> Counter[str]:
    sound = lived(folder, LIVES[life])
    whole = again(Path(shutil.copytree(sound, folder / "whole")))
    assert (whole.entries, whole.promised, set(whole.tokens)) == (ENTRIES, 12, {"valid"})
    names = sorted(file.name for file in sound.iterdir())
    verdicts = Counter[str]()
    for seed in seeds:
        chance = random.Random(seed)
        place = Path(shutil.copytree(sound, folder / f"seed-{seed}"))
        name = chance.choices(names, [1 if name == MARK_NAME else 5 for name in names])[0]
        damage(place / name, chance.choices(KINDS, (12, 2, 2, 1))[0], chance)
        if seed % 10 == 0:  # The daemon has no such file, but a visit with sqlite3 may leave one.
            (place / f"{FILE_NAME}-shm").write_bytes(chance.randbytes(32_768))
        verdicts[judge(whole, place)] += 1
        shutil.rmtree(place)
    return verdicts


@pytest.mark.gate
@pytest.mark.parametrize("life", LIVES)
def test_a_store_has_everything_or_knows_of_its_loss(tmp_path: Path, life: str) -> None:
    assert len(search(tmp_path, life, range(60))) > 1


@pytest.mark.release
@pytest.mark.parametrize("life", LIVES)
def test_the_same_in_many_more_places(tmp_path: Path, life: str) -> None:
    assert len(search(tmp_path, life, range(60, 400))) > 1


def test_the_loss_of_only_the_last_write_is_noticed(tmp_path: Path) -> None:
    place = lived(tmp_path, LIVES["young"])
    wal = place / WAL_NAME
    wal.write_bytes(wal.read_bytes()[:-1])
    stored = again(place)
    assert (stored.entries, stored.may_vote, stored.tokens) == (ENTRIES, False, {})


@pytest.mark.parametrize(
    "statement",
    [
        "delete from entries where serial = 12",
        "delete from facts where name = 'voted'",
        "delete from facts where name = 'incarnation'",
        "delete from facts where name = 'seal'",
        "update facts set name = 'qromised' where name = 'promised'",
        "alter table aside rename column reason to season",
    ],
)
def test_a_missing_record_is_noticed(tmp_path: Path, statement: str) -> None:
    place = lived(tmp_path, LIVES["stopped"])
    with closing(sqlite3.connect(place / FILE_NAME, isolation_level=None)) as database:
        database.execute(statement)
    assert not again(place).may_vote


def test_a_table_is_not_lost_when_a_letter_of_its_name_changes_its_case(tmp_path: Path) -> None:
    place = lived(tmp_path, LIVES["stopped"])
    file = place / FILE_NAME
    assert b"tableentries" in file.read_bytes()
    file.write_bytes(file.read_bytes().replace(b"tableentries", b"tableEntries"))
    assert again(place).entries == ENTRIES


@pytest.mark.parametrize("moved", [("",), ("", "-wal")])
def test_a_crash_while_the_files_are_set_aside_forgets_nothing(tmp_path: Path, moved: tuple[str, ...]) -> None:
    place = lived(tmp_path, LIVES["old"])
    for ending in moved:
        (place / f"{FILE_NAME}{ending}").rename(place / f"{FILE_NAME}.corrupt-1{ending}")
    assert again(place).was_set_aside


def test_a_store_is_new_when_all_its_files_are_moved_away(tmp_path: Path) -> None:
    place = lived(tmp_path, LIVES["old"])
    for file in place.glob(f"{FILE_NAME}*"):
        file.rename(place / f"old-{file.name}")
    assert content(again(place)) == Stored(incarnation=NO_INCARNATION)


def test_the_damage_is_forgotten_when_the_node_votes_again(tmp_path: Path) -> None:
    place = lived(tmp_path, LIVES["old"])
    (place / WAL_NAME).unlink()
    store, reports = Store(str(place), CLOCK), list[Event]()
    assert store.load().entries == ENTRIES[:6]
    store.start(reports.append)
    write(store, reports, Persist(token=1, entries=ENTRIES[6:], may_vote=True))
    store.close()
    stored = again(place)
    assert (stored.entries, stored.may_vote, stored.damaged_file) == (ENTRIES, True, "")


@pytest.mark.parametrize("name", [FILE_NAME, WAL_NAME])
def test_a_write_to_a_file_that_was_replaced_is_not_reported_as_done(tmp_path: Path, name: str) -> None:
    store, reports = Store(str(tmp_path), CLOCK), list[Event]()
    store.start(reports.append)
    write(store, reports, Persist(token=1, promised=1))
    (tmp_path / name).unlink()
    (tmp_path / name).touch()
    store.write(Persist(token=2, promised=2))
    until(lambda: len(reports) == 2)
    store.close()
    assert isinstance(reports[1], StoreFailed)
