"""Runs plans for the core. One that would hold up the loop is begun again in a child process."""

from __future__ import annotations

import fcntl
import gc
import os
import pickle
import resource
import signal
import weakref
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, Generic, NoReturn, cast

from hashelld.core.planning import Finished, Given, Job, Result
from hashelld.io.plans.effort import PLAN_CPU_MS, Impatient, bounded
from hashelld.io.privileges import end_with_parent
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable


_SPARE_CPU_S: Final = 10
"""So long after its bound, the kernel kills a child that is in a call which Python cannot interrupt."""
_PIPE_BYTES: Final = 1 << 20
_F_SETPIPE_SZ: Final = 1031
_FIRST_FOR_OOM_KILLER: Final = "1000"


class BoundedPlanning:
    """The daemon's `Planning`."""

    def __init__(self, cpu_ms: Millis = PLAN_CPU_MS) -> None:
        self._cpu_ms = cpu_ms

    def run(self, work: Callable[[Given], Result], given: Given, cpu_ms: Millis) -> Result:
        """Do the work now. Raises `Unplannable`."""
        return bounded(partial(work, given), cpu_ms)

    def begin(self, work: Callable[[Given], Result], given: Given, patience_ms: Millis) -> Job[Result]:
        """Do the work here if it is quick, else in a child. Raises `Unplannable` if it fails at once."""
        with suppress(Impatient):
            return Finished(bounded(partial(work, given), self._cpu_ms, patience_ms=patience_ms))
        try:
            return _Child(partial(work, given), self._cpu_ms)
        except OSError as error:
            raise Unplannable(f"no process could be started for it ({error.strerror})") from error


BOUNDED: Final = BoundedPlanning()


class _Child(Generic[Result]):
    """A copy of the daemon that only does the work, and writes the result into a pipe."""

    def __init__(self, work: Callable[[], Result], cpu_ms: Millis) -> None:
        parent = os.getpid()
        self._read = bytearray()
        self._pipe, written = os.pipe()
        weakref.finalize(self, os.close, self._pipe)
        try:
            os.set_blocking(self._pipe, False)
            with suppress(OSError):
                fcntl.fcntl(written, _F_SETPIPE_SZ, _PIPE_BYTES)
            self._pid = os.fork()
            if not self._pid:
                _work_and_exit(work, cpu_ms, written, parent)
        finally:
            os.close(written)
        self._end = weakref.finalize(self, _kill, self._pid)

    def result(self) -> Result | None:
        """None while the child runs. Raises `Unplannable`."""
        pid, status = os.waitpid(self._pid, os.WNOHANG)
        with suppress(BlockingIOError):
            while part := os.read(self._pipe, _PIPE_BYTES):
                self._read += part
        if not pid:
            return None
        self._end.detach()
        if code := os.waitstatus_to_exitcode(status):
            how = f"was killed by signal {-code}" if code < 0 else "could not hand over its result"
            raise Unplannable(f"its process {how}")
        found = pickle.loads(self._read)  # noqa: S301 - from our own child
        if isinstance(found, Unplannable):
            raise found
        return cast("Result", found)

    def cancel(self) -> None:
        """Kill the child."""
        self._end()


def _kill(pid: int) -> None:
    os.kill(pid, signal.SIGKILL)
    os.waitpid(pid, 0)


def _work_and_exit(work: Callable[[], object], cpu_ms: Millis, file: int, parent: int) -> NoReturn:
    """The child. It keeps no socket, lock or watchdog of the daemon open, and never returns into the daemon's code."""
    code = 1
    try:
        gc.freeze()  # No object of the daemon may be finalised here.
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGUSR1):
            signal.signal(number, signal.SIG_IGN)  # They are meant for the daemon, whose end kills this process.
        for handle in {int(found.name) for found in Path("/proc/self/fd").iterdir()} - {file}:
            with suppress(OSError):
                os.close(handle)
        end_with_parent()
        with suppress(OSError, ValueError):
            Path("/proc/self/oom_score_adj").write_text(_FIRST_FOR_OOM_KILLER)
            resource.setrlimit(resource.RLIMIT_CPU, (cpu_ms // 1000 + _SPARE_CPU_S,) * 2)
        if os.getppid() == parent:
            _write(_outcome(work, cpu_ms), file)
            code = 0
    finally:
        os._exit(code)


def _outcome(work: Callable[[], object], cpu_ms: Millis) -> object:
    try:
        return bounded(work, cpu_ms)
    except Unplannable as failure:
        return Unplannable(str(failure))


def _write(outcome: object, file: int) -> None:
    with os.fdopen(file, "wb") as opened:
        pickle.dump(outcome, opened)
