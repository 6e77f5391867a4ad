"""Starts a program in its own session, with any build of Python.

The C library is called directly. Python's own `posix_spawn` keeps the interpreter's lock until the program is loaded,
which would stop all threads; and in portable builds, such as conda-forge's, it lacks `setsid`.
"""

from __future__ import annotations

import ctypes
import os
import signal
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from typing import Final

from hashelld.config.marks import MARK_HANDLE, MARK_PREFIX
from hashelld.config.programs import through_shell


_NUMBERS: Final = (0, 1, 2, MARK_HANDLE)
_RESET_SIGNALS: Final = (signal.SIGPIPE, signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGXFSZ)
_SETPGROUP, _SETSIGDEF, _SETSIGMASK, _SETSID = 0x02, 0x04, 0x08, 0x80
"""The flags POSIX_SPAWN_* of glibc and musl."""
_Opaque: Final = ctypes.c_uint64 * 128
"""Room for any structure that only the C library looks into. The largest has 336 bytes."""
_MFD_CLOEXEC: Final = 1
_LIBC: Final = ctypes.PyDLL(None)
"""For quick calls: they keep the interpreter's lock."""
_POSIX_SPAWN: Final = ctypes.CDLL(None).posix_spawn


def spawn(
    argv: Sequence[str],
    environment: Mapping[str, str],
    streams: Sequence[int],
    before: Callable[[], None] = lambda: None,
) -> int:
    """Start a program with these handles as 0, 1 and 2, and with no signal blocked. Returns its process id.

    A fourth handle is its mark. It leads its own process group before this returns.
    `before` is called at the last moment. `OSError` or `ValueError` if it cannot be started.
    """
    if "" in environment or "=" in "".join(environment):
        raise ValueError("illegal environment variable name")
    variables = _strings(list(map("=".join, environment.items())))
    actions, attributes, pid = _Opaque(), _attributes(), ctypes.c_int()

    def start(words: Sequence[str]) -> None:
        arguments = _strings(words)
        before()
        _check(_POSIX_SPAWN(ctypes.byref(pid), arguments[0], actions, attributes, arguments, variables))

    _check(_LIBC.posix_spawn_file_actions_init(actions))
    try:
        for number, handle in zip(_NUMBERS, streams, strict=False):
            _check(_LIBC.posix_spawn_file_actions_adddup2(actions, handle, number))
        try:
            start(argv)
        except OSError as failure:
            start(through_shell(argv, failure))
    finally:
        _LIBC.posix_spawn_file_actions_destroy(actions)
    return pid.value


@cache
def _attributes() -> ctypes.Array[ctypes.c_uint64]:
    attributes = _Opaque()
    _check(_LIBC.posix_spawnattr_init(attributes))
    _check(_LIBC.posix_spawnattr_setsigmask(attributes, _signal_set(())))
    _check(_LIBC.posix_spawnattr_setsigdefault(attributes, _signal_set(_RESET_SIGNALS)))
    if _LIBC.posix_spawnattr_setflags(attributes, _SETSIGDEF | _SETSIGMASK | _SETSID):
        # Before 2.26, glibc cannot make a session. A group is all that is needed to end an agent.
        _check(_LIBC.posix_spawnattr_setflags(attributes, _SETSIGDEF | _SETSIGMASK | _SETPGROUP))
    return attributes


def open_mark(mark: str) -> int | None:
    """The file that a marked agent gets as `MARK_HANDLE`; None if the system cannot make it."""
    create = getattr(_LIBC, "memfd_create", None)  # Portable builds of Python lack `os.memfd_create`.
    handle: int = -1 if create is None else create(f"{MARK_PREFIX}{mark}".encode(), _MFD_CLOEXEC)
    return None if handle < 0 else handle


def _strings(texts: Sequence[str]) -> ctypes.Array[ctypes.c_char_p]:
    """One text is encoded much faster than many, and an agent has dozens of variables."""
    encoded = os.fsencode("\0".join(texts)).split(b"\0") if texts else []
    if len(encoded) != len(texts):
        raise ValueError("embedded null byte")
    made = (ctypes.c_char_p * (len(encoded) + 1))()
    made[:-1] = [*encoded]
    return made


def _signal_set(numbers: Iterable[int]) -> ctypes.Array[ctypes.c_uint64]:
    made = _Opaque()
    _LIBC.sigemptyset(made)
    for number in numbers:
        _LIBC.sigaddset(made, int(number))
    return made


def _check(error: int) -> None:
    if error:
        raise OSError(error, os.strerror(error))
