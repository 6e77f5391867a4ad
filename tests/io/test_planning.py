"""Work that fails, does not end or uses up memory is ended: in this thread, in another one, and in a child."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from itertools import count
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from hashelld.core.events import Event, WorkEnded
from hashelld.io.plans.child import BoundedPlanning
from hashelld.io.plans.effort import Patience, bounded
from hashelld.model.unplannable import Unplannable
from hashelld.policy.plan import make_plan
from tests.build import cluster
from tests.labs.loopback import environment
from tests.labs.waiting import let_pass, wait_until


pytestmark = pytest.mark.filterwarnings("ignore:.*use of fork:DeprecationWarning")


def spin(*_: object) -> None:
    while True:
        try:
            int("x")
        except Exception:  # noqa: BLE001 - not even this keeps the work alive
            continue


def recurse() -> None:
    sorted([1, 2], key=lambda _: recurse() or 0)  # Through C, which takes much of the stack.


def hoard() -> object:
    return [str(number) * 100 for number in count()]


def in_thread(work: Callable[[], object]) -> object:
    with ThreadPoolExecutor(1) as threads:
        return threads.submit(work).result()


def in_child(work: Callable[[], object], cpu_ms: int = 60_000) -> Any:
    return BoundedPlanning(cpu_ms).begin(after_fork(work), os.getpid())


def after_fork(work: Callable[[], object]) -> Callable[[int], object]:
    def slow(parent: int) -> object:
        while os.getpid() == parent:
            sum(range(1_000))
        return work()

    return slow


def result_of(job: Any) -> object:
    wait_until(lambda: job.has_ended, 300, "the end of the work")
    return job.result()


@pytest.mark.parametrize("call", [lambda work: work(), in_thread], ids=["main", "thread"])
@pytest.mark.parametrize(
    ("work", "cpu_ms", "reason"),
    [
        (spin, 50, "did not end within 50ms"),
        (lambda: bounded(spin), 50, "did not end within 50ms"),
        (recurse, 60_000, r"RecursionError in tests.io.test_planning, line \d+"),
        (hoard, 60_000, "more than 20 MiB"),
        (lambda: bytes(1 << 60), 60_000, "not enough memory"),
        (lambda: int("password"), 60_000, r"^internal error \(ValueError in [\w.]+, line \d+\)$"),
    ],
)
def test_work_is_ended_and_the_next_is_done(call: Callable, work: Callable, cpu_ms: int, reason: str) -> None:
    def both() -> int:
        with pytest.raises(Unplannable, match=reason):
            bounded(work, cpu_ms, memory_bytes=20 << 20)
        return bounded(lambda: sum(range(5)))

    assert call(both) == 10


def test_time_without_the_processor_does_not_count() -> None:
    assert in_thread(lambda: bounded(lambda: let_pass(0.3) or "done", 100)) == "done"


def test_a_plan_from_a_child_equals_one_made_here() -> None:
    lines = "".join(f"  primitive r{number} ocf:heartbeat:Dummy\n" for number in range(20))
    view = cluster(f"cluster nodes=n1,n2\n{lines}")
    job = in_child(lambda: (make_plan(view), bytes(3 << 20)))
    assert result_of(job) == (make_plan(view), bytes(3 << 20))


@pytest.mark.gate
@pytest.mark.parametrize(
    ("work", "reason"),
    [(spin, "did not end"), (recurse, "RecursionError"), (lambda: signal.raise_signal(signal.SIGKILL), "signal 9")],
)
def test_the_failure_of_a_child_is_told(work: Callable, reason: str) -> None:
    job = in_child(work, 500)
    with pytest.raises(Unplannable, match=reason):
        result_of(job)


def test_a_child_keeps_no_file_of_the_daemon_open(tmp_path: Path) -> None:
    with (tmp_path / "lock").open("w") as held:
        job = in_child(lambda: [Path(f"/proc/self/fd/{held.fileno()}").exists()])
        assert result_of(job) == [False]


def test_a_cancelled_child_is_gone(tmp_path: Path) -> None:
    told = tmp_path / "pid"
    job = in_child(lambda: spin(told.write_text(str(os.getpid()))))
    pid = wait_until(lambda: told.exists() and told.read_text(), 300, "the child runs")
    job.cancel()
    wait_until(lambda: not Path(f"/proc/{pid}").exists(), 300, "the child is gone")


def test_a_child_continues_the_work_and_its_end_is_an_event() -> None:
    begun: list[int] = []
    events: list[Event] = []
    planning = BoundedPlanning()
    planning.report_to(events.append)
    job = planning.begin(lambda pid: begun.append(os.getpid()) or after_fork(lambda: begun)(pid), os.getpid())
    wait_until(lambda: events, 300, "the event")
    assert (events, job.has_ended, job.result()) == ([WorkEnded()], True, [os.getpid()])


def test_quick_work_is_done_in_the_loop() -> None:
    """The timer counts all threads of the process in ticks, so it may come early once in a while."""
    assert os.getpid() in [result_of(BoundedPlanning().begin(lambda _: os.getpid(), None)) for _ in range(5)]


@pytest.mark.parametrize("step", range(12))
def test_the_next_tick_may_come_at_any_step_of_handling_the_first(step: int):
    """On a slow machine, the timer fires again while its handler runs. The work is forked once, and goes on."""
    forks: list[bool] = []
    steps = count()

    def tick_again(frame: FrameType, *_: object) -> Any:
        if frame.f_globals is bounded.__globals__ and next(steps) == step:
            signal.raise_signal(signal.SIGVTALRM)
        return tick_again

    def work() -> str:
        before = sys.gettrace()
        sys.settrace(tick_again)
        try:
            signal.raise_signal(signal.SIGVTALRM)
        finally:
            sys.settrace(before)
        return "done"

    assert bounded(work, patience=Patience(0, lambda: forks.append(True) or True)) == "done"
    assert forks == [True]
    assert next(steps) > step


SLOW_LOOKS = """
import os, sys, time
from hashelld.io.plans.effort import bounded

begun, ended = [], []

def slow_down(event, details):
    if event == "open" and details[0] == "/proc/self/statm":
        if len(begun) > len(ended):
            os._exit(3)
        begun.append(time.thread_time())
        while time.thread_time() < begun[-1] + 0.05:
            sum(range(10_000))
        ended.append(time.thread_time())

def work():
    while len(ended) < 3:
        sum(range(1_000))

sys.addaudithook(slow_down)
bounded(work)
"""


def test_work_goes_on_if_a_look_at_its_bounds_takes_longer_than_a_tick() -> None:
    """As on a slow machine. An audit hook cannot be removed, so this needs a process of its own."""
    assert subprocess.run([sys.executable, "-c", SLOW_LOOKS], env=environment(), check=False).returncode == 0
