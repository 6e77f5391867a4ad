"""Power failures while the store writes. Any of the sectors that were not synced yet may have reached the disk.

The test copies the store's files after each write that was reported as done. A crash during the next write leaves each
sector that this write changes with either its old or its new bytes. The file may have its old length, its new length,
or one in between. The mark is never synced again, so it may be any earlier one, or torn.
"""

from __future__ import annotations

import random
from pathlib import Path

import pytest

from hashelld.core.effects import Persist
from hashelld.core.events import Event, Persisted
from hashelld.io.store import FILE_NAME, MARK_NAME, Store
from hashelld.model.ids import NodeId
from hashelld.wire.log import Entry
from tests.io.build import CLOCK, until
from tests.io.stored.steps import again, log


WRITES = 24
CRASHES = 6
"""The number of crashes tried for each write. They differ in the sectors that reach the disk."""
SECTOR_BYTES = 512
ENDINGS = ("", "-wal", "-mark")
Image = tuple[bytes, ...]


def image(directory: Path) -> Image:
    """A copy of the store's files."""
    paths = [directory / f"{FILE_NAME}{ending}" for ending in ENDINGS]
    return tuple(path.read_bytes() if path.exists() else b"" for path in paths)


def write_all(directory: Path, entries: tuple[Entry, ...]) -> list[Image]:
    """Write the entries, each with a promise and a vote. Returns the files before the first and after each."""
    store = Store(str(directory), CLOCK)
    store.load()
    images = [image(directory)]
    reports: list[Event] = []
    store.start(reports.append)
    for number, entry in enumerate(entries, 1):
        job = Persist(token=number, entries=(entry,), promised=number, voted=NodeId(f"n{number}"))
        store.write(job)
        until(lambda number=number: len(reports) == number)
        images.append(image(directory))
    assert reports == [Persisted(number) for number in range(1, len(entries) + 1)]
    store.close()
    return images


def torn(synced: bytes, written: bytes, chance: random.Random) -> bytes:
    """A file after a power failure during a write."""
    long = chance.choice((len(synced), len(written), chance.randint(len(synced), max(len(synced), len(written)))))
    found = bytearray(synced[:long].ljust(long, b"\0"))
    share = chance.choice((0.1, 0.5, 0.9, 1.0))
    for at in range(0, min(long, len(written)), SECTOR_BYTES):
        if chance.random() < share:
            end = min(at + SECTOR_BYTES, long)
            found[at:end] = written[at:end]
    return bytes(found)


@pytest.mark.gate
@pytest.mark.parametrize("seed", range(3))
def test_finished_writes_survive_and_no_write_is_half_done(tmp_path: Path, seed: int) -> None:
    chance = random.Random(seed)
    entries = log(WRITES)
    images = write_all(tmp_path / "live", entries)
    outcomes = set()
    for done in range(WRITES):
        synced, written = images[done], images[done + 1]
        if synced[0] != written[0]:
            continue  # A checkpoint of SQLite's write-ahead log, which does several syncs and waits for each.
        for crash in range(CRASHES):
            place = tmp_path / f"crash-{done}-{crash}"
            place.mkdir(mode=0o700)
            for ending, before, after in zip(ENDINGS[:2], synced, written, strict=False):
                path = place / f"{FILE_NAME}{ending}"
                path.write_bytes(before if not ending else torn(before, after, chance))
                path.chmod(0o600)
            older, newest = chance.choice(images[: done + 1])[2], synced[2]
            (place / MARK_NAME).write_bytes(chance.choice((older, newest, older[:12] + newest[12:])))
            stored = again(place)
            found = len(stored.entries)
            assert not stored.damaged_file
            assert found in (done, done + 1), f"{done} writes were reported done"
            assert stored.entries == entries[:found]
            vote = NodeId(f"n{found}") if found else None
            assert (stored.promised, stored.voted) == (found, vote), "the write is not atomic"
            outcomes.add(found - done)
    assert outcomes == {0, 1}
