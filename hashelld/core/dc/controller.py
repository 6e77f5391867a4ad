"""Carries out transitions on the DC: plans, orders, fences, lets nodes leave, and plans again after changes.

- No plan is made before this DC's barrier is acknowledged, or while a confirmation that a node is off or cut off waits
  for its acknowledgement.
- When the input of a plan changes or one of its actions fails, its transition is abandoned. Only the notifications
  of what was begun are still ordered (`notifications`). The effects of its own orders change nothing (`surprises`).
  After an unexpected answer of a probe, the other probes go on for a moment (`PROBING_MS`).
- Orders outlive their transition. The next plan sees them as pending, and does not order them a second time
  (hashelld-safety(7), A new plan keeps the promises of actions under way).
- An order never times out here. It stays open until the node answers, joins again without having begun it, restarts, or
  is off (hashelld-safety(7), No answer means pending).
- The fencing or the departure of another node is done when its entry is acknowledged, so that the next DC knows of it,
  too.
"""

from __future__ import annotations

from typing import Final

import msgspec

from hashelld.cib.maintenance import may_leave_running
from hashelld.core import clean_stops
from hashelld.core.dc.disk_wait import DiskWait
from hashelld.core.dc.down import Down
from hashelld.core.dc.fencing.fencing import DcFencing
from hashelld.core.dc.fencing.takeovers import takeovers_of, unpromised_of
from hashelld.core.dc.holds import Holds
from hashelld.core.dc.migration_targets import MigrationTargets
from hashelld.core.dc.moves import Moves
from hashelld.core.dc.nodes.nodes import CANNOT_LEAVE, ClusterNodes
from hashelld.core.dc.nodes.voters import Voters
from hashelld.core.dc.notifications import Notifications
from hashelld.core.dc.orders import Ordered
from hashelld.core.dc.plans.attempts import Attempts
from hashelld.core.dc.plans.pace import Pace
from hashelld.core.dc.plans.replanning import ReplacedPlans, failure_reason
from hashelld.core.dc.plans.surprises import Reports
from hashelld.core.dc.summary import Phase, Summary
from hashelld.core.dc.trials import with_trials
from hashelld.core.effects import Effect, Level
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.lrm.agent_log import move_notes
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.member import CLEANUP, CONFIRMED, REFRESH
from hashelld.core.lrm.queues import OrderDone, OrderKey, StatusChanged
from hashelld.core.lrm.results import UNRECORDED, is_probe_answer
from hashelld.core.state import NodeState
from hashelld.core.transitions.relations import Relations
from hashelld.core.transitions.transition import TransitionRun
from hashelld.model.action import LEFT_RUNNING, Action, ActionKind
from hashelld.model.history import ActionResult
from hashelld.model.ids import Millis, NodeId, ResourceId
from hashelld.model.secrecy.known import Known
from hashelld.model.secrecy.values import secrets_in
from hashelld.policy.graph import Transition
from hashelld.policy.recoveries import Recoveries
from hashelld.policy.unfinished import Restarts
from hashelld.wire.log import Confirmation, Departure, Entry
from hashelld.wire.peer import Join, LeaveGranted, Order
from hashelld.wire.work import EARLIER_ACTION_FAILED, PLAN, UNPLANNED, Takeover


_SWITCH: Final = -2
"""The transition number and the index of an order of `DcFencing`: no planned action waits for its result."""
_OWED: Final = -3
"""The same for a notification that an abandoned transition owes."""
PROBING_MS: Final = 500
"""For so long after it was made, a plan goes on probing although a probe has disproved it; nothing else is ordered.

A restarted daemon may find hundreds of resources running. Otherwise each batch of probes would cost a whole plan.
"""
_LRM_KINDS: Final = frozenset({ActionKind.RESOURCE, ActionKind.CANCEL, ActionKind.CLEAR_FAILURES, ActionKind.FORGET})


class Controller:
    """Makes the plans of one DC, and carries them out."""

    def __init__(
        self, state: NodeState, cluster_nodes: ClusterNodes, voters: Voters, lrm: Lrm, fencer: Fencer, moves: Moves
    ) -> None:
        self._state = state
        self._moves = moves
        self.nodes = cluster_nodes
        self._voters = voters
        self._lrm = lrm
        self._fencer = fencer
        self._execution: TransitionRun | None = None
        """The transition under way; None between two transitions."""
        self._transition, self.recoveries = Transition(), Recoveries()
        self.attempts = Attempts(state, cluster_nodes)
        self.transition_number = 0
        """The number of the newest plan.

        Each order and each awaited entry carries the number of its plan. An index means something else in every plan,
        so without the number a late result would complete the wrong action, and release those that wait for it.
        """
        self.plan_reasons: tuple[str, ...] = ()
        """Why the newest plan was made, for people: what had changed since the plan before it."""
        self._replaced = ReplacedPlans()
        self._is_abandoned = False
        """The newest plan was abandoned before it was carried out."""
        self._disproof = ""
        """Which probe has disproved the transition under way; empty if none has."""
        self._has_news = False
        """An order of an earlier transition ended since the newest plan was made: another plan has to follow."""
        self.orders = cluster_nodes.orders
        self.notifications = Notifications(self.orders, cluster_nodes.is_there, state.off_nodes.is_off)
        self.reports = Reports(state.node, cluster_nodes, lrm, lambda: self._execution is not None)
        self._restarts, self.down, self._holds = Restarts(), Down(), Holds(state, cluster_nodes, lrm)
        self._entries: dict[int, tuple[int, int]] = {}
        """Serial of an ordered entry -> (transition number, index) of the action that waits for it."""
        self._planned_ms: Millis | None = None
        """When the newest plan was made."""
        self._plan_after_ms: Millis = 0
        """No new plan before this time, whatever changes."""
        self._pace, self.disk_wait = Pace(state, cluster_nodes, lrm.in_flight), DiskWait(state, cluster_nodes)
        self._wake_wall_ms: int | None = None
        """When the newest plan becomes outdated by time alone, for example by a rule or a failure-timeout."""
        self.dc_fencing = DcFencing(self, state, cluster_nodes, fencer)
        self.migration_targets = MigrationTargets(state, cluster_nodes)
        self.may_exit = False
        """The plan has reached the SHUTDOWN action of this DC's own node, so the daemon may end.

        It must not be set before the stops that this action waits for: the resources would run on with no daemon to
        watch them.
        """
        self.may_leave_running = False
        """The daemon may end although resources run here. This is allowed in maintenance only."""

    # -- state

    def phase(self, now: Millis) -> Phase:
        """What the DC is doing."""
        if self._execution is not None:
            return Phase.EXECUTING
        if not self.nodes.replication.has_barrier:
            return Phase.JOINING
        waiting = self.orders or self._fencer.in_progress() or self.nodes.needs_plan or self.dc_fencing.retry_ms
        return Phase.WAITING if waiting or any(one.due_ms for one in self._takeovers(now)) else Phase.IDLE

    def is_on_course(self) -> bool:
        """Is a transition under way, and is there no reason for another one?"""
        return self._execution is not None and not self.nodes.needs_plan

    def begun_actions(self) -> list[Action] | None:
        """The actions of the transition that have begun and not ended; None between two transitions."""
        execution = self._execution
        return None if execution is None else [self._transition.actions[at] for at in sorted(execution.in_flight)]

    def _takeovers(self, now: Millis) -> tuple[Takeover, ...]:
        found = takeovers_of(now, self._state, self.nodes, self._fencer, self.dc_fencing.survivors)
        if self.attempts.report(now) is None:
            return found
        return tuple(Takeover(node=one.node, waits_for=PLAN) for one in found)

    def summary(self, now: Millis) -> Summary:
        """What the DC is doing, for people."""
        offset_ms = self._state.wall_offset_ms
        pending = self._execution.remaining if self._execution is not None else 0
        unplanned = self.attempts.report(now)
        blocks = self.nodes.blocks(self._transition, unplanned)
        without_plan = () if unplanned is None else (UNPLANNED + unplanned.text,)
        return Summary(
            phase=self.phase(now).value,
            version=self._state.log.acknowledged,
            in_flight=tuple(order.action.label for order in self.orders),
            pending=pending,
            blocked=(*without_plan, *(one.text for one in blocks)),
            blocks=blocks,
            fencing=self._fencer.in_progress(),
            fenced=self._fencer.history.told(offset_ms),
            starting=self.orders.starting(),
            under_way=self.orders.under_way(offset_ms),
            takeovers=self._takeovers(now),
            replanning=self._replaced.report(now, offset_ms),
            newest_order=self.orders.newest,
            unplanned=unplanned,
            unpromised=unpromised_of(self._state, self.nodes),
            unmanaged=self.nodes.reprobes.told,
            recoveries=self.recoveries,
            to_fence=self.dc_fencing.targets,
            new=self.down.told_new,
        )

    def is_planning_due(self, now: Millis) -> bool:
        """Did something change, and is enough known to plan?"""
        return self._has_to_plan and now >= self._earliest_plan_ms

    @property
    def _earliest_plan_ms(self) -> Millis:
        return max(self._plan_after_ms, self._pace.plan_after_ms, self.attempts.next_ms)

    @property
    def _has_to_plan(self) -> bool:
        """Is a new plan needed, and can it be made?

        Before the barrier is acknowledged, the applied configuration may lack commits that an earlier DC has
        acknowledged.
        """
        is_possible = self.nodes.replication.has_barrier and not (self.nodes.is_confirming or self._holds.is_storing)
        return self.nodes.needs_plan and is_possible and not self.attempts.is_waiting

    @property
    def _probing_ends_ms(self) -> Millis:
        return (self._planned_ms or 0) + PROBING_MS

    def deadline(self, now: Millis) -> Millis | None:
        """When something is due because time has passed."""
        moments = [self.orders.sent.deadline(), self.migration_targets.deadline(), self.dc_fencing.retry_ms]
        moments.append(self._pace.replacement_ms(self._execution, has_news=self._has_news))
        if self._has_to_plan:
            moments.append(max(self._earliest_plan_ms, now))
        if self._disproof:
            moments.append(self._probing_ends_ms)
        if self._wake_wall_ms is not None:
            moments.append(self._wake_wall_ms - self._state.wall_offset_ms)
        return min((one for one in moments if one is not None), default=None)

    # -- events

    def on_result(self, peer: NodeId, call: int, result: ActionResult) -> None:
        """A node answered an order. A repeated answer, or one to an order that was dropped, is ignored."""
        order = self.orders.answered(peer, call)
        if order is None:
            return
        is_probed = order.action.is_probe and result.operation == "monitor"
        is_awaited = is_probed and self.nodes.reprobes.on_probed(result.resource, peer, call)
        if self.orders.is_news(order, self.transition_number) or (is_awaited and not self.orders.has_probes):
            self.nodes.replan("the last probe ended", is_routine=True)
        self.nodes.take_result(peer, order.action, result)
        is_ok = order.is_expected(result)
        if is_ok and peer != self._state.node:  # This node's own resource manager logs its moves itself.
            self._state.emit(*move_notes(order.action, is_done=True))
        if not is_ok and not is_probe_answer(result):
            known = Known(secrets_in(order.action), self._state.configured)
            reason = known.masked_free(result.reason)[:200]
            level = self.dc_fencing.plan_level if order.index == _SWITCH else None
            self._state.note("action.failed", level, action=order.action.label, rc=result.rc, reason=reason)
        if order.index == _SWITCH:
            self.dc_fencing.on_switched(peer, result)
            return
        if order.action.kind is ActionKind.FENCE:
            self.dc_fencing.drop(peer)
        if is_ok or not is_probe_answer(result) or not self._goes_on_probing(order):
            self.finished(order.transition, order.index, is_ok=is_ok, is_news=order.action.operation not in UNRECORDED)

    def _goes_on_probing(self, probe: Ordered) -> bool:
        """A probe has found something else than its plan assumed. Are there more to order before the next plan?"""
        if self._execution is None or probe.transition != self.transition_number:
            return False
        if self._execution.keep_probing(probe.index) and not self._disproof:
            self._disproof = failure_reason(probe.action)
        return bool(self._disproof)

    def on_own(self, now: Millis, outcomes: list[Effect | OrderDone | StatusChanged]) -> None:
        """Take what the local resource manager of this DC's own node returned."""
        state = self._state
        if any(isinstance(outcome, StatusChanged) for outcome in outcomes):
            self.reports.take_own()  # Before the results: once its order is closed, a result looks unexpected.
        for outcome in outcomes:
            if isinstance(outcome, OrderDone):
                # Every DC numbers its orders from 1: the result of an earlier epoch would answer the wrong one.
                if outcome.key.epoch == self.nodes.replication.epoch:
                    self.on_result(state.node, outcome.key.call, outcome.result)
            elif not isinstance(outcome, StatusChanged):
                state.emit(outcome)

    def on_acknowledged(self, entry: Entry) -> None:
        """An entry is acknowledged: close the orders of a node that is off, and end the action that waited for it."""
        waiting = self._entries.pop(entry.version.serial, None)
        is_expected = waiting is not None and self._execution is not None and waiting[0] == self.transition_number
        is_expected |= self._holds.on_acknowledged(entry) and self._execution is not None
        self.nodes.on_acknowledged(entry, is_expected=is_expected)
        self.dc_fencing.on_acknowledged(entry)
        change = entry.change
        if isinstance(change, Departure | Confirmation):
            self._settle_orders(change.node)
            self._fencer.cancel(change.node, change.incarnation)
            if isinstance(change, Departure):
                self._state.send(change.node, LeaveGranted())
            else:
                is_paused = clean_stops.is_paused(self._state, change.node)
                self._state.note("fence.done", Level.INFO if is_paused else None, target=change.node, by=change.by)
        if waiting is not None:
            self.finished(*waiting, is_ok=True)

    def on_new_incarnation(self, node: NodeId) -> None:
        """A node's daemon restarted: its open orders count as failed.

        They may have been carried out. That is safe, because the node has to join again, and reports what runs there.
        """
        self._settle_orders(node)
        self.notifications.on_interrupted()
        self.nodes.latecomers.on_restarted(node)
        self.nodes.ask_soon(node)
        self.dc_fencing.on_restarted(node)
        self._fencer.cancel(node, self._state.incarnation_of(node))

    def on_returned(self, now: Millis, node: NodeId) -> None:
        """A lost node is heard again: it is not fenced, unless a device was called already."""
        self.dc_fencing.on_returned(now, node)
        self._fencer.cancel(node, self._state.incarnation_of(node))

    def fencing_index(self, target: NodeId, device: ResourceId | None) -> int | None:
        """The index of the action under way that fences a node, or cuts off its storage with this device."""
        return None if self._execution is None else self._execution.fencing_index(target, device)

    def wait_for(self, serial: int, index: int) -> None:
        """An action of this transition is done when the entry with this serial is acknowledged."""
        self._entries[serial] = (self.transition_number, index)

    def leave_out(self, index: int) -> None:
        """Go on without an action that has begun, and without all that waits for it."""
        if self._execution is not None:
            self._execution.give_up(index)

    def rest_until(self, moment: Millis) -> None:
        """Make no plan before this time."""
        self._plan_after_ms = max(self._plan_after_ms, moment)

    def catch_up(self) -> None:
        """This DC is behind with its messages: leave time to read them between the newest plan and the next one.

        With a plan for each failed action, it would fall behind until all messages are stale. The pause counts from the
        newest plan, so that no number of late messages can prevent the next one.
        """
        if self._planned_ms is not None:
            self.rest_until(self._planned_ms + self._state.settings.again_ms)

    @property
    def newest_call(self) -> int:
        """The number of the newest order."""
        return self.orders.newest

    def takes_join(self, node: NodeId, message: Join) -> bool:
        """Accept a join if it covers all open orders of the node, and drop those that the node has not begun.

        The node promises not to begin orders up to `message.void`. It could still begin a later one after its report,
        so that order must not be dropped.
        """
        if any(call > message.void for call in self.orders.calls_on(node)):
            return False  # It answers an earlier request. A node that has not joined is asked again.
        self.notifications.on_interrupted()
        self.migration_targets.on_join(node, is_expecting=message.expects_migration)
        for order in self.orders.drop(node, begun=message.begun):
            self.finished(order.transition, order.index, is_ok=False)
        return True

    def _settle_orders(self, node: NodeId) -> None:
        self.dc_fencing.drop(node)
        for order in self.orders.drop(node):
            self.finished(order.transition, order.index, is_ok=False)

    def finished(self, transition: int, index: int, *, is_ok: bool, is_news: bool = True) -> None:
        """An action ended, perhaps one of an earlier transition.

        `is_news` is false if the action leaves nothing in its node's history, so that its success needs no new plan.
        """
        if self._execution is None or transition != self.transition_number:
            # A success does not abort the transition under way: `_has_news` brings a new plan when it ends or stalls.
            self._has_news = self._has_news or is_news
            if not is_ok:
                self.nodes.replan(EARLIER_ACTION_FAILED)
            elif self._execution is None and is_news:
                self.nodes.replan("an action ended outside a plan", is_routine=True)
            return
        self._execution.on_done(index, is_ok)
        if not is_ok:
            failed = self._transition.actions[index]
            self.nodes.replan(failure_reason(failed), is_routine=failed.kind is not ActionKind.RESOURCE)
            self._give_up("an action failed")

    # -- actions

    def on_time(self, now: Millis, *, is_leaving: bool) -> None:
        """Make a plan if something changed, order what is ready, and repeat orders that were not answered."""
        wall_ms = now + self._state.wall_offset_ms
        if self._wake_wall_ms is not None and wall_ms >= self._wake_wall_ms:
            self._wake_wall_ms = None
            self.nodes.replan("a time that the last plan depends on has come")
        self.dc_fencing.on_time(now, wall_ms)  # Before planning: it may change the input of the plan.
        self._notify_late(now, wall_ms)
        if (
            self._execution is not None
            and self._disproof
            and (self._execution.is_finished or now >= self._probing_ends_ms)
        ):
            self.nodes.replan(self._disproof)
        self._pace.on_progress(now)
        replacement_ms = self._pace.replacement_ms(self._execution, has_news=self._has_news)
        if replacement_ms is not None and now >= replacement_ms:
            self.nodes.replan("a part of the last plan was carried out", is_routine=True)
        if self.nodes.needs_plan and self._execution is not None:
            self._give_up("its input changed")
        self._pace.on_time(now)
        if self.is_planning_due(now) and self._holds.store(now):
            self._plan(now, wall_ms, is_leaving=is_leaving)
        for index, action in self.migration_targets.take_ready():
            self._begin(now, wall_ms, index, action)
        while ready := self._holds.take_ready():
            self._begin(now, wall_ms, *ready)
        self._walk(now, wall_ms)
        self.migration_targets.on_time(now)
        self._notify_late(now, wall_ms)
        self.dc_fencing.on_time(now, wall_ms)  # Again: an unfencing that has just begun may have nothing to wait for.
        self._repeat(now)

    def _plan(self, now: Millis, wall_ms: int, *, is_leaving: bool) -> None:
        view = self.nodes.view(now, wall_ms, self._lrm.status(), is_leaving=is_leaving)
        self.notifications.close()  # Again: a node may have been fenced since the last transition ended.
        notifying = self.notifications.unfinished()
        nodes = tuple(self.notifications.shown(self.orders.shown(node), view.cib) for node in view.nodes)
        view = msgspec.structs.replace(
            view, nodes=nodes, notifying=notifying, unmanaged=self.nodes.reprobes.shown(), has_retries=True
        )
        view = self.down.shown(msgspec.structs.replace(view, recovering=self.recoveries.owed))
        made = self.attempts.plan(now, self._restarts.shown(view))
        if made is None:
            return  # The reasons for a plan stay, so the DC is not idle, and comes back here.
        if self.nodes.disturbances and (self._is_abandoned or self.orders):
            self._replaced.on_replaced(now, self.nodes.disturbances, (order.action.label for order in self.orders))
        self.plan_reasons = self.nodes.take_replan_reasons()
        self._pace.on_planned(now, is_starved=self.attempts.is_starved and self.attempts.overtaken_by is None)
        self.nodes.reprobes.on_plan(made.unmanaged, self.orders.newest)
        self.disk_wait.on_plan(now, made.transition.actions, self.plan_reasons, was_busy=self._is_abandoned)
        if self.attempts.overtaken_by is not None:  # What is ready at once is ordered; then the plan is abandoned.
            self.nodes.replan("attributes or results of monitors changed while the plan was made")
        self._has_news, self._is_abandoned, self._planned_ms = False, False, now
        transition = with_trials(self.notifications.adopt(made.transition, view.cib, notifying), view)
        self._restarts.on_plan(transition, made.implied)
        self.dc_fencing.on_plan(transition.actions, self.plan_reasons)
        self._holds.on_plan(now, transition.actions)
        self._transition, self.recoveries = transition, made.recoveries
        self.transition_number += 1
        self._wake_wall_ms = transition.wake_ms
        if transition.actions:
            self._execution = TransitionRun(transition, self._pace.limits(view), Relations(view, made.displaced))
            self._execution.heed(self.orders.outside(self._execution))
            self._state.note(
                "plan.made",
                self.dc_fencing.plan_level,
                number=self.transition_number,
                actions=len(transition.actions),
                epoch=str(self.nodes.replication.epoch),
            )
        elif not self.orders:
            self._replaced.on_idle(now)
            if view.may_start and self._restarts.on_idle():
                self.nodes.replan("a resource that was expected has not started", is_routine=True)

    def _give_up(self, reason: str) -> None:
        """Order nothing more of this transition. Actions under way stay pending until they are answered."""
        self.notifications.close()
        self.migration_targets.drop()
        self._holds.drop()
        self._execution, self._is_abandoned, self._disproof = None, True, ""
        self._state.note("plan.aborted", self.dc_fencing.plan_level, number=self.transition_number, reason=reason)

    def _walk(self, now: Millis, wall_ms: int) -> None:
        """Begin the actions that are ready, and those that become ready because others end at once."""
        while not self.disk_wait.holds(now) and (execution := self._execution) is not None:
            earlier = self._pace.left_over(self.transition_number)
            ready = execution.ready(earlier, self._pace.most(now, execution), self._pace.extra_room(now))
            for index, action in ready:
                if self._execution is not execution:
                    return  # An action before this one failed at once, which ended the transition.
                if self._disproof and not action.is_probe:  # A probe before this one has ended at once.
                    execution.keep_probing(index)
                else:
                    self._begin(now, wall_ms, index, action)
            if execution.is_finished and self._execution is execution:
                self._state.note("plan.done", self.dc_fencing.plan_level, number=self.transition_number)
                self._execution, self._disproof = None, ""
                # If a plan only notified agents, nothing has changed: the next plan would notify them again, and so on.
                if self._has_changed_something(execution) or self._has_news:
                    self.nodes.replan("the last plan was carried out", is_routine=True)
            if not ready:
                return

    def _has_changed_something(self, execution: TransitionRun) -> bool:
        """If not, the next plan would be the same. To let this DC's own daemon end changes nothing that plans see."""
        own_end = ActionKind.SHUTDOWN, self._state.node
        return any((one.kind, one.node) != own_end for one in execution.effects())

    def _notify_late(self, now: Millis, wall_ms: int) -> None:
        """Order the notifications that abandoned transitions owe: no later plan would send them."""
        for action in self.notifications.take_due():
            self.order(now, wall_ms, _OWED, _OWED, action)
        if self.notifications.take_release():
            self.nodes.replan("the notifications of an earlier plan ended", is_routine=True)

    def _begin(self, now: Millis, wall_ms: int, index: int, action: Action) -> None:
        if not self._is_ours_to_do(action):
            self._state.note("action.refused", action=action.label)  # What depends on it waits for another plan.
        elif self.attempts.overtaken_by is not None and self.attempts.overtaken_by.forbid(action):
            pass  # The next plan knows more of this resource.
        elif self.migration_targets.holds(now, index, action) or self._holds.delays(now, index, action):
            pass  # It begins when its target has answered, or its commit is acknowledged.
        elif action.kind in _LRM_KINDS:
            self.notifications.on_ordered(action)
            self._restarts.on_ordered(action)
            self.order(now, wall_ms, self.transition_number, index, action)
        elif action.kind is ActionKind.FENCE:
            self.dc_fencing.begin(now, wall_ms, index, action)
        elif action.kind is ActionKind.SHUTDOWN:
            self._grant_leave(now, wall_ms, index, action)
        else:
            self.finished(self.transition_number, index, is_ok=True)

    def _is_ours_to_do(self, action: Action) -> bool:
        """Is it a pseudo action, or one on a cluster node? No daemon carries out actions on remote and guest nodes."""
        is_member = action.host is None and action.node in self.nodes.places
        return action.kind is ActionKind.PSEUDO or is_member

    def order(self, now: Millis, wall_ms: int, transition: int, index: int, action: Action) -> None:
        """Have an action's node carry it out."""
        state = self._state
        assert action.node is not None
        if self.orders.take_over(action, transition, index):
            return  # An earlier transition ordered it, and it must not run twice.
        node, action = action.node, self.migration_targets.marked(self._moves.marked(action))
        call = self.orders.add(
            Ordered(index, transition, action, state.incarnation_of(node), now), is_sent=node != state.node
        )
        self._replaced.on_ordered(now, action.label)
        state.note("action.ordered", action=action.label, reason=action.reason)
        if node == state.node:
            key = OrderKey(self.nodes.replication.epoch, call)
            self.on_own(now, self._lrm.on_order(now, wall_ms, key, action))
        else:
            state.emit(*move_notes(action, is_done=False))
            state.send(node, Order(call, action))

    def order_switch(self, now: Millis, wall_ms: int, action: Action) -> None:
        """Have a node call one of its fabric devices; `DcFencing.on_switched` receives the result."""
        self.order(now, wall_ms, _SWITCH, _SWITCH, action)

    def _grant_leave(self, now: Millis, wall_ms: int, index: int, action: Action) -> None:
        """Let a node go whose SHUTDOWN action is reached.

        A departure says that nothing runs on the node, so none is ordered while the plan leaves something running
        there. None is ordered for this DC's own node either: it only sets `may_exit`.
        """
        state = self._state
        assert action.node is not None
        if not (state.is_leaving if action.node == state.node else action.node in self.nodes.leaving):
            self.leave_out(index)  # The shell has announced it, but the daemon has not asked yet.
            return
        running = action.meta.get(LEFT_RUNNING, "")
        may_end = not running or may_leave_running(state.log.cib, action.node, has_watchdog=self.nodes.has_watchdog)
        if why := self.migration_targets.why_kept(now, action.node, is_running=bool(running)):
            self.nodes.kept[action.node] = f"{CANNOT_LEAVE}: {why}"
            self.leave_out(index)  # The migration and the probes after it may need further plans.
            return  # `MigrationTargets` asks for a new plan when that is over.
        if action.node == state.node and may_end:
            self.may_exit, self.may_leave_running = True, bool(running)
            self.finished(self.transition_number, index, is_ok=True)
            return
        if running:
            self.nodes.leave_running(action.node, running)
            if may_end:
                self.finished(self.transition_number, index, is_ok=True)
            else:
                self.leave_out(index)  # It waits for a change, and each change brings a new plan.
            return
        if not self._voters.let_go(action.node, wall_ms):
            self._plan_after_ms = now + state.settings.again_ms
            self.finished(self.transition_number, index, is_ok=False)
            return
        incarnation = state.membership.incarnation(action.node)
        version = self.nodes.replication.order(Departure(action.node, incarnation), wall_ms)
        self._entries[version.serial] = (self.transition_number, index)

    def _repeat(self, now: Millis) -> None:
        """Send unanswered orders again, because they may have been lost. A node carries out each order only once."""
        for call, action in self.orders.take_repeats(now):
            assert action.node is not None
            if self.nodes.is_joined(action.node):
                self._state.send(action.node, Order(call, action))

    def clean_up(self, now: Millis, resource: ResourceId | None, nodes: tuple[NodeId, ...], kind: str = "") -> None:
        """Have these nodes forget failures and history, so that resources are probed again; see `Lrm.cleanup`."""
        meta = {kind: "true"} if kind else {}
        action = Action(kind=ActionKind.CLEAR_FAILURES, operation=CLEANUP, resource=resource, meta=meta)
        for node in nodes:
            if node == self._state.node:
                if kind == CONFIRMED:
                    self._lrm.confirm_stopped(now, now + self._state.wall_offset_ms, resource)
                self.on_own(now, [*self._lrm.cleanup(resource, is_refresh=kind == REFRESH)])
                continue
            addressed = msgspec.structs.replace(action, node=node)
            call = self.orders.add(Ordered(-1, 0, addressed, self._state.incarnation_of(node), now), is_sent=True)
            self._state.send(node, Order(call, addressed))
        self.nodes.replan("a cleanup was requested")
