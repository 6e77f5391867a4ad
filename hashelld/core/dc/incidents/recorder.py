"""Notices incidents on the DC, from what it hears anyway.

- It only observes. No plan, order or fencing depends on it or waits for it.
- A new DC continues with the `Memory` of the last one, so that an outage is measured across the change, and keeps its
  cause. Without a memory, the last DC's report of the nodes tells where resources are working.
- The id of a failure comes from what its node reported, so that two DCs that notice it write the same record.
- A new DC holds results back until all connected nodes have joined, `initdead` has passed, or a node is off. Only then
  can it put them in order.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

import msgspec
from msgspec.structs import replace

from hashelld.cib.migratable import migratable
from hashelld.cib.view import NodeView
from hashelld.core import clean_stops
from hashelld.core.dc.fencing.fencing import DcFencing
from hashelld.core.dc.incidents.causes import FOUND_STOPPED, WITHOUT_DC, Cause, Causes, commands_of, is_in_standby
from hashelld.core.dc.incidents.log import IncidentLog
from hashelld.core.dc.incidents.outages import Outages
from hashelld.core.dc.incidents.redefinitions import Redefinitions
from hashelld.core.dc.incidents.results import Bookmark, Known, Results
from hashelld.core.dc.orders import Orders
from hashelld.core.dc.services import Change, Ignoring, Nature, Service, change_by, is_result, nature_of
from hashelld.core.fencing.history import Ended, History
from hashelld.core.log import BY_ADMIN, LEFT, TAKEOVER_DELAY
from hashelld.core.membership.presence import Presence
from hashelld.core.state import NodeState
from hashelld.core.statuses.held import Changed
from hashelld.core.statuses.table import StatusTable
from hashelld.core.tickets.changes import told_lapse
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.cut_off import cut_off_from
from hashelld.model.history import ARRIVALS, STARTS, ActionResult
from hashelld.model.ids import Millis, NodeId, ResourceId, without_number
from hashelld.model.incident import (
    ASSUMED_OFF,
    DONE,
    DOUBLE,
    FAILED,
    FAILURE,
    FENCED,
    FENCING,
    IGNORED,
    LOST,
    MOVED,
    OUTAGE,
    RECOVERED,
    REMOVED,
    RESTARTED,
    STOPPED,
    WRONG_KEY,
    Incident,
    failure_id,
)
from hashelld.policy.state.failures import failure_text
from hashelld.policy.state.ticket_needs import needs_of
from hashelld.wire.log import Commit, Confirmation, Departure, Entry, Ticket, TicketChange
from hashelld.wire.undecodable import UNDECODABLE


PROBED_MS: Final = 60_000
"""A node that returns has probed its resources within this time."""
_NO_CAUSES: Final = Causes()
_MOVES: Final = frozenset({"start", "migrate_from", "migrate_to"})


class Memory(msgspec.Struct, frozen=True):
    """What one DC passes on to the next. Daemons of different versions exchange it: a new field needs a default."""

    dc: NodeId
    """The node by whose clock the times of the services are."""
    services: dict[str, Service]
    causes: Causes
    bookmarks: dict[NodeId, Bookmark]

    def own_services(self, state: NodeState) -> dict[str, Service]:
        """The services, with their times by this node's clock."""
        ahead_ms = state.own_wall_ms(self.dc, 0)
        return {name: one.shifted(ahead_ms) for name, one in self.services.items()}


class Recorder:
    """Collects what the DC hears; `work` writes the incidents that follow from it."""

    def __init__(self, state: NodeState, history: History, orders: Orders, dc_fencing: DcFencing) -> None:
        self._state = state
        self._history = history
        self._orders = orders
        self._dc_fencing = dc_fencing
        self.incident_log = IncidentLog(state)
        self._outages = Outages(self.incident_log, self._may_have_ended, self._is_unanswered)
        self._results = Results(state)
        self._redefinitions = Redefinitions(state)
        self._ignoring = Ignoring()
        self._causes = Causes()
        self._wall_offset_ms = state.wall_offset_ms
        self._joined: dict[NodeId, frozenset[str]] = {}
        """The nodes that have just joined, each with the resources of which it has a history."""
        self._paused: set[NodeId] = set()
        """The nodes that are assumed to be off, but were stopped in maintenance: their services run on."""
        self._commands: dict[str, str] = {}
        """The commands that the DC is carrying out, by the outermost resources that they move."""
        self.has_presence_changed = True
        """A node may have been lost since `work` last looked at the nodes."""

    def last_node(self, name: str) -> NodeId | None:
        """Where a primitive works, or worked before it was interrupted."""
        return self._outages.last_node(name)

    def memory(self) -> bytes:
        """What the next DC needs to continue, encoded."""
        return msgspec.msgpack.encode(self.known())

    def known(self) -> Memory:
        """The same, not encoded and not copied."""
        return Memory(self._state.node, self._outages.services.data, self._causes, self._results.bookmarks)

    def take_touched(self) -> Iterable[str]:
        """The services that may have changed since this was called last."""
        return self._outages.services.take_touched()

    def remember(self, now: Millis, picture: tuple[NodeView, ...], encoded: bytes, told_ms: Millis) -> None:
        """Continue with what the last DC reported until `told_ms`, without beginning any incident."""
        state, memory = self._state, decoded_memory(encoded)
        wall_ms = now + state.wall_offset_ms
        self.incident_log.is_replaying = True
        if memory is None:
            for view in picture:
                self._results.on_status(view.node, StatusTable(view.status), None)
            self._read()
        else:
            self._outages.services.update(memory.own_services(state))
            self._causes = memory.causes
        for node in state.membership.peers:
            if clean_stops.is_paused(self._state, node):
                self._paused.add(node)
            elif state.off_nodes.is_off(node):
                cause = _leaving(node) if self._has_left(node) else Cause(f"{node} was lost")
                self._outages.on_gone(state.log.cib, node, self._heard_ms(node, wall_ms), cause)
        self.incident_log.is_replaying = False
        bookmarks = self._results.bookmarks if memory is None else memory.bookmarks
        self._results.begin(bookmarks, told_ms + state.wall_offset_ms if picture else 0, wall_ms)

    def on_status(self, node: NodeId, table: StatusTable, changed: Changed | None) -> None:
        """A node has reported, so that its table may contain new results. `changed` is None for a join."""
        known = self._results.statuses.get(node)
        if changed is None and known is not None:
            changed = Changed(known.status(), table.status())
        is_other = changed is not None and changed.before.attributes != changed.after.attributes
        if changed is not None and is_other and not self._orders.has_any(node):
            self._causes.on_attributes(changed.before, changed.after)
        self._results.on_status(node, table, None if changed is None else changed.fresh)

    def on_result(self, node: NodeId, result: ActionResult) -> None:
        """A node has answered an order."""
        self._results.on_result(node, result)

    def on_copy(self, copy: tuple[Incident, ...]) -> None:
        """A node has sent its copy of the incidents, because that differs from this one."""
        unknown = [one.id for one in copy if one.kind == OUTAGE and one.id not in self._state.incidents]
        self.incident_log.on_copy(copy)
        self._outages.end_late(frozenset(unknown))

    def on_join(self, node: NodeId, table: StatusTable) -> None:
        """A node has joined, and reports its whole status."""
        self.on_status(node, table, None)
        self._joined[node] = frozenset(map(without_number, table.results.resources()))

    def on_acknowledged(self, now: Millis, entry: Entry) -> None:
        """An entry of the log may say that a node is off, or that a resource is not wanted any more."""
        wall_ms = now + self._state.wall_offset_ms
        match entry.change:
            case Confirmation(node=node) if clean_stops.is_paused(self._state, node):
                self._paused.add(node)
            case Confirmation(node=node, by=by):
                self._read()  # First: a start on the node that is read later would count as still working.
                self._on_off(node, by, wall_ms)
            case Departure(node=node):
                self._read()
                self._outages.on_gone(self._state.log.cib, node, wall_ms, _leaving(node))
            case Commit():
                self._on_commit(entry.change, wall_ms)
            case TicketChange(text=text, author=author) if text:
                if author is None:
                    self._causes.on_lost()
                else:
                    self._causes.on_configured()
            case _:
                pass

    def _on_commit(self, commit: Commit, wall_ms: int) -> None:
        cib = self._state.log.cib
        self._causes.on_configured()
        self._commands |= commands_of(cib, commit)
        self._outages.on_configured(cib, wall_ms)
        self.incident_log.on_own_records(self._redefinitions.on_commit(commit, wall_ms))
        for incident in self.incident_log.lasting(FAILURE):
            if nature_of(cib, without_number(incident.resource)).is_stopped:
                self.incident_log.write(replace(incident, ended_ms=wall_ms, outcome=STOPPED))
        self.has_presence_changed = True  # A node that is still away when the maintenance ends is lost.
        for node in sorted(one for one in self._paused if not clean_stops.is_paused(self._state, one)):
            self._paused.discard(node)
            if self._state.off_nodes.is_assumed_off(node):
                self._on_off(node, TAKEOVER_DELAY, wall_ms)

    def work(self, now: Millis, *, has_all: bool, is_idle: bool) -> None:
        """Write what has happened. Until all connected nodes have reported, the order of events is not known."""
        wall_ms = now + self._state.wall_offset_ms
        self._follow_clock()
        if has_all:
            self._read()
            joined, self._joined = self._joined, {}
            for node, reported in joined.items():
                self._outages.on_returned(node, reported, wall_ms, self._state.log.cib)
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
        self._judge_orders()
        if has_all:
            self._follow_tickets(wall_ms)
        if is_idle and has_all:
            self._on_idle(wall_ms)

    def _on_idle(self, wall_ms: int) -> None:
        if (self._commands or self._causes != _NO_CAUSES) and not self._is_under_way():
            self._causes, self._commands = Causes(), {}
        if not self._state.membership.heard:  # If this daemon were killed, no other would have its memory.
            self._outages.write_planned(before_ms=wall_ms - self._state.settings.deadtime_ms)

    def on_exit(self) -> None:
        """This daemon ends while it is DC: write what only its memory has."""
        self._read()
        self._outages.write_gaps()

    def _follow_tickets(self, wall_ms: int) -> None:
        """A service that has stopped because a grant has ended is missed. One whose ticket was taken away is not."""
        tickets = self._state.log.tickets
        for need in needs_of(self._state.log.cib):
            ticket = tickets.get(need.ticket, Ticket())
            if ticket.is_standby or not (ticket.grant or ticket.lapse):
                self._outages.excuse(need.primitive, wall_ms)
            elif ticket.lapse:
                self._outages.prolong({need.primitive}, told_lapse(need.ticket, ticket.lapse))

    # -- causes

    def _judge_orders(self) -> None:
        """Note the causes of the stops that were just ordered."""
        state, cib = self._state, self._state.log.cib
        for action in self._orders.take_endings():
            assert action.node is not None
            for double in self.incident_log.lasting(DOUBLE):
                self._causes.on_failed(cib, double.resource)
            table = self._results.statuses.get(action.node)
            is_standby = is_in_standby(cib, action.node, {} if table is None else table.attributes.items)
            is_leaving = state.is_leaving if action.node == state.node else action.node in state.membership.leaving
            self._causes.on_ordered(cib, action, self._commands, is_vacated=is_leaving or is_standby)

    def _is_under_way(self) -> bool:
        """Does a connected node still carry out what an earlier DC has ordered?"""
        statuses = self._results.statuses
        nodes = statuses.keys() & {self._state.node, *self._state.membership.heard}
        return any(result.is_under_way for node in nodes for result in statuses[node].results.items.values())

    # -- operations

    def _read(self) -> None:
        log = self.incident_log
        is_replaying = log.is_replaying
        natures: dict[str, Nature] = {}  # A new DC reads a result from each node for each resource.
        # A known result can only end a failure.
        for (at_ms, node, result), known in self._results.take(with_known=bool(log.lasting(FAILURE))):
            name = without_number(result.resource)
            nature = natures[name] = natures.get(name) or nature_of(self._state.log.cib, name)
            log.is_replaying = is_replaying or known is not Known.NO
            if not result.is_failed:
                self._settle_all(name, nature, node, result, at_ms)
            if known is Known.WHOLLY:
                continue
            if result.is_failed and self._ignoring.covers(self._state.log.cib, result):
                self._on_ignored(name, nature, node, result, at_ms)
            elif result.is_failed:
                self._on_failure(name, nature, node, result, at_ms)
            else:
                self._on_success(name, nature, node, result, at_ms, is_past=known is Known.ELSEWHERE)
        log.is_replaying = is_replaying
        self._outages.compare()

    def _write_failure(self, node: NodeId, result: ActionResult, at_ms: int, *, is_ignored: bool = False) -> None:
        noticed = Incident(
            id=failure_id(node, result.resource, result.operation, result.ended_ms),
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
            outcome=IGNORED if is_ignored else "",
            ended_ms=at_ms if is_ignored and not result.interval_ms else 0,
            is_tracked=not self._redefinitions.is_outdated(node, result),
        )
        lasting = self.incident_log.lasting(FAILURE, without_number(result.resource))
        same = next((incident for incident in lasting if _is_again(noticed, incident)), None)
        if same is None:
            self.incident_log.write(noticed)
        elif same.id != noticed.id:
            self.incident_log.write(replace(same, times=same.times + 1, is_tracked=noticed.is_tracked))

    def _on_ignored(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        """The failure is recorded, but the operation counts as done: no outage begins."""
        self._write_failure(node, result, at_ms, is_ignored=True)
        self._on_success(name, nature, node, replace(result, rc=result.expected_rc), at_ms, is_past=False)

    def _on_failure(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        self._write_failure(node, result, at_ms)
        if not self.incident_log.is_replaying:
            self._causes.on_failed(self._state.log.cib, name)
        good_ms = self._state.own_wall_ms(node, result.good_ms or result.started_ms - result.interval_ms)
        reason = failure_text(result, node)
        self._outages.on_failed(name, nature, node, min(good_ms, at_ms), result.ended_ms, reason)

    def _settle_all(self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int) -> None:
        for incident in self.incident_log.lasting(FAILURE, name):
            is_up = change_by(result, is_promotable=nature.is_promotable) is Change.UP
            self._settle(incident, nature, node, result, at_ms, is_up=is_up)

    def _on_success(
        self, name: str, nature: Nature, node: NodeId, result: ActionResult, at_ms: int, *, is_past: bool
    ) -> None:
        """`is_past`: a stop was ordered by a DC whose reasons are unknown, and which has recorded its outage."""
        change = change_by(result, is_promotable=nature.is_promotable)
        if change is Change.UP:
            is_found = result.operation == "monitor"
            is_migrated = result.operation == "migrate_from"
            if is_found and not result.interval_ms:  # Its node may have booted since it was assumed to be off.
                self._outages.services[name].assumed_off.pop(node, None)
            if nature.is_single and not is_found and not is_migrated:
                self._on_replaced(name, nature, node, result)
            self._outages.on_up(name, nature, node, at_ms, is_migrated=is_migrated, is_found=is_found)
        elif change is Change.DOWN:
            is_found = result.operation == "monitor"
            began_ms, cause = (
                (self._missed_ms(name, node, at_ms), FOUND_STOPPED) if is_found else self._stopped(name, node, result)
            )
            if is_found:  # If its node was assumed to be off, nothing tells that the assumption was wrong.
                self._outages.services[name].assumed_off.pop(node, None)
            self._outages.on_down(name, nature, node, began_ms, result.started_ms, None if is_past else cause)

    def _on_replaced(self, name: str, nature: Nature, node: NodeId, result: ActionResult) -> None:
        """A DC has started a service, so it had stopped it on the nodes that have not reported to this one.

        That DC was lost before it could pass this on. Without it, the service would seem to work on two nodes.
        """
        began_ms = self._state.own_wall_ms(node, result.started_ms)
        ending = replace(result, operation="demote" if nature.is_promotable else "stop")
        for other in self._outages.services[name].up.keys() - self._results.statuses.keys():
            cause = self._causes.take(other, ending)
            self._outages.on_down(name, nature, other, began_ms, began_ms, None if cause is WITHOUT_DC else cause)

    def _may_have_ended(self, node: NodeId, name: str) -> bool:
        """Has a new daemon not probed a service yet, or may a live migration explain its copy on the node?"""
        state, table = self._state, self._results.statuses.get(node)
        if table is not None and not any(map(is_result, table.of(ResourceId(name)))):
            return True
        is_heard = node == state.node or state.membership.is_heard(node)
        may_migrate = name in state.log.cib.derived(migratable) or state.log.cib.find(name) is None
        if may_migrate and (table is None or not is_heard):
            return True
        results = table.of(ResourceId(name)) if table is not None else ()
        if any(one.operation == "migrate_from" and one.is_under_way for one in results):
            return True  # What its source has reported may be out of date.
        moves = [one for one in results if one.operation in _MOVES or (one.operation == "stop" and is_result(one))]
        return bool(moves) and moves[-1].operation == "migrate_to" and not moves[-1].is_failed

    def _is_unanswered(self, node: NodeId, name: str) -> bool:
        table = self._results.statuses.get(node)
        return table is not None and any(one.operation == UNANSWERED for one in table.of(ResourceId(name)))

    def _stopped(self, name: str, node: NodeId, stop: ActionResult) -> tuple[int, Cause]:
        """When and why a stop has ended a service. An address has served nobody since its node was cut off."""
        table, cause = self._results.statuses.get(node), self._causes.take(node, stop)
        for cut in cut_off_from({} if table is None else table.attributes.items):
            if cut.since_ms and name in cut.resources:
                began_ms = self._state.own_wall_ms(node, min(cut.since_ms, stop.started_ms))
                return began_ms, replace(cause, is_planned=False)
        return self._state.own_wall_ms(node, stop.started_ms), cause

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
        is_proof = is_up and (result.is_probe or incident.operation in ARRIVALS)
        if node == incident.node and result.operation in STARTS:
            outcome = RESTARTED
        elif node == incident.node and (result.operation, result.interval_ms) == (
            incident.operation,
            incident.interval_ms,
        ):
            outcome = RECOVERED
        elif node == incident.node and is_proof and at_ms > incident.at_ms:
            outcome = RECOVERED  # It was repaired by hand, or this DC has learnt of the failure after the next start.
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
            if not lasting and not self._has_left(node) and not clean_stops.has_stopped(state, node):
                self._causes.on_lost()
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
        if not is_assumed:
            self._results.forget(node)  # If it was alive after all, all that it reports is news.
        self._causes.on_lost()
        self._outages.prolong(self._causes.interrupted, f"{node} was lost")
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
        noticed = ended.incident(state.node, state.wall_offset_ms, self._dc_fencing.reasons.get(done.target))
        of_node = (incident for incident in self.incident_log.about(FENCING) if incident.node == done.target)
        before = [incident for incident in of_node if incident.operation == noticed.operation][-1:]
        if ended.times > 1 and before and (before[0].error, before[0].outcome) == (noticed.error, FAILED):
            self.incident_log.write(replace(before[0], ended_ms=noticed.ended_ms, times=before[0].times + 1))
        else:
            self.incident_log.write(noticed)

    # -- times

    def _follow_clock(self) -> None:
        """Move the services' times with this node's clock. After it was set back, outages would last 0 ms."""
        by_ms, self._wall_offset_ms = self._state.wall_offset_ms - self._wall_offset_ms, self._state.wall_offset_ms
        if by_ms:
            self._outages.services.update({name: one.shifted(by_ms) for name, one in self._outages.services.items()})

    def _heard_ms(self, node: NodeId, wall_ms: int) -> int:
        """When a node was heard last."""
        state = self._state
        heard_ms = state.membership.heard_ms(node) if node in state.membership.peers else None
        return wall_ms if heard_ms is None else heard_ms + state.wall_offset_ms


def decoded_memory(encoded: bytes) -> Memory | None:
    """None if there is no memory, or none that this release can read."""
    try:
        return msgspec.msgpack.decode(encoded, type=Memory)
    except UNDECODABLE:
        return None


def _leaving(node: NodeId) -> Cause:
    return Cause(f"{node} is leaving", is_planned=True)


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
