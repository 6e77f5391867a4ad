"""How a command is interrupted. SIGHUP and SIGTERM act as Ctrl-C does, and then end the program.

A command only has to clean up after `KeyboardInterrupt`. Code that catches it and goes on calls `raise_if_ending`.
"""

from __future__ import annotations

import os
import select
import signal
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Final, Generic, TypeVar


_ENDING: Final = (signal.SIGHUP, signal.SIGTERM)
INTERRUPTING: Final = (*_ENDING, signal.SIGINT)

T = TypeVar("T")

_received: Final[list[int]] = []
"""The signals that have told this program to end."""


@contextmanager
def ending_by_signals() -> Iterator[None]:
    """Around a whole program. After its cleanup, the process dies of the signal, as its parent expects."""
    try:
        with handled(_ENDING, _interrupt):
            yield
    finally:
        if _received:
            signal.signal(_received[0], signal.SIG_DFL)
            signal.raise_signal(_received[0])


def raise_if_ending() -> None:
    """Raise `KeyboardInterrupt` if a signal has told the program to end."""
    if _received:
        raise KeyboardInterrupt


def has_hung_up() -> bool:
    """Has the terminal gone? Then nobody is there to continue an interrupted command."""
    return signal.SIGHUP in _received


@contextmanager
def keeping_exit_code() -> Iterator[None]:
    """SIGHUP and SIGTERM end only this command, which has the same exit code as after Ctrl-C."""
    try:
        yield
        raise_if_ending()  # Python drops an exception that is raised while it releases an object.
    finally:
        _received.clear()


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Put off all interruptions until the block has ended. The block needs a time limit of its own.

    Use it for the commit that ends a temporary change, and for the one that makes it: the cleanup would not find a
    change that is still on its way.
    """
    thread = threading.current_thread()
    if isinstance(thread, Interruptible):
        with thread.lock:
            yield
        return
    put_off: list[int] = []
    try:
        with handled(INTERRUPTING, put_off.append):
            yield
    finally:
        for number in INTERRUPTING:
            if number in put_off:
                signal.raise_signal(number)


@contextmanager
def handled(numbers: Iterable[int], handler: Callable[[int], object] | None) -> Iterator[None]:
    """Handle signals in another way during the block. None ignores them, also in the programs that it starts.

    An ignored signal stays ignored, as nohup needs. Outside the main thread, nothing changes.
    """
    action = signal.SIG_IGN if handler is None else lambda number, _frame: handler(number)
    is_main = threading.current_thread() is threading.main_thread()
    with ExitStack() as restoring:
        for number in numbers:
            before = signal.getsignal(number)
            if is_main and before is not signal.SIG_IGN:
                restoring.callback(signal.signal, number, before)
                signal.signal(number, action)
        yield


class Interruptible(threading.Thread, Generic[T]):
    """A thread for a command. Signals reach only the main thread, which passes them on with `interrupt`."""

    def __init__(self, work: Callable[[], T], name: str) -> None:
        super().__init__(name=name, daemon=True)
        self.ended = threading.Event()
        self._results: list[T] = []
        self._failure: BaseException | None = None
        self.lock = threading.RLock()
        """The thread is not interrupted while it holds this."""
        self._work = work
        self._is_wanted, self._is_working = True, False

    def result(self) -> T:
        """Start the work, and wait for its result. Ctrl-C interrupts it, and is raised when it has cleaned up."""
        try:
            self.start()
            self.ended.wait()
        except BaseException:
            self.interrupt()
            raise
        if not self._results:
            raise self._failure or KeyboardInterrupt
        return self._results[0]

    def interrupt(self) -> None:
        """Raise `KeyboardInterrupt` in the work and wait until it has cleaned up, or keep it from beginning."""
        import ctypes

        with self.lock:
            self._is_wanted = False
            if not self._is_working:
                return
            worker = ctypes.c_ulong(self.ident or 0)
            ctypes.pythonapi.PyThreadState_SetAsyncExc(worker, ctypes.py_object(KeyboardInterrupt))
        self.ended.wait()

    def run(self) -> None:
        """Do the work, and keep its result or its failure."""
        try:
            try:
                with self.lock:
                    self._is_working = self._is_wanted
                if self._is_working:
                    self._results.append(self._work())
            finally:
                with self.lock:
                    self._is_working = False
        except BaseException as failure:  # noqa: BLE001 - it is for the thread that waits
            self._failure = failure
        self.ended.set()


def _interrupt(number: int) -> None:
    _received.append(number)
    _discard_unread_output()
    if not _is_cleaning_up():
        raise KeyboardInterrupt


def _is_cleaning_up() -> bool:
    """Is an interruption being handled? A hang-up often brings two signals: the kernel's and the login shell's."""
    error = sys.exception()
    while error is not None and not isinstance(error, KeyboardInterrupt):
        error = error.__context__
    return error is not None


def _discard_unread_output() -> None:
    """A write to a terminal that has hung up, or to a pipe without a reader, would fail and end the cleanup."""
    outputs = select.poll()
    for descriptor in (1, 2):
        outputs.register(descriptor, select.POLLHUP | select.POLLERR)
    for descriptor, _events in outputs.poll(0):
        os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
