"""Notices incidents on the DC, from what it hears anyway.

- It only observes. No plan, order or fencing depends on it or waits for it.
- A new DC begins with what the last one reported, so that an outage is measured across the change.
- The id of a failure comes from what its node reported, so that two DCs that notice it write the same record.
- Results are converted to the DC's clock, and read in the order of their times. A new DC holds them back until all
  connected nodes have joined, `initdead` has passed, or a node is confirmed off: a start that is read before the stop
  that preceded it looks like a resource on two nodes.
"""

from __future__ import annotations

from collections import deque
from typing import Final

from msgspec.structs import replace

from hashelld.cib.view import NodeView
from hashelld.core.dc.fencing import DcFencing
from hashelld.core.dc.incident_log import IncidentLog
from hashelld.core.dc.orders import Orders
from hashelld.core.dc.outages import Outages
from hashelld.core.dc.services import Change, Nature, change_by, is_result, nature_of, new_results
from hashelld.core.fencing.history import Ended, History
from hashelld.core.log import LEFT, TAKEOVER_DELAY
from hashelld.core.membership.presence import Presence
from hashelld.core.state import NodeState
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import Millis, NodeId, without_number
from hashelld.model.incident import (
    ASSUMED_OFF,
    DONE,
    FAILED,
    FAILURE,
    FENCED,
    FENCING,
    LOST,
    MOVED,
    RECOVERED,
    REMOVED,
    RESTARTED,
    STOPPED,
    WRONG_KEY,
    Incident,
)
from hashelld.policy.state.findings import failure_text
from hashelld.wire.log import Commit, Confirmation, Entry


BY_ADMIN: Final = "admin "
"""The prefix of `Confirmation.by` when a user confirmed that a node is off; the user's name follows."""
PROBED_MS: Final = 60_000
"""A node that returns has probed its resources within this time."""
_STARTS: Final = frozenset({"start", "migrate_from"})


class Recorder:
    """Collects what the DC hears; `work` writes the incidents that follow from it."""

    def __init__(self, state: NodeState, history: History, orders: Orders, dc_fencing: DcFencing) -> None:
        self._state = state
        self._history = history
        self._orders = orders
        self._dc_fencing = dc_fencing
        self.incident_log = IncidentLog(state)
        self._outages = Outages(self.incident_log)
        self._statuses: dict[NodeId, NodeStatus] = {}
        self._waiting: list[tuple[int, NodeId, ActionResult]] = []
        """Results that are not read yet, each with its end by this node's clock, and its node."""
        self._joined: dict[NodeId, None] = {}
        self.has_presence_changed = True
        """A node may have been lost since `work` last looked at the nodes."""

    def last_node(self, name: str) -> NodeId | None:
        """Where a primitive works, or worked before it was interrupted."""
        return self._outages.last_node(name)

    def remember(self, picture: tuple[NodeView, ...]) -> None:
        """Learn from the last DC's report where resources are working, without beginning any incident."""
        for view in picture:
            self.on_status(view.node, view.status)
        self.incident_log.is_replaying = True
        self._read()
        self.incident_log.is_replaying = False

    def on_status(self, node: NodeId, status: NodeStatus) -> None:
        """The status of a node, which may contain new results."""
        before = self._statuses.get(node)
        if status is before:
            return
        self._statuses[node] = status
        fresh = new_results(before.operations if before is not None else (), status.operations)
        self._waiting += [(self._here(node, result.ended_ms), node, result) for result in fresh if is_result(result)]

    def on_join(self, node: NodeId, status: NodeStatus) -> None:
        """A node has joined, and reports its whole status."""
        self.on_status(node, status)
        self._joined[node] = None

    def on_acknowledged(self, now: Millis, entry: Entry) -> None:
        """An entry of the log may say that a node is off, or that a resource is not wanted any more."""
        wall_ms = now + self._state.wall_offset_ms
        match entry.change:
            case Confirmation(node=node, by=by):
                self._read()  # First: a start on the node that is read later would count as still working.
                self._on_off(node, by, wall_ms)
            case Commit():
                self._outages.on_configured(self._state.log.cib, wall_ms)
                for incident in self.incident_log.lasting(FAILURE):
                    if nature_of(self._state.log.cib, without_number(incident.resource)).is_stopped:
                        self.incident_log.write(replace(incident, ended_ms=wall_ms, outcome=STOPPED))
            case _:
                pass

    def work(self, now: Millis, *, has_all: bool) -> None:
        """Write what has happened. Until all connected nodes have reported, the order of events is not known."""
        wall_ms = now + self._state.wall_offset_ms
        if has_all:
            self._read()
            joined, self._joined = self._joined, {}
            for node in joined:
                self._outages.on_returned(node, wall_ms, self._state.log.cib)
            self._outages.end_past({self._state.node, *self._state.membership.heard}, wall_ms)
        if self.has_presence_changed or self.incident_log.lasting(LOST):
            self.has_presence_changed = False
            for node in self._state.members:
                self._look_at(node, wall_ms)
        for incident in self.incident_log.lasting(LOST):
            if incident.node not in self._state.members:
                self.incident_log.write(replace(incident, ended_ms=max(wall_ms, incident.at_ms), outcome=REMOVED))
        self._look_at_keys(wall_ms)
        for ended in self._history.take_unrecorded():
            self._on_fenced(ended)

    # -- operations

    def _read(self) -> None:
        if not self._waiting:
            return
        waiting, self._waiting = self._waiting, []
        for at_ms, node, result in in_order(waiting):
            name = without_number(result.resource)
            nature = nature_of(self._state.log.cib, name)
            if result.is_failed:
                self._on_failure(name, nature, node, result, at_ms)
            else:
                self._on_success(name, nature, node, result, at_ms)
        self._outages.compare()

    def _on_failure(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        noticed = Incident(
            id=f"failure.{node}.{result.resource}.{result.operation}.{result.ended_ms}",
            kind=FAILURE,
            at_ms=at_ms,
            resource=result.resource,
            node=node,
            operation=result.operation,
            interval_ms=result.interval_ms,
            status=result.status.value,
            rc=result.rc,
            expected_rc=result.expected_rc,
            reason=result.reason,
        )
        same = next((incident for incident in self.incident_log.lasting(FAILURE) if _is_again(noticed, incident)), None)
        if same is None:
            self.incident_log.write(noticed)
        elif same.id != noticed.id:
            self.incident_log.write(replace(same, times=same.times + 1))
        good_ms = self._here(node, result.good_ms or result.started_ms - result.interval_ms)
        reason = failure_text(result, node)
        self._outages.on_failed(name, nature, node, min(good_ms, at_ms), result.ended_ms, reason)

    def _on_success(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        change = change_by(result, is_promotable=nature.is_promotable)
        for incident in self.incident_log.lasting(FAILURE):
            if without_number(incident.resource) == name:
                self._settle(incident, nature, node, result, at_ms, is_up=change is Change.UP)
        if change is Change.UP:
            is_found = result.operation == "monitor"
            is_migrated = result.operation == "migrate_from"
            self._outages.on_up(name, nature, node, at_ms, is_migrated=is_migrated, is_found=is_found)
        elif change is Change.DOWN:
            is_found = result.operation == "monitor"
            began_ms = self._missed_ms(name, node, at_ms) if is_found else self._here(node, result.started_ms)
            reason = self._orders.reasons.get((node, result.resource), "")
            self._outages.on_down(name, nature, node, began_ms, result.started_ms, reason)

    def _missed_ms(self, name: str, node: NodeId, at_ms: int) -> int:
        """When a service ended that a monitor finds stopped: at the loss of its node, if that was lost just before."""
        if not self._outages.is_up(name, node):
            return at_ms
        lost = next((incident for incident in reversed(self.incident_log.about(LOST)) if incident.node == node), None)
        is_just_back = lost is not None and at_ms - (lost.ended_ms or at_ms) < PROBED_MS
        return lost.at_ms if lost is not None and is_just_back else at_ms

    def _settle(
        self, incident: Incident, nature: Nature, node: NodeId, result: ActionResult, at_ms: int, *, is_up: bool
    ) -> None:
        """End the incident of a failure if this successful operation has repaired it."""
        outcome = ""
        if node == incident.node and result.operation in _STARTS:
            outcome = RESTARTED
        elif node == incident.node and (result.operation, result.interval_ms) == (
            incident.operation,
            incident.interval_ms,
        ):
            outcome = RECOVERED
        elif node != incident.node and nature.is_single and is_up:
            outcome = MOVED
        if outcome:
            ended_ms = max(at_ms, incident.at_ms)
            self.incident_log.write(replace(incident, ended_ms=ended_ms, outcome=incident.outcome or outcome, to=node))

    # -- nodes

    def _look_at(self, node: NodeId, wall_ms: int) -> None:
        """Begin an incident if the node is lost, or end it if the node is back."""
        state = self._state
        lasting = [incident for incident in self.incident_log.lasting(LOST) if incident.node == node]
        if state.membership.presence(node) is Presence.LOST:
            if not lasting and not self._has_left(node):
                token = state.membership.incarnation(node).token
                at_ms = self._heard_ms(node, wall_ms)
                self.incident_log.write(Incident(id=f"lost.{node}.{token}.{at_ms}", kind=LOST, at_ms=at_ms, node=node))
        elif lasting and (node == state.node or state.membership.is_heard(node)):
            token = state.incarnation_of(node).token
            for incident in lasting:
                outcome = RECOVERED if incident.id.startswith(f"lost.{node}.{token}.") else RESTARTED
                self.incident_log.write(
                    replace(incident, ended_ms=max(wall_ms, incident.at_ms), outcome=incident.outcome or outcome)
                )

    def _look_at_keys(self, wall_ms: int) -> None:
        """Keep an incident open for each node that uses another cluster key."""
        lasting = {incident.node: incident for incident in self.incident_log.lasting(WRONG_KEY)}
        foreign = self._state.membership.foreign_keys()
        for node, address in foreign.items():
            if node not in lasting:
                noticed = Incident(
                    id=f"key.{node}.{wall_ms}",
                    kind=WRONG_KEY,
                    at_ms=wall_ms,
                    node=node,
                    address=address,
                    by=self._state.node,
                )
                self.incident_log.write(noticed)
        for node, incident in lasting.items():
            if node not in foreign:
                self.incident_log.write(replace(incident, ended_ms=max(wall_ms, incident.at_ms)))

    def _has_left(self, node: NodeId) -> bool:
        applied = self._state.log.applied
        return applied is not None and applied.off_by.get(node) == LEFT and self._state.off_nodes.has_left(node)

    def _on_off(self, node: NodeId, by: str, wall_ms: int) -> None:
        """It is confirmed that a node is off, or (without fencing) only assumed."""
        is_assumed = by == TAKEOVER_DELAY
        outcome = ASSUMED_OFF if is_assumed else FENCED
        if by.startswith(BY_ADMIN):
            noticed = Incident(
                id=f"fencing.{node}.{wall_ms}",
                kind=FENCING,
                at_ms=wall_ms,
                ended_ms=wall_ms,
                node=node,
                operation="off",
                by=by.removeprefix(BY_ADMIN),
                reason="a user confirmed that the node is off",
                outcome=DONE,
            )
            self.incident_log.write(noticed)
        self._statuses.pop(node, None)  # If it was alive after all, all that it reports is news.
        self._look_at(node, wall_ms)
        for incident in (*self.incident_log.lasting(LOST), *self.incident_log.lasting(FAILURE)):
            if incident.node == node and not (is_assumed and incident.kind == FAILURE):
                self.incident_log.write(replace(incident, outcome=outcome))
        self._outages.on_off(self._state.log.cib, node, self._heard_ms(node, wall_ms), is_assumed=is_assumed)

    def _on_fenced(self, ended: Ended) -> None:
        """A fencing request ended; a repeated failure changes the record of the first one."""
        done, state = ended.done, self._state
        if done.operation == "on" and done.ok:
            return  # A node got its access back.
        ended_ms = ended.ended_ms + state.wall_offset_ms
        noticed = Incident(
            id=f"fencing.{done.target}.{state.node}.{ended_ms}",
            kind=FENCING,
            at_ms=ended_ms - ended.duration_ms,
            ended_ms=ended_ms,
            node=done.target,
            operation=done.operation if done.path is None else f"access {done.operation}",
            device=done.device,
            by=state.node,
            reason=self._dc_fencing.reasons.get(done.target, f"{done.target} was lost"),
            error=done.reason,
            outcome=DONE if done.ok else FAILED,
        )
        before = [incident for incident in self.incident_log.about(FENCING) if incident.node == done.target][-1:]
        if ended.times > 1 and before and (before[0].error, before[0].outcome) == (noticed.error, FAILED):
            self.incident_log.write(replace(before[0], ended_ms=ended_ms, times=before[0].times + 1))
        else:
            self.incident_log.write(noticed)

    # -- times

    def _here(self, node: NodeId, at_ms: int) -> int:
        """Convert a time of a node's clock to this node's; it stays as it is if the offset is not known."""
        state = self._state
        if node == state.node or node not in state.membership.peers:
            return at_ms
        offset_ms = state.membership.wall_offset_ms(node)
        return at_ms if offset_ms is None else at_ms - offset_ms + state.wall_offset_ms

    def _heard_ms(self, node: NodeId, wall_ms: int) -> int:
        """When a node was heard last."""
        state = self._state
        heard_ms = state.membership.heard_ms(node) if node in state.membership.peers else None
        return wall_ms if heard_ms is None else heard_ms + state.wall_offset_ms


def in_order(results: list[tuple[int, NodeId, ActionResult]]) -> list[tuple[int, NodeId, ActionResult]]:
    """Sort results by time. Those of one node keep their order, even if its clock was set back meanwhile."""
    next_ms: dict[NodeId, int] = {}
    adjusted = deque[tuple[int, NodeId, ActionResult]]()
    for at_ms, node, result in reversed(results):
        next_ms[node] = min(at_ms, next_ms.get(node, at_ms))
        adjusted.appendleft((next_ms[node], node, result))
    return sorted(adjusted, key=lambda timed: timed[0])


def _is_again(noticed: Incident, known: Incident) -> bool:
    """Is it the same failure as a known one, which nothing has repaired yet?"""
    return (noticed.node, noticed.resource, noticed.operation, noticed.interval_ms, noticed.rc, noticed.reason) == (
        known.node,
        known.resource,
        known.operation,
        known.interval_ms,
        known.rc,
        known.reason,
    )
