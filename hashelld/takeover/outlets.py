"""Finds fencing devices that would switch the same machine for several nodes.

No answer of a device shows this mistake: it reports success, so the lost node counts as fenced and runs on.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from hashelld.agents.fence import does_fence
from hashelld.agents.outlet import target_lines, target_names, with_target
from hashelld.model.abilities import is_for_one_machine
from hashelld.model.device import told_to_device
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.pattern import pattern
from hashelld.model.wording import listed
from hashelld.takeover.devices import Device


_ADDRESS: Final = ("ip", "ipaddr", "ilo_hostname")
_USUAL_PORTS: Final = ("22", "23", "80", "161", "443", "623")
_BEHIND_ADDRESS: Final = ("ipport", "target", "systems_uri", "ipmitool_path", "ipmitool")
"""With these, one address leads to several management boards."""
_MANNER: Final = pattern(
    r"delay|timeout|wait|retry|passw|^login|^username|^identity|verbose|debug|quiet|^ssl|^method|^nodename"
)
"""Parameters that say how a device is called, and not what it switches."""


class SharedOutlet(msgspec.Struct, frozen=True, kw_only=True):
    """Devices that switch one machine, and the nodes for which they are used."""

    devices: tuple[ResourceId, ...]
    nodes: tuple[NodeId, ...]
    advice: str

    @property
    def text(self) -> str:
        """What is wrong."""
        return f"{listed(self.devices)} would switch the same machine for {listed(self.nodes)}"


def shared_outlets(used: Iterable[tuple[NodeId, Device]]) -> tuple[SharedOutlet, ...]:
    """The mistakes among these nodes, each given with a device that would fence it."""
    outlets: dict[object, list[tuple[NodeId, Device]]] = {}
    for node, device in used:
        for outlet in _outlets(device, node):
            outlets.setdefault(outlet, []).append((node, device))
    return tuple(dict.fromkeys(one for one in map(_shared, outlets.values()) if len(one.nodes) > 1))


def _shared(users: list[tuple[NodeId, Device]]) -> SharedOutlet:
    names, first = tuple(dict.fromkeys(device.id for _, device in users)), users[0][1]
    advice = f"give each node its own address or plug: configure edit {' '.join(names)}"
    if len(names) == 1 and is_for_one_machine(first.agent.type, first.abilities, first.parameters):
        advice = f"give each node its own {first.agent.type} device, with only that node in pcmk_host_list"
    return SharedOutlet(devices=names, nodes=tuple(dict.fromkeys(node for node, _ in users)), advice=advice)


def _outlets(device: Device, node: NodeId) -> Iterator[object]:
    """What the agent is told to switch; nothing if it may go by the node's name, or deny that it knows the node."""
    kind, abilities = device.agent.type, device.abilities
    if (device.checks and not device.is_guess) or "nodename" in abilities.parameters or not does_fence(device.agent):
        return
    told = with_target(
        kind, told_to_device(device.parameters), target_lines(kind, device.parameters, node, device.plug)
    )
    address = max(told.pop(name, "") for name in _ADDRESS).strip().lower()
    plugs = max(told.pop(name, "") for name in target_names(kind))
    if told.get("ipport") in _USUAL_PORTS:
        del told["ipport"]
    if is_for_one_machine(kind, abilities, device.parameters):
        if address:
            yield address, *map(told.get, _BEHIND_ADDRESS)
    elif kind.startswith("fence_") and abilities.argument and plugs:
        rest = frozenset((name, value) for name, value in told.items() if not _MANNER.search(name))
        yield from ((kind, address, rest, plug.strip()) for plug in plugs.split(told.get("plug_separator") or ","))
