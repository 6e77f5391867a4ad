"""Notices nodes that live on although a fencing device said that they are off: the device switched something else.

Believing such a device would start resources elsewhere while they still run (hashelld-safety(7), Believe a device only
if the node falls silent). So:

- A success for a node that is still heard counts only when the node falls silent. If it is still heard after two
  deadtimes, the device was wrong.
- A device that was wrong about an incarnation is not believed when that incarnation is lost: nobody could tell whether
  it is right then. The fencing history remembers this, as far as it reaches back. `Distrust` keeps the device
  from being called for any other lost node or incarnation.
- After `stonith-max-attempts` wrong answers about an incarnation, no device is called for it until an administrator
  asks for its fencing, or the devices are changed.

Devices that only cut off a node's access are not judged: the node is meant to live on.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.core.fencing.distrust import Distrust
from hashelld.core.fencing.history import History
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.state import NodeState
from hashelld.model.administration import Topology
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.model.resource import Primitive, Template


PATIENCE_FACTOR: Final = 2
"""A node that is heard this many deadtimes after its fencing is alive: its last heartbeats have arrived by then."""


class Survivors:
    """Decides whether the DC believes the successes that devices report."""

    def __init__(self, state: NodeState, history: History, distrust: Distrust) -> None:
        self._distrust = distrust
        self._state = state
        self._history = history
        self._doubts: dict[NodeId, tuple[FencingDone, Millis]] = {}
        """Successes for nodes that are still heard, each with the time at which it was reported.

        None of them may be logged as a confirmation while it is here: the node may be running its resources.
        """
        self._pardoned: dict[NodeId, int] = {}
        """How often devices had been wrong about a node when the administrator last asked for its fencing."""
        self._cib: Cib | None = None

    def judge(self, now: Millis, done: FencingDone) -> FencingDone | None:
        """The result as the DC is to take it: a success may become a failure. None: `settled` will tell later."""
        if not done.ok or not done.ends_daemon:
            return done
        if self._is_heard(done.target):
            self._doubts[done.target] = done, now
            return None
        if not self._history.is_doubtful(done):
            self._distrust.on_fenced(now, done)
            return done
        return self._contradict(now, done, not_believed(done))

    def is_in_doubt(self, node: NodeId) -> bool:
        """Did a device succeed, and is the node still heard?"""
        return node in self._doubts

    def settled(self, now: Millis) -> Iterator[FencingDone]:
        """The successes that were in doubt and are decided now: unchanged if the node fell silent, else as failures."""
        for node, (done, since_ms) in list(self._doubts.items()):
            if self._state.incarnation_of(node) != done.incarnation:
                del self._doubts[node]  # The incarnation that was to be fenced is gone: there is nothing to confirm.
                self._on_gone(now, done)
            elif not self._is_heard(node):
                del self._doubts[node]
                self._on_gone(now, done)
                yield done
            elif now >= since_ms + PATIENCE_FACTOR * self._state.settings.deadtime_ms:
                del self._doubts[node]
                self._distrust.on_survived(now, done)
                yield self._contradict(now, done, is_alive(done.device, node))

    def returned(self, now: Millis, node: NodeId, fabric: frozenset[ResourceId]) -> str:
        """A lost node is heard in the same incarnation: record that the devices that confirmed it off were wrong.

        Returns their names. Empty if no device confirmed it, or only fabric devices, which leave a node running.
        """
        state, applied = self._state, self._state.log.applied
        by = applied.off_by.get(node, "") if applied is not None and state.off_nodes.has_left(node) else ""
        devices = frozenset(by.split(","))
        if not devices <= {resource.id for resource in state.log.cib.resources} or devices <= fabric:
            return ""  # It had left, or somebody else vouched for it: an administrator, or its own watchdog.
        done = FencingDone(target=node, incarnation=state.incarnation_of(node), operation="off", ok=False, device=by)
        self._history.add(now, replace(done, reason=is_alive(by, node), is_survived=True), now)
        self._distrust.on_survived(now, done)
        return by

    def _on_gone(self, now: Millis, done: FencingDone) -> None:
        """A daemon that has survived before may have ended by `fence-reaction`, which is no proof for the device."""
        if not self._history.is_doubtful(done):
            self._distrust.on_fenced(now, done)

    def _contradict(self, now: Millis, done: FencingDone, reason: str) -> FencingDone:
        failed = replace(done, ok=False, reason=reason, is_survived=True)
        self._history.correct(now, done, failed)
        return failed

    def _is_heard(self, node: NodeId) -> bool:
        return node == self._state.node or self._state.membership.is_heard(node)

    # -- how often

    def has_given_up(self, node: NodeId) -> bool:
        """Were devices wrong about this node so often that no device is called any more (`stonith-max-attempts`)?"""
        self.follow_devices()
        return self._times(node) - self._pardoned.get(node, 0) >= properties(self._state.log.cib).fencing_attempts

    def pardon(self, node: NodeId) -> None:
        """The administrator asks for the fencing of a node: the devices get as many attempts again."""
        self._pardoned[node] = self._times(node)

    def _times(self, node: NodeId) -> int:
        return sum(self._history.wrong(node, self._state.incarnation_of(node)).values())

    def follow_devices(self) -> bool:
        """Forget the mistakes of devices if the devices, templates or fencing levels have changed; returns whether."""
        before, self._cib = self._cib, self._state.log.cib
        has_changed = before is not None and before is not self._cib and _devices(before) != _devices(self._cib)
        if has_changed:
            self._history.forgive()
            self._pardoned.clear()
        return has_changed


def is_alive(device: str, node: NodeId) -> str:
    """The reason, for people, why a success was wrong."""
    return f"{device} says {node} is off, but it is alive"


def not_believed(done: FencingDone) -> str:
    """The reason, for people, why a success does not count."""
    return f"{done.device} was wrong about {done.target} before, and is not believed"


def _devices(cib: Cib) -> list[object]:
    """Everything that says how nodes are fenced."""
    return [item for item in cib.objects if isinstance(item, Topology | Template) or _is_device(item)]


def _is_device(item: object) -> bool:
    return isinstance(item, Primitive) and (item.agent is None or item.agent.standard == "stonith")
