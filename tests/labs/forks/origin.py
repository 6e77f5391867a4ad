"""The process that has imported a program's code, and forks for each start of the program.

Run as `python origin.py daemon|shell`, with a socket as standard input; it ends when that is closed. It imports nothing
of the tests, because the tree on PYTHONPATH may be an old release.

Each request brings a connection and three streams. A fork of this process, the keeper, reads the order from the
connection, enters the namespaces, forks the program, and reports its pid and later its exit code. The keeper kills
the program if the connection is closed before that.
"""

from __future__ import annotations

import atexit
import ctypes
import gc
import marshal
import os
import runpy
import select
import signal
import socket
import struct
import sys
import time
from contextlib import suppress
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules
from typing import NamedTuple, NoReturn


NUMBER = struct.Struct("i")
READY, UNSUPPORTED = "ready\n", "this kernel lacks pidfd_open or PR_SET_MM_MAP\n"
NOT_LOADED = ("hashell.generate", "hashell.packaging", "hashell.terminal", "hashell.web")
"""Few commands need these. `hashell.web` also draws a secret when it is imported, which no two shells may share."""
_PR_SET_MM, _PR_SET_MM_MAP = 35, 14
_LIBC = ctypes.CDLL(None, use_errno=True)
_LIBC.sbrk.restype = _LIBC.malloc.restype = ctypes.c_void_p


class Order(NamedTuple):
    """What to start, and where."""

    words: list[str]
    """`python -m MODULE ARGUMENTS…`"""
    variables: dict[str, str]
    folder: str
    namespaces: list[str]
    """Their files in /proc."""
    root: str
    has_session: bool
    is_detached: bool


def main(kind: str) -> None:
    try:
        os.close(os.pidfd_open(os.getpid()))
        show_in_proc(sys.orig_argv, dict(os.environ))
    except (OSError, AttributeError):
        sys.stdout.write(UNSUPPORTED)
        return
    if os.fork():  # Some tests wait for all their children, so the origin must not be one.
        os._exit(0)
    gc.disable()
    if kind == "daemon":
        import_module("hashelld.cli")
        with suppress(ModuleNotFoundError):  # In old releases, `cli` imports all of the daemon.
            import_module("hashelld.io.daemon")
    else:
        load("hashell")
        compile_patterns()
    gc.collect()
    gc.freeze()
    gc.enable()
    os.write(1, READY.encode())
    silence(1, 2)
    run(start(*await_request()).words[2])


def run(module: str) -> None:
    """Run a program. At its end the interpreter is not taken apart, which would copy every page of the origin."""
    code: object = None

    @atexit.register
    def end() -> None:
        if isinstance(code, int):
            sys.stdout.flush()
            sys.stderr.flush()
            os._exit(code)

    try:
        runpy.run_module(module, run_name="__main__", alter_sys=True)
    except SystemExit as ended:
        code = ended.code
        raise


def load(name: str) -> None:
    """Import a module, or a package with all that it contains."""
    for inner in iter_modules(getattr(import_module(name), "__path__", ()), f"{name}."):
        if inner.name not in NOT_LOADED and not inner.name.endswith(".__main__"):
            load(inner.name)


def compile_patterns() -> None:
    """Those of `hashelld.model.pattern` are compiled at their first use, which would be in every fork."""
    for found in gc.get_objects():
        if type(found).__module__ == "hashelld.model.pattern":
            for method in ("match", "fullmatch", "search", "sub", "finditer"):
                getattr(found, method)


def silence(*streams: int) -> None:
    with Path(os.devnull).open("r+b", buffering=0) as nothing:
        for stream in streams:
            os.dup2(nothing.fileno(), stream)


def await_request() -> list[int]:
    """Fork a keeper for each request. Only the keepers return, with the descriptors of their request."""
    with socket.socket(fileno=os.dup(0)) as requests:
        while True:
            descriptors = socket.recv_fds(requests, 1, 4)[1]
            with suppress(ChildProcessError):
                while os.waitpid(-1, os.WNOHANG)[0]:
                    pass
            if not descriptors:
                os._exit(0)
            if not os.fork():
                return descriptors
            for descriptor in descriptors:
                os.close(descriptor)


def start(connection: int, *streams: int) -> Order:
    """Do the keeper's work. Only the program returns."""
    with open(connection, "rb", closefd=False) as file:
        order = Order(*marshal.load(file))
    enter(order)
    prepared, preparing = os.pipe()
    if pid := os.fork():
        for descriptor in (*streams, preparing):
            os.close(descriptor)
        os.read(prepared, 1)
        keep(pid, connection)
    for number, stream in enumerate(streams):
        os.dup2(stream, number)
    become(order)
    for descriptor in (*streams, connection, prepared, preparing):
        os.close(descriptor)
    return order


def enter(order: Order) -> None:
    """Do what nsenter does."""
    root, *namespaces = (os.open(path, os.O_RDONLY) for path in (order.root or "/", *order.namespaces))
    for namespace in namespaces:
        check(_LIBC.setns(namespace, 0))
        os.close(namespace)
    if order.root:
        os.fchdir(root)
        os.chroot(".")
    os.close(root)
    os.chdir(order.folder)


def keep(pid: int, connection: int) -> NoReturn:
    with suppress(ConnectionError):
        os.write(connection, NUMBER.pack(pid))
    if connection in select.select([connection, os.pidfd_open(pid)], [], [])[0]:
        os.kill(pid, signal.SIGKILL)
    with suppress(ConnectionError):
        os.write(connection, NUMBER.pack(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])))
    os._exit(0)


def become(order: Order) -> None:
    """Take on what a new interpreter would have found at its start."""
    if order.is_detached and os.fork():
        os._exit(0)
    if order.has_session or order.is_detached:
        os.setsid()
    else:
        os.setpgid(0, 0)  # A signal to the program's group must not reach the origin.
    show_in_proc(order.words, order.variables)
    os.environ.clear()
    os.environ.update(order.variables)
    time.tzset()
    sys.orig_argv, sys.argv = order.words, order.words[2:]
    sys.stdout.reconfigure(line_buffering=os.isatty(1))


def show_in_proc(words: list[str], variables: dict[str, str]) -> None:
    """Set /proc/PID/cmdline and /proc/PID/environ. prctl(2) takes them only together with the other addresses."""
    line = os.fsencode("".join(f"{word}\0" for word in words))
    both = line + os.fsencode("".join(f"{name}={value}\0" for name, value in variables.items()))
    at = _LIBC.malloc(len(both))
    ctypes.memmove(at, both, len(both))
    fields = dict(enumerate(Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split(), start=3))
    code_data_heap, stack = [int(fields[number]) for number in (26, 27, 45, 46, 47)], int(fields[28])
    texts = (at, at + len(line), at + len(line), at + len(both))
    layout = struct.pack("12QIi", *code_data_heap, _LIBC.sbrk(None), stack, *texts, 0, 0, -1)
    check(_LIBC.prctl(_PR_SET_MM, ctypes.c_ulong(_PR_SET_MM_MAP), layout, ctypes.c_ulong(len(layout)), None))


def check(result: int) -> None:
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


if __name__ == "__main__":
    main(sys.argv[1])
