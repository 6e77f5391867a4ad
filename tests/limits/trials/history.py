"""What is forgotten or cut: the cluster's log, incidents, and the daemon's log."""

from __future__ import annotations

import sqlite3
from contextlib import closing
from pathlib import Path

import msgspec

from hashelld.cib.edit import Put
from hashelld.core.earlier import extended
from hashelld.core.effects import Note, Persist
from hashelld.core.fencing.history import History
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.incidents import Incidents
from hashelld.io.clock import Clock
from hashelld.io.logs.logs import Log
from hashelld.io.store import Store
from hashelld.model.ids import NO_INCARNATION, NO_VERSION, Version
from hashelld.model.incident import Incident
from hashelld.model.resource import Agent, Template
from hashelld.wire.client import AskCommit, Committed, GetCib, GetHistory, HistoryEntry
from hashelld.wire.log import Barrier, Commit, Entry
from tests.core.alone import N1, ROOT, Alone
from tests.limits.trial import trial


FORGOTTEN = "forgotten"
CUT = "cut"


def unless(is_kept: bool, said: str = FORGOTTEN) -> str:
    return "" if is_kept else said


def put(text: str) -> Put:
    return Put(Template(id="t", agent=Agent("ocf", "test", "Dummy"), description=text))


def newest(node: Alone) -> tuple[HistoryEntry, ...]:
    return node.ask(ROOT, GetHistory(10_000)).entries


@trial("hashelld.core.log.KEPT_ENTRIES", place=FORGOTTEN, is_refusal=False)
def entries(amount: int, _folder: Path) -> str:
    """Just after the log was shortened."""
    node = Alone()
    while node.node.state.log.base is None:
        node.commit_edits(ROOT, put(str(node.newest)))
    return unless(len(newest(node)) >= amount)


@trial("hashelld.core.earlier.BYTES_MAX", place=FORGOTTEN, is_refusal=False)
def earlier(amount: int, _folder: Path) -> str:
    def entry(length: int) -> Entry:
        change = Commit(id="c", author=ROOT, edits=(put("x" * length),), base=NO_VERSION)
        return Entry(version=NO_VERSION, change=change, previous="", document="", at_ms=0)

    surplus = len(msgspec.msgpack.encode(entry(amount))) - amount
    return unless(extended(None, [entry(amount - surplus)], room=1) is not None)


@trial("hashelld.core.clients.history.HISTORY_BYTES_MAX", place=FORGOTTEN, is_refusal=False)
def history_bytes(amount: int, _folder: Path) -> str:
    node = Alone()

    def size() -> int:
        return sum(len(msgspec.msgpack.encode(one)) for one in newest(node))

    for _ in range(amount // 1_000_000):
        before = size()
        node.commit_edits(ROOT, put(f"{node.newest:05}".ljust(1_000_000)))
    around = size() - before - 1_000_000
    first = newest(node)[0]
    node.commit_edits(ROOT, put("x" * (amount - size() - around)))
    return unless(newest(node)[0] == first)


@trial("hashelld.core.log.COMMIT_IDS_MAX", place="no acknowledged commit", is_refusal=False)
def commit_ids(amount: int, _folder: Path) -> str:
    node = Alone()
    for at in range(amount):
        node.commit_edits(ROOT, put(str(at)))
    answer = node.ask(ROOT, AskCommit("root-1"))
    return "" if isinstance(answer, Committed) else answer.text


@trial("hashelld.core.clients.earlier_nodes.COMMANDS_MAX", place=FORGOTTEN, is_refusal=False)
def placements(amount: int, _folder: Path) -> str:
    node = Alone()
    before = node.ask(ROOT, GetCib()).version.serial
    for at in range(amount):
        node.commit_edits(ROOT, put(str(at)))
    return unless(bool(node.ask(ROOT, GetCib(before, with_nodes=True)).nodes))


@trial("hashelld.wire.log.COMMAND_LENGTH_MAX", place=CUT, is_refusal=False)
def command(amount: int, _folder: Path) -> str:
    node = Alone()
    node.commit_edits(ROOT, put(""), command="x" * amount)
    return unless(len(newest(node)[-1].author.command) == amount, CUT)


@trial("hashelld.core.incidents.OF_A_KIND_MAX", place=FORGOTTEN, is_refusal=False)
def incidents(amount: int, _folder: Path) -> str:
    return unless("0" in Incidents(Incident(id=str(at), kind="failure", at_ms=at) for at in range(amount)))


@trial("hashelld.core.incidents.AGE_MAX_MS", place=FORGOTTEN, is_refusal=False)
def incident_age(amount: int, _folder: Path) -> str:
    return unless("0" in Incidents(Incident(id=str(at), kind="failure", at_ms=amount if at else 0) for at in range(11)))


@trial("hashelld.core.fencing.history.HISTORY_MAX", place=FORGOTTEN, is_refusal=False)
def fencings(amount: int, _folder: Path) -> str:
    history = History(N1)
    for at in range(amount):
        history.add(at, FencingDone(target="n2", incarnation=NO_INCARNATION, operation="off", ok=True), at)
    return unless(len(history.told(0)) == amount)


def logged(folder: Path, *texts: str) -> tuple[str, ...]:
    with (folder / "log").open("w") as file:
        log = Log(lambda: 0, handle=file.fileno())
        for text in texts:
            log.note(Note("io.exit", {"reason": text}))
    return log.recent(len(texts))


@trial("hashelld.config.limits.LINES_KEPT", place=FORGOTTEN, is_refusal=False)
def log_lines(amount: int, folder: Path) -> str:
    return unless(len(logged(folder, *["x"] * amount)) == amount)


@trial("hashelld.config.limits.LINE_BYTES_MAX", place=CUT, is_refusal=False)
def log_line(amount: int, folder: Path) -> str:
    around = len(logged(folder, "x")[0]) - 1
    return unless(len(logged(folder, "x" * (amount - around))[0]) == amount, CUT)


@trial("hashelld.config.limits.ASIDE_ROWS_MAX", place=FORGOTTEN, is_refusal=False)
def aside(amount: int, folder: Path) -> str:
    versions = (Version(NO_VERSION.epoch, serial + 1) for serial in range(amount))
    tail = tuple(Entry(version=one, change=Barrier(), previous="", document="", at_ms=0) for one in versions)
    with closing(Store(str(folder / "state"), Clock())) as store:
        store.load()
        store.start(lambda _event: None)
        store.write(Persist(token=1, entries=tail))
        store.write(Persist(token=2, truncate_after=NO_VERSION))
    with closing(sqlite3.connect(folder / "state" / "hashelld.sqlite")) as database:
        return unless(database.execute("select count(*) from aside").fetchone() == (amount,))
