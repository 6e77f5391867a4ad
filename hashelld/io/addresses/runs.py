"""Runs ocf:hashell:Address without a process. To the core it is an agent like any other: it ends, or times out."""

from __future__ import annotations

import os
import threading
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from ipaddress import ip_address
from typing import Final

import msgspec

from hashelld.agents.signs import AddressSign
from hashelld.core.effects import RunAgent, Watch
from hashelld.core.events import AgentEnded, Event
from hashelld.io.addresses.netlink import Ip
from hashelld.io.addresses.operations import Operation
from hashelld.io.addresses.worker import Task, Told, Worker
from hashelld.io.agents.secrets import Secrets
from hashelld.io.clock import Clock
from hashelld.io.privileges import raise_priority
from hashelld.model.addresses.floating import ADDRESS, address_parameter
from hashelld.model.ids import Millis
from hashelld.model.resource import Agent
from hashelld.model.secrecy import references


_OPERATIONS: Final = frozenset({"start", "stop", "monitor"})
_JOIN_S: Final = 2.0
"""How long an ending daemon waits for the thread. The next daemon probes what was left undone."""


class _Run(msgspec.Struct, frozen=True):
    task: Task
    resolved: references.Told
    begun_ms: Millis
    due_ms: Millis


class Addresses:
    """The loop's side of the thread, which starts with the first address. The loop never waits for the kernel."""

    def __init__(self, own_ocf_root: str, clock: Clock, secrets: Secrets, *, is_realtime: bool) -> None:
        self._program = ("/bin/sh", f"{own_ocf_root}/{ADDRESS.provider}/{ADDRESS.type}")
        self._clock = clock
        self._secrets = secrets
        self._is_realtime = is_realtime
        self._running: tuple[Worker, threading.Thread] | None = None
        self._runs: dict[int, _Run] = {}
        self._floating: set[Ip] = set()
        """The addresses of all agents that were called, to tell them from the node's own. The thread only reads it."""
        self._told: deque[Told | AgentEnded] = deque()
        self._bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)

    def fileno(self) -> int:
        """For the poller: readable when `on_ready` has events."""
        return self._bell

    def takes(self, now: Millis, effect: RunAgent) -> bool:
        """Begin the run if it is one of this agent. False: it needs a process, also if no thread can be started."""
        self._note_floating(effect.environment)
        if effect.argv[:-1] != self._program or effect.argv[-1] not in _OPERATIONS or effect.is_unprivileged:
            return False
        if any(
            references.referred(effect.environment.get(name, "")) is not None for name in effect.parameters.variables
        ):
            return False  # Secrets are on a disk.
        try:
            worker, resolved = self._worker(), references.Told(environment=effect.environment, stdin="")
        except OSError:
            return False
        operation = Operation(effect.argv[-1], resolved.environment, self._floating)
        task = Task(operation.steps(), operation, effect.run)
        self._runs[effect.run] = _Run(task, resolved, now, now + effect.timeout_ms)
        worker.ask(task)
        return True

    def kill(self, number: int) -> None:
        """Give a run up. `AgentEnded` follows. Does nothing if the run has ended, or is not of this agent."""
        run = self._runs.pop(number, None)
        if run is not None:
            run.task.is_cancelled = True
            self._tell(AgentEnded(run=number, rc=None, duration_ms=self._clock.now() - run.begun_ms))

    def watch(self, effect: Watch) -> None:
        """Replace the watch of a resource. `OSError` if an address cannot be watched."""
        if self._running is not None or isinstance(effect.sign, AddressSign):
            self._worker().ask((effect.resource, effect.sign))

    def deadline(self) -> Millis | None:
        """When `on_time` has to be called next."""
        return min((run.due_ms for run in self._runs.values()), default=None)

    def on_time(self, now: Millis) -> None:
        """Give up the runs that have timed out. One whose result waits to be read has not."""
        assert self._running is None or self._running[1].is_alive(), "the thread for addresses has ended"
        for number in [number for number, run in self._runs.items() if run.due_ms <= now]:
            if self._runs[number].task not in self._told.copy():
                self.kill(number)

    def on_ready(self, now: Millis) -> list[Event]:
        """The runs that have ended, and what the watches have noticed."""
        os.eventfd_read(self._bell)
        told = [self._told.popleft() for _ in range(len(self._told))]
        events = (self._ended(now, one) if isinstance(one, Task) else one for one in told)
        return [event for event in events if event is not None]

    def close(self) -> None:
        """End the thread. The addresses stay. If the kernel holds the thread up, its handles stay open."""
        if self._running is not None:
            worker, thread = self._running
            for run in self._runs.values():
                run.task.is_cancelled = True
            worker.ask(None)
            thread.join(_JOIN_S)
            if thread.is_alive():
                return
            worker.close()
        os.close(self._bell)

    def _note_floating(self, environment: Mapping[str, str]) -> None:
        agent = Agent("ocf", environment.get("OCF_RESOURCE_PROVIDER", ""), environment.get("OCF_RESOURCE_TYPE", ""))
        if name := address_parameter(agent):
            with suppress(ValueError):
                self._floating.add(ip_address(environment.get(f"OCF_RESKEY_{name}", "").partition("/")[0]))

    def _ended(self, now: Millis, task: Task) -> AgentEnded | None:
        run, operation = self._runs.pop(task.run, None), task.operation
        if run is None or operation is None:
            return None
        return AgentEnded(
            run=task.run,
            rc=operation.rc,
            stdout=operation.stdout,
            stderr=run.resolved.without_secrets(operation.stderr, self._secrets.nodes),
            duration_ms=now - run.begun_ms,
        )

    def _tell(self, told: Told | AgentEnded) -> None:
        self._told.append(told)
        os.eventfd_write(self._bell, 1)

    def _worker(self) -> Worker:
        if self._running is None:
            worker = Worker(self._clock, self._tell, self._floating)
            thread = threading.Thread(target=self._work, args=(worker,), name="addresses", daemon=True)
            try:
                thread.start()
            except RuntimeError as failure:
                worker.close()
                raise OSError(0, str(failure)) from failure
            self._running = worker, thread
        return self._running[0]

    def _work(self, worker: Worker) -> None:
        if self._is_realtime:
            raise_priority()
        worker.run()
