"""A connection to a database through its own client program, so that the tests need no client library."""

from __future__ import annotations

import os
import select
import socket
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

from tests.labs.loopback import environment


CONNECT_LIMIT_S = 0.05


class NoAnswer(Exception):
    """The server has refused the statement, has gone, or has kept silent for too long."""


class Connection:
    """A client program that reads statements, and answers each with one line. It starts with the first question."""

    def __init__(self, command: Sequence[str], limit_s: float) -> None:
        self._command = command
        self._limit_s = limit_s
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def is_open(self) -> bool:
        """Does the program run?"""
        return self._process is not None

    def ask(self, statement: str) -> str:
        """The answer. Without one the program is ended, so that a late answer is never taken for the next one."""
        if self._process is None:
            pipe = subprocess.PIPE
            self._process = subprocess.Popen(
                self._command, stdin=pipe, stdout=pipe, stderr=pipe, bufsize=0, env=environment()
            )
        try:
            return self._exchange(self._process, statement)
        except (NoAnswer, BrokenPipeError) as failure:
            self.close()
            raise NoAnswer(str(failure)) from None

    def close(self) -> None:
        """End the program."""
        if self._process is not None:
            with self._process as process:
                process.kill()
            self._process = None

    def _exchange(self, process: subprocess.Popen[bytes], statement: str) -> str:
        assert process.stdin is not None
        assert process.stdout is not None
        assert process.stderr is not None
        process.stdin.write(f"{statement}\n".encode())
        end, answer = time.monotonic() + self._limit_s, b""
        while not answer.endswith(b"\n"):
            ready = select.select([process.stdout, process.stderr], [], [], max(0, end - time.monotonic()))[0]
            if not ready:
                raise NoAnswer(f"no answer within {self._limit_s:g} s")
            source = process.stderr if process.stderr in ready else process.stdout
            more = os.read(source.fileno(), 1 << 16)
            if not more or source is process.stderr:
                raise NoAnswer(more.decode(errors="replace").strip() or "the client program has ended")
            answer += more
        return answer.decode().strip()


def is_listening(address: Path | tuple[str, int]) -> bool:
    """Does a server accept connections on this socket or port? That is much cheaper than to start a client program."""
    with socket.socket(socket.AF_UNIX if isinstance(address, Path) else socket.AF_INET) as probe:
        probe.settimeout(CONNECT_LIMIT_S)
        return probe.connect_ex(str(address) if isinstance(address, Path) else address) == 0
