"""Bounds the processor time and the memory of pure work, such as a plan. The shell uses this, too.

The work is interrupted by an exception, wherever it is. So it must not hold locks or change anything that outlives it.
"""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Final, NamedTuple, TypeVar

from hashelld.model.duration import format_duration
from hashelld.model.ids import Millis
from hashelld.model.unplannable import Unplannable


PLAN_CPU_MS: Final = 60_000
"""The processor time of one plan: about forty times what 1000 resources on 32 nodes need."""
PLAN_BYTES: Final = 1 << 30
"""How much the memory of a process may grow during one plan."""
_FRAMES: Final = 3_000
"""The policy engine follows chains of colocations by recursion. Many more frames could overflow the stack."""
_STATM_BYTES: Final = 200
_LOOK_EVERY_S: Final = 0.01
"""How often work is checked against its bounds. It only sets a pace."""
_TICK_S: Final = 0.001
"""The same while it holds up the loop. The kernel rounds it up to its own tick."""

Result = TypeVar("Result")


class Impatient(Exception):
    """The work goes on in another process. Nothing is wrong with it."""


class Starved(Impatient):
    """The work was given up, because the process gets too little processor time."""


class Patience(NamedTuple):
    """After so much processor time, `fork` is called in the middle of the work. Only in the main thread."""

    cpu_ms: Millis
    fork: Callable[[], bool]
    """Returns whether the work goes on in this process."""
    clock_ms: Millis | None = None
    """If the work has waited so long for a processor before that, it is given up with `Starved`."""


class _Interrupt(BaseException):
    """Ends the work. It is no `Exception`, so that the work does not catch it."""


class _Bounds:
    """What one piece of work may use. It is made in the thread that does the work."""

    def __init__(self, cpu_ms: Millis, patience: Patience | None, memory_bytes: int) -> None:
        self._cpu_ms, self._memory_bytes = cpu_ms, memory_bytes
        self._patience = patience
        self._is_looking = False
        self.failure: Exception | None = None
        self._begin()

    def _begin(self) -> None:
        self._clock = time.pthread_getcpuclockid(threading.get_ident())
        self._began_s, self._cpu_began_s = time.monotonic(), time.clock_gettime(self._clock)
        self._cpu_end_s = self._cpu_began_s + self._cpu_ms / 1000
        self._first_bytes: int | None = None

    def on_tick(self) -> None:
        """Handle the timer's signal, unless it has interrupted this call.

        On a slow machine, each call would be interrupted by the next, and neither they nor the work would end.
        """
        if self._is_looking:
            return
        self._is_looking = True
        try:
            if self._patience is not None:
                self._lose_patience(self._patience)
            if self._patience is None:
                self.check()
        finally:
            self._is_looking = False

    def _lose_patience(self, patience: Patience) -> None:
        """Fork, if it is time for that. A child has its own clock, and inherits no timer."""
        used_s = time.clock_gettime(self._clock) - self._cpu_began_s
        if patience.clock_ms is not None and time.monotonic() - self._began_s - used_s >= patience.clock_ms / 1000:
            self.failure, self._patience = Starved(), None
            return
        if used_s < patience.cpu_ms / 1000:
            return
        self._patience = None
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        if patience.fork():
            self._begin()
        else:
            self.failure = Impatient()
        signal.setitimer(signal.ITIMER_VIRTUAL, _LOOK_EVERY_S, _LOOK_EVERY_S)

    def check(self) -> None:
        """End the work if it has to end."""
        if self.is_exceeded():
            raise _Interrupt

    def is_exceeded(self) -> bool:
        """Does the work have to end? `failure` then says why."""
        if isinstance(self.failure, Impatient):
            return True
        used = _resident_bytes()
        self._first_bytes = self._first_bytes or used
        if time.clock_gettime(self._clock) > self._cpu_end_s:
            self.failure = Unplannable(f"it did not end within {format_duration(self._cpu_ms)} of processor time")
        elif used - self._first_bytes > self._memory_bytes:
            self.failure = Unplannable(f"it needs more than {self._memory_bytes >> 20} MiB of memory")
        return self.failure is not None


class _Thread(threading.local):
    bounds: _Bounds | None = None


class _Depth:
    """The limit on recursion, which all threads share."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._users = self._usual = 0

    @contextmanager
    def raised(self) -> Iterator[None]:
        """Allow `_FRAMES` meanwhile."""
        with self._lock:
            self._usual = self._usual if self._users else sys.getrecursionlimit()
            self._users += 1
            sys.setrecursionlimit(max(self._usual, _FRAMES))
        try:
            yield
        finally:
            with self._lock:
                self._users -= 1
                if not self._users:
                    sys.setrecursionlimit(self._usual)


_THREAD: Final = _Thread()
_DEPTH: Final = _Depth()


def bounded(
    work: Callable[[], Result],
    cpu_ms: Millis = PLAN_CPU_MS,
    *,
    patience: Patience | None = None,
    memory_bytes: int = PLAN_BYTES,
    passed: tuple[type[Exception], ...] = (),
    watch: Callable[[Callable[[], None]], AbstractContextManager[None]] | None = None,
) -> Result:
    """The result of the work. Raises `Unplannable` if it exceeds a bound, or raises anything but what is `passed` on.

    Raises `Impatient` if the work goes on elsewhere. Inside other bounded work, only the outer bounds apply.
    `watch` interrupts the work by means of its own, and then calls the check that it is given.
    """
    bounds = _Bounds(cpu_ms, patience, memory_bytes)
    try:
        if _THREAD.bounds is not None:
            return work()
        is_main = watch is None and threading.current_thread() is threading.main_thread()
        try:
            _THREAD.bounds = bounds
            with _DEPTH.raised(), _timer(patience) if is_main else watch(bounds.check) if watch else _watcher(bounds):
                return work()
        finally:
            _THREAD.bounds = None
    except _Interrupt:
        if bounds.failure is None:
            raise
        _THREAD.bounds = None
        failure = bounds.failure
    except Exception as bug:
        if isinstance(bug, (Unplannable, *passed)):
            raise
        raise Unplannable(_described(bug)) from bug
    raise failure  # Outside of the handler, so that it does not keep the memory of the work alive.


def _described(bug: Exception) -> str:
    """What was raised, and where. Its text is left out: it may quote a password."""
    if isinstance(bug, MemoryError):
        return "there is not enough memory for it"
    trace = bug.__traceback__
    assert trace is not None
    while trace.tb_next is not None:
        trace = trace.tb_next
    return (
        f"internal error ({type(bug).__name__} in {trace.tb_frame.f_globals.get('__name__')}, line {trace.tb_lineno})"
    )


def _resident_bytes() -> int:
    try:
        with open("/proc/self/statm", "rb") as file:  # noqa: PTH123 - pathlib is slow to load
            return int(file.read(_STATM_BYTES).split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except OSError:
        return 0


@contextmanager
def _timer(patience: Patience | None) -> Iterator[None]:
    """Look at the bounds of the main thread by a signal. The handler stays: without it, a late signal would kill."""
    signal.signal(signal.SIGVTALRM, _on_signal)
    try:
        every_s = _LOOK_EVERY_S if patience is None else _TICK_S
        signal.setitimer(signal.ITIMER_VIRTUAL, every_s, every_s)
        yield
    finally:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)


def _on_signal(*_: object) -> None:
    bounds = _THREAD.bounds
    if bounds is None:
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)  # The work was interrupted just when it was to stop the timer.
        return
    bounds.on_tick()


@contextmanager
def _watcher(bounds: _Bounds) -> Iterator[None]:
    """Look at the bounds of this thread from another one: only the main thread handles signals."""
    import ctypes

    interrupt, worker = ctypes.pythonapi.PyThreadState_SetAsyncExc, ctypes.c_ulong(threading.get_ident())
    ended, lock = threading.Event(), threading.Lock()

    def watch() -> None:
        while not ended.wait(5 * _LOOK_EVERY_S):
            with lock:
                if not ended.is_set() and bounds.is_exceeded():
                    interrupt(worker, ctypes.py_object(_Interrupt))
                    return

    threading.Thread(target=watch, name="bounds", daemon=True).start()
    try:
        yield
    finally:
        with lock:
            ended.set()
