"""What the installed fencing agents can do, according to their metadata.

- Metadata is read as soon as a device is configured, not when it is first needed: fencing waits while metadata is being
  read, and every such wait prolongs an outage.
- An agent that does not describe itself is still used. What it can do is then assumed from its name.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Final

from hashelld.agents.fence import describing
from hashelld.agents.kinds import AgentRefused
from hashelld.cib.document import Cib
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.requests import Objection
from hashelld.core.settings import Settings
from hashelld.model.agents.abilities import Abilities, abilities_of
from hashelld.model.agents.device import FABRIC
from hashelld.model.agents.metadata import MetadataRefused, parse_metadata
from hashelld.model.resource import Agent, Primitive, Template
from hashelld.takeover.hosts import Caller, assume


READ_TIMEOUT_MS: Final = 5_000
"""The time in which an agent has to print its metadata, or `deadtime` if that is longer."""


class FenceAgents:
    """The abilities of the configured agents. Give it the configuration, and the results of its runs."""

    def __init__(self, settings: Settings, next_run: Callable[[], int], unread: Objection) -> None:
        self._unread = unread
        self._settings = settings
        self._next_run = next_run
        self._known: dict[str, Abilities] = {}
        self._runs: dict[int, str] = {}
        self._cib: Cib | None = None
        self.serial = 0
        """Rises whenever an agent's abilities become known. What was computed from the assumed ones is then out of
        date: the agent may turn out to cut off access only.
        """

    def of(self, agent: Agent) -> Abilities:
        """What an agent can do. If its metadata could not be read, this is an assumption."""
        return self._known.get(agent.type) or assume(agent)

    @property
    def known(self) -> Mapping[str, Abilities]:
        """What the agents whose metadata was read can do, by their types."""
        return self._known

    @property
    def caller(self) -> Caller:
        """This node, as it calls devices."""
        return Caller(self._settings.node, self.of, self._unread)

    @property
    def fabric(self) -> frozenset[str]:
        """The agents that only cut off access, as far as this is known."""
        return FABRIC.difference(self._known) | {name for name, abilities in self._known.items() if abilities.is_fabric}

    @property
    def is_reading(self) -> bool:
        """Is metadata being read, so that it is not yet known what a device can do?"""
        return bool(self._runs)

    def look(self, cib: Cib) -> list[RunAgent]:
        """Read the metadata of agents that are new in the configuration."""
        if cib is self._cib:
            return []
        self._cib = cib
        wanted = dict.fromkeys(agent.type for agent in _agents_of(cib) if agent.type.startswith("fence_"))
        return [run for name in wanted if name not in {*self._known, *self._runs.values()} for run in self._read(name)]

    def _read(self, name: str) -> Iterable[RunAgent]:
        timeout_ms = self._settings.patience_ms(READ_TIMEOUT_MS)
        try:
            called = describing(Agent("stonith", "", name), self._settings.node, self._settings, timeout_ms)
        except AgentRefused:  # This is told when the device is started or called.
            return
        run = self._next_run()
        self._runs[run] = name
        yield RunAgent.of(called, run, f"{name}-metadata", Urgency.FENCING)

    def owns(self, run: int) -> bool:
        """Is this one of its runs?"""
        return run in self._runs

    def on_agent_ended(self, event: AgentEnded) -> None:
        """Note what an agent says of itself. If that is unusable, it is asked again when the configuration changes."""
        name = self._runs.pop(event.run)
        try:
            self._known[name] = abilities_of(parse_metadata(event.stdout))
            self.serial += 1
        except MetadataRefused:
            self._known.pop(name, None)


def _agents_of(cib: Cib) -> Iterable[Agent]:
    for resource in cib.resources:
        agent = resource.agent if isinstance(resource, Primitive | Template) else None
        if agent is not None and agent.standard == "stonith":
            yield agent
