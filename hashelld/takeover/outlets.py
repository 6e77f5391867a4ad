"""Finds fencing devices that would switch the same machine for several nodes.

No answer of a device shows this mistake: it reports success, so the lost node counts as fenced and runs on.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashelld.agents.fence import does_fence
from hashelld.agents.outlet import selectors, target_lines, target_names, what_is_switched, with_target
from hashelld.model.ids import NodeId, ResourceId
from hashelld.takeover.devices import Device
from hashelld.takeover.owners import Described, how_to_assign, own_plugs, same_machine


_BEHIND_ADDRESS: Final = ("ipport", "target", "systems_uri", "systems-uri", "ipmitool_path", "ipmitool")
"""With these, one address leads to several management boards."""


class SharedOutlet(msgspec.Struct, frozen=True, kw_only=True):
    """Devices that switch one machine, and the nodes for which they are used."""

    devices: tuple[ResourceId, ...]
    nodes: tuple[NodeId, ...]
    advice: str
    is_asked: bool
    """A device is first asked whether it knows the node, and may deny that."""

    @property
    def text(self) -> str:
        """What is wrong."""
        text = same_machine(self.devices, self.nodes)
        return f"{text}, if the agent knows these names" if self.is_asked else text


def shared_outlets(used: Iterable[tuple[NodeId, Device]]) -> tuple[SharedOutlet, ...]:
    """The mistakes among these nodes, each given with a device that would fence it."""
    outlets: dict[object, list[tuple[NodeId, Device]]] = {}
    for node, device in used:
        for outlet in _outlets(device, node):
            outlets.setdefault(outlet, []).append((node, device))
    return tuple(dict.fromkeys(one for one in map(_shared, outlets.values()) if len(one.nodes) > 1))


def _shared(users: list[tuple[NodeId, Device]]) -> SharedOutlet:
    names, first = tuple(dict.fromkeys(device.id for _, device in users)), users[0][1]
    described = _described(first)
    advice = how_to_assign(described) if len(names) == 1 and described.machine() else own_plugs(names)
    nodes = tuple(dict.fromkeys(node for node, _ in users))
    return SharedOutlet(devices=names, nodes=nodes, advice=advice, is_asked=_may_deny(first) and not described.is_board)


def _may_deny(device: Device) -> bool:
    return bool(device.checks) and not device.is_guess


def _described(device: Device) -> Described:
    return Described(device.id, device.agent, device.parameters, device.abilities)


def _outlets(device: Device, node: NodeId) -> Iterator[object]:
    """What the agent is told to switch; nothing if it may go by the node's name, or deny that it knows the node."""
    kind, described = device.agent.type, _described(device)
    fixed = described.machine(node)
    may_differ = _may_deny(device) or "nodename" in device.abilities.parameters
    if not does_fence(device.agent) or (may_differ and not fixed):
        return
    lines = target_lines(kind, device.parameters, node, device.plug)
    told = with_target(kind, device.parameters, lines)
    if described.is_board:
        if fixed:
            yield fixed, *map(selectors(kind, told).get, _BEHIND_ADDRESS)
    elif kind.startswith("fence_") and device.abilities.argument:
        plugs = fixed or max(told.get(name, "") for name in target_names(kind))
        for plug in filter(None, plugs.split(told.get("plug_separator") or ",")):
            yield what_is_switched(kind, told, plug.strip())
