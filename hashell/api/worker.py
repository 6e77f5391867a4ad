"""Keep the shell's work off the main thread of a user's program.

On the main thread, the shell sets signal handlers and timers for its limits. Elsewhere it keeps them in other ways.
"""

from __future__ import annotations

import ctypes
import threading
from collections.abc import Callable
from typing import Generic, TypeVar


T = TypeVar("T")


def off_main_thread(work: Callable[[], T]) -> T:
    """The result of the work. Ctrl-C interrupts it as in the shell, and is raised when the work has cleaned up."""
    if threading.current_thread() is not threading.main_thread():
        return work()
    job = _Job(work)
    try:
        job.thread.start()
        job.ended.wait()
    except BaseException:
        if job.interrupt():
            job.ended.wait()
        raise
    if job.failure is not None:
        raise job.failure
    return job.results[0]


class _Job(Generic[T]):
    def __init__(self, work: Callable[[], T]) -> None:
        self.thread = threading.Thread(target=self._run, args=(work,), name="hashell", daemon=True)
        self.ended = threading.Event()
        self.results: list[T] = []
        self.failure: BaseException | None = None
        self._lock = threading.Lock()
        self._is_wanted, self._is_working = True, False

    def interrupt(self) -> bool:
        """Raise `KeyboardInterrupt` in the work, or keep it from beginning. Is it at work?"""
        with self._lock:
            self._is_wanted = False
            if self._is_working:
                worker = ctypes.c_ulong(self.thread.ident or 0)
                ctypes.pythonapi.PyThreadState_SetAsyncExc(worker, ctypes.py_object(KeyboardInterrupt))
            return self._is_working

    def _run(self, work: Callable[[], T]) -> None:
        try:
            try:
                with self._lock:
                    self._is_working = self._is_wanted
                if self._is_working:
                    self.results.append(work())
            finally:
                with self._lock:
                    self._is_working = False
        except BaseException as failure:  # noqa: BLE001 - the main thread raises it
            self.failure = failure
        self.ended.set()
