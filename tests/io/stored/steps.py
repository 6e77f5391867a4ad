"""Log entries to write to a store, and what a store holds when it is opened again."""

from __future__ import annotations

import resource
import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.core.effects import KeepTokens, Persist, Record, Stored
from hashelld.core.events import Event
from hashelld.io.clock import Clock
from hashelld.io.store import FILE_NAME, Store
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.model.incident import FAILURE, Incident
from hashelld.wire.log import Barrier, Checkpoint, Electorate, Entry, Founding
from tests.io.build import CLOCK


A = NodeId("a")
ELECTORATE = Electorate(votes={A: 1})


def version(serial: int, number: int = 1) -> Version:
    return Version(Epoch(number, A), serial)


def log(count: int, number: int = 1, previous: Entry | None = None) -> tuple[Entry, ...]:
    entries = []
    for _ in range(count):
        serial = 1 if previous is None else previous.version.serial + 1
        change = Founding("c", ELECTORATE, Cib()) if previous is None else Barrier()
        before = "" if previous is None else digest(previous)
        previous = Entry(version=version(serial, number), change=change, previous=before, document="d", at_ms=serial)
        entries.append(previous)
    return tuple(entries)


def checkpoint(at: Entry) -> Checkpoint:
    return Checkpoint(
        version=at.version,
        entry=digest(at),
        cluster="c",
        cib=Cib(),
        electorate=ELECTORATE,
        previous_electorate=ELECTORATE,
        electorate_version=version(1),
    )


def incident(name: str, ended_ms: int = 0) -> Incident:
    return Incident(id=name, kind=FAILURE, at_ms=1, ended_ms=ended_ms, reason="no route to host")


def again(directory: Path, clock: Clock = CLOCK) -> Stored:
    store = Store(str(directory), clock)
    stored = store.load()
    store.close()
    return stored


def run(store: Store, *jobs: Persist | Record | KeepTokens) -> list[Event]:
    """Start the store, give it these jobs, and close it. Returns what it has reported."""
    reports: list[Event] = []
    store.start(reports.append)
    for job in jobs:
        if isinstance(job, Persist):
            store.write(job)
        else:
            store.keep(job)
    store.close(60_000)
    return reports


def opened(directory: Path) -> Store:
    return Store(str(directory), CLOCK)


def sql(directory: Path, statement: str) -> list[tuple[object, ...]]:
    """Run a statement on a closed store."""
    with closing(sqlite3.connect(directory / FILE_NAME, isolation_level=None)) as database:
        return database.execute(statement).fetchall()


@contextmanager
def full_disk(room_bytes: int = 0) -> Iterator[None]:
    """No file can be written beyond this length."""
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (room_bytes, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
