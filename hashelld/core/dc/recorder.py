"""Notices incidents on the DC, from what it hears anyway. Nothing that the cluster does depends on this.

A new DC begins with what the last one reported, so that an outage is measured across the change. The id of an incident
comes from what its own node reported, so that two DCs that notice the same one write the same record.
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
from hashelld.model.ids import Millis, NodeId, ResourceId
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
"""Begins the author of a confirmation that a user gave."""
PROBED_MS: Final = 60_000
"""After this time, a returned node has looked for its resources."""
_STARTS: Final = frozenset({"start", "migrate_from"})


class Recorder:
    """Made with the DC. Tell it what happens; `work` writes the incidents."""

    def __init__(self, state: NodeState, history: History, orders: Orders, dc_fencing: DcFencing) -> None:
        self._state = state
        self._history = history
        self._orders = orders
        self._dc_fencing = dc_fencing
        self.book = IncidentLog(state)
        self._outages = Outages(self.book)
        self._statuses: dict[NodeId, NodeStatus] = {}
        self._waiting: list[tuple[int, NodeId, ActionResult]] = []
        self._joined: dict[NodeId, None] = {}
        self.has_moved = True
        """A node may have been lost since the last look."""

    def remember(self, picture: tuple[NodeView, ...]) -> None:
        """What the last DC reported: where resources are working."""
        for view in picture:
            self.on_status(view.node, view.status)
        self.book.is_past = True
        self._read()
        self.book.is_past = False

    def on_status(self, node: NodeId, status: NodeStatus) -> None:
        """The status of a node, which may contain new results."""
        before = self._statuses.get(node)
        if status is before:
            return
        self._statuses[node] = status
        fresh = new_results(before.operations if before is not None else (), status.operations)
        self._waiting += [(self._here(node, result.ended_ms), node, result) for result in fresh if is_result(result)]

    def on_join(self, node: NodeId, status: NodeStatus) -> None:
        """A node reports anew."""
        self.on_status(node, status)
        self._joined[node] = None

    def on_acknowledged(self, now: Millis, entry: Entry) -> None:
        """An entry of the log may say that a node is off, or that a resource is not wanted any more."""
        wall_ms = now + self._state.wall_offset_ms
        match entry.change:
            case Confirmation(node=node, by=by):
                self._read()
                self._on_off(node, by, wall_ms)
            case Commit():
                self._outages.on_configured(self._state.log.cib, wall_ms)
                for one in self.book.lasting(FAILURE):
                    if nature_of(self._state.log.cib, _primitive(one.resource)).is_stopped:
                        self.book.write(replace(one, ended_ms=wall_ms, outcome=STOPPED))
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
        if self.has_moved or self.book.lasting(LOST):
            self.has_moved = False
            for node in self._state.members:
                self._look_at(node, wall_ms)
        for one in self.book.lasting(LOST):
            if one.node not in self._state.members:
                self.book.write(replace(one, ended_ms=max(wall_ms, one.at_ms), outcome=REMOVED))
        self._look_at_keys(wall_ms)
        for ended in self._history.take_unrecorded():
            self._on_fenced(ended)

    # -- operations

    def _read(self) -> None:
        if not self._waiting:
            return
        waiting, self._waiting = self._waiting, []
        for at_ms, node, result in in_order(waiting):
            name = _primitive(result.resource)
            nature = nature_of(self._state.log.cib, name)
            if result.is_failed:
                self._on_failure(name, nature, node, result, at_ms)
            else:
                self._on_success(name, nature, node, result, at_ms)
        self._outages.compare()

    def _on_failure(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        told = Incident(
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
        same = next((one for one in self.book.lasting(FAILURE) if _is_again(told, one)), None)
        if same is None:
            self.book.write(told)
        elif same.id != told.id:
            self.book.write(replace(same, times=same.times + 1))
        good_ms = self._here(node, result.good_ms or result.started_ms - result.interval_ms)
        reason = failure_text(result, node)
        self._outages.on_failed(name, nature, node, min(good_ms, at_ms), result.ended_ms, reason)

    def _on_success(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        change = change_by(result, is_promotable=nature.is_promotable)
        for one in self.book.lasting(FAILURE):
            if _primitive(one.resource) == name:
                self._settle(one, nature, node, result, at_ms, is_up=change is Change.UP)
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
        """A probe does not find what was working. If the node was just lost, it ended then."""
        if not self._outages.is_up(name, node):
            return at_ms
        lost = next((one for one in reversed(self.book.about(LOST)) if one.node == node), None)
        is_just_back = lost is not None and at_ms - (lost.ended_ms or at_ms) < PROBED_MS
        return lost.at_ms if lost is not None and is_just_back else at_ms

    def _settle(
        self, one: Incident, nature: Nature, node: NodeId, result: ActionResult, at_ms: int, *, is_up: bool
    ) -> None:
        """Did this operation repair an earlier failure?"""
        outcome = ""
        if node == one.node and result.operation in _STARTS:
            outcome = RESTARTED
        elif node == one.node and (result.operation, result.interval_ms) == (one.operation, one.interval_ms):
            outcome = RECOVERED
        elif node != one.node and nature.is_single and is_up:
            outcome = MOVED
        if outcome:
            ended_ms = max(at_ms, one.at_ms)
            self.book.write(replace(one, ended_ms=ended_ms, outcome=one.outcome or outcome, to=node))

    # -- nodes

    def _look_at(self, node: NodeId, wall_ms: int) -> None:
        """Was a node lost, or is it back?"""
        state = self._state
        lasting = [one for one in self.book.lasting(LOST) if one.node == node]
        if state.membership.presence(node) is Presence.LOST:
            if not lasting and not self._has_left(node):
                token = state.membership.incarnation(node).token
                at_ms = self._heard_ms(node, wall_ms)
                self.book.write(Incident(id=f"lost.{node}.{token}.{at_ms}", kind=LOST, at_ms=at_ms, node=node))
        elif lasting and (node == state.node or state.membership.is_heard(node)):
            token = state.incarnation_of(node).token
            for one in lasting:
                outcome = RECOVERED if one.id.startswith(f"lost.{node}.{token}.") else RESTARTED
                self.book.write(replace(one, ended_ms=max(wall_ms, one.at_ms), outcome=one.outcome or outcome))

    def _look_at_keys(self, wall_ms: int) -> None:
        """Does a node use another cluster key?"""
        lasting = {one.node: one for one in self.book.lasting(WRONG_KEY)}
        foreign = self._state.membership.foreign_keys()
        for node, address in foreign.items():
            if node not in lasting:
                told = Incident(
                    id=f"key.{node}.{wall_ms}",
                    kind=WRONG_KEY,
                    at_ms=wall_ms,
                    node=node,
                    address=address,
                    by=self._state.node,
                )
                self.book.write(told)
        for node, one in lasting.items():
            if node not in foreign:
                self.book.write(replace(one, ended_ms=max(wall_ms, one.at_ms)))

    def _has_left(self, node: NodeId) -> bool:
        applied = self._state.log.applied
        return applied is not None and applied.off_by.get(node) == LEFT and self._state.off_nodes.has_left(node)

    def _on_off(self, node: NodeId, by: str, wall_ms: int) -> None:
        """It is confirmed that a node is off, or (without fencing) only assumed."""
        is_assumed = by == TAKEOVER_DELAY
        outcome = ASSUMED_OFF if is_assumed else FENCED
        if by.startswith(BY_ADMIN):
            told = Incident(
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
            self.book.write(told)
        self._statuses.pop(node, None)  # If it was alive after all, all that it reports is news.
        self._look_at(node, wall_ms)
        for one in (*self.book.lasting(LOST), *self.book.lasting(FAILURE)):
            if one.node == node and not (is_assumed and one.kind == FAILURE):
                self.book.write(replace(one, outcome=outcome))
        self._outages.on_off(self._state.log.cib, node, self._heard_ms(node, wall_ms), is_assumed=is_assumed)

    def _on_fenced(self, ended: Ended) -> None:
        """A fencing request ended; a repeated failure changes the record of the first one."""
        done, state = ended.done, self._state
        if done.operation == "on" and done.ok:
            return  # A node got its access back.
        ended_ms = ended.ended_ms + state.wall_offset_ms
        told = Incident(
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
        before = [one for one in self.book.about(FENCING) if one.node == done.target][-1:]
        if ended.times > 1 and before and (before[0].error, before[0].outcome) == (told.error, FAILED):
            self.book.write(replace(before[0], ended_ms=ended_ms, times=before[0].times + 1))
        else:
            self.book.write(told)

    # -- times

    def _here(self, node: NodeId, at_ms: int) -> int:
        """A time of a node's clock, by this node's."""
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
    """By time; those of one node in the order in which it reported them, even if its clock was set back meanwhile."""
    next_ms: dict[NodeId, int] = {}
    found = deque[tuple[int, NodeId, ActionResult]]()
    for at_ms, node, result in reversed(results):
        next_ms[node] = min(at_ms, next_ms.get(node, at_ms))
        found.appendleft((next_ms[node], node, result))
    return sorted(found, key=lambda one: one[0])


def _primitive(resource: str) -> ResourceId:
    """An instance's primitive."""
    return ResourceId(resource.partition(":")[0])


def _is_again(told: Incident, known: Incident) -> bool:
    """Is it the same failure as a known one, which nothing has repaired yet?"""
    return (told.node, told.resource, told.operation, told.interval_ms, told.rc, told.reason) == (
        known.node,
        known.resource,
        known.operation,
        known.interval_ms,
        known.rc,
        known.reason,
    )
