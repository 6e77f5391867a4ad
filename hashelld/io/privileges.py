"""Process settings: real-time priority and locked memory if the system allows them, memory, child processes."""

from __future__ import annotations

import ctypes
import gc
import os
import resource
import signal
import sys
import threading
from typing import Final

from hashelld.model.ids import Millis


PRIORITY: Final = 1
"""Lower than the beat thread's. Both are lower than the kernel's own urgent threads."""
_SWITCHES_PER_BEAT: Final = 20
_FINE_SWITCH_S: Final = 0.000_1
"""Far below the tick by which the kernel shares out a quota. It only sets a pace."""
_PR_SET_PDEATHSIG, _PR_SET_CHILD_SUBREAPER = 1, 36
_MCL_CURRENT, _MCL_FUTURE, _MCL_ONFAULT = 1, 2, 4


def gather_orphans() -> None:
    """Become the parent of all descendants whose own parents end, even if they have detached themselves."""
    _prctl(_PR_SET_CHILD_SUBREAPER, 1)


def end_with_parent() -> None:
    """Have the kernel kill this process as soon as its parent ends."""
    _prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


def _prctl(option: int, value: int) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.prctl(option, value, 0, 0, 0) != 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))


def settle_process() -> None:
    """Set what every agent inherits: directory `/`, umask 022, and the default handling of SIGCHLD."""
    os.chdir("/")
    os.umask(0o022)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)


def settle_memory() -> None:
    """Exclude everything that exists now from garbage collection, because it stays in use until the end."""
    gc.collect()
    gc.freeze()


def return_memory() -> None:
    """Return unused memory to the system. The allocator would keep much of it after a burst of messages."""
    trim = getattr(ctypes.CDLL(None), "malloc_trim", None)
    if trim is not None:
        trim(0)


def share_interpreter(keepalive_ms: Millis) -> None:
    """Have a busy thread give up the interpreter's lock so soon that frequent beats are not late."""
    sys.setswitchinterval(min(sys.getswitchinterval(), keepalive_ms / _SWITCHES_PER_BEAT / 1000))


def share_interpreter_finely() -> None:
    """The same for a daemon that may get a processor only for milliseconds at a time.

    A beat needs the lock about ten times. With Python's 5 ms, it would wait for the daemon's next turn each time.
    """
    sys.setswitchinterval(_FINE_SWITCH_S)


def raise_threads() -> bool:
    """Raise the priority of all threads that run Python. Returns False if the system refuses.

    They share the interpreter's lock. An ordinary thread could lose the processor while it has the lock, and hold up
    the beats until it runs again. The threads of libzmq stay ordinary: strangers can keep them busy.
    """
    return all(raise_priority(thread=one.native_id or 0) for one in threading.enumerate())


def follow_loop() -> None:
    """Raise the priority of a thread that has started after `raise_threads`, if that of the loop is raised."""
    if os.sched_getscheduler(os.getpid()) & ~os.SCHED_RESET_ON_FORK == os.SCHED_RR:
        raise_priority()


def raise_priority(priority: int = PRIORITY, thread: int = 0) -> bool:
    """Use SCHED_RR for a thread (0: the caller), but not for what it starts. Returns False if the system refuses."""
    try:
        os.sched_setscheduler(thread, os.SCHED_RR | os.SCHED_RESET_ON_FORK, os.sched_param(priority))
    except OSError:
        return False
    return True


def lock_memory() -> bool:
    """Keep used memory from being swapped out. Returns False if the system refuses.

    If a limit is in force, locking would succeed now but make later allocations fail, so nothing is locked.
    """
    limit, _ = resource.getrlimit(resource.RLIMIT_MEMLOCK)
    if os.geteuid() != 0 and limit != resource.RLIM_INFINITY:
        return False
    libc = ctypes.CDLL(None, use_errno=True)
    return bool(libc.mlockall(_MCL_CURRENT | _MCL_FUTURE | _MCL_ONFAULT) == 0)
