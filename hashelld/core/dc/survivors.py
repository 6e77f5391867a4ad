"""Nodes that live on although a fencing device said that they are off: the device switched something else.

Rule: the word of a device counts for a connected node only if the node falls silent. A device that was wrong about a
node is not believed when the node is lost later: nobody could tell whether it is right then.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.core.fencing.history import History
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.properties import fencing_attempts
from hashelld.core.state import NodeState
from hashelld.model.administration import Topology
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.model.resource import Primitive, Template


PATIENCE_FACTOR: Final = 2
"""A node that is heard so many deadtimes after its fencing is alive: its last heartbeats have arrived by then."""


class Survivors:
    """What a DC makes of the successes that devices report."""

    def __init__(self, state: NodeState, history: History) -> None:
        self._state = state
        self._history = history
        self._doubts: dict[NodeId, tuple[FencingDone, Millis]] = {}
        """Successes for nodes that are still heard, and since when."""
        self._pardoned: dict[NodeId, int] = {}
        """How often devices had been wrong about a node when the administrator asked for its fencing."""
        self._cib: Cib | None = None

    def judge(self, now: Millis, done: FencingDone) -> FencingDone | None:
        """What a result is worth; None: that will be known in a moment (`settled`)."""
        if not done.ok or not done.ends_daemon:
            return done
        if self._is_heard(done.target):
            self._doubts[done.target] = done, now
            return None
        if not self._history.is_doubtful(done):
            return done
        return self._contradict(now, done, not_believed(done))

    def is_in_doubt(self, node: NodeId) -> bool:
        """Did a device succeed, and is the node still heard?"""
        return node in self._doubts

    def settled(self, now: Millis) -> Iterator[FencingDone]:
        """The results that are certain now."""
        for node, (done, since_ms) in list(self._doubts.items()):
            if self._state.incarnation_of(node) != done.incarnation:
                del self._doubts[node]  # It has restarted: its fencing was settled with that.
            elif not self._is_heard(node):
                del self._doubts[node]
                yield done
            elif now >= since_ms + PATIENCE_FACTOR * self._state.settings.deadtime_ms:
                del self._doubts[node]
                yield self._contradict(now, done, is_alive(done.device, node))

    def returned(self, now: Millis, node: NodeId, fabric: frozenset[ResourceId]) -> str:
        """A lost node is heard again, in the same incarnation: which device had said that it is off?

        Empty: none, or one that leaves nodes running.
        """
        state, applied = self._state, self._state.log.applied
        by = applied.off_by.get(node, "") if applied is not None and state.off_nodes.has_left(node) else ""
        devices = frozenset(by.split(","))
        if not devices <= {found.id for found in state.log.cib.resources} or devices <= fabric:
            return ""  # It had left, or somebody else vouched for it: an administrator, or its own watchdog.
        done = FencingDone(target=node, incarnation=state.incarnation_of(node), operation="off", ok=False, device=by)
        self._history.add(now, replace(done, reason=is_alive(by, node), is_survived=True), now)
        return by

    def _contradict(self, now: Millis, done: FencingDone, reason: str) -> FencingDone:
        failed = replace(done, ok=False, reason=reason, is_survived=True)
        self._history.correct(now, done, failed)
        return failed

    def _is_heard(self, node: NodeId) -> bool:
        return node == self._state.node or self._state.membership.is_heard(node)

    # -- how often

    def has_given_up(self, node: NodeId) -> bool:
        """Were devices wrong about this node so often that no device is called any more (`stonith-max-attempts`)?"""
        self._look()
        return self._times(node) - self._pardoned.get(node, 0) >= fencing_attempts(self._state.log.cib)

    def pardon(self, node: NodeId) -> None:
        """The administrator asks for the fencing of a node: the devices get as many attempts again."""
        self._pardoned[node] = self._times(node)

    def _times(self, node: NodeId) -> int:
        return sum(self._history.wrong(node, self._state.incarnation_of(node)).values())

    def _look(self) -> None:
        """After a change of the devices, their mistakes no longer count."""
        before, self._cib = self._cib, self._state.log.cib
        if before is not None and before is not self._cib and _devices(before) != _devices(self._cib):
            self._history.forgive()
            self._pardoned.clear()


def is_alive(device: str, node: NodeId) -> str:
    """The fault, in words."""
    return f"{device} says {node} is off, but it is alive"


def not_believed(done: FencingDone) -> str:
    """Why a success does not count, in words."""
    return f"{done.device} was wrong about {done.target} before, and is not believed"


def _devices(cib: Cib) -> list[object]:
    """Everything that says how nodes are fenced."""
    return [found for found in cib.objects if isinstance(found, Topology | Template) or _is_device(found)]


def _is_device(found: object) -> bool:
    return isinstance(found, Primitive) and (found.agent is None or found.agent.standard == "stonith")
