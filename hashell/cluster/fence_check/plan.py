"""Which devices each node would call to fence another one, and so has to ask. Pure."""

from __future__ import annotations

from collections.abc import Mapping

from msgspec.structs import replace

from hashelld.agents.fence import completed
from hashelld.cib.document import Cib
from hashelld.model.agents.abilities import Abilities
from hashelld.model.ids import NodeId
from hashelld.model.resource import Agent
from hashelld.takeover.coverage import Coverage
from hashelld.takeover.devices import Device, Level, levels_for, path_devices
from hashelld.takeover.hosts import Caller, assume, reach_of
from hashelld.wire.client import StatusIs


Question = tuple[NodeId, Device]
"""A node, and a device that would fence it."""


class FenceCheckPlan:
    """The fencing of a running cluster. `described` has the abilities of the agents whose metadata is known."""

    def __init__(self, cib: Cib, status: StatusIs, described: Mapping[str, Abilities], *, is_pacemaker: bool) -> None:
        self.cib = cib
        self.coverage = Coverage(cib, status)
        self.nodes = self.coverage.nodes
        self.is_pacemaker = is_pacemaker
        self._is_pair = status.quorum.two_node
        self._remotes = status.quorum.remotes
        self._described = described
        self._covers = {node: self.coverage.of(node) for node in self.nodes}
        self.questions = {node: () if node in self._remotes else self._questions(node) for node in self.nodes}
        """What each node asks: each device that it may call, about each other node that the device is used for.

        A remote node calls none.
        """
        self.used: dict[tuple[NodeId, str], Device] = {
            (node, device.id): device for asked in self.questions.values() for node, device in asked
        }
        """The devices, by the node that they fence and by their name."""

    def levels(self, caller: NodeId, target: NodeId) -> tuple[Level, ...]:
        """How a node is fenced. Pacemaker may have each device of a level called by another node."""
        if self.is_pacemaker:
            levels = self._covers[target].levels
            return tuple(tuple(self._as_described(device, target) for device in level) for level in levels)
        calling = Caller(caller, self._abilities, self.coverage.unread)
        return levels_for(self.cib, target, calling, has_to_end=self._is_pair and target not in self._remotes)

    def _questions(self, caller: NodeId) -> tuple[Question, ...]:
        found: dict[tuple[NodeId, str], Device] = {}
        for target in (node for node in self.nodes if node != caller):
            cutting = () if self.is_pacemaker else path_devices(self.cib, target, Caller(caller, self._abilities))
            for device in (*(one for level in self.levels(caller, target) for one in level), *cutting):
                if self.coverage.may_call(caller, device.id):
                    found[target, device.id] = device
        return tuple((target, device) for (target, _), device in found.items())

    def _abilities(self, agent: Agent) -> Abilities:
        return self._described.get(agent.type) or assume(agent)

    def _as_described(self, device: Device, target: NodeId) -> Device:
        """Pacemaker's status does not tell what agents can do."""
        abilities = self._abilities(device.agent)
        reach = reach_of(device.agent, abilities, device.parameters, target)
        return replace(
            device,
            abilities=abilities,
            parameters=completed(abilities, device.parameters),
            checks=() if reach is None else reach.checks,
            is_fabric=device.is_fabric or abilities.is_fabric,
        )
