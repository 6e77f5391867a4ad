"""Sends this node's status to its DC: whole when it joins or the DC has missed a change, otherwise what has changed.

Until a picture shows the newest status, an empty change is repeated. It tells the DC whether it has missed one.
"""

from __future__ import annotations

from hashelld.core.repeats import UNSENT, Sent
from hashelld.core.state import NodeState
from hashelld.core.statuses.table import StatusTable
from hashelld.model.history import NodeStatus
from hashelld.model.ids import Millis, NodeId
from hashelld.model.incident import Incident
from hashelld.wire.peer import Report, Status


class Reports:
    """What the DC was sent."""

    def __init__(self, state: NodeState, table: StatusTable) -> None:
        self._state = state
        self._table = table
        self._sent = UNSENT
        self._sent_serial = self._whole_serial = 0
        self.shown_serial = 0
        """The serial of this node's status in the DC's picture."""

    def deadline(self, dc: NodeId) -> Millis | None:
        """When to report again, because the picture still lacks something."""
        return self._state.repeats.due_ms(dc, self._sent) if self.shown_serial < self._table.serial else None

    def for_join(self, now: Millis) -> NodeStatus:
        """The status with which this node joins."""
        self.shown_serial = 0
        return self._whole(now)

    def send(self, now: Millis, dc: NodeId) -> None:
        """Send what has changed, or the whole status if the changes are no longer known."""
        change = self._table.since(self._sent_serial)
        if change is None:
            self.send_whole(now, dc)
        else:
            self._sent, self._sent_serial = Sent(now), change.serial
            self._state.send(dc, Report(change))

    def send_whole(self, now: Millis, dc: NodeId, incidents: tuple[Incident, ...] | None = None) -> None:
        """Send the whole status."""
        self._state.send(dc, Status(self._whole(now), incidents))

    def on_missed(self, now: Millis, dc: NodeId, base: int) -> None:
        """The DC could not use the change of this serial. A whole status that was sent later is on its way."""
        if base >= self._whole_serial:
            self.send_whole(now, dc)

    def on_time(self, now: Millis, dc: NodeId) -> None:
        """Report again if that is due."""
        due_ms = self.deadline(dc)
        if due_ms is not None and now >= due_ms:
            repeated = self._sent.again(now)
            self.send(now, dc)
            self._sent = repeated

    def _whole(self, now: Millis) -> NodeStatus:
        self._sent = Sent(now)
        self._sent_serial = self._whole_serial = self._table.serial
        return self._table.status()
