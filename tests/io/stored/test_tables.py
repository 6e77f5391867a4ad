"""Each check of the store's tables alone, and what a write changes in them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from hashlib import blake2b
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hashelld.core.effects import Persist, Stored
from hashelld.io.stored.files import Damaged, connect
from hashelld.io.stored.tables import Tables
from hashelld.model.ids import Incarnation
from hashelld.wire.log import Entry
from tests.io.stored.steps import A, checkpoint, log, version


ONE, TWO, THREE = log(3)


@pytest.fixture
def tables(tmp_path: Path) -> Iterator[Tables]:
    """Those of incarnation 5. They have no seal yet, like those of the first release."""
    with closing(connect(tmp_path / "store", is_writing=True)) as database:
        database.execute("pragma synchronous=off")
        new = Tables(database)
        new.create()
        begin(new, 5)
        yield new


def begin(tables: Tables, counter: int) -> None:
    tables.begin_incarnation(Stored(incarnation=Incarnation(counter, "x")))


def put(tables: Tables, **fields: Any) -> None:
    tables.put(Persist(token=0, **fields), 0)


@pytest.mark.parametrize(
    ("script", "damage"),
    [
        ("update facts set body = x'03' where name = 'promised'", "promised: wrong checksum"),
        ("update facts set body = 3 where name = 'promised'", "promised: wrong checksum"),
        ("update facts set name = 'other' where name = 'voted'", "other: wrong checksum"),
        ("alter table facts rename to old; create view facts as select 7, body, sum from old", "wrong checksum"),
        ("update entries set sum = x'00' where serial = 2", "entry 2: wrong checksum"),
        ("delete from facts where name = 'voted'", "records are missing"),
        ("delete from facts where name = 'incarnation'", "records are missing"),
        ("delete from entries where serial = 2", "records are missing"),
        ("alter table aside rename column reason to season", "aside has other columns"),
        (
            "pragma writable_schema=on; delete from sqlite_master where name = 'aside'; pragma writable_schema=reset",
            "never used",
        ),
    ],
)
def test_a_changed_or_missing_record_is_damage(tables: Tables, script: str, damage: str) -> None:
    put(tables, promised=4, voted=A, entries=(ONE, TWO))
    tables.seal()
    tables.database.executescript(script)
    with pytest.raises(Damaged, match=damage):
        tables.load()


def test_an_entry_under_another_serial_is_damage_even_with_the_right_checksum(tables: Tables) -> None:
    put(tables, entries=(ONE,))
    (body,) = tables.database.execute("select body from entries").fetchone()
    checksum = blake2b(body, digest_size=16, key=b"entry 7").digest()
    tables.database.execute("update entries set serial = 7, sum = ?", (checksum,))
    with pytest.raises(Damaged, match="entry 7 is"):
        tables.load()


@pytest.mark.parametrize(
    "entry",
    [
        pytest.param(replace(TWO, version=version(3)), id="a serial is left out"),
        pytest.param(replace(TWO, previous="other"), id="the digest is that of another entry"),
    ],
)
@pytest.mark.parametrize("start", [{"entries": (ONE,)}, {"checkpoint": checkpoint(ONE)}], ids=["entry", "checkpoint"])
def test_an_entry_must_follow_what_is_before_it(tables: Tables, start: dict[str, Any], entry: Entry) -> None:
    put(tables, **start)
    put(tables, entries=(entry,))
    with pytest.raises(Damaged, match="entry"):
        tables.load()


def test_a_seal_holds_only_for_the_incarnation_that_wrote_it(tables: Tables) -> None:
    assert (tables.load().promised, tables.position) == (0, (5, 0))
    tables.seal()
    assert (tables.load().promised, tables.position) == (0, (5, 1))
    begin(tables, 6)
    put(tables, promised=4)
    assert (tables.load().promised, tables.position) == (4, (6, 0))


def test_an_incident_of_a_wrong_type_and_an_unknown_table_are_no_damage(tables: Tables) -> None:
    tables.database.executescript("insert into incidents values ('a', 7); create table later (body)")
    assert tables.load() == Stored(incarnation=Incarnation(5, "x"))


def test_a_vote_can_follow_its_promise(tables: Tables) -> None:
    put(tables, promised=4)
    put(tables, voted=A)
    assert (tables.load().promised, tables.load().voted) == (4, A)


@pytest.mark.parametrize(
    ("may_vote", "writes", "damaged_file"),
    [
        pytest.param(False, [{"entries": (ONE,)}], "aside", id="a log alone does not end it"),
        pytest.param(
            False, [{"entries": (ONE,), "may_vote": True}, {"may_vote": False}], "", id="a vote ends it for good"
        ),
        pytest.param(True, [], "aside", id="an empty store that has kept its vote knows of it"),
        pytest.param(True, [{"entries": (ONE,)}], "", id="a log ends it if the store has kept its vote"),
    ],
)
def test_damage_is_known_until_the_node_has_a_log_and_a_vote(
    tables: Tables, may_vote: bool, writes: list[dict[str, Any]], damaged_file: str
) -> None:
    tables.take_over(replace(tables.load(), may_vote=may_vote, damaged_file="aside"))
    for fields in writes:
        put(tables, **fields)
    tables.seal()
    assert tables.load().damaged_file == damaged_file


def test_dropping_the_tail_sets_nothing_else_aside(tables: Tables) -> None:
    put(tables, checkpoint=checkpoint(ONE), entries=(TWO, THREE))
    put(tables, truncate_after=TWO.version)
    assert tables.load().entries == (TWO,)
    assert tables.database.execute("select reason from aside").fetchall() == [(b"tail",)]
