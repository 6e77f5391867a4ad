"""The DC of one epoch: it holds the parts of the DC's work, passes events to them, and runs them in order.

- Every election makes a new `Dc`. Joins, statuses and orders of an earlier epoch are not carried over, even if the same
  node was DC: another DC may have given orders in between.
- The DC's first entry is its barrier. Nothing is planned, and no commit is ordered, until that is acknowledged
  (hashelld-safety(7), A new DC begins with a barrier).
- All parts learn of an acknowledged entry before the next plan is made.
"""

from __future__ import annotations

import msgspec

from hashelld.core.clients.connections import Origin
from hashelld.core.consensus.quorum_disk import QuorumDiskVote
from hashelld.core.consensus.two_node import Confirmed
from hashelld.core.dc.cleanups import Cleanups
from hashelld.core.dc.commits import Commits
from hashelld.core.dc.controller import Controller
from hashelld.core.dc.handover import Offers
from hashelld.core.dc.incidents.recorder import Recorder
from hashelld.core.dc.moves import Moves
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.dc.nodes.quorum_changes import QuorumChanges
from hashelld.core.dc.nodes.voters import Voters
from hashelld.core.dc.pictures.sender import PictureSender
from hashelld.core.dc.restart_stops import RestartStops
from hashelld.core.dc.summary import Phase
from hashelld.core.dc.tickets.office import TicketOffice
from hashelld.core.dc.waits import Waits
from hashelld.core.fencing.fencer import Fencer
from hashelld.core.log import LEFT, LOST_STORES, MAINTENANCE
from hashelld.core.lrm.lrm import Lrm
from hashelld.core.lrm.results import UNRECORDED
from hashelld.core.membership.presence import Presence, PresenceChanged
from hashelld.core.state import NodeState
from hashelld.core.statuses.held import HeldStatus
from hashelld.core.statuses.table import StatusTable
from hashelld.model.action import ActionKind
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import NO_VERSION, Millis, NodeId, Version
from hashelld.wire.client import Answer
from hashelld.wire.differences import StatusChange
from hashelld.wire.log import ElectorateChange, Entry, Founding
from hashelld.wire.peer import Join, LeaveGranted, Status


class Dc:
    """The parts of the DC's work. It is made at every election, and dropped when the node stops being DC."""

    def __init__(
        self,
        state: NodeState,
        disk: QuorumDiskVote,
        lrm: Lrm,
        fencer: Fencer,
        moves: Moves,
        offers: Offers,
        now: Millis,
    ) -> None:
        self._state = state
        self._lrm = lrm
        self._quorum_disk = disk
        self.nodes = ClusterNodes(state, disk, fencer.agents, offers, now)
        self.voters = Voters(state, disk, self.nodes)
        self.quorum_changes = QuorumChanges(state, disk, self.nodes, self.voters)
        self.tickets = TicketOffice(state, self.nodes)
        self.controller = Controller(state, self.nodes, self.voters, lrm, fencer, moves)
        self.commits = Commits(state, self.nodes.replication, self.controller.attempts)
        self.cleanups = Cleanups(state, self.controller)
        self.recorder = Recorder(state, fencer.history, self.controller.orders, self.controller.dc_fencing)
        self.controller.reports.listeners.append(self.recorder.on_status)
        self.pictures = PictureSender(state, self.recorder, self._table_of, now)
        self._waits = Waits(state, self.controller, fencer)
        self._restart_stops = RestartStops(state, self.nodes)
        self._has_all = False
        """Whether all connected nodes had joined in the last round of work."""
        self._answers: list[tuple[Origin, Answer]] = []
        self._told: tuple[Version, Version] = (NO_VERSION, NO_VERSION)
        """The newest stored and the newest acknowledged version at the last round of replication."""

    def begin(
        self,
        wall_ms: int,
        *,
        founding: Founding | None,
        alone: ElectorateChange | None,
        confirmed: tuple[Confirmed, ...],
    ) -> None:
        """Order the first entries of this epoch. `confirmed` names the nodes without which this one was elected."""
        own = self.nodes.statuses[self._state.node] = HeldStatus(self._lrm.status())
        self.recorder.on_status(self._state.node, own.table, None)
        self.nodes.replication.begin(wall_ms, founding=founding, alone=alone)
        for absent in confirmed:
            if absent.by not in (LEFT, MAINTENANCE, *LOST_STORES):  # The log has it as off, or it is not off.
                self.nodes.confirm(absent.peer, absent.incarnation, absent.by, wall_ms)

    # -- events

    def on_presence(self, now: Millis, change: PresenceChanged) -> None:
        """The presence of a peer changed, or its daemon restarted."""
        is_only_late = {change.before, change.after} == {Presence.ALIVE, Presence.SUSPECT}
        if is_only_late and not change.is_new_incarnation and self.controller.is_on_course():
            return  # Plans do not see it. Busy nodes are often late, and each new plan would make the DC busier.
        self.recorder.has_presence_changed = True
        news = "has a new daemon" if change.is_new_incarnation else f"is {change.after.value}"
        self.nodes.replan(f"{change.peer} {news}")
        if change.is_new_incarnation:
            self.controller.on_new_incarnation(change.peer)
        elif change.before is Presence.LOST:  # It is in the same incarnation.
            self.nodes.arrivals.on_join()
            self.controller.on_returned(now, change.peer)

    def on_sign_of_life(self, now: Millis, peer: NodeId) -> None:
        """A node that was confirmed off is still lost, but its heartbeats arrive."""
        self.controller.dc_fencing.on_returned(now, peer)
        self.nodes.replan(f"{peer} is not off")

    def on_join(self, now: Millis, peer: NodeId, message: Join) -> None:
        """A node joined this epoch."""
        if self.controller.takes_join(peer, message):
            self.nodes.on_join(peer, message)
            self.tickets.on_join(now, peer, message.leases)
            self.pictures.on_join(peer)
            self.recorder.on_join(peer, self.nodes.statuses[peer].table)

    def on_status(self, peer: NodeId, message: Status) -> None:
        """The status of a node, and perhaps its copy of the incidents."""
        self.controller.reports.take_status(peer, message.status)
        if message.incidents is not None:
            self.recorder.on_copy(message.incidents)

    def on_change(self, peer: NodeId, change: StatusChange) -> bool:
        """A difference in the status of a node. False: it does not fit, so the whole status is needed."""
        return self.controller.reports.take_change(peer, change)

    def on_result(self, peer: NodeId, call: int, result: ActionResult) -> None:
        """A node answered an order."""
        order = self.controller.orders.get(peer, call)
        if order is not None and order.action.kind is ActionKind.RESOURCE and result.operation not in UNRECORDED:
            self.recorder.on_result(peer, result)
        self.controller.on_result(peer, call, result)

    def on_leave_request(self, now: Millis, peer: NodeId) -> None:
        """A node wants to leave: its resources move away first. A node that was never added runs nothing."""
        state = self._state
        if peer not in state.members and peer not in state.electorate.votes:
            state.send(peer, LeaveGranted())
            return
        if not self.nodes.is_joined(peer):
            return
        if peer in self.nodes.leaving:
            self.nodes.grant_again(peer)
            return
        if state.is_arbiter(peer):
            self.nodes.let_arbiter_go(peer, now + state.wall_offset_ms)
        else:
            self.nodes.leaves(peer)

    def on_acknowledged(self, now: Millis, entry: Entry) -> None:
        """An entry is acknowledged."""
        self.recorder.on_acknowledged(now, entry)
        self._answers += self.commits.on_acknowledged(entry) + self.quorum_changes.on_acknowledged(entry)
        self._answers += self.tickets.on_acknowledged(entry)
        self._restart_stops.on_acknowledged(entry)
        self.controller.on_acknowledged(entry)

    def end(self) -> list[tuple[Origin, Answer]]:
        """This node is no longer DC: the outcome of what shells wait for is unknown."""
        self.controller.attempts.end()
        return self.commits.end() + self.quorum_changes.end() + self.tickets.end()

    # -- work

    def on_time(self, now: Millis, *, is_leaving: bool) -> tuple[Entry, ...]:
        """One round of work; returns the entries that are newly acknowledged."""
        state = self._state
        wall_ms = now + state.wall_offset_ms
        self.nodes.replication.ask_disk()
        entries = self.nodes.replication.acknowledge()
        if entries:
            # The log has applied them, but the parts have not seen them: a plan made now would mix both states.
            return entries
        self.nodes.rejoins.note(wall_ms)
        self._give_up_orders(now)
        self.nodes.ask_joins(now, self.controller.newest_call)
        self.nodes.look_for_missing(now)
        self.nodes.confirm_without_fencing(now, wall_ms)
        self.voters.on_time(now, wall_ms)
        self.quorum_changes.follow_policy(wall_ms)
        self._answers += self.quorum_changes.on_time(now)
        self.tickets.on_time(now)
        self.controller.on_time(now, is_leaving=is_leaving)
        self.cleanups.on_time(now)  # After the controller, so that it has ordered what its plan begins with.
        self._answers += self.commits.on_time(now)
        is_idle = self.controller.phase(now) is Phase.IDLE
        self._restart_stops.on_time(now, is_idle=is_idle)
        self._replicate(now)  # After the steps above, so that the entries that they ordered are sent in this round.
        self._waits.on_time(now)
        self._has_all = self.nodes.has_all(now)
        self.recorder.work(now, has_all=self._has_all, is_idle=is_idle)
        return ()

    def _give_up_orders(self, now: Millis) -> None:
        """Drop the join and the orders of a node whose store has failed, once an order is overdue.

        It answers nothing, and only beats while something still runs there. Its orders would hold up others for ever.
        """
        state = self._state
        for node in sorted(state.membership.leaving):
            content = state.membership.content(node)
            if content is None or content.is_voter or node in self.nodes.leaving or not self.nodes.is_joined(node):
                continue
            orders = (one for one in self.controller.orders if one.action.node == node)
            if any(now >= one.ordered_ms + one.action.timeout_ms + state.settings.initdead_ms for one in orders):
                self.nodes.on_not_joined(node)
                self.controller.on_new_incarnation(node)

    def go_on(self, now: Millis) -> bool:
        """Only continue the transition under way. False if there is none any more, or other work is due at once."""
        state, controller = self._state, self.controller
        if not controller.is_on_course():
            return False
        version = state.log.version
        controller.on_time(now, is_leaving=state.is_leaving)
        self.recorder.work(now, has_all=self._has_all, is_idle=False)
        return controller.is_on_course() and state.log.version == version

    def is_busy(self, now: Millis) -> bool:
        """Is a plan due now, so that another round of work has to follow?"""
        return self.controller.is_planning_due(now)

    def take_answers(self) -> list[tuple[Origin, Answer]]:
        """Answers that became possible with acknowledged entries."""
        answers, self._answers = self._answers, []
        return answers

    def deadline(self, now: Millis) -> Millis | None:
        """When there is work because time has passed."""
        moments = [self.nodes.deadline(now), self.voters.deadline(now), self.controller.deadline(now)]
        moments += [self.pictures.deadline(), self.controller.disk_wait.until_ms]
        moments += [self.commits.deadline(now), self.quorum_changes.deadline(now)]
        moments += [self.tickets.deadline(now), self._restart_stops.deadline(), self.cleanups.deadline(now)]
        return min((m for m in moments if m is not None), default=None)

    def _replicate(self, now: Millis) -> None:
        state = self._state
        news = (state.log.version, state.log.acknowledged)
        is_news = news != self._told
        self._told = news
        spares = sorted(filter(state.is_spare_arbiter, state.membership.heard))
        for peer in dict.fromkeys((*self.nodes.configured, *spares)):
            if peer == state.node or not state.membership.is_heard(peer) or state.needs_upgrade(peer):
                continue
            if is_news:
                self.nodes.replication.send(now, peer)
            elif self.nodes.replication.is_due(now, peer):
                self.nodes.replication.repeat(now, peer)

    def tell(self, now: Millis, *, is_last: bool = False) -> None:
        """Send the members what has changed. `is_last`: this DC is about to end, so the news cannot wait."""
        if not (self.pictures.is_due(now) or is_last):
            return
        state = self._state
        view = self.nodes.view(now, now + state.wall_offset_ms, self._lrm.status(), is_leaving=state.is_leaving)
        waits = self._waits
        told = msgspec.structs.replace(self.controller.summary(now), waits=waits.told, left_out=waits.left_out)
        if state.remotes and self._quorum_disk.is_answering:
            told = msgspec.structs.replace(told, is_disk_answering=True)
        summary = msgspec.msgpack.encode(told)
        self.pictures.send(now, view.nodes, summary, list(filter(self.nodes.is_joined, self.nodes.configured)))

    def _table_of(self, status: NodeStatus) -> StatusTable | None:
        held = self.nodes.statuses.get(status.node)
        tables = (self._lrm.table,) if held is None else (self._lrm.table, held.table)
        return next((table for table in tables if table.has_built(status)), None)
