"""Takes a node out of a configuration, with what fences it."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from hashell.editing.change import delete
from hashell.editing.removal import without
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put, apply
from hashelld.model.administration import Topology
from hashelld.model.ids import NodeId
from hashelld.model.pattern import pattern
from hashelld.model.resource import Primitive, with_value
from hashelld.takeover.devices import configured_devices, owners_of
from hashelld.takeover.hosts import Caller, named_hosts


_IN_LIST: Final = pattern(r"([^\s,;]+)[\s,;]*")
_IN_MAP: Final = pattern(r"([^\s;:=]+)(?:\\.|[^\s;\\])*[\s;]*")
_ENTRIES: Final = {
    **dict.fromkeys(("pcmk_host_list", "hostlist"), _IN_LIST),
    **dict.fromkeys(("pcmk_host_map", "pcmk_delay_base"), _IN_MAP),
}
"""The parameters of devices that name nodes, each with the pattern of an entry. Its group is the node."""


def delete_node(cib: Cib, node: NodeId, *, cascade: bool) -> tuple[Edit, ...]:
    """Delete a node, its fencing levels and its own devices. Other objects that refer to it need `cascade`.

    A device that always switches this node's machine must not stay, or it could be taken for that of another node. For
    the same reason, one whose owner is unclear keeps its list.
    """
    after, owners = cib, owners_of(cib, node, Caller())
    for device in configured_devices(cib):
        found = cib.find(device.id)
        if owners.get(device.id) == node or [*named_hosts(device.agent, device.parameters)] == [node.lower()]:
            after = apply(after, delete(after, (device.id,), cascade=True))
        elif isinstance(found, Primitive) and isinstance(owners.get(device.id, ""), str):
            after = apply(after, (Put(_without_entries(found, device.parameters, node)),))
    if (own := cib.node(node)) is not None:
        for topology in (one for one in after.objects if isinstance(one, Topology)):
            left = without(topology, {f"node:{node}": own})
            after = apply(after, (Delete(topology.id) if left is None else Put(left),))
        after = apply(after, delete(after, (f"node:{node}",), cascade=cascade))
    return difference(cib, after)


def _without_entries(device: Primitive, parameters: dict[str, str], node: str) -> Primitive:
    for name, entry in _ENTRIES.items():
        value = parameters.get(name, "")
        left = entry.sub(lambda found: "" if found[1].lower() == node.lower() else found[0], value)
        if left != value:
            device = replace(device, params=with_value(device.params, name, left.strip(" ,;") or None))
    return device
