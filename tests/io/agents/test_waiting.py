"""Real agents that wait because there is no room for them."""

from __future__ import annotations

import select
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import Journal
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from tests.labs.waiting import wait_until


TIMEOUT_MS = 1_000
"""Time is an argument: it passes only when a test says so."""


@pytest.fixture
def processes(tmp_path: Path) -> Iterator[Processes]:
    """Room for eight, of which five monitors have taken all that they may."""
    with closing(Journal(str(tmp_path), Clock())) as journal, closing(Processes(journal, room=8)) as made:
        for run in range(5):
            begin(made, run, Urgency.MONITOR, timeout_ms=10 * TIMEOUT_MS)
        yield made
        for run in range(20):
            made.kill(0, run)
        wait_until(lambda: not made.on_ready(0) and not len(made), 60, "all have ended")


def begin(processes: Processes, run: int, urgency: Urgency, timeout_ms: int = TIMEOUT_MS) -> None:
    assert (
        processes.spawn(0, RunAgent(run=run, argv=("/bin/sleep", "600"), timeout_ms=timeout_ms, urgency=urgency))
        is None
    )


def next_ended(processes: Processes, now: int = 0) -> list[AgentEnded]:
    return wait_until(lambda: processes.on_ready(now), 60, "an agent ends")


def test_room_is_kept_for_starts_then_stops_then_fencing(processes: Processes):
    running = []
    for at, urgency in enumerate((Urgency.MONITOR, Urgency.USUAL, Urgency.STOP, Urgency.FENCING)):
        begin(processes, 10 + 2 * at, urgency)
        begin(processes, 11 + 2 * at, urgency)
        running.append(len(processes))
    assert running == [5, 6, 7, 8]


def test_the_time_of_a_monitor_begins_when_it_starts(processes: Processes):
    begin(processes, 10, Urgency.MONITOR)
    processes.on_time(5 * TIMEOUT_MS)
    processes.kill(5 * TIMEOUT_MS, 0)
    assert [one.run for one in next_ended(processes, 5 * TIMEOUT_MS)] == [0]
    assert (len(processes), processes.deadline()) == (5, 6 * TIMEOUT_MS)


def test_a_start_that_waits_for_too_long_times_out_and_never_runs(processes: Processes):
    begin(processes, 10, Urgency.USUAL, timeout_ms=10 * TIMEOUT_MS)
    begin(processes, 11, Urgency.USUAL)
    assert processes.deadline() == TIMEOUT_MS
    processes.on_time(TIMEOUT_MS)
    (late,) = next_ended(processes)
    assert (late.run, late.rc, late.is_shortage) == (11, None, True)
    assert "too many agents" in late.error
    processes.kill(0, 10)
    next_ended(processes)
    assert len(processes) == 5


def test_an_agent_that_waits_can_be_killed(processes: Processes):
    begin(processes, 10, Urgency.MONITOR)
    processes.kill(0, 10)
    assert next_ended(processes) == [AgentEnded(run=10, rc=None)]


def test_agents_start_one_turn_after_another_when_starts_take_long_and_fencing_does_not_wait(tmp_path: Path):
    with closing(Journal(str(tmp_path), Clock())) as journal, closing(Processes(journal, share_ms=0)) as processes:
        try:
            for run, urgency in enumerate((Urgency.USUAL, Urgency.MONITOR, Urgency.STOP, Urgency.FENCING)):
                begin(processes, run, urgency)
            running = [len(processes)]
            while select.select([processes], [], [], 0)[0]:
                processes.on_time(0)
                processes.on_ready(0)
                running.append(len(processes))
            assert running[:4] == [2, 3, 4, 4]
        finally:
            for run in range(4):
                processes.kill(0, run)
            wait_until(lambda: not processes.on_ready(0) and not len(processes), 60, "all have ended")
