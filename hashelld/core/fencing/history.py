"""The finished fencing requests: what people are shown, and which devices were wrong.

- A device that reported a node as off while it was alive is remembered for that incarnation of the node. When the node
  is lost later, nothing could show that the device is wrong again, so callers do not believe it (hashelld-safety(7),
  Believe a device only if the node falls silent).
- A new DC takes over the list that the previous one reported, so that a change of the DC does not clear a device.
- The list is in memory, and holds `HISTORY_MAX` requests. Equal failures in a row are one item, and so do not push the
  others out; but a mistake that is pushed out is forgotten.
"""

from __future__ import annotations

from collections import Counter, deque
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from hashelld.core.fencing.requests import FencingDone
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.model.incident import DONE, FAILED, FENCING, Incident
from hashelld.wire.client import NODE_LEVEL, RESOURCE_LEVEL, Fenced


HISTORY_MAX: Final = 16


class Ended(Struct, frozen=True):
    """One finished request, by this node's clock."""

    done: FencingDone
    ended_ms: Millis
    duration_ms: Millis
    times: int = 1

    def is_like(self, other: FencingDone) -> bool:
        """Is it the same failure again?"""
        if self.done.ok or other.ok or (other.is_survived and self.done.incarnation != other.incarnation):
            return False
        return replace(self.done, incarnation=other.incarnation, began_ms=other.began_ms) == other

    def incident(self, node: NodeId, wall_offset_ms: int, reason: str | None = None) -> Incident:
        """Its record, as the node that has made the request writes it."""
        done, ended_ms = self.done, self.ended_ms + wall_offset_ms
        return Incident(
            id=f"fencing.{done.target}.{node}.{ended_ms}",
            kind=FENCING,
            at_ms=ended_ms - self.duration_ms,
            ended_ms=ended_ms,
            node=done.target,
            operation=done.operation if done.path is None else f"access {done.operation}",
            device=done.device,
            by=done.delegate or node,
            reason=f"{done.target} was lost" if reason is None else reason,
            error=done.reason,
            outcome=DONE if done.ok else FAILED,
        )


class History:
    """The newest finished requests, of this node and of the DC before it; repeated failures are counted as one."""

    __slots__ = ("_ended", "_node", "_others", "_unrecorded")

    def __init__(self, node: NodeId) -> None:
        self._node = node
        self._ended: deque[Ended] = deque(maxlen=HISTORY_MAX)
        self._others: tuple[Fenced, ...] = ()
        self._unrecorded: deque[Ended] = deque(maxlen=HISTORY_MAX)

    def add(self, now: Millis, done: FencingDone, began_ms: Millis) -> None:
        """A request ended."""
        times = 1
        about = (one for one in reversed(self._ended) if (one.done.target, one.done.path) == (done.target, done.path))
        if (last := next(about, None)) is not None and last.is_like(done):
            self._ended.remove(last)
            times += last.times
        self._ended.append(Ended(done, now, now - began_ms, times))
        self._unrecorded.append(self._ended[-1])

    def take_unrecorded(self) -> tuple[Ended, ...]:
        """The requests that ended since this was last called, for the record of incidents."""
        taken = tuple(self._unrecorded)
        self._unrecorded.clear()
        return taken

    def correct(self, now: Millis, done: FencingDone, really: FencingDone) -> None:
        """Replace a success by the failure that it turned out to be."""
        success = next((ended for ended in reversed(self._ended) if ended.done == done), None)
        if success is not None:
            self._ended.remove(success)
        self.add(now, really, really.began_ms)

    def success(self, target: NodeId, incarnation: Incarnation) -> Ended | None:
        """This node's newest attempt to fence the target, if it was for this incarnation and succeeded."""
        newest = next((ended for ended in reversed(self._ended) if _is_off(ended.done, target)), None)
        return newest if newest is not None and newest.done.ok and newest.done.incarnation == incarnation else None

    def wrong(self, target: NodeId, incarnation: Incarnation) -> Counter[str]:
        """How often devices have said that this incarnation of a node is off when it was alive."""
        counted: Counter[str] = Counter()
        for fenced in (*self._others, *(self._fenced(ended, 0) for ended in self._ended)):
            if fenced.target == target and fenced.survived == str(incarnation):
                counted.update(dict.fromkeys(fenced.device.split(","), fenced.times))
        return counted

    def is_doubtful(self, done: FencingDone) -> bool:
        """Was one of these devices wrong about this incarnation of the node before?"""
        return not self.wrong(done.target, done.incarnation).keys().isdisjoint(done.device.split(","))

    def forgive(self) -> None:
        """Forget which devices were wrong: their configuration has changed, which may have corrected them."""
        self._others = tuple(replace(fenced, survived="") for fenced in self._others)
        kept = [replace(ended, done=replace(ended.done, is_survived=False)) for ended in self._ended]
        self._ended = deque(kept, maxlen=HISTORY_MAX)

    def adopt(self, reported: tuple[Fenced, ...]) -> None:
        """Take over what the previous DC reported, except this node's own requests, which would count twice."""
        self._others = tuple(fenced for fenced in reported if (fenced.ordered_by or fenced.by) != self._node)

    def told(self, wall_offset_ms: int) -> tuple[Fenced, ...]:
        """The list for people and for the next DC, newest last."""
        own = [self._fenced(ended, wall_offset_ms) for ended in self._ended]
        return tuple(sorted((*self._others, *own), key=lambda fenced: fenced.ended_ms)[-HISTORY_MAX:])

    def _fenced(self, ended: Ended, wall_offset_ms: int) -> Fenced:
        done = ended.done
        return Fenced(
            target=done.target,
            operation=done.operation,
            by=done.delegate or self._node,
            ordered_by=self._node if done.delegate else None,
            device=done.device,
            ok=done.ok,
            reason=done.reason,
            ended_ms=ended.ended_ms + wall_offset_ms,
            duration_ms=ended.duration_ms,
            times=ended.times,
            level=RESOURCE_LEVEL if done.path is not None else NODE_LEVEL,
            survived=str(done.incarnation) if done.is_survived else "",
        )


def _is_off(done: FencingDone, target: NodeId) -> bool:
    return done.target == target and done.path is None and done.operation != "on"
