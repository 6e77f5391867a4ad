"""How a daemon ends: it stops everything and tells the DC; without a disk or a DC, it still stops everything.

A DC that leaves hands over as soon as another voter has its whole log. It waits up to `initdead` for that. If no other
voter stays, or the time is over, it ends without an entry in the log.

A node with a broken disk (hashelld-safety(7), A node with a broken disk ends) exits with 1. With fencing it is then
fenced, because it cannot say that it has left. It applies no further entries and carries out no order. When an order is
overdue, the DC drops them all, and counts the node as not joined. While resources are left to stop, the node falls
silent:

- when a stop fails or cannot be run, or an unmanaged resource remains, but not in maintenance;
- at once if the disk with /bin/sh returns errors, and after `initdead` if only that of the state directory does;
- after another `deadtime` if the disk has hung for `initdead`.

Without fencing or a watchdog, it keeps beating until its resources are stopped, also in its own maintenance. Its next
daemon may show an older version until it hears a DC: entries may have been applied with the write that failed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.properties import properties
from hashelld.core.dc.handover import WAIT, Wait
from hashelld.core.dc.nodes.nodes import CANNOT_LEAVE
from hashelld.core.dc.summary import last_summary
from hashelld.core.effects import FALL_SILENT, Exit
from hashelld.core.log import LEFT
from hashelld.core.lrm.member import Goodbye
from hashelld.core.properties import counts_on_watchdogs, waits_for_watchdogs
from hashelld.core.shutdown.last_outages import record_last_outages


if TYPE_CHECKING:
    from hashelld.core.dc.dc import Dc
    from hashelld.core.machines import Machines
    from hashelld.core.shutdown.self_fence import SelfFencing
    from hashelld.model.ids import Millis, NodeId, ResourceId


class Leave:
    """How one node leaves the cluster (hashelld-safety(7), Leaving takes two sides)."""

    def __init__(self, machines: Machines, self_fencing: SelfFencing) -> None:
        self._machines = machines
        self._self_fencing = self_fencing
        self._since_ms: Millis | None = None
        self._kept = ""
        """The reason that was logged last why the DC does not let this node leave."""
        self._left_running: frozenset[ResourceId] = frozenset()
        self.are_stops_overdue = False
        """See `StopsOverdue`."""
        self._is_silent = False

    @property
    def is_in_maintenance(self) -> bool:
        """Is this node in maintenance, or the whole cluster?"""
        state = self._machines.state
        return may_leave_running(state.log.cib, state.node, has_watchdog=False)

    def on_terminate(self, now: Millis) -> None:
        """SIGTERM: leave the cluster; a DC hands its role over first."""
        machines, state, role = self._machines, self._machines.state, self._machines.role
        if state.is_leaving:
            return
        state.note("node.leaving")
        state.is_leaving = True
        machines.member.goodbye = Goodbye.ASKED
        self._since_ms = now
        if role.dc is not None:
            role.dc.nodes.replan(f"{state.node} wants to leave")
            self._hand_over(now, role.dc.nodes.successors.best())

    def react(self, now: Millis) -> None:
        """A device said that this node is off, which it is not: reset it, or leave (`fence-reaction`)."""
        state, role, member = self._machines.state, self._machines.role, self._machines.member
        own = role.dc.nodes.survivors.pop(state.node, "") if role.dc is not None else ""
        by, member.fenced_by = member.fenced_by or own, ""
        if not by or state.is_leaving or state.ended:
            return
        state.note("fence.reaction", devices=by)
        if properties(state.log.cib).panics_when_fenced and state.settings.watchdog is not None:
            state.end(f"{by} said that this node is off, but it is alive")
        else:
            self.on_terminate(now)

    def on_store_failed(self, now: Millis, reason: str) -> None:
        """Nothing can be stored any more: this node is not DC, does not vote, stops what it runs, and ends."""
        machines, state, role = self._machines, self._machines.state, self._machines.role
        state.note("node.store-failed", reason=reason)
        state.is_store_broken = True
        state.notices["store"] = f"the disk of {state.node} has failed ({reason}): it stops its resources and exits"
        role.end(now, "the disk failed")
        state.is_leaving, state.may_vote = True, False
        machines.stop_all.begin(now)
        self._since_ms = now

    def go_on(self, now: Millis) -> None:
        """The next step, when this node is leaving."""
        machines, state, role = self._machines, self._machines.state, self._machines.role
        if not state.is_leaving or machines.member.goodbye is Goodbye.GRANTED:
            return
        if role.dc is not None:
            self._go_on_as_dc(now, role.dc)
            return
        if state.off_nodes.is_off(state.node) and not machines.stop_all.is_serving():
            # The log says so; the DC's message was lost, or came before the last stop was done.
            machines.member.leave()
            return
        self._tell_kept()
        assert self._since_ms is not None
        # A DC that this node has just joined is not heard as DC before its next beat.
        unheard_since_ms = max(self._since_ms, machines.member.joined_ms)
        is_unheard = role.heard is None and now - unheard_since_ms >= self._patience_ms()
        is_outside = machines.member.dc is None and now - self._since_ms >= 2 * state.settings.initdead_ms
        is_blank = (not state.may_vote and state.log.is_empty) or state.is_spare_arbiter(state.node)
        # It was deleted while it was only assumed to be off: no DC plans for it, so nobody else stops its resources.
        is_deleted = state.node not in state.members and machines.stop_all.is_serving()
        if state.is_store_broken or is_unheard or is_outside or is_blank or is_deleted or self._has_left():
            if self._has_to_stop(now):
                if state.is_store_broken:
                    self._stop_without_store(now)
                else:
                    machines.member.stop_alone(now)
                self._tell_left_running()
            elif self._self_fencing.may_receive:  # To end would disarm the watchdog, and break this node's promise.
                state.end("told to end without a DC, and a live migration may be arriving")
            else:
                machines.member.goodbye = Goodbye.GRANTED
                record_last_outages(state, role.memory, machines.lrm.table)
                is_running = machines.stop_all.is_needed()
                done = "ended in maintenance; resources go on running" if is_running else "stopped everything and ended"
                why = ", because the disk failed: repair it or make room on it" if state.is_store_broken else ""
                state.emit(Exit(int(state.is_store_broken), f"{done} without a DC{why}"))

    def _has_left(self) -> bool:
        """Does the log say so? Then no DC orders what is left to stop, such as the source of a finished migration."""
        state, applied = self._machines.state, self._machines.state.log.applied
        return applied is not None and applied.off_by.get(state.node) == LEFT and state.off_nodes.is_off(state.node)

    def _go_on_as_dc(self, now: Millis, dc: Dc) -> None:
        """Only another DC can record that this node has left. If it ends as DC, the nodes that stay fence it."""
        machines, successor = self._machines, dc.nodes.successors.best()
        assert self._since_ms is not None
        is_awaited = successor is WAIT and now - self._since_ms < machines.state.settings.initdead_ms
        if is_awaited or self._hand_over(now, successor):
            return
        is_running = dc.controller.may_leave_running
        if machines.arbiter.is_here:
            machines.member.leave()  # There is no node to hand over to, and nothing runs here.
        elif dc.controller.may_exit and (is_running or not machines.stop_all.is_serving()):
            dc.recorder.on_exit()
            dc.tell(now, is_last=True)  # Or the next DC would record these outages again.
            machines.member.leave(is_running=is_running)
        else:
            self._tell_kept()

    def _hand_over(self, now: Millis, successor: NodeId | Wait | None) -> bool:
        """Hand the DC role over, if a successor is ready. Returns whether one was."""
        if successor is None or isinstance(successor, Wait):
            return False
        self._machines.role.hand_over(now, successor)
        self._since_ms = now  # The wait for the next DC begins.
        return True

    def _stop_without_store(self, now: Millis) -> None:
        """This node cannot tell the DC that a stop has failed. It falls silent instead, and is fenced.

        Without fencing or a watchdog it keeps beating, or the others would start what may still run here.
        """
        state, stop_all = self._machines.state, self._machines.stop_all
        has_failed = stop_all.has_failed_stop or bool(stop_all.left_running())
        gives_up = self.are_stops_overdue or (has_failed and not self.is_in_maintenance)
        is_fenced = properties(state.log.cib).has_fencing or (
            self._self_fencing.ends_itself
            and waits_for_watchdogs(state.log.cib, state.settings, two_node=state.electorate.two_node)
        )
        if gives_up and is_fenced and not self._is_silent:
            self._is_silent = True
            state.emit(FALL_SILENT)
            state.note("node.silent")
        stop_all.begin(now)

    def _has_to_stop(self, now: Millis) -> bool:
        """Is anything left to stop? In maintenance, only an operation that is under way has to end."""
        state, stop_all = self._machines.state, self._machines.stop_all
        has_watchdog = counts_on_watchdogs(state.log.cib, state.settings, state.electorate)
        # Without its store, it cannot tell its peers what it leaves running. They would start that without fencing.
        cluster = properties(state.log.cib)
        would_run_twice = bool(state.membership.heard) and not (cluster.has_fencing or cluster.is_in_maintenance)
        has_to_stay = state.is_store_broken and would_run_twice
        if may_leave_running(state.log.cib, state.node, has_watchdog=has_watchdog) and not has_to_stay:
            return stop_all.is_owing(only_demote=False)
        return stop_all.is_needed() or stop_all.is_unsure(now)

    def _tell_kept(self) -> None:
        """Log it on this node, too: whoever stopped the daemon looks here, and not at the status of the DC."""
        mark = f"{self._machines.state.node}: {CANNOT_LEAVE}"
        blocked = last_summary(self._machines.role.summary).blocked
        kept = next((text for text in blocked if text.startswith(mark)), "")
        if kept and kept != self._kept:
            self._machines.state.note("node.kept", reason=kept)
        self._kept = kept

    def _tell_left_running(self) -> None:
        """Without a DC, only this node's log can say why the daemon does not end."""
        state, left = self._machines.state, self._machines.stop_all.left_running()
        if left and left != self._left_running:
            self._left_running = left
            names = ", ".join(sorted(left))
            reason = f"still running: {names}. A stop has failed, or a resource is not managed"
            state.note("node.kept", reason=f"{state.node}: {CANNOT_LEAVE}: {reason}")

    def _patience_ms(self) -> Millis:
        """How long to wait for a DC: not for deadtime if the nodes that stay are too few for a quorum."""
        state = self._machines.state
        staying = state.membership.near - state.membership.leaving
        has_future = state.has_quorum(frozenset({state.node, *staying}))
        return 2 * (state.settings.deadtime_ms if has_future else state.settings.again_ms)
