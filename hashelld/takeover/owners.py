"""Which node a device belongs to if it always switches the same machine: it has a fixed plug, or is a management board.

Such a device reports success for any node, and its answers to `list` and `status` prove nothing. So the configuration
has to name its *owner* (hashelld-safety(7), A fixed plug counts for one node). Of the nodes in the device's host list,
or else of all nodes, that is the only one that is left after these steps:

1. If the plug stands for a node, by the host map or as its name, it can only be that node.
2. Those whose fencing levels name the device, if there are any.
3. Those from which the device is banned, if there are any.

If two devices are told the same and have different owners, one of them is wrong, so neither has an owner.

A device is used only for its owner: also within a level, by a member that calls it for the DC, and for unfencing.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

import msgspec

from hashelld.agents.outlet import address_of, fixed_plug, host_map, what_is_switched
from hashelld.cib.document import Cib
from hashelld.model.agents.abilities import Abilities, is_board
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.model.wording import listed
from hashelld.takeover.hosts import is_banned, named_hosts
from hashelld.takeover.topology import chosen_levels


_UNLISTED: Final = NodeId("")


class Described(msgspec.Struct, frozen=True):
    """A device, and what its agent can do."""

    id: ResourceId
    agent: Agent
    parameters: dict[str, str]
    abilities: Abilities

    @property
    def is_board(self) -> bool:
        """Does it switch the machine at its address?"""
        return is_board(self.agent.type, self.abilities, self.parameters)

    def machine(self, target: NodeId = _UNLISTED) -> str:
        """The plug or address that it switches instead of being told the target; empty if it is told."""
        if self.is_board:
            return address_of(self.parameters)
        return fixed_plug(self.agent.type, self.abilities, self.parameters, target)


class Unclear(msgspec.Struct, frozen=True):
    """Devices that are not used because their owner is not known, and the nodes that they may be meant for."""

    devices: tuple[ResourceId, ...]
    nodes: tuple[NodeId, ...]
    why: str
    advice: str

    @property
    def text(self) -> str:
        """What is wrong."""
        return f"{self.why}, so {'it is' if len(self.devices) == 1 else 'they are'} not used"


def find_owners(cib: Cib, devices: Iterable[Described]) -> dict[ResourceId, NodeId | Unclear]:
    """The owner of each of these devices that always switches the same machine."""
    owners: dict[ResourceId, NodeId | Unclear] = {}
    alike: dict[str, dict[ResourceId, NodeId]] = {}
    for device in devices:
        if not device.machine() or not (candidates := _candidates(cib, device)):
            continue
        owner = owners[device.id] = _owner(cib, device, candidates)
        if not isinstance(owner, Unclear) and _is_in_use(cib, device, owner):
            switched = what_is_switched(device.agent.type, device.parameters, device.machine())
            alike.setdefault(switched, {})[device.id] = owner
    for rivals in alike.values():
        names, nodes = tuple(rivals), tuple(dict.fromkeys(rivals.values()))
        if len(nodes) > 1:
            owners |= dict.fromkeys(names, Unclear(names, nodes, same_machine(names, nodes), own_plugs(names)))
    return owners


def same_machine(devices: Iterable[ResourceId], nodes: Iterable[NodeId]) -> str:
    """The mistake, for people."""
    return f"{listed(devices)} would switch the same machine for {listed(nodes)}"


def own_plugs(devices: Iterable[ResourceId]) -> str:
    """The remedy if nodes were given the same address and plug."""
    return f"give each node its own address or plug: configure edit {' '.join(devices)}"


def how_to_assign(device: Described) -> str:
    """The remedy for a device that has no owner."""
    if device.is_board:
        return f"give each node its own {device.agent.type} device, with only that node in pcmk_host_list"
    return (
        f"name only the node of plug {device.machine()} in pcmk_host_list, or replace the plug with a pcmk_host_map:"
        f" configure edit {device.id}"
    )


def _candidates(cib: Cib, device: Described) -> list[NodeId]:
    """A host list may have other names of a node beside its real one, so nodes count first."""
    hosts = named_hosts(device.agent, device.parameters)
    nodes = [node.id for node in cib.nodes if not hosts or node.id.lower() in hosts]
    return [node for node in nodes or map(NodeId, hosts) if device.machine(node)]


def _owner(cib: Cib, device: Described, candidates: list[NodeId]) -> NodeId | Unclear:
    named = _named_by_plug(cib, device)
    left = [node for node in candidates if not named or node.lower() in named]
    if not left:
        why = f"{device.id} is listed for {listed(candidates)}, but has the plug of {listed(named)}"
        return Unclear((device.id,), tuple(candidates), why, how_to_assign(device))
    for points_to in (_is_in_levels, _is_kept_from):
        if len(left) > 1:
            left = [node for node in left if points_to(cib, device, node)] or left
    if len(left) == 1:
        return left[0]
    return Unclear((device.id,), tuple(left), same_machine((device.id,), left), how_to_assign(device))


def _named_by_plug(cib: Cib, device: Described) -> list[str]:
    """The nodes that the plug stands for, in lower case. The plug-in for a board has `hostname` instead."""
    plug = device.parameters.get("hostname", "") if device.is_board else device.machine()
    mapped = [node for node, name in host_map(device.parameters.get("pcmk_host_map", "")).items() if name == plug]
    return mapped or [plug.lower() for node in cib.nodes if node.id.lower() == plug.lower()]


def _is_in_levels(cib: Cib, device: Described, node: NodeId) -> bool:
    return any(device.id in level for level in chosen_levels(cib, node) or ())


def _is_kept_from(cib: Cib, device: Described, node: NodeId) -> bool:
    """A ban from a remote node tells nothing: no device runs there."""
    found = cib.node(node)
    return is_banned(cib, device.id, node) and not (found is not None and found.is_remote)


def _is_in_use(cib: Cib, device: Described, owner: NodeId) -> bool:
    return cib.node(owner) is not None and (chosen_levels(cib, owner) is None or _is_in_levels(cib, device, owner))
