"""Runs a program that may hang, such as blkid on a dead disk."""

from __future__ import annotations

import os
import select
from _thread import start_new_thread
from collections.abc import Sequence
from contextlib import suppress
from signal import SIGKILL

from hashelld.io.agents.spawning import spawn
from hashelld.io.boot.commands import program_path
from hashelld.io.boot.machine import Machine


def output_of(machine: Machine, words: Sequence[str], limit_s: int) -> str | None:
    """What it says; None if it has not ended in time. Only its process then waits on, and may outlast its kill."""
    program = machine.root + program_path(machine, words[0])
    read_end, write_end = os.pipe()
    with os.fdopen(read_end, "rb", 0) as said, os.fdopen(write_end, "wb", 0) as out, suppress(OSError, ValueError):
        pid = spawn((program, *words[1:]), {}, [out.fileno()] * 3)
        out.close()
        poller = select.poll()
        poller.register(said, select.POLLHUP)
        if not poller.poll(limit_s * 1000):
            os.kill(pid, SIGKILL)
            with suppress(RuntimeError):
                start_new_thread(os.waitpid, (pid, 0))
            return None
        text = said.read(select.PIPE_BUF).decode(errors="replace")
        os.waitpid(pid, 0)
        return text
    return ""
