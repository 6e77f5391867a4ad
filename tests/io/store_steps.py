"""Log entries to write to a store, and what a store holds when it is opened again."""

from __future__ import annotations

from pathlib import Path

from hashelld.cib.digest import digest
from hashelld.cib.document import Cib
from hashelld.core.effects import Stored
from hashelld.io.clock import Clock
from hashelld.io.store import Store
from hashelld.model.ids import Epoch, NodeId, Version
from hashelld.wire.log import Barrier, Electorate, Entry, Founding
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


def again(directory: Path, clock: Clock = CLOCK) -> Stored:
    store = Store(str(directory), clock)
    stored = store.load()
    store.close()
    return stored
