"""Tells the loop when a process has ended, with any build of Python and any kernel.

A pidfd does that best. Python has `os.pidfd_open` only if it was built with the headers of Linux 5.3; without it, the
system call is made directly. If the kernel lacks the call, or a container forbids it, a thread waits for the process.
"""

from __future__ import annotations

import ctypes
import errno
import os
import select
import threading
from contextlib import suppress
from typing import Final

from hashelld.config.reading import content_of
from hashelld.io.privileges import follow_loop
from hashelld.model.ids import Millis


_SYS_PIDFD_OPEN: Final = 434
"""The same on all architectures but Alpha and MIPS, where it fails."""
_POLL_MS: Final = 20
"""How often a process is looked at where the kernel cannot report its end. It only sets a pace."""
_LIBC: Final = ctypes.CDLL(None, use_errno=True)


def watch(pid: int) -> int:
    """A handle that a poller reports once the process has ended. The caller closes it, and reaps its own children.

    `OSError` if the process does not exist, or if the system has nothing left to watch it with.
    """
    try:
        return os.pidfd_open(pid) if hasattr(os, "pidfd_open") else open_pidfd(pid)
    except OSError as failure:
        if failure.errno not in (errno.ENOSYS, errno.EPERM, errno.EACCES, errno.ENODEV):
            raise
    return watch_with_thread(pid)


def open_pidfd(pid: int) -> int:
    """The same as `os.pidfd_open`."""
    handle: int = _LIBC.syscall(ctypes.c_long(_SYS_PIDFD_OPEN), ctypes.c_long(pid), ctypes.c_long(0))
    if handle < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return handle


def watch_with_thread(pid: int) -> int:
    """The same as `watch`, without a pidfd: the handle is a pipe, whose other end a thread closes."""
    start = _state_and_start(pid)[1]
    handle, end = os.pipe2(os.O_CLOEXEC)
    try:
        threading.Thread(target=_wait, args=(pid, start, end), name="watch", daemon=True).start()
    except RuntimeError:
        os.close(handle)
        os.close(end)
        raise OSError(errno.EAGAIN, os.strerror(errno.EAGAIN)) from None
    return handle


def started_ms(pid: int) -> Millis | None:
    """When the process began, in the time of `Clock.now` and rounded down; None if there is no such process."""
    with suppress(OSError):
        return ticks_ms(int(_state_and_start(pid)[1]))
    return None


def ticks_ms(ticks: int) -> Millis:
    """A start time of /proc/PID/stat, in the time of `Clock.now`."""
    return ticks * 1_000 // os.sysconf("SC_CLK_TCK")


def _wait(pid: int, start: bytes, end: int) -> None:
    follow_loop()
    try:
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
    except ChildProcessError:
        unwanted = select.poll()
        unwanted.register(end, 0)  # Reports an error when the caller has closed its end.
        while _is_alive(pid, start) and not unwanted.poll(_POLL_MS):
            continue
    finally:
        os.close(end)


def _is_alive(pid: int, start: bytes) -> bool:
    with suppress(OSError):
        state, found = _state_and_start(pid)
        return found == start and state not in b"ZX"
    return False


def _state_and_start(pid: int) -> tuple[bytes, bytes]:
    words = content_of(f"/proc/{pid}/stat").rpartition(b")")[2].split()
    return words[0], words[19]
