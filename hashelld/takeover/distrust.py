"""Which fencing devices are distrusted, by the records of nodes that have survived them.

A record names the devices of one level by *marks* of what they were told to switch. It applies for as long as the
survivor has a level with no other marks. So a correction ends the distrust, and undoing it brings the distrust back.
Another name, password, delay or timeout changes nothing.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

import msgspec

from hashelld.agents.outlet import plug_of, what_is_switched
from hashelld.cib.document import Cib
from hashelld.model.checksum import checksum
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.incident import Incident
from hashelld.model.secrecy.texts import masked_value
from hashelld.model.wording import listed, stated
from hashelld.takeover.devices import Configured, configured_devices, power_devices
from hashelld.takeover.hosts import Caller, assume
from hashelld.takeover.owners import Described
from hashelld.takeover.topology import chosen_levels


_HOW: Final = ("method", "power_wait", "pcmk_off_action", "pcmk_reboot_action", "pcmk_host_argument")
"""A wrong value of these also lets a node survive."""


class Distrusted(msgspec.Struct, frozen=True):
    """A record that applies, and the present names of its devices."""

    record: Incident
    devices: tuple[ResourceId, ...]

    def holds_for(self, target: NodeId) -> bool:
        """A device that was wrong about one node may be wrong about any, unless it was seen to fence that one since."""
        return target not in self.record.nodes

    @property
    def text(self) -> str:
        """What is wrong."""
        return f"{stated(self.devices, 'is distrusted')}, because {self.record.node} has survived its fencing"

    @property
    def advice(self) -> str:
        """The ways out."""
        repaired = f"if you have repaired the cause elsewhere: acknowledge {self.devices[0]}"
        return f"correct the address or plug of {listed(self.devices)}; {repaired}"

    @property
    def unsafe(self) -> str:
        """For `QuorumStatus.unsafe`."""
        return f"{self.text}; {self.advice}"


def distrusted(cib: Cib, records: Iterable[Incident], caller: Caller) -> tuple[Distrusted, ...]:
    """Those of the records that apply to this configuration."""
    found = []
    for record in (one for one in records if not one.is_over):
        marks, wrong = marks_of(cib, record.node, caller), set(record.status.split())
        names: list[ResourceId] = []
        for level in chosen_levels(cib, record.node) or [(name,) for name in marks]:
            switching = [name for name in level if name in marks]
            if all(marks[name] in wrong for name in switching):
                names += switching
        if names:
            found.append(Distrusted(record, tuple(dict.fromkeys(names))))
    return tuple(found)


def marks_of(cib: Cib, node: NodeId, caller: Caller) -> dict[ResourceId, str]:
    """The mark of each device that is to switch a node off."""
    names = {device.id for device in power_devices(cib, node, caller)}
    return {one.id: _mark(one, node) for one in configured_devices(cib) if one.id in names}


def _mark(device: Configured, node: NodeId) -> str:
    """It is stored, and every node and shell has to find the same. So it depends on no metadata and no secret."""
    parameters = {name: masked_value(name, value) for name, value in device.parameters.items()}
    fixed = Described(device.id, device.agent, parameters, assume(device.agent)).machine(node)
    switched = what_is_switched(device.agent.type, parameters, fixed or plug_of(parameters, node))
    return checksum(repr((switched, *map(parameters.get, _HOW))).encode(), 8).hex()
