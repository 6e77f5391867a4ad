"""When processor time is short, plans, agents and readers leave enough of it to heartbeats and orders."""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from hashell.status.monitoring.priority import NICENESS
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import ClientAsked, ClientGone
from hashelld.io.agents.pacing import Pacing
from hashelld.io.agents.waiting import Waiting
from hashelld.io.clients.readers import ACTING_MS, Readers
from hashelld.io.plans.child import BoundedPlanning
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import Cleanup, GetStatus
from tests.core.node_rig import ADMIN
from tests.labs.loopback import environment, run_to_end
from tests.labs.waiting import let_pass, wait_until


def starved_job(work: Callable[[], object], cpu_ms: int = 60_000) -> Any:
    """In the loop, the work gets no processor for a while."""

    def slow(loop: int) -> object:
        if threading.get_ident() == loop:
            let_pass(0.2)
            endless()
        return work()

    return BoundedPlanning(cpu_ms, deadtime_ms=600).begin(slow, threading.get_ident())


def endless() -> None:
    while True:
        threading.main_thread()


@pytest.mark.gate
def test_a_starved_daemon_plans_without_a_fork() -> None:
    job = starved_job(os.getpid, 1_000)
    wait_until(lambda: job.has_ended, 60, "the work has ended")
    assert (job.is_starved, job.result()) == (True, os.getpid())


@pytest.mark.gate
def test_work_in_slices_has_bounds_and_can_be_cancelled() -> None:
    begun, ended = threading.Event(), threading.Event()

    def work() -> None:
        try:
            begun.set()
            endless()
        finally:
            ended.set()

    cancelled, job = starved_job(work), starved_job(endless, 1)
    assert begun.wait(60)
    cancelled.cancel()
    wait_until(lambda: job.has_ended and ended.is_set(), 60, "both have ended")
    with pytest.raises(Unplannable, match="did not end"):
        job.result()


def agent(run: int, urgency: Urgency = Urgency.USUAL) -> RunAgent:
    return RunAgent(run=run, argv=("/bin/true",), environment={}, timeout_ms=700, urgency=urgency)


def test_late_beats_lengthen_the_pause_between_agents_for_a_while() -> None:
    pacing, pauses = Pacing(600), []
    for now in range(0, 7_000, 1_000):
        pacing.on_beat(now, now - 200)
        pauses.append(pacing.pause_ms)
    pacing.on_beat(16_000, 16_000)
    assert (pauses, pacing.pause_ms) == ([0, 50, 100, 200, 400, 500, 500], 0)


def test_single_pauses_of_a_quota_slow_down_no_agent() -> None:
    pacing = Pacing(600)
    for now in range(0, 7_000, 100):
        pacing.on_beat(now, now - 100)
    assert pacing.pause_ms == 0
    pacing.on_beat(7_100, 6_900)
    assert pacing.pause_ms == 500


def test_pauses_hold_no_stop_and_no_fencing_and_use_up_no_timeout() -> None:
    waiting = Waiting(100)
    waiting.pause_ms = 500
    agents = [agent(1), agent(2), agent(3), agent(4, Urgency.STOP), agent(5, Urgency.FENCING)]
    assert [waiting.holds(0, one, 0) for one in agents] == [False, True, True, False, False]
    assert [waiting.next(now, 0) for now in (499, 500, 999, 1_000)] == [None, agent(2), None, agent(3)]


@pytest.mark.parametrize("urgency", Urgency)
def test_only_fencing_loses_the_time_that_it_has_waited(urgency: Urgency) -> None:
    waiting, effect = Waiting(8), agent(1, urgency)
    assert waiting.holds(0, effect, running=8)
    started = waiting.next(effect.timeout_ms - 5, running=0)
    assert started.timeout_ms == (5 if urgency is Urgency.FENCING else effect.timeout_ms)


def test_readers_wait_while_the_cluster_acts_but_changes_do_not() -> None:
    handled: list[object] = []
    rest_ms = 0
    readers = Readers(lambda: 30 * len(handled) + rest_ms)
    asked = [ClientAsked(bytes([client]), 1, ADMIN, GetStatus()) for client in range(4)]
    others = [ClientAsked(b"admin", 1, ADMIN, Cleanup()), ClientGone(asked[2].client)]
    readers.on_effects([agent(1)])
    handled.extend(readers.others([*asked, *others]))
    assert handled == [*asked[:2], *others]
    rest_ms = ACTING_MS
    assert ([*readers.due()], readers.deadline()) == ([asked[3]], None)


@pytest.mark.gate
@pytest.mark.parametrize(
    ("words", "started_with", "is_lowered"),
    [
        ("check", 0, True),
        ("--json --yes check", 0, True),
        ("check", 12, False),
        ("status", 0, False),
        ("-f -", 0, False),
    ],
)
def test_only_a_single_check_lowers_its_priority(
    tmp_path: Path, words: str, started_with: int, is_lowered: bool
) -> None:
    """A script goes on with other commands after a check."""
    code = f"import os, hashell.main as m; before = os.nice({started_with}); m.main(); print(before, os.nice(0))"
    line = [sys.executable, "-c", code, "--socket", str(tmp_path / "none"), *words.split()]
    before, after = map(int, run_to_end(line, text="check\n", env=environment()).out.split()[-2:])
    assert after == (max(before, NICENESS) if is_lowered else before)
