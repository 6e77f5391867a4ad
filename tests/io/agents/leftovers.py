"""Runs real agents that leave processes behind."""

from __future__ import annotations

import os
import signal
from contextlib import ExitStack, closing, suppress
from itertools import count
from pathlib import Path

from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import Journal, read_stat
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from hashelld.model.ids import ResourceId
from tests.labs.waiting import wait_until


WEB, DB = ResourceId("web"), ResourceId("db")
LIMIT_S = 120
SERVER = "echo $$ >pid; exec sleep 1000"
DEAF = f'trap "" TERM; {SERVER}'


class Node:
    """What a daemon has for running agents."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        folder.mkdir()
        self.folder, self._stack, self.clock, self._runs = folder, stack, Clock(), count(1)
        journal = stack.enter_context(closing(Journal(str(folder), self.clock)))
        self._agents = stack.enter_context(closing(Processes(journal)))

    def run(self, operation: str, script: str = ":", resource: ResourceId = WEB, **more) -> AgentEnded:
        argv = ("/bin/bash", "-c", f"cd {self.folder}; {script}")
        more = {"timeout_ms": LIMIT_S * 1000, "resource": resource, "operation": operation} | more
        assert self._agents.spawn(self.clock.now(), RunAgent(run=next(self._runs), argv=argv, **more)) is None
        (ended,) = wait_until(lambda: self._agents.on_ready(self.clock.now()), LIMIT_S, "the agent has ended")
        return ended

    def start(self, start_ms: int, server: str = f"setsid sh -c '{SERVER}'", resource: ResourceId = WEB) -> int:
        """Run a start that fails, and leaves a server. Returns its pid."""
        script = f"rm -f pid; {server} >/dev/null 2>&1 & until [ -s pid ]; do sleep 0.01; done; exit 1"
        self.run("start", script, resource, marked_as=resource, start_ms=start_ms)
        pid = int((self.folder / "pid").read_text())
        self._stack.callback(kill, pid)
        return pid


def kill(pid: int) -> None:
    with suppress(ProcessLookupError):
        os.kill(pid, signal.SIGKILL)


def lives(pid: int) -> bool:
    return (found := read_stat(pid)) is not None and found.is_alive
