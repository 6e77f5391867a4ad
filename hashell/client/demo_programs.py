"""The programs of a shell that talks to a demo: agents run as the demo's daemons run them, and secrets stay there."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from hashell.client.agents import InstalledAgents, default_places
from hashell.client.demo_folder import AGENTS_STATE, MARK, SECRETS, STAND_IN, node_of
from hashell.client.port import AgentCall, Client, Ended
from hashell.client.processes import processes_of
from hashell.client.programs import LocalPrograms
from hashell.settings import DEMO_FOLDER
from hashelld.model.resource import Agent


class DemoPrograms(LocalPrograms):
    """The programs of the demo's node that a client talks to."""

    def __init__(self, demo: str, client: Client) -> None:
        super().__init__(f"{demo}/{SECRETS}")
        self._demo = demo
        self._client = client

    def run_agent(self, call: AgentCall) -> Ended:
        """Run an agent through the demo's stand-in, which keeps it away from the machine."""
        name, folder = node_of(self._client.socket), self._node_folder
        own = {MARK: folder, "HA_RSCTMP": f"{folder}/{AGENTS_STATE}", "OCF_RESKEY_CRM_meta_on_node": name}
        command = ("/bin/sh", f"{self._demo}/{STAND_IN}", *call.command)
        return super().run_agent(msgspec.structs.replace(call, command=command, environment=call.environment | own))

    def processes_of(self, resource: str, node: str, daemon: int | None) -> tuple[int, ...]:
        """Only those of this demo: the machine's cluster, or another demo, may use the same names."""
        return processes_of(resource, node, daemon, {MARK: self._node_folder})

    def agent_call(
        self, agent: Agent, operation: str, resource: str, parameters: Mapping[str, str]
    ) -> AgentCall | None:
        """How to run an operation of an agent; the demo's power switch is one of them."""
        return InstalledAgents(default_places({DEMO_FOLDER: self._demo})).call(agent, operation, resource, parameters)

    @property
    def _node_folder(self) -> str:
        return f"{self._demo}/{node_of(self._client.socket)}"
