"""Calls the alert agents of this node: a few at a time, after everything else, so that no failover waits for one.

Every node reports which nodes it hears and which were fenced; operations and attributes are reported by their node.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from typing import Final

from hashelld.agents.kinds import shim_environment, tail
from hashelld.cib.numbers import node_numbers
from hashelld.cib.properties import enforces_acls
from hashelld.core.alerts import messages
from hashelld.core.alerts.messages import Message
from hashelld.core.alerts.recipients import Recipient, Recipients, recipients_of
from hashelld.core.dc.summary import last_summary
from hashelld.core.effects import RunAgent
from hashelld.core.events import AgentEnded
from hashelld.core.fencing.retries import SERIES_GAP_MS
from hashelld.core.membership.presence import Presence, PresenceChanged
from hashelld.core.state import NodeState
from hashelld.model.history import ActionResult
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.client import Fenced
from hashelld.wire.self_check import FailedAlert


AT_ONCE_MAX: Final = 4
"""So many alert agents run at the same time."""
WAITING_MAX: Final = 500
"""So many calls may wait; of more than these, the oldest are dropped."""
FAILURES_KEPT: Final = 64


class Alerts:
    """Give it what happened; `go_on` calls the agents."""

    def __init__(self, state: NodeState, next_run: Callable[[], int]) -> None:
        self._state = state
        self._next_run = next_run
        self._recipients = Recipients(state.log.cib, until_ms=0)
        self._waiting: deque[tuple[Message, Recipient]] = deque()
        self._running: dict[int, Recipient] = {}
        self._undelivered: list[tuple[Recipient, FailedAlert]] = []
        """The recipients whose last call has failed."""
        self._sequence = 0
        self._dropped = 0
        self._attributes: dict[str, str] | None = None
        self._summary = b""
        self._fenced: frozenset[tuple[NodeId, int]] | None = None
        """The fencings that the DC named last, by target and time."""
        self._failed_ms: dict[tuple[str, ...], Millis] = {}
        """The failures of fencings that are being repeated, each with when it was last reported."""

    # -- what happened

    def on_presence(self, now: Millis, change: PresenceChanged) -> None:
        """A node is heard for the first time or again, or it is lost."""
        is_member = change.after is Presence.ALIVE and change.before not in (Presence.ALIVE, Presence.SUSPECT)
        is_lost = change.after is Presence.LOST and change.before is not Presence.NEVER
        if is_member:
            self._forget_failures(change.peer)
        if (is_member or is_lost) and self._has_recipients(now):
            number = self._number(change.peer)
            self._tell(messages.of_node(self._wall_ms(now), change.peer, number, is_member=is_member))

    def on_results(self, now: Millis, results: Iterable[ActionResult]) -> None:
        """Operations of resources ended on this node."""
        if self._has_recipients(now):
            told = (messages.of_operation(self._state.node, result) for result in results)
            self._tell(*(message for message in told if message is not None))

    def on_attributes(self, now: Millis, attributes: dict[str, str]) -> None:
        """These are the transient attributes of this node now. They may have changed."""
        before = self._attributes
        if before == attributes:
            return
        self._attributes, node = dict(attributes), self._state.node
        if before is not None and self._has_recipients(now):
            self._tell(*messages.of_attributes(self._wall_ms(now), node, self._number(node), before, attributes))

    def on_summary(self, now: Millis, summary: bytes) -> None:
        """The DC says what it is doing, and which nodes were fenced. The first time, these are old."""
        if summary == self._summary or not self._has_recipients(now):
            return
        self._summary = summary
        fenced = {(done.target, done.ended_ms): done for done in last_summary(summary).fenced}
        before, self._fenced = self._fenced, frozenset(fenced)
        if before is not None:
            new = (done for key, done in fenced.items() if key not in before)
            self._tell(*(messages.of_fencing(done) for done in new if self._is_news(now, done)))

    def _is_news(self, now: Millis, done: Fenced) -> bool:
        """Of equal failures in a row only the first is, whichever node was DC."""
        if done.ok:
            self._forget_failures(done.target)
            return True
        key = done.target, done.operation, done.level, done.reason
        last_ms = self._failed_ms.pop(key, None)
        self._failed_ms = dict([*self._failed_ms.items(), (key, now)][-FAILURES_KEPT:])
        return last_ms is None or (done.times == 1 and now - last_ms >= 2 * done.duration_ms + SERIES_GAP_MS)

    def _forget_failures(self, node: NodeId) -> None:
        self._failed_ms = {key: at_ms for key, at_ms in self._failed_ms.items() if key[0] != node}

    # -- agents

    def owns(self, run: int) -> bool:
        """Is this one of its agents?"""
        return run in self._running

    def on_agent_ended(self, event: AgentEnded) -> None:
        """An alert agent ended. A failure is logged and reported; nothing that the cluster does depends on it."""
        recipient = self._running.pop(event.run)
        self._undelivered = [(one, why) for one, why in self._undelivered if one != recipient]
        if event.rc != 0:
            reason = (event.error or "it took too long") if event.rc is None else f"exit code {event.rc}"
            output = tail(event.stderr or event.stdout)
            why = FailedAlert(alert=recipient.alert.id, reason=tail(f"{reason}: {output}" if output else reason))
            self._undelivered = [*self._undelivered, (recipient, why)][-FAILURES_KEPT:]
            self._state.note("alert.failed", alert=why.alert, reason=why.reason)

    def failed(self, now: Millis) -> tuple[FailedAlert, ...]:
        """The newest failure of each alert. Those of alerts that were changed or deleted are forgotten."""
        if not self._undelivered:
            return ()
        current = self._recipients.recipients if self._has_recipients(now) else ()
        self._undelivered = [(one, why) for one, why in self._undelivered if one in current]
        newest = {why.alert: why for _, why in self._undelivered}
        return tuple(newest[alert] for alert in sorted(newest))

    def go_on(self) -> None:
        """Call the agents that are next."""
        if self._dropped and not self._waiting:
            self._state.note("alert.dropped", count=self._dropped)
            self._dropped = 0
        while self._waiting and len(self._running) < AT_ONCE_MAX:
            message, recipient = self._waiting.popleft()
            self._sequence += 1
            run = self._next_run()
            self._running[run] = recipient
            settings = self._state.settings
            told = message.environment(recipient.value, recipient.time_format, self._sequence)
            self._state.emit(
                RunAgent(
                    run=run,
                    argv=(recipient.alert.path,),
                    environment={**settings.environment, **shim_environment(settings), **recipient.environment, **told},
                    timeout_ms=recipient.timeout_ms,
                    label=f"{recipient.alert.id} alert",
                    is_unprivileged=True,
                    # Without access rights, whoever may write an alert may also write a resource.
                    may_be_root=not enforces_acls(self._state.log.cib),
                )
            )

    def _has_recipients(self, now: Millis) -> bool:
        cib, wall_ms = self._state.log.cib, self._wall_ms(now)
        if not self._recipients.is_current(cib, wall_ms):
            self._recipients = recipients_of(cib, wall_ms)
        return bool(self._recipients.recipients)

    def _tell(self, *told: Message) -> None:
        wanted = ((message, one) for message in told for one in self._recipients.recipients if one.wants(message))
        self._waiting.extend(wanted)
        while len(self._waiting) > WAITING_MAX:
            self._waiting.popleft()
            self._dropped += 1

    def _wall_ms(self, now: Millis) -> int:
        return now + self._state.wall_offset_ms

    def _number(self, node: NodeId) -> str:
        return node_numbers(self._state.log.cib, node)[node]
