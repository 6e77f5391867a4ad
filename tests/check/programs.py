"""Starts the programs of a check, at the usual or at a low priority, and says what is going on."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path


ROOT = Path(__file__).resolve().parents[2]
ENVIRONMENT = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
"""Without bytecode, every worker and every program that a test starts would compile the source again."""
NICE = 10
"""Such a program gets a tenth of what any other gets, and all the processor time that is left."""


def run(arguments: tuple[str, ...], *, is_shown: bool = False) -> subprocess.CompletedProcess[str]:
    """Run `python -m ARGUMENTS…` in the project's root, with this interpreter."""
    output = {} if is_shown else {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    return subprocess.run([sys.executable, "-m", *arguments], cwd=ROOT, env=ENVIRONMENT, text=True, **output)


@contextmanager
def in_background(arguments: tuple[str, ...], output: Path, *, is_nice: bool) -> Iterator[subprocess.Popen[bytes]]:
    """Start `python -m ARGUMENTS…` with its output in a file. If it still runs at the end, it is interrupted.

    Linux shares the processors among sessions first, and each daemon of a test has a session of its own. So `nice`
    alone would not make way for them: the program gets a session of its own, with a low priority for all of it.
    """
    command = [*("nice", "-n", str(NICE)) * is_nice, sys.executable, "-m", *arguments]
    with output.open("w") as file:
        process = subprocess.Popen(
            command,
            cwd=ROOT,
            env=ENVIRONMENT,
            stdin=subprocess.DEVNULL,
            stdout=file,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
    try:
        if is_nice:
            with suppress(OSError):  # This kernel does not group sessions.
                Path(f"/proc/{process.pid}/autogroup").write_text(str(NICE))
        yield process
    finally:
        if process.poll() is None:  # Ctrl-C does not reach another session.
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)
        process.wait()


def say(text: str) -> None:
    sys.stdout.write(f"== {text}\n")  # In one piece, because steps end side by side.
    sys.stdout.flush()
