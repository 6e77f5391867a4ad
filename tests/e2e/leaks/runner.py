"""Runs the product's programs on a terminal or a pipe, each in a process of its own.

To start Python would take most of the time, so a server imports everything once, and forks for each program.
"""

from __future__ import annotations

import fcntl
import gc
import os
import runpy
import signal
import struct
import subprocess
import sys
import termios
import traceback
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from importlib import import_module
from pathlib import Path
from pkgutil import iter_modules

import msgspec

from tests.labs.loopback import ROOT, environment


LIMIT_S = 120
COLUMNS = 400
NOT_LOADED = ("hashell.generate", "hashell.packaging", "hashell.terminal", "hashell.web")
"""Few commands need these. `hashell.web` also draws a secret when it is imported, which no two shells may share."""


class Job(msgspec.Struct, frozen=True, kw_only=True):
    """`words` begin with a module, or with the path of a script."""

    words: tuple[str, ...]
    folder: str
    variables: dict[str, str]
    is_terminal: bool


class Printed(msgspec.Struct, frozen=True):
    """The exit code, and standard output together with standard error."""

    code: int
    text: str


class Runner:
    def __init__(self, server: subprocess.Popen[bytes]) -> None:
        self._server = server

    def run(self, job: Job) -> Printed:
        assert self._server.stdin is not None
        assert self._server.stdout is not None
        self._server.stdin.write(msgspec.json.encode(job) + b"\n")
        self._server.stdin.flush()
        return msgspec.json.decode(self._server.stdout.readline(), type=Printed)


@contextmanager
def runner(root: Path = ROOT, loaded: tuple[str, ...] = ("hashell", "tomlkit")) -> Iterator[Runner]:
    """For the product in this tree. The server imports the packages in `loaded`, and ends when its input is closed."""
    variables = environment(PYTHONPATH=f"{root}:{ROOT}", NO_COLOR="")
    command = [sys.executable, "-m", __name__, *loaded]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=variables) as server:
        yield Runner(server)


def _serve(loaded: list[str]) -> None:
    gc.disable()
    for name in loaded:
        _load(name)
    gc.freeze()
    for line in sys.stdin.buffer:
        sys.stdout.buffer.write(msgspec.json.encode(_run(msgspec.json.decode(line, type=Job))) + b"\n")
        sys.stdout.buffer.flush()


def _load(name: str) -> None:
    """Import a module, or a package with all that it contains."""
    for inner in iter_modules(getattr(import_module(name), "__path__", ()), f"{name}."):
        if inner.name not in NOT_LOADED and not inner.name.endswith(".__main__"):
            _load(inner.name)


def _run(job: Job) -> Printed:
    reader, writer = os.openpty() if job.is_terminal else os.pipe()
    if job.is_terminal:
        fcntl.ioctl(writer, termios.TIOCSWINSZ, struct.pack("4H", 50, COLUMNS, 0, 0))
    pid = os.fork()
    if pid == 0:
        try:
            _become(job, writer)
        except BaseException:  # noqa: BLE001 - the child must never return into the server's loop
            traceback.print_exc()
        os._exit(1)
    os.close(writer)
    blocks = []
    with suppress(OSError):  # This is how a terminal ends.
        while block := os.read(reader, 1 << 16):
            blocks.append(block)
    os.close(reader)
    return Printed(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), b"".join(blocks).decode(errors="replace"))


def _become(job: Job, output: int) -> None:
    """The programs end their process themselves."""
    os.setsid()
    signal.alarm(LIMIT_S)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(output, 1)
    os.dup2(output, 2)
    # The server's stream remembers that it could seek: pytest collects standard error in a file.
    sys.stderr = os.fdopen(2, "w", buffering=1, errors="backslashreplace", closefd=False)
    os.chdir(job.folder)
    os.environ.update(job.variables)
    if job.words[0].startswith("/"):
        os.execv(job.words[0], job.words)
    sys.argv = list(job.words)
    sys.modules.pop(f"{job.words[0]}.__main__", None)
    runpy.run_module(job.words[0], run_name="__main__")


if __name__ == "__main__":
    _serve(sys.argv[1:])
