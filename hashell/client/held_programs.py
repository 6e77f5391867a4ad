"""The programs of a dry run: none is started, and no process is killed."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Mapping, Sequence
from typing import NoReturn

from hashell.client.port import AgentCall, Ended, Endpoint, Programs
from hashelld.model.resource import Agent


class HeldPrograms:
    """Answers what only reads. For anything else it calls `stop` with what would be done."""

    def __init__(self, programs: Programs, stop: Callable[[str], NoReturn]) -> None:
        self._programs = programs
        self._stop = stop

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        """Not done."""
        self._stop(f"run {shlex.join(command)}")

    def start(self, command: Sequence[str]) -> None:
        """Not done."""

    def run_agent(self, call: AgentCall) -> Ended:
        """Not done."""
        self._stop(f"run the agent {shlex.join(call.command)}")

    def keep_secret(self, name: str, value: str) -> tuple[str, str]:
        """Not done."""
        self._stop(f"write the file of the secret {name}")

    def kill(self, pid: int, is_meant: Callable[[], bool]) -> str:
        """Not done."""
        self._stop(f"kill the process {pid}")

    def unresolved(self, names: Sequence[str]) -> tuple[str, ...]:
        """Which of these host names have no address on this machine."""
        return self._programs.unresolved(names)

    def endpoint_flaw(self, endpoint: Endpoint) -> str:
        """Why no login can begin at a device; empty if one can."""
        return self._programs.endpoint_flaw(endpoint)

    def secret_flaw(self, name: str) -> str:
        """Why the file of a secret cannot be used here."""
        return self._programs.secret_flaw(name)

    def secret(self, name: str) -> tuple[str, str]:
        """The value of a secret on this machine, and why it cannot be read."""
        return self._programs.secret(name)

    def processes_of(self, resource: str, node: str, daemon: int | None) -> tuple[int, ...]:
        """The processes that agents of a resource have left running."""
        return self._programs.processes_of(resource, node, daemon)

    def agent_call(
        self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """How an operation of an agent would be run."""
        return self._programs.agent_call(agent, operation, resource, parameters)
