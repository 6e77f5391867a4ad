"""The network arbiter: a node that votes and stores the log, but runs nothing (hashelld-arbitration(7), ARBITER).

- A node is the arbiter from the creation of the cluster, or never. Nobody waits for the arbiter and nobody fences it,
  which is safe only because no DC has ever started a resource there.
- It votes by the same rules as every node, and keeps the log for that: without the log, it could vote for a candidate
  that lacks an acknowledged commit.
- It is the last choice for DC. If it is elected, it hands the role over once another node has the whole log and hears
  the same nodes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from hashelld.core.effects import Exit
from hashelld.model.ids import Millis, NodeId


if TYPE_CHECKING:
    from hashelld.core.state import NodeState


PATIENCE_FACTOR: Final = 20
"""If its successor does not take over, an arbiter stays DC for so many deadtimes before it tries to hand over again."""


def rank(state: NodeState, node: NodeId) -> tuple[bool, NodeId]:
    """Sort key: the arbiter is the last to which the DC role is handed over."""
    return state.is_arbiter(node), node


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
        """Compare the arbiter in hashelld.toml with the one in the log, which is the one that counts.

        If the file turns this node into the arbiter, the daemon refuses to start: resources may be running here. Any
        other difference is only reported.
        """
        state = self._state
        wanted, known = state.settings.founding.network_arbiter, state.electorate.network_arbiter
        if wanted == known:
            return
        if wanted == state.node:
            reason = "hashelld.toml says that this node is an arbiter, but the cluster was created with it as a member"
            state.emit(Exit(1, reason))
            return
        text = (
            f"hashelld.toml names {wanted or 'no node'} as arbiter, but the cluster was created with {known or 'none'}"
        )
        state.notices["arbiter"] = f"{text}: the file is ignored"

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
