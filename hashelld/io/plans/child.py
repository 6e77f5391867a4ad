"""Runs plans and checks for the core. Work that would hold up the loop goes on in a child process.

The work begins in the loop. If it is not done after `PATIENCE_MS`, the daemon forks in the middle of it: the child
continues where it is, and the daemon gives it up. So quick work costs no process, and slow work is not begun twice.
A daemon that is short of processor time does not fork; see `slices`.

A long check of a commit forks even then. For a node's own plans, the loop waits only if two in a row were outdated, or
if the node has to decide at once: whether to reset itself, to end in maintenance, or how long to wait before it fences
its peer.
"""

from __future__ import annotations

import gc
import os
import pickle
import resource
import signal
import threading
import time
from _thread import start_new_thread
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, Generic, NoReturn, cast

from hashelld.core.events import Event, WorkEnded
from hashelld.core.planning import Finished, Given, Job, Result
from hashelld.io.plans.effort import PLAN_CPU_MS, Impatient, Patience, Starved, bounded
from hashelld.io.plans.slices import SLICE, Sliced
from hashelld.io.privileges import end_with_parent, follow_loop
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable


PATIENCE_MS: Final = 20
"""The processor time for which work may hold up the loop. A child costs about as much."""
_PATIENCES_IN_DEADTIME: Final = 12
_CLOCK_SHARE: Final = 7
_CLOCK_MIN_MS: Final = 150
"""Processor time is short if `PATIENCE_MS` take that part of `deadtime` by the clock, and at least this long.

One pause of a quota lasts up to 100 ms. That is no shortage: other programs may have used the quota up."""
_STARVED_S: Final = 30
"""For so long after a slice was half as late, work is not begun in the loop. It only sets a pace."""
_SPARE_CPU_S: Final = 10
"""So long after its bound, the kernel kills a child that is in a call which Python cannot interrupt."""
_GARBAGE_EVERY: Final = 200_000
"""Most objects of a plan live until its end, so a child looks for garbage only after this many new ones."""
_FIRST_FOR_OOM_KILLER: Final = "1000"


def patience_for(deadtime_ms: Millis) -> Millis:
    """Less than `PATIENCE_MS` if the timers are fast."""
    return max(1, min(PATIENCE_MS, deadtime_ms // _PATIENCES_IN_DEADTIME))


class BoundedPlanning:
    """The daemon's `Planning`."""

    def __init__(
        self, cpu_ms: Millis = PLAN_CPU_MS, patience_ms: Millis = PATIENCE_MS, deadtime_ms: Millis | None = None
    ) -> None:
        self._clock_ms = deadtime_ms and max(_CLOCK_MIN_MS, deadtime_ms // _CLOCK_SHARE)
        self._cpu_ms, self._patience_ms = cpu_ms, patience_ms
        self._starved_until_s = 0.0
        self._report: Callable[[Event], None] | None = None
        self._lock = threading.Lock()

    def report_to(self, report: Callable[[Event], None] | None) -> None:
        """From now on, tell this function when a child has ended its work. It is called in another thread."""
        with self._lock:
            self._report = report

    def run(self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis) -> Result:
        """Do the work now. Raises `Unplannable`."""
        return bounded(partial(work, given), cpu_ms)

    def begin(
        self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis | None = None, *, reads_node: bool = False
    ) -> Job[Result]:
        """Do the work here if it is quick, else in a child or a thread."""
        cpu_ms = cpu_ms or self._cpu_ms
        in_slices = partial(Sliced, partial(work, given), cpu_ms, self._on_ended, self._on_late)
        if not reads_node and time.monotonic() < self._starved_until_s:
            return in_slices()
        child: _Child[Result] = _Child(cpu_ms, self._on_ended)
        patience = Patience(self._patience_ms, child.fork, None if reads_node else self._clock_ms)
        outcome: Result | Unplannable | None = None
        try:
            with SLICE:
                outcome = bounded(partial(work, given), cpu_ms, patience=patience)
        except Starved:
            return in_slices()
        except Impatient:
            return child
        except Unplannable as failure:
            outcome = Unplannable(str(failure))
        finally:
            if child.is_this_process:
                child.answer_and_exit(outcome)
        child.cancel()  # There is one if the work ended here in spite of the interruption.
        return Finished(outcome)

    def _on_late(self, late_s: float) -> None:
        if self._clock_ms and late_s * 1000 >= self._clock_ms / 2:
            self._starved_until_s = time.monotonic() + _STARVED_S

    def _on_ended(self) -> None:
        with self._lock:
            if self._report is not None:
                self._report(WorkEnded())


class _Child(Generic[Result]):
    """A copy of the daemon that only does the work, and writes the outcome into a pipe.

    A thread of the daemon reads the pipe and reaps the child, so that the loop waits for neither.
    """

    is_starved = False

    def __init__(self, cpu_ms: Millis, on_ended: Callable[[], None]) -> None:
        self._cpu_ms, self._on_ended = cpu_ms, on_ended
        self.is_this_process = False
        self.has_ended = False
        self._outcome: object = None
        self._written = -1
        self._pid: int | None = None
        """None unless the child exists. Once it is reaped, its number may be that of another process."""
        self._lock = threading.Lock()

    def result(self) -> Result:
        """What the work has returned. Raises `Unplannable`."""
        assert self.has_ended
        return Finished(cast("Result", self._outcome)).result()

    def cancel(self) -> None:
        """Kill the child."""
        with self._lock:
            if self._pid is not None:
                os.kill(self._pid, signal.SIGKILL)

    def fork(self) -> bool:
        """Make the child. Returns True there, and False in the daemon."""
        parent = os.getpid()
        try:
            read, self._written = os.pipe()
        except OSError as error:
            return self._not_started(error)
        try:
            self._pid = os.fork()
            if not self._pid:
                self.is_this_process = True
                _leave_daemon(parent, self._written, self._cpu_ms)
                return True
            start_new_thread(self._await, (read, self._pid))  # `Thread.start` would wait until it gets a processor.
        except (OSError, RuntimeError) as error:
            os.close(read)
            if self._pid:
                self.cancel()
                self._reap(self._pid)
            return self._not_started(error)
        finally:
            if not self.is_this_process:
                os.close(self._written)
        return False

    def _not_started(self, error: Exception) -> bool:
        self._end(Unplannable(f"no process could be started for it ({getattr(error, 'strerror', error)})"))
        return False

    def answer_and_exit(self, outcome: object) -> NoReturn:
        """The end of the child. It never returns into the daemon's code."""
        code = 1
        try:
            if outcome is not None:
                with os.fdopen(self._written, "wb") as opened:
                    pickle.dump(outcome, opened)
                code = 0
        finally:
            os._exit(code)

    def _await(self, read: int, pid: int) -> None:
        """The thread. A pickle is read in frames, and the loop can run between any two of them."""
        follow_loop()
        try:
            with os.fdopen(read, "rb") as opened:
                outcome = pickle.load(opened)  # noqa: S301 - from our own child
        except (EOFError, pickle.UnpicklingError, OSError, MemoryError):
            code = self._reap(pid)
            how = f"was killed by signal {-code}" if code < 0 else "could not hand over its result"
            self._end(Unplannable(f"its process {how}"))
        else:
            self._end(outcome)
            self._reap(pid)

    def _end(self, outcome: object) -> None:
        self._outcome, self.has_ended = outcome, True
        self._on_ended()

    def _reap(self, pid: int) -> int:
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
        with self._lock:
            self._pid = None
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def _leave_daemon(parent: int, kept: int, cpu_ms: Millis) -> None:
    """The child keeps no socket, lock or watchdog of the daemon open, and ends with it."""
    is_ready = False
    try:
        gc.freeze()  # No object of the daemon may be finalised here.
        gc.set_threshold(_GARBAGE_EVERY)
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGUSR1):
            signal.signal(number, signal.SIG_IGN)  # They are meant for the daemon, whose end kills this process.
        for handle in {int(found.name) for found in Path("/proc/self/fd").iterdir()} - {kept}:
            with suppress(OSError):
                os.close(handle)
        end_with_parent()
        with suppress(OSError, ValueError):
            Path("/proc/self/oom_score_adj").write_text(_FIRST_FOR_OOM_KILLER)
            resource.setrlimit(resource.RLIMIT_CPU, (cpu_ms // 1000 + _SPARE_CPU_S,) * 2)
        is_ready = os.getppid() == parent
    finally:
        if not is_ready:
            os._exit(1)
