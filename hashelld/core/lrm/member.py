"""The duties of a node towards its DC: join its epoch, carry out its orders once, report, leave in good order."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum

from hashelld.cib.view import Unmanaged
from hashelld.core.consensus.replication import MemberReplication
from hashelld.core.effects import Effect, Exit
from hashelld.core.incidents import Comparison
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.queues import OrderDone, OrderKey, StatusChanged
from hashelld.core.lrm.reports import Reports
from hashelld.core.lrm.without_dc.stop_all import StopAll
from hashelld.core.repeats import UNSENT, Unanswered
from hashelld.core.state import NodeState
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import ARRIVALS, ActionResult
from hashelld.model.ids import NO_EPOCH, Epoch, Millis, NodeId, ResourceId
from hashelld.model.incident import Incident
from hashelld.wire.peer import ExpectMigration, ExpectMigrationHeard, Join, LeaveRequest, OrderResult, Refusal


NOT_JOINED = "not joined"
"""With this reason for a refusal, a node asks its DC to let it join again."""
CLEANUP = "cleanup"
"""The operation of a CLEAR_FAILURES action by which the administrator clears failures and history."""
REFRESH = "refresh"
"""In the `meta` of such an action: all resources are meant. A daemon that knows this answers with it as operation."""
CONFIRMED = "confirmed"
"""In its `meta`, too: the administrator says that the resource does not run on the node."""

_ALL = ResourceId("")


class Goodbye(Enum):
    """How far this node is with leaving."""

    NO = "no"
    ASKED = "asked"  # SIGTERM: its resources are to move away.
    GRANTED = "granted"  # Nothing runs here any more, and the cluster knows it.


class Member:
    """One node's part as a member of the cluster; the DC's own node handles its orders in the same way."""

    def __init__(
        self,
        state: NodeState,
        lrm: Lrm,
        stop_all: StopAll,
        member_replication: MemberReplication,
        unmanaged: Callable[[], Unmanaged] = Unmanaged,
    ) -> None:
        self._unmanaged = unmanaged
        """Gives what the last DC has reported as unmanaged."""
        self._state = state
        self._lrm = lrm
        self._stop_all = stop_all
        self._member_replication = member_replication
        self.joined: Epoch = NO_EPOCH
        """The epoch that this node joined; its DC is the node of the epoch."""
        self.joined_ms: Millis = 0
        """When this node last joined a DC."""
        self.newest_order: tuple[OrderKey, Millis] = (OrderKey(NO_EPOCH, 0), 0)
        """The newest order that has come, and when."""
        self._wants_join: NodeId | None = None
        self._void = 0
        """Orders of this epoch up to this number are not begun any more."""
        self._results: dict[int, OrderResult] = {}
        self._unanswered = Unanswered(state.repeats)
        self._reports = Reports(state, lrm.table)
        self._asked = self._asked_to_leave = UNSENT
        self.goodbye = Goodbye.NO
        self._comparison = Comparison()
        self.fenced_by = ""
        """The devices that told the DC that this node is off."""

    @property
    def dc(self) -> NodeId | None:
        """The DC whose epoch this node joined; None if another epoch has been promised since."""
        return self.joined.node if self.joined != NO_EPOCH and self.joined == self._state.epoch else None

    def deadline(self) -> Millis | None:
        """When a message is to be repeated."""
        if self.dc in (None, self._state.node):
            return None  # There is no DC to send it to.
        moments = [self._unanswered.deadline(), self._reports.deadline(self.joined.node)]
        if self.goodbye is Goodbye.ASKED:
            moments.append(self._state.repeats.due_ms(self.joined.node, self._asked_to_leave))
        return min((moment for moment in moments if moment is not None), default=None)

    # -- joining

    def on_join_request(self, now: Millis, peer: NodeId, epoch: Epoch, void: int) -> None:
        """Promise the epoch, drop what has not begun, and report; after a loss of history, stop everything first."""
        state = self._state
        if epoch < state.epoch or state.is_spare_arbiter(state.node):
            return
        state.accept(epoch)
        self._void = void
        self._lrm.drop_queued()
        self._stop_all.on_dropped()
        self._results.clear()
        self._unanswered.clear()
        if self._member_replication.history_lost and self._stop_all.is_needed():
            self._wants_join = peer
            self._stop_all.begin(now)
            return
        self._member_replication.history_lost = False
        self._wants_join = None
        self._stop_all.end()
        self.joined, self.joined_ms = epoch, now
        self._asked = self._asked_to_leave = UNSENT
        state.expects_migration = state.may_get_migration
        self._report(now, peer)

    def _ask_to_join(self, now: Millis) -> None:
        """This node dropped its join, because it was blocked for a while, and its DC does not know: say so."""
        state = self._state
        dc = state.epoch.node
        is_waiting = self.joined == state.epoch or self._wants_join is not None or dc in ("", state.node)
        if is_waiting or now < state.repeats.due_ms(dc, self._asked):
            return
        self._asked = self._asked.again(now)
        state.send(dc, Refusal(NOT_JOINED))

    def _report(self, now: Millis, peer: NodeId) -> None:
        state, status = self._state, self._reports.for_join(now)
        begun = self._lrm.begun(state.epoch)
        known = (state.absences.all(), state.leases.told(now), state.watchdog_promises.all())
        state.send(peer, Join(status, self._void, begun, *known, state.may_get_migration, unmanaged=self._unmanaged()))

    def on_own_office(self, epoch: Epoch) -> None:
        """This node is DC: it joins itself."""
        self._lrm.drop_queued()
        self._results.clear()
        self._unanswered.clear()
        self.joined = epoch
        self._stop_all.end()

    def stop_alone(self, now: Millis, *, only_demote: bool = False, lacking: frozenset[str] = frozenset()) -> None:
        """Stop or demote everything without a DC. One that is heard again must ask this node to join before its orders
        count: they would interfere with the stops.
        """
        self.joined = NO_EPOCH
        self._stop_all.begin(now, only_demote=only_demote, lacking=lacking)

    # -- orders

    def on_order(self, now: Millis, peer: NodeId, epoch: Epoch, call: int, action: Action) -> None:
        """Carry out an order of the joined epoch; orders of other epochs are ignored."""
        if epoch != self.joined or peer != self.dc or action.node != self._state.node:
            return
        if self._state.is_marked_arbiter(action.node):  # An arbiter runs nothing, whatever it is told.
            return
        if self._is_unguarded(action):  # The DC repeats the order.
            return
        answered = self._results.get(call)
        if answered is not None:
            self._state.send(peer, answered)
            return
        if call <= self._void and call not in self._lrm.begun(epoch):
            return
        if epoch != self.newest_order[0].epoch or call > self.newest_order[0].call:
            self.newest_order = (OrderKey(epoch, call), now)
        wall_ms = now + self._state.wall_offset_ms
        if is_cleanup(action):
            if CONFIRMED in action.meta:
                self._lrm.confirm_stopped(now, wall_ms, action.resource)
            self.on_outcomes(now, self.clean_up(action, OrderKey(epoch, call)))
            return
        self.on_outcomes(now, self._lrm.on_order(now, wall_ms, OrderKey(epoch, call), action))

    def _is_unguarded(self, action: Action) -> bool:
        """Would it make a resource active before the watchdog is armed? Others may count on an earlier promise."""
        return self._state.is_unguarded and action.operation in ARRIVALS

    def on_expect_migration(self, peer: NodeId, epoch: Epoch, message: ExpectMigration) -> None:
        """The DC says whether a live migration may arrive here. None may before the watchdog is armed."""
        state = self._state
        if epoch == self.joined and peer == self.dc and not (message.is_expected and state.is_unguarded):
            state.expects_migration = message.is_expected
            state.send(peer, ExpectMigrationHeard(message.number))

    def clean_up(self, action: Action, key: OrderKey) -> list[Effect | OrderDone | StatusChanged]:
        """Forget failures and history of a resource (or of all), so that it is probed again."""
        is_refresh = asks_refresh(action)
        outcomes = self._lrm.cleanup(action.resource, is_refresh=is_refresh)
        resource = action.resource if action.resource is not None else _ALL
        # A DC of 0.5.0 repeats a refresh for each resource unless the result names it.
        outcomes.append(OrderDone(key, ActionResult(resource=resource, operation=REFRESH if is_refresh else CLEANUP)))
        return outcomes

    def on_outcomes(self, now: Millis, outcomes: list[Effect | OrderDone | StatusChanged]) -> None:
        """The lrm's answers: the status goes first, so that the DC has it when the result comes."""
        dc = self.dc
        if any(isinstance(outcome, StatusChanged) for outcome in outcomes) and dc is not None:
            self._reports.send(now, dc)
        for outcome in outcomes:
            if isinstance(outcome, OrderDone):
                self._answer(now, outcome)
            elif not isinstance(outcome, StatusChanged):
                self._state.emit(outcome)

    def _answer(self, now: Millis, outcome: OrderDone) -> None:
        self._stop_all.on_done(now, outcome)
        if outcome.key.epoch != self.joined or self.dc is None:
            return
        result = OrderResult(outcome.key.call, outcome.result)
        self._results[outcome.key.call] = result
        self._unanswered.add(now, self.dc, result.call)
        self._state.send(self.dc, result)

    def on_result_heard(self, now: Millis, call: int) -> None:
        """The DC has the result."""
        self._results.pop(call, None)
        self._unanswered.on_answer(now, call)

    def on_picture(self, serial: int) -> None:
        """The DC has this node's status with that serial."""
        self._reports.shown_serial = serial

    def on_report_missed(self, now: Millis, peer: NodeId, base: int) -> None:
        """The DC needs this node's whole status."""
        if peer == self.dc:
            self._reports.on_missed(now, peer, base)

    def on_incidents(self, now: Millis, news: tuple[Incident, ...], digest: str) -> None:
        """Incidents from the DC. If this node's copy stays different, the DC needs all of it to find out why."""
        incidents, dc = self._state.incidents, self.dc
        record = incidents.merge(news)
        if record is not None:
            self._state.emit(record)
        if self._comparison.is_due(now, is_equal=digest in ("", incidents.digest)) and dc is not None:
            self._reports.send_whole(now, dc, incidents.all())

    def on_own_records(self, now: Millis, records: tuple[Incident, ...], *, is_urgent: bool) -> None:
        """This node has written records. Unless they are urgent, the DC gets them when the copies are compared."""
        record = self._state.incidents.merge(records)
        if record is None:
            return
        self._state.emit(record)
        if is_urgent and self.dc not in (None, self._state.node):
            self._reports.send_whole(now, self.joined.node, self._state.incidents.all())

    # -- time

    def on_time(self, now: Millis) -> None:
        """Repeat messages that may have been lost; continue a join or a departure that waits."""
        dc = self.dc
        self._ask_to_join(now)
        if self.joined == self._state.epoch and self._wants_join is None:
            # The DC knows what runs here, and stops what must not. A later join is no reason to stop anything.
            self._member_replication.history_lost = False
        if self._wants_join is not None and not self._stop_all.is_needed():
            self.on_join_request(now, self._wants_join, self._state.epoch, self._void)
        if dc is None or dc == self._state.node:
            return
        for call in self._unanswered.take_due(now):
            self._state.send(dc, self._results[call])
        self._reports.on_time(now, dc)
        if self.goodbye is Goodbye.ASKED and now >= self._state.repeats.due_ms(dc, self._asked_to_leave):
            self._asked_to_leave = self._asked_to_leave.again(now)
            self._state.send(dc, LeaveRequest())

    def leave(self, *, is_running: bool = False) -> None:
        """The cluster knows that nothing runs here, or that something keeps running in maintenance: end."""
        if self.goodbye is not Goodbye.GRANTED:
            self.goodbye = Goodbye.GRANTED
            self._state.note("node.left")
            reason = "ended in maintenance; resources go on running" if is_running else "left the cluster cleanly"
            self._state.emit(Exit(0, reason))


def is_cleanup(action: Action) -> bool:
    """Is this the administrator's cleanup?"""
    return action.kind is ActionKind.CLEAR_FAILURES and action.operation == CLEANUP


def asks_refresh(action: Action) -> bool:
    """Is this the cleanup of all resources, failed or not?"""
    return is_cleanup(action) and REFRESH in action.meta
