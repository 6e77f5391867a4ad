"""The network arbiter: a node that votes and stores the log, but runs nothing (hashelld-arbitration(7), ARBITER).

- Nobody waits for the arbiter and nobody fences it, which is safe only because nothing runs there. So a node of the
  cluster cannot become the arbiter, and a daemon whose file makes it one never joins as anything else.
- It votes by the same rules as every node, and keeps the log for that: without the log, it could vote for a candidate
  that lacks an acknowledged commit.
- It is the last choice for DC. If it is elected, it hands the role over once another node has the whole log and hears
  the same nodes.

A daemon whose file makes it the arbiter says so in its beats, and carries out no order.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.core.effects import Exit
from hashelld.model.ids import Millis, NodeId


if TYPE_CHECKING:
    from hashelld.core.state import NodeState


PATIENCE_FACTOR: Final = 20
"""If its successor does not take over, an arbiter stays DC for so many deadtimes before it tries to hand over again."""
_IS_MEMBER: Final = (
    "hashelld.toml says that this node is an arbiter, but its store has it as a member: remove arbiter = true; or "
    "delete the node from the cluster, and then empty its state directory"
)


def rank(state: NodeState, node: NodeId) -> tuple[bool, bool, NodeId]:
    """Sort key: the arbiter is the last voter to which the DC role is handed over."""
    return node not in state.electorate.votes, state.is_arbiter(node), node


class Arbiter:
    """What a node does differently because it is the arbiter; for every other node, the answers are the usual ones."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._offered_ms: Millis | None = None
        """When it last handed the DC role over. It then pauses, or a successor that cannot win would cause one election
        after another.
        """

    @property
    def is_here(self) -> bool:
        """Is this node the arbiter?"""
        return self._state.is_arbiter(self._state.node)

    def check(self) -> None:
        """Refuse to start if hashelld.toml turns a member into the arbiter: resources may be running here."""
        state = self._state
        if state.is_spare_arbiter(state.node) and state.node in {*state.members, *state.electorate.votes}:
            applied = state.log.applied
            if applied is None or applied.electorate.network_arbiter != state.node:  # Or its removal is under way.
                state.emit(Exit(1, _IS_MEMBER))

    def plans_after_ms(self, now: Millis) -> Millis:
        """When a new DC may make its first plan. An arbiter waits, so that a successor can catch up and act instead."""
        return now + self._state.settings.deadtime_ms if self.may_offer(now) else now

    def offered(self, now: Millis) -> None:
        """Note that this node hands the DC role over now."""
        self._offered_ms = now

    def may_offer(self, now: Millis) -> bool:
        """Should this node, an arbiter, hand over the DC role now? Not if it has just tried."""
        patience_ms = PATIENCE_FACTOR * self._state.settings.deadtime_ms
        return self.is_here and (self._offered_ms is None or now - self._offered_ms >= patience_ms)
