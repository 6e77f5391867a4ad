"""What the DC knows about the nodes' access through fabric devices: what is cut off, and what may be.

- The state of each access is read from acknowledged entries, because the next DC has to know it, too: that a device was
  to cut a node off, that it confirmed this, and that the node is getting its access back.
- A confirmed cut counts only for the incarnation that it names, and only while the node is lost.
- A device is not offered for a cut while the node may be restoring its access with it: the node's call could come
  later, and undo the cut.
- Only this DC remembers that a device failed to cut a node off. The next one tries the device again.
"""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.view import NodeView
from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.state import NodeState
from hashelld.model.ids import Incarnation, NodeId, ResourceId
from hashelld.takeover.devices import Device, path_devices, protecting
from hashelld.wire.log import Path, PathState


class FabricPaths:
    """The access of all nodes, as far as it is not known to be open."""

    def __init__(self, state: NodeState, agents: FenceAgents) -> None:
        self._state = state
        self._agents = agents
        self.settling: set[int] = set()
        """The serials of entries that confirm a cut, and are not acknowledged yet.

        No plan is made meanwhile: it would not see the cut, and ask for it again.
        """
        self._failed: dict[NodeId, set[ResourceId]] = {}
        """The devices that failed to cut off each node. Plans do not get them again, and fence the node instead."""
        self._cib: Cib | None = None
        self._known = 0
        """The serial of the agents' metadata from which, with `_cib`, `_devices` was computed."""
        self._devices: dict[NodeId, tuple[Device, ...]] = {}
        self._protecting: frozenset[ResourceId] = frozenset()

    def of(self, node: NodeId) -> Mapping[ResourceId, Path]:
        """The acknowledged state of a node's access, by device; devices with open access are missing."""
        applied = self._state.log.applied
        return applied.paths.get(node, {}) if applied is not None else {}

    def closed(self, node: NodeId) -> tuple[ResourceId, ...]:
        """The devices that have cut the node off, or may have."""
        return tuple(name for name, path in self.of(node).items() if path.state is not PathState.CONFIRMING)

    def devices(self, node: NodeId) -> tuple[Device, ...]:
        """The devices that have to give the node its access back."""
        self._look()
        if node not in self._devices:
            self._devices[node] = path_devices(self._state.log.cib, node, self._agents.caller)
        return self._devices[node]

    def _look(self) -> None:
        """Forget the cached devices if the configuration or the metadata of the agents has changed."""
        cib = self._state.log.cib
        if cib is not self._cib or self._known != self._agents.serial:
            self._cib, self._protecting, self._known = cib, protecting(cib), self._agents.serial
            self._devices.clear()

    def failed(self, node: NodeId, device: ResourceId) -> None:
        """A device did not cut the node off: until another one does, the node has to be fenced instead."""
        self._failed.setdefault(node, set()).add(device)

    def settled(self, node: NodeId) -> None:
        """The node has joined, or its fencing has failed as well: the devices that failed may be tried again."""
        self._failed.pop(node, None)

    def shown(self, view: NodeView) -> NodeView:
        """The view of a node, with the state of its access and, if it is lost, the devices that can cut it off."""
        self._look()
        known = self.of(view.node)
        if not known and not (view.unclean and self._protecting):
            return view
        closed = self.closed(view.node)
        if not view.unclean:
            return msgspec.structs.replace(view, closed=closed)
        incarnation = self._state.incarnation_of(view.node)
        cut = tuple(device for device, path in known.items() if _is_cut(path, incarnation))
        useless = {*cut, *self._failed.get(view.node, ())}
        can_cut = tuple(
            device.id
            for device in self.devices(view.node)
            if device.id in self._protecting and device.id not in useless and _is_idle(known.get(device.id))
        )
        return msgspec.structs.replace(view, closed=closed, cut=cut, can_cut=can_cut)


def _is_cut(path: Path, incarnation: Incarnation) -> bool:
    return path.state is PathState.CUT and path.incarnation == incarnation


def _is_idle(path: Path | None) -> bool:
    return path is None or path.state not in (PathState.RESTORING, PathState.CONFIRMING)
