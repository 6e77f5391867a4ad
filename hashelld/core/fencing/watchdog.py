"""The last fencing level: a lost node counts as off once it must have stopped everything, or have been reset.

Nothing confirms this. It rests on the node's own promise, which `core.shutdown.self_fence` keeps (hashelld-safety(7),
A watchdog counts only on a stored promise).

- A request is refused, and a wait ends, if `core.watchdog_promises` knows of no promise that holds. A node that is
  heard gets a deadtime to promise again, as after a maintenance. It is told nothing until it has.
- The time counts only while the node is not heard, and never from before the request. A node that is still heard has no
  reason to stop: it is told to reset itself, and is waited for.
- It never counts with `two_node`: both nodes keep their resources while they claim, and each would take the other for
  reset.

After failed devices, the whole wait lies after their failure. If it ends first, an agent that still acts against the
target is killed. No watchdog follows the devices of a claim, a cut of access, or `node fence --off` for a connected
node.
"""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.core.fencing.requests import FencingDone, Objection, Request
from hashelld.core.membership.presence import Presence
from hashelld.core.properties import self_fence_ms
from hashelld.core.state import NodeState
from hashelld.model.agents.device import WATCHDOG
from hashelld.model.ids import Epoch, Incarnation, Millis, NodeId
from hashelld.takeover.topology import has_watchdog_level
from hashelld.takeover.watchdog import by_hand, way_out
from hashelld.wire.fencing import BACK
from hashelld.wire.peer import EndYourself


NO_DEVICE: Final = "no watchdog counts as fencing"
"""An objection that says nothing about the target: this way of fencing is not configured."""


class Wait:
    """One node that is to be reset."""

    __slots__ = ("began_ms", "incarnation", "operation", "promise_by_ms", "span_ms", "target", "told_ms")

    def __init__(
        self, target: NodeId, incarnation: Incarnation, operation: str, began_ms: Millis, span_ms: Millis
    ) -> None:
        self.target = target
        self.incarnation = incarnation
        self.operation = operation
        self.began_ms = began_ms
        self.span_ms = span_ms
        """How long after its loss the node counts as off. It must not be below `Settings.ended_ms`, or resources would
        start elsewhere while the node is still stopping them.
        """
        self.told_ms: Millis | None = None
        """When it was last told to reset itself. That cannot be taken back, so hearing it does not end the wait."""
        self.promise_by_ms: Millis | None = None
        """Until when its promise is waited for; None if it is not."""


class WatchdogFencing:
    """The nodes whose reset is waited for, because no device can fence them, or their devices have failed."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self._waits: dict[NodeId, Wait] = {}

    @property
    def epoch(self) -> Epoch:
        """The present epoch, for `Request.watchdog_epoch`."""
        return self._state.epoch

    def request(self, now: Millis, cib: Cib, target: NodeId, incarnation: Incarnation, operation: str) -> str:
        """Begin to wait until this incarnation of a node is reset. Returns why that cannot be relied on, or nothing."""
        span_ms = self_fence_ms(cib, self._state.settings)
        if span_ms is None or not has_watchdog_level(cib, target):
            return NO_DEVICE
        is_expected = self._state.watchdog_promises.is_expected(target)
        if not is_expected and (objection := self._objection(target)):
            return objection
        known = self._waits.get(target)
        if known is None or known.incarnation != incarnation:
            wait = self._waits[target] = Wait(target, incarnation, operation, now, span_ms)
            wait.promise_by_ms = now + self._state.settings.deadtime_ms if is_expected else None
        return ""

    def follow(self, now: Millis, failed: Request) -> None:
        """The devices of a request have failed: begin to wait, if the watchdog counts by the present configuration.

        Not if the node has come back meanwhile, or may have under another DC: it would be reset for nothing.
        """
        if failed.watchdog_epoch == self.epoch and not failed.is_withdrawn and not self._objection(failed.target):
            self.request(now, self._state.log.cib, failed.target, failed.incarnation, failed.operation)

    def on_fenced(self, done: FencingDone) -> None:
        """A device was quicker."""
        wait = self._waits.get(done.target)
        if wait is not None and wait.incarnation == done.incarnation:
            del self._waits[done.target]

    def on_time(self, now: Millis, objection: Objection) -> list[tuple[FencingDone, Millis]]:
        """End the waits that are over or objected to: their results, each with the time of its request."""
        done = []
        for wait in list(self._waits.values()):
            if now < (wait.promise_by_ms or 0) and self._state.watchdog_promises.is_expected(wait.target):
                continue
            wait.promise_by_ms = None
            due_ms, why = self._due_ms(wait), objection(wait.target) or self._objection(wait.target)
            if due_ms is None and not why:
                self._tell(now, wait)
            elif why or (due_ms is not None and now >= due_ms):
                del self._waits[wait.target]
                done.append((_result(wait, why), wait.began_ms))
        return done

    def deadline(self) -> Millis | None:
        """When `on_time` is due."""
        moments = (wait.promise_by_ms or self._due_ms(wait) or self._tell_ms(wait) for wait in self._waits.values())
        return min(moments, default=None)

    def cancel(self, target: NodeId, heard: Incarnation) -> list[FencingDone]:
        """The target is heard: end the wait, unless this very incarnation was told to reset itself."""
        wait = self._waits.get(target)
        if wait is None or (wait.told_ms is not None and heard == wait.incarnation):
            return []
        del self._waits[target]
        return [_result(wait, BACK)]

    def in_progress(self) -> tuple[str, ...]:
        """What is waited for, for people."""
        return tuple(
            f"{wait.target} {wait.operation}: {WATCHDOG}, {wait.span_ms / 1000:g}s after it is lost"
            for wait in self._waits.values()
        )

    def reset_by_ms(self, target: NodeId) -> Millis | None:
        """When a lost node counts as reset; None if that is not waited for."""
        wait = self._waits.get(target)
        return None if wait is None else self._due_ms(wait)

    def is_told(self, target: NodeId) -> bool:
        """Was the node told to reset itself?"""
        wait = self._waits.get(target)
        return wait is not None and wait.told_ms is not None

    def _objection(self, target: NodeId) -> str:
        state = self._state
        if state.electorate.two_node:
            return "with two nodes, neither can rely on the other's watchdog"
        why = state.watchdog_promises.objection(target, state.epoch)
        return why and f"{why}; {by_hand(target) if state.membership.is_heard(target) else way_out(target)}"

    def _due_ms(self, wait: Wait) -> Millis | None:
        """When it must have been reset; None while it is heard."""
        membership = self._state.membership
        if wait.target == self._state.node:
            return None
        if wait.target not in membership.peers or membership.presence(wait.target) is Presence.NEVER:
            return wait.began_ms + wait.span_ms
        if membership.presence(wait.target) is not Presence.LOST:
            return None
        # An earlier DC may have heard it for longer: only the time since this DC's own request counts.
        return max(wait.began_ms, membership.since_ms(wait.target)) + wait.span_ms

    def _tell_ms(self, wait: Wait) -> Millis:
        return wait.began_ms if wait.told_ms is None else wait.told_ms + self._state.settings.deadtime_ms

    def _tell(self, now: Millis, wait: Wait) -> None:
        state = self._state
        if now < self._tell_ms(wait):
            return
        wait.told_ms = now
        reason = f"fenced by the DC {state.node}"
        if wait.target == state.node:
            state.end(reason)
        else:
            state.send(wait.target, EndYourself(reason))


def _result(wait: Wait, reason: str) -> FencingDone:
    return FencingDone(
        target=wait.target,
        incarnation=wait.incarnation,
        operation=wait.operation,
        ok=not reason,
        device=WATCHDOG,
        reason=reason,
    )
