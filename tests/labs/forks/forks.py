"""`Popen` and `run` as in `subprocess`, but our programs start as forks of a process that has imported their code.

Imports are nearly all that a shell command or a daemon's start costs. A fork is a real process with its own command
line, environment, folder, streams, signals and exit code. This is what is forked, with `loopback.environment`:

    [nsenter --target=PID NAMESPACES… [--root] --wdns=/] [setsid --fork] python -m PROGRAM ARGUMENTS…

All else is really started, and so is everything outside of pytest, such as the benchmarks. Tests of starts, imports
or memory use `subprocess` or `really_started`.
"""

from __future__ import annotations

import atexit
import itertools
import marshal
import os
import select
import socket
import subprocess
import sys
import threading
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Any

from tests.labs.forks import origin
from tests.labs.forks.origin import NUMBER, Order


PROGRAMS = {"hashelld": "daemon", "hashell": "shell", "hashell.compat": "shell", "hashell.compat.pacemaker": "shell"}
"""The modules that are forked, and the code that each finds imported. A lab may add a program of its own."""
TREES = {Path(__file__).resolve().parents[3]}
"""The source trees whose programs are forked. A lab may add a tree whose files never change."""
ORIGINS = {"daemon": 3, "shell": 1}
"""Forks share the hash seed of their origin. Daemons take turns, so that those of a cluster order sets differently."""
_NAMESPACES = {"--cgroup": "cgroup", "--ipc": "ipc", "--uts": "uts", "--net": "net", "--pid": "pid", "--mount": "mnt"}
_OPTIONS = {"stdin", "stdout", "stderr", "env", "cwd", "start_new_session", "text", "encoding", "errors", "bufsize"}
_READ_AT_START = ("PYTHON", "LANG", "LC_", "LD_", "MALLOC_")
_INHERITED = ("Umask", "Uid", "Gid", "Groups", "SigBlk", "SigIgn", "CapEff", "Cpus_allowed")
_STARTS: Counter[str] = Counter()
_LOCK = threading.Lock()


class Popen(subprocess.Popen):
    """A process that is forked if it can be.

    A fork is no child of this process, and is killed when this process ends. After `nsenter`, `pid` is that of the
    program itself.
    """

    def __init__(self, words: Sequence[str | Path], **options: Any) -> None:
        self._order = order_for(list(map(os.fspath, words)), options)
        self._keeper: socket.socket | None = None
        self._waiting = threading.Lock()
        super().__init__(words, **options)

    @property
    def is_fork(self) -> bool:
        return self._keeper is not None

    def _execute_child(self, *arguments: Any) -> None:
        """`subprocess` calls this when it has made the pipes."""
        ends = stdin, _, _, stdout, _, stderr = arguments[10:16]
        streams = [own if end == -1 else end for own, end in enumerate((stdin, stdout, stderr))]
        if forked := self._order and _fork(self._order, streams):
            self._keeper, self.pid = forked
            self._close_pipe_fds(*ends)
        else:
            super()._execute_child(*arguments)

    def poll(self) -> int | None:
        if self._keeper is None:
            return super().poll()
        with self._waiting:
            if self.returncode is None and is_readable(self._keeper, 0):
                with self._keeper:
                    [self.returncode] = NUMBER.unpack(self._keeper.recv(NUMBER.size))
        return self.returncode

    def wait(self, timeout: float | None = None) -> int:
        if self._keeper is None:
            return super().wait(timeout)
        with self._waiting:
            if self.returncode is not None:
                return self.returncode
            keeper = self._keeper.dup()  # Another thread may close the socket meanwhile.
        with keeper:
            is_readable(keeper, timeout)
        if self.poll() is None:
            raise subprocess.TimeoutExpired(self.args, timeout)
        return self.returncode


def run(words: Sequence[str | Path], *, text: str = "", limit_s: float, **options: Any) -> tuple[int, str, str]:
    """Run a program with this text as its input. Returns its exit code, its output and its errors."""
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with Popen(words, text=True, **pipes, **options) as process:
        try:
            out, err = process.communicate(text, limit_s)
        finally:
            process.kill()
    return process.returncode, out, err


@contextmanager
def really_started() -> Iterator[None]:
    """Fork nothing for a while. It also works as a decorator of a test."""
    programs = dict(PROGRAMS)
    PROGRAMS.clear()
    try:
        yield
    finally:
        PROGRAMS.update(programs)


def order_for(words: list[str], options: Mapping[str, Any]) -> Order | None:
    """None if a fork would differ from a real start."""
    variables = dict(options.get("env") or {})
    is_usual = variables.get("PYTHONSAFEPATH") and variables.get("LANG") == "C.UTF-8" and options.keys() <= _OPTIONS
    if not (is_usual and Path(variables.get("PYTHONPATH", "")) in TREES and "PYTEST_CURRENT_TEST" in os.environ):
        return None
    folder, namespaces, root = str(Path(options.get("cwd") or "").absolute()), [], ""
    if words[0] == "nsenter" and words[1].startswith("--target="):
        target = f"/proc/{words[1].removeprefix('--target=')}"
        flags = list(itertools.takewhile(lambda word: word.startswith("-"), words[2:]))
        if set(flags) - {*_NAMESPACES, "--root"} != {"--wdns=/"}:
            return None
        namespaces = [f"{target}/ns/{name}" for flag, name in _NAMESPACES.items() if flag in flags]
        words, folder, root = words[2 + len(flags) :], "/", f"{target}/root" * ("--root" in flags)
    if is_detached := words[:2] == ["setsid", "--fork"]:
        words = words[2:]
    if words[:2] != [sys.executable, "-m"] or words[2] not in PROGRAMS:
        return None
    return Order(words, variables, folder, namespaces, root, bool(options.get("start_new_session")), is_detached)


def _fork(order: Order, streams: list[int]) -> tuple[socket.socket, int] | None:
    """The connection to the keeper, and the program's pid. None if it fails: a real start then tells the reason."""
    kind = PROGRAMS[order.words[2]]
    variables = frozenset(item for item in order.variables.items() if item[0].startswith(_READ_AT_START))
    with _LOCK:
        # All are loaded before the first daemon runs. A later delay would count against the timers of its cluster.
        kinds, inherited = ORIGINS if kind == "daemon" else [kind], _inherited()
        origins = {one: [_origin(one, variables, inherited, at) for at in range(ORIGINS[one])] for one in kinds}
        _STARTS[kind] += 1
        requests = origins[kind][_STARTS[kind] % ORIGINS[kind]]
    if requests is None:
        return None
    keeper, theirs = socket.socketpair()
    with theirs:
        socket.send_fds(requests, [b"."], [theirs.fileno(), *streams])
    keeper.sendall(marshal.dumps(tuple(order)))
    if pid := keeper.recv(NUMBER.size):
        return keeper, *NUMBER.unpack(pid)
    keeper.close()
    return None


def _inherited() -> tuple[object, ...]:
    """What a child of this thread would inherit. If a test changes it, it gets another origin."""
    own = Path("/proc/thread-self")
    status = [line for line in (own / "status").read_text().splitlines() if line.startswith(_INHERITED)]
    files = [(own / name).read_text() for name in ("limits", "oom_score_adj", "cgroup")]
    return *status, *files, (own / "ns/net").readlink(), (own / "ns/mnt").readlink(), os.nice(0)


@cache
def _origin(kind: str, variables: frozenset[tuple[str, str]], *_told_apart_by: object) -> socket.socket | None:
    """Start an origin, and return the socket for requests. None if the kernel is not fit for it."""
    requests, theirs = socket.socketpair()
    with theirs:
        said = subprocess.run(
            [sys.executable, origin.__file__, kind],
            stdin=theirs,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=dict(variables),
            cwd="/",
            start_new_session=True,
            check=False,
        ).stdout.decode()
    atexit.register(_end, requests)
    assert said in (origin.READY, origin.UNSUPPORTED), said
    return requests if said == origin.READY else None


def _end(requests: socket.socket) -> None:
    with requests:
        requests.shutdown(socket.SHUT_RDWR)


def is_readable(connection: socket.socket, limit_s: float | None) -> bool:
    poller = select.poll()
    poller.register(connection, select.POLLIN)
    return bool(poller.poll(None if limit_s is None else max(limit_s, 0) * 1000))
