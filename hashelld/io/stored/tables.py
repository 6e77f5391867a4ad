"""What the store's tables hold: how it is written, and how it is checked when it is read.

SQLite has no checksums in its main file. So each record has a sum, and the seal has one of all facts and of the end of
the log: a record that is missing, or one from an earlier time, is found like a damaged one.
"""

from __future__ import annotations

import sqlite3
from collections.abc import Iterable
from contextlib import closing, suppress
from typing import Final, TypeVar

import msgspec

from hashelld.cib.digest import digest
from hashelld.config.limits import ASIDE_ROWS_MAX
from hashelld.core.effects import KeepTokens, Persist, Record, Remembered, Stored
from hashelld.io.stored.files import Damaged
from hashelld.io.stored.mark import Position
from hashelld.model.checksum import checksum
from hashelld.model.ids import NO_INCARNATION, Incarnation, NodeId, Version
from hashelld.model.incident import Incident
from hashelld.wire.access_tokens import AccessToken
from hashelld.wire.log import Checkpoint, Entry


_COLUMNS: Final = {
    "facts": "(name text primary key, body blob not null, sum blob not null) without rowid",
    "entries": "(serial integer primary key, body blob not null, sum blob not null)",
    "incidents": "(id text primary key, body blob not null) without rowid",
    "tokens": "(hash text primary key, body blob not null, sum blob not null) without rowid",
    "aside": "(at integer primary key, reason text not null, wall_ms integer not null, body blob not null)",
}
_SEAL: Final = "seal"
_SET_ASIDE: Final = "set_aside"
_NEWER: Final = "this_store_needs_a_newer_hashelld"
"""Stores of earlier releases may have an empty table whose check calls this function, so it has to be defined."""

_Value = TypeVar("_Value")


class _Seal(msgspec.Struct, frozen=True, array_like=True):
    """It holds only for the incarnation that wrote it: a daemon of an older release leaves it as it is."""

    counter: int
    writes: int
    sum: bytes


class Tables:
    """The content of one open database. The caller begins and ends the transactions."""

    def __init__(self, database: sqlite3.Connection) -> None:
        self.database = database
        database.create_function(_NEWER, 1, bool, deterministic=True)
        self.position = Position()
        self._sums: dict[str, bytes] = {}
        """Of all facts but the seal."""

    # -- reading

    def load(self) -> Stored:
        """Everything, with the incarnation that wrote last. Raises `Damaged`, or an error of SQLite."""
        verdict = self.database.execute("pragma quick_check(1)").fetchone()[0]
        if verdict != b"ok":
            raise Damaged(verdict.decode(errors="replace").splitlines()[-1])
        self._check_columns()
        facts = self._facts()
        checkpoint = _fact(facts, "checkpoint", Checkpoint)
        entries = self._entries(checkpoint)
        incarnation = _fact(facts, "incarnation", Incarnation) or NO_INCARNATION
        self._check_seal(_fact(facts, _SEAL, _Seal), incarnation.counter)
        voted, aside = _fact(facts, "voted", str), _fact(facts, _SET_ASIDE, str)
        may_vote, is_empty = _fact(facts, "may_vote", bool) is not False, checkpoint is None and not entries
        return Stored(
            incarnation=incarnation,
            promised=_fact(facts, "promised", int) or 0,
            voted=NodeId(voted) if voted else None,
            checkpoint=checkpoint,
            entries=entries,
            acknowledged=_fact(facts, "acknowledged", Version),
            remembered=_fact(facts, "remembered", dict[NodeId, Remembered]) or {},
            may_vote=may_vote,
            was_set_aside=is_empty and aside is not None,
            damaged_file=(aside or "") if is_empty or not may_vote else "",
            incidents=self._incidents(),
            tokens=self._tokens(),
        )

    def _check_columns(self) -> None:
        """A damaged definition may still be valid SQL, and fail only when the table is written to."""
        with closing(sqlite3.connect(":memory:")) as model:
            model.text_factory = bytes
            Tables(model).create()
            for (name,) in self.database.execute("select name from sqlite_master where type = 'table'").fetchall():
                question = ("select * from pragma_table_info(?)", (name.decode(errors="replace"),))
                expected = model.execute(*question).fetchall()
                if expected and self.database.execute(*question).fetchall() != expected:
                    raise Damaged(f"the table {name.decode()} has other columns")

    def _rows(self, table: str) -> Iterable[tuple[object, ...]]:
        """The rows in the order of their keys. A new store lacks all tables, and one of an older release some."""
        is_there = self.database.execute("select 1 from pragma_table_info(?)", (table,)).fetchone()
        return self.database.execute(f"select * from {table}") if is_there else ()  # noqa: S608 - our own names

    def _facts(self) -> dict[str, bytes]:
        """All are checked, also unknown ones: a fact whose name is damaged would just seem to be missing."""
        facts = {}
        for key, body, kept in self._rows("facts"):
            name = _text(key)
            facts[name] = _checked(name, body, kept)
        self._sums = {name: _sum(name, body) for name, body in facts.items() if name != _SEAL}
        return facts

    def _entries(self, checkpoint: Checkpoint | None) -> tuple[Entry, ...]:
        entries: list[Entry] = []
        version = None if checkpoint is None else checkpoint.version
        previous = "" if checkpoint is None else checkpoint.entry
        for serial, body, kept in self._rows("entries"):
            name = f"entry {serial}"
            entry = _decoded(name, _checked(name, body, kept), Entry)
            if entry.version.serial != serial or (version is not None and serial != version.serial + 1):
                raise Damaged(f"{name} is {entry.version}, after {version}")
            if entry.previous != previous:
                raise Damaged(f"entry {entry.version} does not follow the one before it")
            version, previous = entry.version, digest(entry)
            entries.append(entry)
        return tuple(entries)

    def _check_seal(self, seal: _Seal | None, counter: int) -> None:
        if seal is None or seal.counter < counter:
            self.position = Position(counter, 0)
        elif (seal.counter, seal.sum) == (counter, self._sum_of_all()):
            self.position = Position(counter, seal.writes)
        else:
            raise Damaged("records are missing, or are of an earlier time")

    def _sum_of_all(self) -> bytes:
        """Each entry has the digest of the one before it, so the last one stands for the whole log."""
        last = self.database.execute("select sum from entries order by serial desc limit 1").fetchone()
        return _sum(_SEAL, b"".join((*sorted(self._sums.values()), *(last or ()))))

    def _incidents(self) -> tuple[Incident, ...]:
        """All that are readable: damage here must not cost the node its log."""
        found = []
        for _, body in self._rows("incidents"):
            with suppress(Damaged):
                found.append(_decoded("incident", body if isinstance(body, bytes) else b"", Incident))
        return tuple(found)

    def _tokens(self) -> dict[str, AccessToken]:
        """All that are undamaged: a lost one costs a sign-in."""
        found = {}
        for key, body, kept in self._rows("tokens"):
            with suppress(Damaged):
                name = _text(key)
                found[name] = _decoded(name, _checked(name, body, kept), AccessToken)
        return found

    # -- writing

    def create(self) -> None:
        """Create the tables that are missing."""
        for table, columns in _COLUMNS.items():
            self.database.execute(f"create table if not exists {table} {columns}")

    def begin_incarnation(self, stored: Stored) -> None:
        """Write the incarnation, and count its writes from here.

        The access tokens are written anew: a damaged key among them could hide another one from its revocation.
        """
        self._put_fact("incarnation", stored.incarnation)
        self.position = Position(stored.incarnation.counter, 0)
        self.database.execute("delete from tokens")
        self.keep(KeepTokens(stored.tokens))

    def take_over(self, stored: Stored) -> None:
        """Fill a new store with what is left of a damaged one."""
        self._put_fact(_SET_ASIDE, stored.damaged_file)
        self._put_incidents(Record(stored.incidents))
        self._put_log(Persist(token=0, checkpoint=stored.checkpoint, entries=stored.entries))
        self._put_facts(
            Persist(
                token=0,
                promised=stored.promised,
                voted=stored.voted,
                acknowledged=stored.acknowledged,
                remember=stored.remembered,
                may_vote=stored.may_vote,
            )
        )

    def seal(self) -> None:
        """Count this write, and note what the store holds after it. The last step of a transaction."""
        self.position = Position(self.position.counter, self.position.writes + 1)
        self._put_row(_SEAL, msgspec.msgpack.encode(_Seal(*self.position, self._sum_of_all())))

    def put(self, job: Persist, wall_ms: int) -> None:
        """Write what the core asks for."""
        if job.replaces_log:
            self._take_aside("lineage", 0, wall_ms)
        if job.truncate_after is not None:
            self._take_aside("tail", job.truncate_after.serial + 1, wall_ms)
        self._put_log(job)
        self._put_facts(job)
        if job.may_vote and self._sums.pop(_SET_ASIDE, None):
            self.database.execute("delete from facts where name = ?", (_SET_ASIDE,))

    def keep(self, job: Record | KeepTokens) -> None:
        """Write incidents or access tokens."""
        if isinstance(job, Record):
            self._put_incidents(job)
            return
        bodies = {name: msgspec.msgpack.encode(one) for name, one in job.made.items()}
        rows = [(name, body, _sum(name, body)) for name, body in bodies.items()]
        self.database.executemany("insert or replace into tokens values (?, ?, ?)", rows)
        self.database.executemany("delete from tokens where hash = ?", [(name,) for name in job.ended])

    def _put_log(self, job: Persist) -> None:
        for entry in job.entries:
            name, body = f"entry {entry.version.serial}", msgspec.msgpack.encode(entry)
            self.database.execute(
                "insert into entries values (?, ?, ?)", (entry.version.serial, body, _sum(name, body))
            )
        if job.checkpoint is not None:
            self._put_fact("checkpoint", job.checkpoint)
            self.database.execute("delete from entries where serial <= ?", (job.checkpoint.version.serial,))

    def _put_facts(self, job: Persist) -> None:
        if job.promised is not None or job.voted is not None:
            # The vote belongs to the promised number, so the absence of a vote is written, too.
            self._put_fact("voted", job.voted or "")
        facts = {
            "promised": job.promised,
            "acknowledged": job.acknowledged,
            "remembered": job.remember,
            "may_vote": job.may_vote,
        }
        for name, value in facts.items():
            if value is not None:
                self._put_fact(name, value)

    def _put_fact(self, name: str, value: object) -> None:
        body = msgspec.msgpack.encode(value)
        if self._sums.get(name) != _sum(name, body):
            self._sums[name] = self._put_row(name, body)

    def _put_row(self, name: str, body: bytes) -> bytes:
        kept = _sum(name, body)
        self.database.execute("insert or replace into facts values (?, ?, ?)", (name, body, kept))
        return kept

    def _put_incidents(self, job: Record) -> None:
        rows = [(one.id, msgspec.msgpack.encode(one)) for one in job.incidents]
        self.database.executemany("insert or replace into incidents values (?, ?)", rows)
        self.database.executemany("delete from incidents where id = ?", [(name,) for name in job.dropped])

    def _take_aside(self, reason: str, serial: int, wall_ms: int) -> None:
        """Remove entries from the log, but keep a copy for people to examine."""
        if reason == "lineage":
            self.database.execute(
                "insert into aside (reason, wall_ms, body) select ?, ?, body from facts where name = 'checkpoint'",
                (f"{reason}: checkpoint", wall_ms),
            )
        self.database.execute(
            "insert into aside (reason, wall_ms, body) "
            "select ?, ?, body from entries where serial >= ? order by serial",
            (reason, wall_ms, serial),
        )
        self.database.execute("delete from entries where serial >= ?", (serial,))
        self.database.execute("delete from aside where at <= (select max(at) from aside) - ?", (ASIDE_ROWS_MAX,))


def _text(key: object) -> str:
    return key.decode(errors="replace") if isinstance(key, bytes) else ""


def _fact(facts: dict[str, bytes], name: str, kind: type[_Value]) -> _Value | None:
    return _decoded(name, facts[name], kind) if name in facts else None


def _checked(name: str, body: object, kept: object) -> bytes:
    if not isinstance(body, bytes) or kept != _sum(name, body):
        raise Damaged(f"{name[:64]}: wrong checksum")
    return body


def _decoded(name: str, body: bytes, kind: type[_Value]) -> _Value:
    try:
        return msgspec.msgpack.decode(body, type=kind)
    except (msgspec.MsgspecError, ValueError) as failure:
        raise Damaged(f"{name}: {failure}") from failure


def _sum(name: str, body: bytes) -> bytes:
    return checksum(body, 16, name.encode()[:64])
