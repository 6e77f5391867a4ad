"""What the DC knows of the nodes: which have joined, are lost, are off or want to leave; and the view for plans.

- Plans use only the statuses that nodes have reported to this DC, beginning with their joins.
- A join holds for one incarnation, and counts only while the node is heard.
- A member that has not joined and is not off may run anything. If it is lost and fencing is enabled, the view shows it
  as unclean, so that the plan fences it. Otherwise it is pending, and the view forbids all starts (hashelld-safety(7),
  Account for every node before starting anything).
- Without fencing, a lost node counts as off after `takeover_delay`, measured by this DC alone.
- If a lost node and those that still hear it are a quorum, the DC hands over to a better one instead of acting against
  it (`handover`).
- A node that was off and fails to join again is left out (`latecomers`).
- Whatever changes the input of plans calls `replan`.
"""

from __future__ import annotations

from collections.abc import Mapping
from itertools import filterfalse

from msgspec.structs import replace

from hashelld.cib.maintenance import is_in_maintenance, may_leave_running, why_kept
from hashelld.cib.properties import properties
from hashelld.cib.view import ClusterView, NodeView
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.replication import DcReplication
from hashelld.core.dc.arrivals import Arrivals
from hashelld.core.dc.handover import RECHECK_FACTOR, Offers, Successors, Wait
from hashelld.core.dc.nodes.fabric import FabricPaths
from hashelld.core.dc.nodes.latecomers import Latecomers
from hashelld.core.dc.nodes.locks import with_locks
from hashelld.core.dc.nodes.rejoin import Rejoins
from hashelld.core.dc.orders import Orders
from hashelld.core.dc.reprobes import Reprobes
from hashelld.core.effects import Level
from hashelld.core.fencing.agents import FenceAgents
from hashelld.core.fencing.failed_stops import with_unstoppable
from hashelld.core.log import TAKEOVER_DELAY
from hashelld.core.lrm.results import UNRECORDED
from hashelld.core.membership.presence import Presence
from hashelld.core.properties import counts_on_watchdogs, waits_for_watchdogs
from hashelld.core.repeats import UNSENT, Sent
from hashelld.core.state import NodeState
from hashelld.core.statuses.held import HeldStatus
from hashelld.model.action import NOT_FENCED, Action, ActionKind
from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import Incarnation, Millis, NodeId, Version
from hashelld.policy.graph import Transition
from hashelld.wire.leaving import LEAVING
from hashelld.wire.log import (
    Admission,
    Change,
    Commit,
    Confirmation,
    Departure,
    ElectorateChange,
    Entry,
    PathChange,
    PathState,
    Return,
    TicketChange,
)
from hashelld.wire.marks import is_command_record
from hashelld.wire.peer import Join, JoinRequest, LeaveGranted, LeftRunning
from hashelld.wire.work import MEND_PLANNING, Block, Unplanned


COMMITTED = "the configuration changed"
"""The reason for the plan that follows a commit."""
CANNOT_LEAVE = "cannot leave"


class ClusterNodes:
    """What a DC knows of its cluster; made anew at every election."""

    _staying: Mapping[NodeId, Millis] = {}
    """The nodes that were online under the last DC, and since when they are heard. Their joins are no news."""

    def __init__(
        self, state: NodeState, disk: QuorumDiskVote, agents: FenceAgents, offers: Offers, now: Millis
    ) -> None:
        self._state = state
        self._agents = agents
        self.took_ms = now
        """When this node became DC."""
        self._awaits_ms = state.met_ms(now)
        """A node that was never heard counts as lost `initdead` after this time."""
        self.replication = DcReplication(state, disk, now)
        self.fabric_paths = FabricPaths(state, agents)
        self.orders = Orders(state.repeats)
        self.arrivals, self.reprobes = Arrivals(self.orders), Reprobes()
        self.rejoins = Rejoins(state, self.replication, self.is_joined)
        self.latecomers = Latecomers(state, disk, self.is_joined)
        self.statuses: dict[NodeId, HeldStatus] = {}
        """What each node has last reported to this DC, with the results of orders that came since.

        An older status must never replace a newer one: a plan would take a running resource for stopped, and start it
        elsewhere. The status of a lost node is kept until the node is off, so that plans know what may run there.
        """
        self.fence_requests: dict[NodeId, str] = {}
        """Nodes whose fencing an administrator has asked for, with the operation; empty: stonith-action."""
        self.survivors: dict[NodeId, str] = {}
        """Nodes that are alive although these devices said that they are off. The next request to join tells them."""
        self.leaving: dict[NodeId, Incarnation] = {}
        """The nodes that want to leave, with the incarnation that asked.

        The request ends with that incarnation. Otherwise a daemon that was started again would be sent away.
        """
        self.successors = Successors(state, disk, self.replication, offers, self.leaving, now)
        self.kept: dict[NodeId, str] = {}
        """The nodes that cannot leave, with the reason."""
        self._granted: set[NodeId] = set()
        """The leaving nodes that were told to end in maintenance."""
        self._joined: dict[NodeId, str] = {}
        """The token of the incarnation in which each node joined.

        A restarted daemon has another token, so it has to join again. Otherwise plans would rely on the last report of
        the daemon before it, which may have started more since.
        """
        self._asked: dict[NodeId, Sent] = {}
        self._confirming: set[NodeId] = set()
        """Nodes whose confirmation is ordered but not acknowledged.

        They do not count as off yet, so a plan made now would fence them again.
        """
        self._missing: frozenset[NodeId] = frozenset()
        """Nodes that were never heard, and count as lost by now."""
        self._planned_for: frozenset[NodeId] = frozenset()
        """The members when the last view was made. An electorate that names another node needs a new plan."""
        self.hand_over_to: NodeId | None = None
        """Other nodes hear a node that this DC has lost: the DC role is to go to one of them."""
        self._replan_reasons: dict[str, bool] = {"a new DC was elected": True}
        """What has changed since the last plan was made, in order, and whether that is routine."""
        self.changes = 0
        """How often `replan` was called."""

    # -- reasons for a new plan

    def replan(self, reason: str, *, is_routine: bool = False) -> None:
        """Something that plans depend on has changed: the controller abandons its transition, and plans again.

        The reason is a short text for people. Pending reasons are kept until the next plan, so each
        says what changed, but not to which value. `is_routine`: it belongs to the DC's own work, or the status tells of
        it in another way, so it is no sign that the cluster does not come to rest.
        """
        self._replan_reasons[reason] = is_routine
        self.changes += 1

    @property
    def needs_plan(self) -> bool:
        """Has anything changed since the last plan was made?"""
        return bool(self._replan_reasons)

    @property
    def disturbances(self) -> tuple[str, ...]:
        """What has changed since the last plan was made, apart from routine."""
        return tuple(reason for reason, is_routine in self._replan_reasons.items() if not is_routine)

    def take_replan_reasons(self) -> tuple[str, ...]:
        """A plan is made now: returns what has changed since the last one, in the order in which it happened."""
        reasons, self._replan_reasons = tuple(self._replan_reasons), {}
        return reasons

    # -- joining

    @property
    def configured(self) -> tuple[NodeId, ...]:
        """Every node that the log names; while there is no log, those that the file names."""
        return self._state.configured

    @property
    def places(self) -> tuple[NodeId, ...]:
        """The configured nodes except the arbiter: those that may run resources, and so are awaited and fenced."""
        return tuple(filterfalse(self._state.is_arbiter, self.configured))

    def is_joined(self, node: NodeId) -> bool:
        """Is the peer heard, and has it promised this epoch and reported its state since its last restart?"""
        token = self._state.membership.incarnation(node).token
        return self._joined.get(node) == token and self._state.membership.is_heard(node)

    def is_there(self, node: NodeId) -> bool:
        """Is it this DC's own node, or one that has joined?"""
        return node == self._state.node or self.is_joined(node)

    def has_all(self, now: Millis) -> bool:
        """Have all connected nodes joined, or had enough time for it? Only the record of incidents waits for this."""
        joining = (node for node in self.places if node != self._state.node and self._state.membership.is_heard(node))
        is_late = now - self.took_ms >= self._state.settings.initdead_ms
        return is_late or all(map(self.is_joined, joining))

    def remember(self, picture: tuple[NodeView, ...], told_ms: Millis) -> None:
        """Continue with what the last DC reported until `told_ms`."""
        self.arrivals.remember(picture)
        since_ms = self._state.membership.since_ms
        self._staying = {one.node: since_ms(one.node) for one in picture if one.online and since_ms(one.node) < told_ms}

    def on_join(self, node: NodeId, message: Join) -> None:
        """A node has promised this epoch, and reports what is active and under way there."""
        incarnation = self._state.membership.incarnation(node)
        self._joined[node] = incarnation.token
        self.ask_soon(node)
        self.statuses[node] = HeldStatus(message.status)
        self._state.absences.merge(message.absences)
        self._state.watchdog_promises.merge(message.watchdog_promises)
        self.fence_requests.pop(node, None)
        self.survivors.pop(node, None)
        self.fabric_paths.settled(node)
        self.arrivals.on_join()
        self.reprobes.merge(message.unmanaged)
        if self.leaving.get(node) != incarnation:  # A node that wants to leave still does, however often it joins.
            self._end_leave(node)
        self.replan(f"{node} joined")
        has_stayed = self._staying.get(node) == self._state.membership.since_ms(node)
        self._state.note(
            "join.done", Level.DEBUG if has_stayed else None, peer=node, operations=len(message.status.operations)
        )

    def _end_leave(self, node: NodeId) -> None:
        self.leaving.pop(node, None)
        self.kept.pop(node, None)
        self._granted.discard(node)

    def on_not_joined(self, node: NodeId) -> None:
        """The node's join does not count any more: it is asked again, and has to report anew."""
        if self._joined.pop(node, None) is not None:
            self.replan(f"{node} has to join again")

    def status_of(self, node: NodeId) -> NodeStatus:
        """The whole status of a node; an empty one if it has not reported."""
        held = self.statuses.get(node)
        return NodeStatus(node=node) if held is None else held.status

    def take_result(self, peer: NodeId, action: Action, result: ActionResult) -> None:
        """The node's status may come later. Without the result, a plan would see neither the order nor its effect."""
        held = self.statuses.get(peer)
        if held is not None and action.kind is ActionKind.RESOURCE and result.operation not in UNRECORDED:
            held.merge(result)
        elif held is not None and action.kind is ActionKind.CANCEL:
            held.drop(result)

    def ask_joins(self, now: Millis, void: int) -> None:
        """Ask connected nodes that have not joined, and repeat this. They must not begin orders up to `void`."""
        state = self._state
        for node in sorted(self.latecomers.on_time(now, self.configured)):
            self.replan(f"{node} did not join in time")
        for node in self.configured:
            if node == state.node or self.is_joined(node) or not state.membership.is_heard(node):
                continue
            if not self._is_asked(node):
                continue
            if now >= self._ask_ms(node):
                self._asked[node] = self._asked.get(node, UNSENT).again(now)
                state.note("join.asked", peer=node)
                state.send(node, JoinRequest(void, self.survivors.get(node, ""), state.off_nodes.outlived(node)))

    def _ask_ms(self, node: NodeId) -> Millis:
        return self._state.repeats.due_ms(node, self._asked.get(node, UNSENT), self._state.settings.again_ms // 2)

    def ask_soon(self, node: NodeId) -> None:
        """The node has joined, or has a new daemon: the requests so far do not lengthen the next pause."""
        self._asked[node] = Sent(self._asked.get(node, UNSENT).at_ms, UNSENT.repeats)

    @property
    def answering(self) -> frozenset[NodeId]:
        """The connected peers whose messages have to arrive: those that have joined, or were asked long ago."""
        state = self._state
        asked = filter(self._is_asked, self.latecomers.late)
        return state.membership.heard & {*filter(self.is_joined, state.membership.heard), *asked}

    def _is_asked(self, node: NodeId) -> bool:
        """Is the node asked to join? Not if it could not, is off, or is being deleted."""
        state = self._state
        is_unfit = state.needs_upgrade(node) or state.is_spare_arbiter(node) or state.has_other_timings(node)
        return not (is_unfit or state.off_nodes.is_off(node) or self.is_deleted(node))

    def is_left_out(self, now: Millis, node: NodeId) -> bool:
        """Was the node off, and does the cluster go on without it because it has failed to join again?"""
        if node in self.statuses or not self.latecomers.has_run_nothing(node):
            return False
        return node in self.latecomers.late or self.is_lost(now, node)

    def is_deleted(self, node: NodeId) -> bool:
        """Is the node being deleted? A node that neither votes nor is configured does not join any more."""
        tail = self._state.log.tail
        if tail is None or node == tail.electorate.network_arbiter:
            return False
        return node not in tail.electorate.votes and tail.cib.node(node) is None

    # -- lost nodes

    def is_lost(self, now: Millis, node: NodeId) -> bool:
        """Is this member lost, or was it not heard within `initdead`? A node that was never added is never lost.

        Nor is one whose daemon has ended in the maintenance of that node, for as long as the maintenance lasts.
        """
        state = self._state
        if node == state.node or node not in state.members or state.absences.left_running(node) is not None:
            return False
        presence = state.membership.presence(node)
        if presence is Presence.NEVER:
            return now - self._awaits_ms >= state.settings.initdead_ms
        return presence is Presence.LOST

    def is_unaccounted(self, now: Millis, node: NodeId) -> bool:
        """Is it lost, and may it still run resources?"""
        return self.is_lost(now, node) and not self._state.off_nodes.is_off(node) and not self.is_left_out(now, node)

    def look_for_missing(self, now: Millis) -> None:
        """Plan again when a node that was never heard becomes lost: only time passes, and no event tells of it."""
        never = (node for node in self.places if self._state.membership.presence(node) is Presence.NEVER)
        missing = frozenset(node for node in never if self.is_lost(now, node))
        for node in sorted(missing ^ self._missing):
            self.replan(f"{node} did not appear in time" if node in missing else f"{node} is not missing any more")
        self._missing = missing

    def successor_for(self, now: Millis, target: NodeId) -> NodeId | Wait | None:
        """The peer to which this DC has to hand over instead of acting against a lost node; None: it may act."""
        return self.successors.instead_of_fencing(now, target, self.lost_since_ms(target))

    def confirm_without_fencing(self, now: Millis, wall_ms: int) -> None:
        """Without fencing, a lost node counts as off after takeover_delay, on its promise or as UNSAFE."""
        state = self._state
        if properties(state.log.cib).has_fencing or not self.replication.has_barrier:
            return
        for node in self.places:
            if not self.is_unaccounted(now, node) or node in self._confirming:
                continue
            if now >= self.takeover_ms(node) and self._may_take_over(now, node) and not self.why_not_stopped(node):
                self.confirm(node, state.incarnation_of(node), TAKEOVER_DELAY, wall_ms)

    def why_not_stopped(self, node: NodeId) -> str:
        """Why the watchdog of a node would not count, although the cluster relies on watchdogs; otherwise empty."""
        state = self._state
        if state.settings.watchdog is None:
            return ""
        is_waited_for = waits_for_watchdogs(state.log.cib, state.settings, two_node=state.electorate.two_node)
        is_relied_on = is_waited_for or self.has_watchdog
        return state.watchdog_promises.objection(node, state.epoch) if is_relied_on else ""

    def _recheck_ms(self, node: NodeId) -> Millis:
        return self.lost_since_ms(node) + RECHECK_FACTOR * self._state.settings.keepalive_ms

    @property
    def is_confirming(self) -> bool:
        """Is an entry ordered, but not acknowledged, that says that a node is off or cut off? Plans wait for it."""
        return bool(self._confirming or self.fabric_paths.settling)

    def confirm(self, node: NodeId, incarnation: Incarnation, by: str, wall_ms: int) -> Version:
        """Order the entry that says that this incarnation of a node is off."""
        self._confirming.add(node)
        return self.replication.order(Confirmation(node=node, incarnation=incarnation, by=by), wall_ms)

    def _may_take_over(self, now: Millis, node: NodeId) -> bool:
        successor = self.successor_for(now, node) if node in self._state.membership.peers else None
        if successor is not None and not isinstance(successor, Wait):
            self.hand_over_to = successor
        return successor is None

    def takeover_ms(self, node: NodeId) -> Millis:
        """When a lost node counts as off without fencing.

        The delay begins no earlier than this DC's election: under the DC before, the node may have been part of a
        quorum, with no reason to stop its resources.
        """
        state = self._state
        delay_ms = state.remote_takeover_ms if state.is_remote(node) else state.settings.takeover_ms
        return max(self.took_ms, self.lost_since_ms(node)) + delay_ms

    def lost_since_ms(self, node: NodeId) -> Millis:
        """When a lost node became lost; for a node that is no known peer, when this node became DC."""
        membership = self._state.membership
        return membership.since_ms(node) if node in membership.peers else self.took_ms

    def deadline(self, now: Millis) -> Millis | None:
        """When something is due because time has passed."""
        state = self._state
        moments = [self.took_ms + state.settings.initdead_ms]
        for node in self.configured:
            if node == state.node:
                continue
            if state.membership.is_heard(node):
                moments.append(self.replication.due_ms(node))
                if not self.is_joined(node) and not state.off_nodes.is_off(node):
                    moments.append(self._ask_ms(node))
            elif state.membership.presence(node) is Presence.NEVER and not self.is_lost(now, node):
                moments.append(self._awaits_ms + state.settings.initdead_ms)
            elif self.is_unaccounted(now, node) and node not in self._confirming:
                awaited_ms = self.successors.awaited_until_ms(self.lost_since_ms(node))
                moments += [self.takeover_ms(node), self._recheck_ms(node), awaited_ms]
        return min((m for m in moments if m > now), default=None)

    # -- acknowledged entries

    def on_acknowledged(self, entry: Entry, *, is_expected: bool) -> None:
        """A departure or a confirmation settles what its node was doing. Most entries lead to a new plan.

        `is_expected`: the transition under way asked for the entry. It continues, unless resources have to be probed.
        """
        change, needs_probes = entry.change, False
        if isinstance(change, Departure | Confirmation):
            self._confirming.discard(change.node)
            held = self.statuses.pop(change.node, None)
            if isinstance(change, Confirmation):
                needs_probes = self.arrivals.on_off(
                    change.node, None if held is None else held.status, self._state.log.cib
                )
            self._joined.pop(change.node, None)
            self.fence_requests.pop(change.node, None)
            self._end_leave(change.node)
        self.rejoins.on_acknowledged(change)
        if isinstance(change, TicketChange) or is_command_record(change):
            return  # `TicketOffice` knows whether a ticket matters; a record never does.
        # Votes do not decide what runs where, unless they add a node. Entries about access, other than a confirmed cut,
        # are steps of a fencing or an unfencing, and must not abort the transition that waits for it.
        is_moot = isinstance(change, PathChange) and change.state is not PathState.CUT
        if isinstance(change, ElectorateChange):
            is_moot = change.electorate.votes.keys() <= {*self._planned_for, change.electorate.network_arbiter}
            if self._switches_watchdogs(change):
                self.replan("two_node was switched, on which fencing by watchdogs depends")
        if not is_moot and (needs_probes or not is_expected):
            self.replan(_replan_reason(change))

    def _switches_watchdogs(self, change: ElectorateChange) -> bool:
        state, applied = self._state, self._state.log.applied
        assert applied is not None
        before, after = applied.previous_electorate, change.electorate
        return len({counts_on_watchdogs(state.log.cib, state.settings, one) for one in (before, after)}) > 1

    # -- leaving

    def let_arbiter_go(self, node: NodeId, wall_ms: int) -> None:
        """The arbiter wants to leave: there is nothing to move away."""
        if self.replication.has_barrier:
            self.leaves(node)
            self.replication.order(Departure(node, self.leaving[node]), wall_ms)

    def leaves(self, node: NodeId) -> None:
        """A node wants to leave, in this incarnation."""
        self.leaving[node] = self._state.membership.incarnation(node)
        self.replan(f"{node} wants to leave")

    def blocks(self, transition: Transition, unplanned: Unplanned | None) -> tuple[Block, ...]:
        """What cannot be done. Without a plan, what the last plan said may be untrue."""
        if unplanned is None:
            planned = (Block(one.resource, one.reason, NOT_FENCED in one.reason) for one in transition.blocked)
            return (*self.told_kept(), *planned)
        own = (self._state.node,) if self._state.is_leaving else ()
        leaving = sorted({*own, *self.leaving}) if unplanned.failure else ()
        return tuple(Block(node, f"{CANNOT_LEAVE}: planning has failed; {MEND_PLANNING}") for node in leaving)

    def told_kept(self) -> tuple[Block, ...]:
        """Each node that cannot leave, with the reason."""
        stuck = {node: why for node in self.leaving if (why := self._why_stuck(node))}
        held = {
            node: f"{CANNOT_LEAVE}: it cannot call the agent of {one.resource} ({one.reason}); correct that"
            for node in self.kept
            for one in self.status_of(node).operations
            if one.operation == UNANSWERED
        }
        return tuple(Block(node, why) for node, why in {**stuck, **self.kept, **held}.items())

    def _why_stuck(self, node: NodeId) -> str:
        """Why a node cannot leave, if the stop of a resource failed there; otherwise empty."""
        operations = self.status_of(node).operations
        names = ", ".join(sorted({done.resource for done in operations if done.is_failed_stop}))
        advice = "correct the cause, and run resource cleanup"
        return f"{CANNOT_LEAVE}: {names} could not be stopped there; {advice}" if names else ""

    def leave_running(self, node: NodeId, running: str) -> None:
        """A node wants to leave, but runs something that is not managed. It may do so in maintenance only.

        No departure is ordered, because that says that nothing runs on the node: what it left running would be started
        elsewhere, too. Outside maintenance, a node that ends without a departure is fenced, so it has to wait.
        """
        state = self._state
        if not may_leave_running(state.log.cib, node, has_watchdog=self.has_watchdog):
            self._granted.discard(node)
            self.kept[node] = f"{CANNOT_LEAVE}: {why_kept(state.log.cib, node, running)}"
            return
        if is_in_maintenance(state.log.cib, node) and not self.has_watchdog:
            status, serial = self.statuses[node].status, state.log.acknowledged.serial
            left = LeftRunning(incarnation=state.membership.incarnation(node), serial=serial, status=status)
            state.absences.write(state.epoch.number, node, locks={}, left=left)
        self.kept.pop(node, None)
        self._granted.add(node)
        self.grant_again(node)

    def grant_again(self, node: NodeId) -> None:
        """A node asks to leave once more: the permission to end in maintenance may have been lost."""
        state = self._state
        is_allowed = properties(state.log.cib).is_in_maintenance or state.absences.left_running(node) is not None
        if node in self._granted and is_allowed:
            state.send(node, LeaveGranted(is_running=True))

    @property
    def has_watchdog(self) -> bool:
        """Does a lost node count as fenced by its watchdog?"""
        return counts_on_watchdogs(self._state.log.cib, self._state.settings, self._state.electorate)

    # -- the view

    def view(self, now: Millis, wall_ms: int, own: NodeStatus, *, is_leaving: bool) -> ClusterView:
        """The input of a plan. `own` is the status of this DC's own node."""
        state = self._state
        self._planned_for = frozenset(state.members)
        views = [self._node_view(now, node, own, is_leaving=is_leaving) for node in self.places]
        views = [replace(one, is_remote_member=True) if state.is_remote(one.node) else one for one in views]
        announced = {name for one in views if one.online for name in one.status.attributes.get(LEAVING, "").split()}
        views = [replace(one, is_leaving=True) if one.online and one.node in announced else one for one in views]
        views = with_locks(state, [with_unstoppable(state, now, one) for one in views], wall_ms)
        nodes = tuple(map(self.fabric_paths.shown, self.arrivals.shown(views, state.log.cib)))
        return ClusterView(
            cib=state.log.cib,
            nodes=nodes,
            has_quorum=True,
            may_start=self.replication.has_barrier and not any(n.pending for n in nodes),
            now_ms=wall_ms,
            dc=state.node,
            tickets=state.leases.planned(now),
            has_watchdog=self.has_watchdog,
            can_unfence=True,
            fabric=self._agents.fabric,
        )

    def _node_view(self, now: Millis, node: NodeId, own: NodeStatus, *, is_leaving: bool) -> NodeView:
        state = self._state
        wanted_off = node in self.fence_requests
        if node == state.node:
            due = self.rejoins.is_due(node)
            return NodeView(
                node=node, online=not due, pending=due, is_leaving=is_leaving, fence_requested=wanted_off, status=own
            )
        status = self.status_of(node)
        if state.off_nodes.is_off(node) or node not in state.members:
            return NodeView(node=node, status=NodeStatus(node=node))
        if self.is_joined(node) and not self.rejoins.is_due(node):
            leaving = node in self.leaving
            return NodeView(node=node, online=True, is_leaving=leaving, fence_requested=wanted_off, status=status)
        if self.is_left_out(now, node):
            return NodeView(node=node, fence_requested=wanted_off, status=status)
        left = state.absences.left_running(node)
        if left is not None and not state.membership.is_heard(node):
            return NodeView(node=node, fence_requested=wanted_off, status=left.status)
        if (self.is_lost(now, node) or node in self.latecomers.overdue) and properties(state.log.cib).has_fencing:
            return NodeView(node=node, unclean=True, fence_requested=wanted_off, status=status)
        # Not joined yet, back but still off by the log, or lost without fencing: nothing starts meanwhile.
        return NodeView(node=node, pending=True, fence_requested=wanted_off, status=status)


def _replan_reason(change: Change) -> str:
    """What an acknowledged entry has changed, for people."""
    match change:
        case Commit():
            reason = COMMITTED
        case Departure(node=node):
            reason = f"{node} left"
        case Confirmation(node=node):
            reason = f"{node} counts as off"
        case Return(node=node):
            reason = f"{node} is back"
        case PathChange(node=node):
            reason = f"the access of {node} was cut off"
        case ElectorateChange() | Admission():
            reason = "a node was added"
        case _:
            reason = "an entry of the log was acknowledged"
    return reason
