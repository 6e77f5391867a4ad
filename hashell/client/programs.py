"""Runs other programs: filters for the configuration, agents on trial, ssh to other nodes, crash tests."""

from __future__ import annotations

import os
import socket
from collections.abc import Callable, Mapping, Sequence
from subprocess import PIPE, Popen  # noqa: TID251 - the shell runs what its user asks for
from time import monotonic
from typing import Final

from hashell.client.agents import InstalledAgents
from hashell.client.output import output_of
from hashell.client.port import AgentCall, Ended, Endpoint
from hashell.client.processes import kill, processes_of
from hashell.client.secret_files import keep_secret, read_secret, secret_flaw
from hashelld.agents.classes import interpret
from hashelld.model.resource import Agent
from hashelld.model.secrecy.references import SecretRefused, told


RESOLVE_S: Final = 1.0
"""No further name is asked for after this time: a resolver that cannot be reached takes its time for each."""


class LocalPrograms:
    """The programs of this machine."""

    def __init__(self, secrets: str | None = None) -> None:
        self._secrets = secrets
        """The folder of the secrets, if it is not the one of this machine's hashelld."""

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        """Run a program with `text` as its standard input, and wait until it ends."""
        return _output(command, text, environment, timeout_s, is_agent=False)

    def start(self, command: Sequence[str]) -> Popen[bytes] | None:
        """Start a program with three pipes, and do not wait. None if it cannot be started."""
        try:
            return Popen(list(command), stdin=PIPE, stdout=PIPE, stderr=PIPE)  # noqa: S603 - no shell
        except OSError:
            return None

    def run_agent(self, call: AgentCall) -> Ended:
        """Run an agent with the secrets that it needs; they are removed from its output."""
        try:
            meant = told(call.environment, call.text, call.parameters, lambda name: read_secret(name, self._secrets))
        except (SecretRefused, PermissionError) as refusal:
            return Ended(code=None, err=str(refusal))
        ended = _output(call.command, meant.stdin, meant.environment, call.timeout_s, is_agent=True)
        out, err = meant.without_secrets(ended.out, is_data=ended.code == 0), meant.without_secrets(ended.err)
        if call.action is None or ended.code is None:
            return Ended(code=ended.code, out=out, err=err, is_late=ended.is_late)
        code, reason = interpret(call.action, ended.code, out, err, os.path.exists)
        return Ended(code=code, out=out, err=reason)

    def unresolved(self, names: Sequence[str]) -> tuple[str, ...]:
        """Which of these host names have no address here. A resolver that is slow to answer is asked no further."""
        found = []
        end = monotonic() + RESOLVE_S
        for name in names:
            try:
                socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)
            except (OSError, UnicodeError):
                found.append(name)
            if monotonic() >= end:
                break
        return tuple(found)

    def endpoint_flaw(self, endpoint: Endpoint) -> str:
        """Why no login can begin at a device; empty if one can."""
        from hashell.client.endpoints import endpoint_flaw

        return endpoint_flaw(endpoint)

    def secret_flaw(self, name: str) -> str:
        """Why the file of a secret cannot be used on this machine; else empty."""
        return secret_flaw(name, self._secrets)

    def secret(self, name: str) -> tuple[str, str]:
        """The value of a secret on this machine, and why it cannot be read; one of them is empty."""
        try:
            return read_secret(name, self._secrets), ""
        except (SecretRefused, PermissionError) as refusal:
            return "", str(refusal)

    def keep_secret(self, name: str, value: str) -> tuple[str, str]:
        """Write the file of a secret on this machine. Returns its path, and why that failed; one of them is empty."""
        return keep_secret(name, value, self._secrets)

    def kill(self, pid: int, is_meant: Callable[[], bool]) -> str:
        """Kill a process (SIGKILL) if `is_meant` confirms it; else returns why not."""
        return kill(pid, is_meant)

    def processes_of(self, resource: str, node: str, daemon: int | None) -> tuple[int, ...]:
        """The processes that agents of a resource started on a node and left running."""
        return processes_of(resource, node, daemon)

    def agent_call(
        self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """How to run an operation of an agent here; None if the agent is not installed, or is a systemd unit."""
        return InstalledAgents().call(agent, operation, resource, parameters)


def _output(
    command: Sequence[str], text: str, environment: Mapping[str, str] | None, limit_s: float, *, is_agent: bool
) -> Ended:
    try:
        return output_of(command, text=text, environment=environment, timeout_s=limit_s, may_leave_server=is_agent)
    except OSError as error:
        return Ended(code=None, err=f"{command[0]}: {error.strerror}")
