"""The DC is killed repeatedly while four clients commit. No acknowledged commit may ever be missing.

HASHELL_KILL_ROUNDS sets how often (default 10), HASHELL_KILL_SEED chooses other moments.
"""

from __future__ import annotations

import os
import random
import signal
import statistics
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from hashelld.wire.client import (
    GetStatus,
    StatusIs,
)
from tests.e2e.load.commit_log import (
    LIMIT_S,
    STEP_S,
    WRITERS,
    Reader,
    Record,
    acknowledged,
    check_order,
    marks_of,
)
from tests.e2e.load.writers import Attempt, Ledger, Outcome, Writer
from tests.labs.loopback import LoopbackCluster
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.release, pytest.mark.slow]

ROUNDS = int(os.environ.get("HASHELL_KILL_ROUNDS", "10"))
SEED = int(os.environ.get("HASHELL_KILL_SEED", "1"))
BEFORE_KILL_MAX = 40
"""The kill comes after at most this many acknowledgements, at a different point each time."""
AFTER_KILL = 8
ALONE_SHARE = 0.3
ALONE_S = 0.3
"""Less than deadtime, so that the DC keeps its role until the kill. What it acknowledged alone would be lost."""


@contextmanager
def running(folder: Path) -> Iterator[LoopbackCluster]:
    """Three daemons that follow one DC. They are killed if the test fails."""
    with LoopbackCluster(folder) as cluster:
        cluster.start()
        cluster["node1"].shell("configure", "property", "stonith-enabled=false").ok()
        yield cluster


def kill(cluster: LoopbackCluster, dc: str, *, is_alone: bool) -> None:
    """Kill the DC. If `is_alone`, first kill the others, so that nobody else has heard of its last commits."""
    others = [daemon for daemon in cluster.daemons.values() if is_alone and daemon.name != dc]
    for daemon in others:
        daemon.end(signal.SIGKILL)
    if is_alone:
        let_pass(ALONE_S)
    cluster[dc].end(signal.SIGKILL)
    for daemon in others:
        daemon.start()


def kill_amid_commits(cluster: LoopbackCluster, number: int, chance: random.Random) -> tuple[list[Attempt], float]:
    """One round. Returns the commits, and how long none was acknowledged (seconds).

    The killed daemon is restarted at once, or after the two others have continued without it.
    """
    ledger, names = Ledger(), list(cluster.daemons)
    writers = []
    for at, name in enumerate(WRITERS):
        own = names[(at + number) % len(names) :] + names[: (at + number) % len(names)]
        writers.append(Writer(name, [str(cluster[node].socket) for node in own], ledger, number))
    with Reader(cluster, names[number % len(names)]) as reader:
        try:
            for writer in writers:
                writer.start()
            ledger.await_acknowledged(chance.randint(len(WRITERS), BEFORE_KILL_MAX), LIMIT_S)
            dc = wait_until(lambda: reader.ask(GetStatus(), StatusIs).dc, LIMIT_S, "there is a DC")
            is_alone = chance.random() < ALONE_SHARE
            kill(cluster, dc, is_alone=is_alone)
            killed_s = time.monotonic()
            if not is_alone and chance.random() < 0.5:
                cluster[dc].start()
            ledger.await_acknowledged(AFTER_KILL, LIMIT_S, since_s=killed_s)
        finally:
            ledger.closed.set()
            for writer in writers:
                writer.join(LIMIT_S)
    if not cluster[dc].is_running():
        cluster[dc].start()
    attempts = ledger.attempts()
    return attempts, min(a.ended_s for a in acknowledged(attempts) if a.asked_s >= killed_s) - killed_s


def audit(cluster: LoopbackCluster, record: Record, attempts: list[Attempt]) -> None:
    """Check that all nodes have the same commits, including all acknowledged ones of this round."""
    own = {(a.writer, a.number) for a in attempts}
    wanted = {(a.writer, a.number) for a in acknowledged(attempts)}
    with ExitStack() as stack:
        readers = [stack.enter_context(Reader(cluster, name)) for name in cluster.daemons]

        def is_whole() -> bool:
            found = []
            for reader in readers:
                entries = reader.entries()
                record.see(reader.name, entries)
                found.append(own.intersection(mark for entry in entries for mark in marks_of(entry)))
            agree = found[0] == found[1] == found[2] >= wanted
            return agree and all(has_all(reader, record, attempts) for reader in readers)

        try:
            wait_until(is_whole, LIMIT_S, "all nodes have and report all acknowledged commits", STEP_S)
        finally:
            record.check()  # Fails with a message that says what is missing.


def has_all(reader: Reader, record: Record, attempts: list[Attempt]) -> bool:
    """Do a node's objects, and its answers about each commit, agree with the log?"""
    are_versions_right = all(reader.version(a.id) == record.version((a.writer, a.number)) for a in attempts)
    return are_versions_right and reader.counters() == record.counters()


def test_no_acknowledged_commit_is_lost_when_the_dc_is_killed(tmp_path):
    chance, record = random.Random(SEED), Record()
    pauses: list[float] = []
    last: list[Attempt] = []
    with running(tmp_path) as cluster:
        for number in range(1, ROUNDS + 1):
            last, pause_s = kill_amid_commits(cluster, number, chance)
            record.attempts |= {(a.writer, a.number): a for a in last}
            check_order(last)
            audit(cluster, record, last)
            pauses.append(pause_s)
        for daemon in cluster.daemons.values():
            daemon.end(signal.SIGKILL)
        cluster.start()
        audit(cluster, record, last)
    print_figures(record, pauses)


def print_figures(record: Record, pauses: list[float]) -> None:
    """Print the figures of a run."""
    counts = dict.fromkeys(Outcome, 0)
    for attempt in record.attempts.values():
        counts[attempt.outcome] += 1
    unknown = [mark for mark, a in record.attempts.items() if a.outcome is Outcome.UNKNOWN]
    made = sum(record.version(mark) is not None for mark in unknown)
    print(f"{len(pauses)} kills, seed {SEED}: " + ", ".join(f"{count} {o.value}" for o, count in counts.items()))
    pause = f"commits paused {statistics.median(pauses):.2f} s, at most {max(pauses):.2f} s"
    print(f"{made} of the unknown commits were made; {pause}")
