"""When the cluster promises that nothing runs twice, and for which nodes it has given that promise up.

Properties change during a run, so the promise does not depend on how the world began. A node that the log takes for off
while the configuration is UNSAFE may still run anything. Every other copy is a fault.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.cib.document import Cib
from hashelld.cib.migratable import migratable
from hashelld.cib.properties import properties
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.core.settings import Settings
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.log import Change, Confirmation, Return


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld

DEADTIMES_OF_GRACE: Final = 3
"""Orders of a DC that has just been lost are still carried out for this many deadtimes."""


def is_safe(cib: Cib, settings: Settings, *, is_pair: bool) -> bool:
    """Does this configuration promise one copy? It does with fencing, and with watchdogs that get their time."""
    if properties(cib).has_fencing:
        return True
    is_waited_for = settings.ended_ms is not None and settings.takeover_ms >= settings.ended_ms
    return is_waited_for and not is_pair and properties(cib).no_quorum_policy in ("stop", "suicide", "fence")


class Protection:
    """Follows the entries by which nodes are taken for off without fencing."""

    def __init__(self, world: SimWorld) -> None:
        self._world = world
        self._given_up: dict[NodeId, Millis | None] = {}
        """The nodes that were taken for off while the configuration was UNSAFE, and when each was back."""

    @property
    def is_promised(self) -> bool:
        """Is there anything to check? Not in a pair without fencing, where each node may go on alone."""
        return self._world.has_stonith or not self._world.is_unsafe

    def covers(self, node: NodeId) -> bool:
        """Does the cluster answer for what runs on this node? Orders from before its return may be under way."""
        if node not in self._given_up:
            return True
        back_ms, world = self._given_up[node], self._world
        return back_ms is not None and world.timeline.now - back_ms > DEADTIMES_OF_GRACE * world.deadtime_ms

    def was_covered(self, node: NodeId) -> bool:
        """Has it always done so?"""
        return node not in self._given_up

    def covers_resource(self, instance: str) -> bool:
        """A node that was given up may have sent or got a live migration of which no history tells any more."""
        return not self._given_up or instance not in self._world.promises.cib.derived(migratable)

    def on_ordered(self, dc: Host, change: Change) -> None:
        """A DC appends an entry to its log. What counts is the configuration that it has at this moment."""
        if isinstance(change, Confirmation) and change.by == TAKEOVER_DELAY and dc.daemon is not None:
            state = dc.daemon.node.state
            if not is_safe(state.log.cib, dc.settings, is_pair=state.electorate.two_node):
                self._given_up[change.node] = None

    def on_acknowledged(self, change: Change) -> None:
        """After its return, every DC waits for a node before it starts anything."""
        if isinstance(change, Return) and change.node in self._given_up:
            self._given_up[change.node] = self._world.timeline.now
