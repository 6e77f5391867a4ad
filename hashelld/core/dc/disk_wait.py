"""A planned move waits for the disks before it stops anything, and not while the service is down.

Each node stores that a commit is acknowledged, and its messages wait for that write (`core.outbox`). Agents do not. So
a stop would run at once, but its result and the order to start would leave only when the disks have answered.

Only speed depends on this wait. Any news ends it, because the plan is then abandoned, and the next one does not wait.

A member that never reports its writes is not waited for.
"""

from __future__ import annotations

from typing import Final

from hashelld.core.dc.nodes.nodes import COMMITTED, ClusterNodes
from hashelld.core.state import NodeState
from hashelld.model.action import Action, ActionKind
from hashelld.model.ids import Millis, NodeId


DISK_WAIT_MS: Final = 1_000
"""After this time the plan begins anyway, so that one stalled disk does not hold up the work of the other nodes."""
_INTERRUPTIONS: Final = (("stop", "start"), ("demote", "promote"))


class DiskWait:
    """Says whether the newest plan of a DC may begin."""

    def __init__(self, state: NodeState, nodes: ClusterNodes) -> None:
        self._state = state
        self._nodes = nodes
        self._peers: set[NodeId] = set()
        self.until_ms: Millis | None = None
        """When the plan begins at the latest; None if it does not wait."""

    def on_plan(self, now: Millis, actions: tuple[Action, ...], reasons: tuple[str, ...], *, was_busy: bool) -> None:
        """A plan waits only if a commit to an idle cluster is its one reason. Otherwise a service may be down now."""
        is_planned = reasons == (COMMITTED,) and not (was_busy or self._nodes.orders)
        places = _places_of_moves(actions) if is_planned else set()
        self._peers = places - {self._state.node}
        self.until_ms = now + DISK_WAIT_MS if places else None

    def holds(self, now: Millis) -> bool:
        """Does the plan still wait? Once it has begun, it does not wait again."""
        if self.until_ms is not None:
            is_writing = self._state.is_writing or any(map(self._nodes.replication.is_applying, self._peers))
            if not is_writing or now >= self.until_ms or self._nodes.needs_plan:
                self.until_ms = None
        return self.until_ms is not None


def _places_of_moves(actions: tuple[Action, ...]) -> set[NodeId]:
    """The nodes that stop or start, if the plan does both; the same for roles. None if it fences: that never waits."""
    if any(one.kind is ActionKind.FENCE for one in actions):
        return set()
    operations = [one for one in actions if one.kind is ActionKind.RESOURCE]
    places: set[NodeId] = set()
    for pair in _INTERRUPTIONS:
        ended, begun = ({one.node for one in operations if one.operation == name and one.node} for name in pair)
        if ended and begun:
            places |= ended | begun
    return places
