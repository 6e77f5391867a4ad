"""The shell's ports to the simulated machines: their services, processes and jobs, and their time."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator, Sequence
from io import StringIO
from pathlib import Path
from tempfile import mkdtemp
from typing import Any

from hashell.client.port import Ended
from hashell.client.shadow import FileShadows
from hashell.cluster.crash_test.run import crash_test
from hashell.cluster.rolling.hosts import COMMAND, Job
from hashell.cluster.rolling.run import RollingRequest, Run
from hashell.errors import Unreachable
from hashell.outcomes import Outcome
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.retry import EVENT_MS, Patience
from hashell.session.session import Session
from hashell.views.progress import Progress
from hashell.views.steps import Step
from hashelld.core.events import Terminate
from hashelld.wire.client import Answer, Isolate, Request
from tests.shell.memory import TestAgents, TestPrograms
from tests.sim.checks.witness import SimClient
from tests.sim.world import SimWorld


WITHIN_MS = 900_000


class Client(SimClient):
    """It also does what the daemon's process would do for a crash test."""

    def daemon_pid(self) -> int | None:
        daemon = self._world.host(self._node).daemon
        return None if daemon is None else hash(daemon.incarnation)

    def ask(self, request: Request, timeout_ms: int = 10_000) -> Answer:
        if self.daemon_pid() is None:
            raise Unreachable(f"{self._node} has no daemon")
        if isinstance(request, Isolate):
            self._world.isolate(self._node)
            self._world.timeline.after(request.for_ms, self._world.heal)
        return super().ask(request, timeout_ms)


class Shown(Progress):
    """Keeps what a terminal would have shown during the waits."""

    def __init__(self) -> None:
        super().__init__(StringIO())
        self.texts: set[str] = set()

    def steps(self, text: str, steps: Sequence[Step]) -> None:
        self.texts.update(step.text for step in steps)


class SimClock(Patience):
    """Virtual time. Each wait asks the client for events once, as with an `EventClock`."""

    def __init__(self, world: SimWorld, client: SimClient) -> None:
        super().__init__()
        self._world = world
        self._client = client
        self._waits: dict[object, Iterator[object]] = {}

    def now(self) -> float:
        return self._world.timeline.now / 1000

    def rest(self) -> None:
        next(self._waits.setdefault(sys._getframe(1), self._client.events(EVENT_MS)))


class Machines(TestPrograms):
    """The programs that the shell runs, here and through ssh."""

    def __init__(self, world: SimWorld, own: str, clock: SimClock) -> None:
        super().__init__()
        self.own = own
        self._world = world
        self._clock = clock
        self.unreachable: set[str] = set()
        self.on_kill = self._kill_daemon

    def run(self, command: Sequence[str], **options: Any) -> Ended:
        ended = super().run(command, **options)
        if tuple(command) == ("ocf:test:Web", "stop"):
            self._world.host(self.own).agents.let_die("web")
        if command[0].endswith("fence_sim") and "action=off" in options["text"]:
            self._world.host("n1").power_cut()
            self._world.run(2 * self._world.deadtime_ms)
        while self.scripts:
            way, script, text = self.scripts.pop()
            if script == "service":
                node, verb = self.own if way == "here" else way, re.search(r"verbs=\W*(no-block\W*)?(\w+)", text)
                if node in self.unreachable:
                    return Ended(code=255, err="ssh: No route to host")
                self.serve(node, verb[2], is_awaited=not verb[1])
        self._clock.rest()
        return ended

    def serve(self, node: str, verb: str, *, is_awaited: bool = True) -> None:
        """systemd finishes its job even if the shell ends."""
        host = self._world.host(node)
        if verb in ("stop", "restart") and host.daemon is not None:
            host.daemon.take(Terminate())
            self._world.until(lambda: host.daemon is None or not is_awaited, WITHIN_MS, f"{node} leaves")
        if verb in ("start", "restart"):
            host.start_daemon()

    def _kill_daemon(self, _pid: int) -> str:
        self._world.host(self.own).crash_daemon(restart_after_ms=100)
        return ""


class RollingHosts:
    """The `Hosts` of a rolling run. Its command restarts the daemon."""

    def __init__(self, world: SimWorld, machines: Machines) -> None:
        self.own = machines.own
        self._world = world
        self._machines = machines
        self._jobs: dict[tuple[str, str], Job] = {}

    def unfit(self, node: str, *, reboots: bool) -> str:
        return ""

    def look(self, node: str, kind: str, offset: int | None = None) -> Job:
        return self._jobs.get((node, kind), Job(boot="1"))

    def start(self, node: str, name: str, line: str, boot: str) -> str:
        assert not self._world.host(node).agents.active(), f"services run on {node}"
        self._jobs[node, COMMAND] = Job(boot=boot, name=name, began=boot, code=0)
        self._machines.serve(node, "restart")
        return ""

    def log_out(self, node: str) -> None:
        pass

    def process(self) -> str:
        return "1"

    def keep(self, summary: bytes) -> str:
        return ""


class Shell:
    """A session. `cluster rolling` and `cluster crash-test` are called with the simulator's ports."""

    def __init__(self, world: SimWorld, client: SimClient, folder: Path) -> None:
        self._folder = folder
        self._clock = SimClock(world, client)
        self.machines = Machines(world, client.name, self._clock)
        self._hosts = RollingHosts(world, self.machines)
        self.session = Session(
            client,
            Options(yes=True, wait_ms=WITHIN_MS, tells_effects=True),
            agents=TestAgents(),
            programs=self.machines,
            shadows=FileShadows(Path(mkdtemp(dir=folder))),
            patience=self._clock,
        )
        self.session.progress = self.shown = Shown()

    def run(self, lines: str) -> Outcome | None:
        """Run lines, and return the last outcome."""
        return [self._run(line) for line in lines.format(folder=self._folder).split("; ")][-1]

    def _run(self, line: str) -> Outcome | None:
        match line.split():
            case ["cluster", "rolling", patch, *nodes]:
                request = RollingRequest(line=patch, nodes=tuple(nodes), within_ms=WITHIN_MS)
                return Run(self.session, self._hosts, request, self._clock).carry_out()
            case ["cluster", "crash-test", test, *target]:
                return crash_test(self.session, test, "".join(target), self._clock, for_ms=10_000, within_ms=WITHIN_MS)
            case _:
                return run_line(self.session, line).outcome
