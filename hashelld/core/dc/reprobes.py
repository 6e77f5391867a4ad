"""Keeps what was unmanaged from one plan to the next, until it has been probed (`hashelld.policy.reprobes`).

The summary takes it to all nodes, and they tell it to each DC that they join. So it lasts as long as any history that
it makes doubtful. A copy that is out of date only costs probes.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashelld.cib.view import Unmanaged
from hashelld.model.ids import NodeId, ResourceId


class Reprobes:
    """What one DC knows of it."""

    def __init__(self) -> None:
        self._unmanaged = Unmanaged()
        self._due: dict[ResourceId, dict[NodeId, int]] = {}
        """The probes, each with the number of the newest order when it became due. An earlier order does not count."""
        self.told = Unmanaged()
        """For other nodes. A resource is listed until its last probe has ended, so the next DC begins anew."""

    def shown(self) -> Unmanaged:
        """For the next plan."""
        return replace(self._unmanaged, probes={name: tuple(nodes) for name, nodes in self._due.items() if nodes})

    def merge(self, told: Unmanaged) -> None:
        """Add what a DC has told a node."""
        self._unmanaged, self.told = _joined(self._unmanaged, told), _joined(self.told, told)

    def on_plan(self, unmanaged: Unmanaged, newest_call: int) -> None:
        """A plan has been made from `shown`."""
        self._unmanaged, before = unmanaged, self._due
        self._due = {
            name: {node: before.get(name, {}).get(node, newest_call) for node in nodes}
            for name, nodes in unmanaged.probes.items()
        }
        resumed = tuple(sorted(self._due.keys() - set(unmanaged.resources)))
        self.told = replace(_joined(unmanaged, Unmanaged(resumed)), resumed=resumed)

    def on_probed(self, resource: ResourceId, node: NodeId, call: int) -> bool:
        """A probe was answered. Returns whether the newest plan has left anything out for the sake of probes."""
        if self._due.get(resource, {}).get(node, call) < call:
            del self._due[resource][node]
        return bool(self._due)


def _joined(one: Unmanaged, other: Unmanaged) -> Unmanaged:
    return Unmanaged(
        resources=tuple(sorted({*one.resources, *other.resources})),
        nodes=tuple(sorted({*one.nodes, *other.nodes})),
        found=tuple(sorted({*one.found, *other.found})),
    )
