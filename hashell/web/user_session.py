"""The shell's session for somebody who is not at this machine: without files, programs, secrets and a terminal."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final, NoReturn

from hashell.client.port import AgentCall, Client, Ended, Endpoint
from hashell.client.programs import LocalPrograms
from hashell.errors import Refused
from hashell.grammar.scope import AgentSource
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.model.resource import Agent


WAIT_MS: Final = 60_000
"""How long a command waits for the cluster, such as `resource move`."""


def session_for(client: Client, agents: AgentSource | None = None, ask: Callable[[str], bool] | None = None) -> Session:
    """A session for somebody elsewhere: secrets are masked, and it has neither files nor programs."""
    options = Options(shows_secrets=False, wait_ms=WAIT_MS, is_script=True, is_in_web=True, tells_effects=ask is None)
    session = Session(client, options, ask_user=ask, agents=agents, programs=NoPrograms())
    session.marking.login, session.marking.is_automatic = "", False  # Whoever has started the server is not its user.
    return session


class NoPrograms:
    """Starts no program, whatever a command asks for."""

    def start(self, command: Sequence[str]) -> None:
        """Not done."""

    def run_agent(self, call: AgentCall) -> Ended:
        """Refused."""
        self._refuse()

    def unresolved(self, names: Sequence[str]) -> tuple[str, ...]:
        """Which of these host names have no address on this machine."""
        return LocalPrograms().unresolved(names)

    def endpoint_flaw(self, endpoint: Endpoint) -> str:
        """Refused."""
        self._refuse()

    def secret_flaw(self, name: str) -> str:
        """Not known here: the secrets of the nodes count."""
        return ""

    def secret(self, name: str) -> tuple[str, str]:
        """Refused."""
        self._refuse()

    def keep_secret(self, name: str, value: str) -> tuple[str, str]:
        """Refused."""
        self._refuse()

    def kill(self, pid: int, is_meant: Callable[[], bool]) -> str:
        """Refused."""
        self._refuse()

    def processes_of(self, resource: str, node: str, daemon: int | None) -> tuple[int, ...]:
        """None."""
        return ()

    def run(
        self,
        command: Sequence[str],
        *,
        text: str = "",
        environment: Mapping[str, str] | None = None,
        timeout_s: float = 60.0,
    ) -> Ended:
        """Refused."""
        self._refuse()

    def agent_call(
        self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """Refused."""
        self._refuse()

    def _refuse(self) -> NoReturn:
        raise Refused("This starts a program, which is possible only in the shell.")
