"""Gives damaged samples to a parser, under caps on processor time and memory. It needs a process of its own."""

from __future__ import annotations

import errno
import os
import resource
import signal
import sys
import time
import traceback
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from functools import partial
from pathlib import Path
from random import Random

import msgspec

from tests.isolation import isolated
from tests.parsers.mutate import mutated
from tests.parsers.samples import Sample
from tests.parsers.table import OWN_SERVERS, Parser


MEMORY_BYTES = 1 << 30
_CHANGES_PATHS = ("os.mkdir", "os.remove", "os.rename", "os.rmdir", "os.symlink", "os.chmod", "os.chown")
_LEAVES = ("subprocess.Popen", "os.exec", "os.posix_spawn", "os.system", "os.kill", "socket.gethostbyname")


class TooSlow(BaseException):
    """The cap on processor time is reached. No handler of the product catches it."""


class Fault(msgspec.Struct, frozen=True):
    """What a parser did instead of accepting or refusing."""

    kind: str
    """The exception, and the last place in the product."""
    details: str


def confine(folder: Path) -> None:
    """Work in this folder from now on, with little memory. A damaged line starts no program and reaches no server."""
    (folder / "home").mkdir()
    environment = isolated(os.environ, folder)
    os.environ.clear()
    os.environ.update(environment)
    os.environ.pop("SHELL", None)  # crm_shadow would start it.
    time.tzset()
    os.chdir(folder)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    resource.setrlimit(resource.RLIMIT_DATA, (MEMORY_BYTES, MEMORY_BYTES))
    sys.dont_write_bytecode = True
    sys.addaudithook(partial(_guard, folder))


def _guard(folder: Path, event: str, arguments: tuple) -> None:
    """The only servers are those of this process: in its folder, or at the port that it has asked the kernel for."""
    if event in _CHANGES_PATHS:
        is_allowed = all(_is_within(folder, path) for path in arguments[:2])
    elif event == "open":
        is_allowed = not arguments[2] & (os.O_WRONLY | os.O_RDWR) or _is_within(folder, arguments[0])
    elif event == "socket.bind":
        is_allowed = arguments[1] == ("127.0.0.1", 0) or (
            isinstance(arguments[1], str) and _is_within(folder, arguments[1])
        )
    elif event == "socket.connect":
        is_allowed = (
            arguments[1] in OWN_SERVERS if isinstance(arguments[1], tuple) else _is_within(folder, arguments[1])
        )
    else:
        is_allowed = event not in _LEAVES and (event != "socket.getaddrinfo" or arguments[0] == "127.0.0.1")
    if not is_allowed:
        raise PermissionError(errno.EPERM, "not in this test")


def _is_within(folder: Path, path: object) -> bool:
    """What is no path, such as an open file, passes."""
    if not isinstance(path, str | os.PathLike) or os.fspath(path) == os.devnull:
        return True
    return Path(os.path.normpath(Path.cwd() / path)).is_relative_to(folder)


def damaged(samples: list[Sample], seed: int) -> tuple[bytes, Sample]:
    """The input of a seed, and the sample that it was made of."""
    random = Random(seed)
    sample, other = random.choice(samples), random.choice(samples)
    return mutated(random, sample.text, other.text), sample


def tried(parser: Parser, data: bytes, sample: Sample, cpu_s: float) -> bool | Fault:
    """Whether the parser accepts the input, or its fault."""
    try:
        with Path(os.devnull).open("w", encoding="utf-8") as out, redirect_stdout(out), _quiet(), _capped(cpu_s):
            return parser.take(data, sample)
    except (Exception, TooSlow) as error:  # noqa: BLE001 - each one is a fault
        frames = traceback.extract_tb(error.__traceback__)
        ours = [frame for frame in frames if "/hashell" in frame.filename.partition("/site-packages/")[0]]
        last = [frame for frame in ours if "/tests/" not in frame.filename][-1:] or frames[-1:]
        place = f"{'/'.join(Path(last[0].filename).parts[-2:])}:{last[0].lineno}"
        details = "".join(traceback.format_list(frames[-6:])) + ascii(error)[:300]
        return Fault(f"{type(error).__name__} at {place}", details)


@contextmanager
def _quiet() -> Iterator[None]:
    with Path(os.devnull).open("w", encoding="utf-8", errors="backslashreplace") as sink, redirect_stderr(sink):
        yield


@contextmanager
def _capped(cpu_s: float) -> Iterator[None]:
    """The kernel ends the process if a library does not return to Python in time."""

    def stop(_signal: int, _frame: object) -> None:
        raise TooSlow

    soft, hard = int(time.process_time() + cpu_s) + 60, resource.getrlimit(resource.RLIMIT_CPU)[1]
    resource.setrlimit(resource.RLIMIT_CPU, (soft if hard == resource.RLIM_INFINITY else min(soft, hard), hard))
    signal.signal(signal.SIGPROF, stop)
    signal.setitimer(signal.ITIMER_PROF, cpu_s)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
