"""Tickets at the DC: each change is an entry of the log, and so is the end of a grant that nobody has revoked.

- A change counts, and is answered, when a quorum has stored it. A grant stops counting at its end at once, without
  waiting for the entry that says so.
- A grant for which this DC has no lease does not count. It is void as soon as no node is awaited that might bring one.
- A renewal leads to no plan, no line in the daemon's log and none in the history.

A lost ticket also stops what must run with its resources, and no such stop waits for a probe on a missing node.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from hashelld.cib.view import EXPIRED, REBOOTED, UNCONFIRMED, TicketState
from hashelld.core.clients.connections import Origin
from hashelld.core.dc.nodes.nodes import ClusterNodes
from hashelld.core.state import NodeState
from hashelld.core.tickets.changes import changed, excess_of, expires_ms, flaw_of, lapsed, told_change, told_lapse
from hashelld.model.ids import Millis, NodeId, Version
from hashelld.wire.client import Answer, Done, Refused, SetTicket
from hashelld.wire.log import Author, Entry, Ticket, TicketChange
from hashelld.wire.peer import Lease


QUEUE_MAX: Final = 500


def refusal(request: SetTicket) -> Refused | None:
    """Why no DC takes a request. A member asks this, too, so that its own log has the refusal."""
    return _invalid(flaw_of(request))


class TicketOffice:
    """Orders the changes of tickets, ends grants, and answers those who asked."""

    def __init__(self, state: NodeState, cluster_nodes: ClusterNodes) -> None:
        self._state = state
        self._nodes = cluster_nodes
        self._waiting: dict[int, Origin] = {}
        """The shell that waits for an entry, by its serial."""
        self._planned: dict[str, TicketState] = {}
        """The tickets as the last plan, or the next one, sees them."""
        if state.is_arbiter(state.node):
            state.leases.forget()  # It is not at the site: that it has not booted proves nothing.

    @property
    def _ordered(self) -> Mapping[str, Ticket]:
        """The tickets after all entries, also those that are not acknowledged yet."""
        tail = self._state.log.tail
        return {} if tail is None else tail.tickets or {}

    def on_join(self, now: Millis, node: NodeId, leases: tuple[Lease, ...]) -> None:
        """Take the leases of a node that has joined. An arbiter or a remote node may outlive the site."""
        state, ordered = self._state, self._ordered
        void = {one.grant for name, one in state.log.tickets.items() if ordered.get(name, one).lapse == REBOOTED}
        if not state.is_arbiter(node) and not state.is_remote(node):
            state.leases.take(now, (lease for lease in leases if lease.grant not in void))

    def on_request(self, now: Millis, author: Author, request: SetTicket, origin: Origin) -> Answer | None:
        """An answer at once, or None: the answer comes when a quorum has stored the entry."""
        state, name = self._state, request.ticket
        if refused := refusal(request):
            return refused
        if len(self._waiting) >= QUEUE_MAX:
            return Refused("busy", f"{QUEUE_MAX} changes of tickets are waiting; nothing was changed, try again")
        self._end_grants(now)
        wall_ms, before = now + state.wall_offset_ms, self._ordered.get(name)
        counts = before is not None and state.leases.counts(now, before)
        entry = Version(self._nodes.replication.epoch, state.log.version.serial + 1)
        after = None if request.is_cleanup else changed(before or Ticket(), request, entry, wall_ms, counts=counts)
        if after is not None and (refused := _invalid(excess_of(name, after, self._ordered))):
            state.note("ticket.refused", ticket=name, reason=refused.text)
            return refused
        if after is not None and after.grant == entry:
            ends_ms = expires_ms(after)  # By the clock of booth's node, which may be ahead of this one.
            left_ms = None if ends_ms is None else ends_ms - max(wall_ms, request.wall_ms or 0)
            if left_ms is None or left_ms > 0:
                state.leases.take(now, (Lease(entry, left_ms),))
            else:
                after = lapsed(after, EXPIRED)
        text = told_change(name, before, after, counted=counts)
        change = TicketChange(name=name, ticket=after, text=text, author=author.signature(request.command))
        self._waiting[self._nodes.replication.order(change, wall_ms).serial] = origin
        return None

    def on_time(self, now: Millis) -> None:
        """End the grants that are over, and have a plan made if a ticket has changed. Call this before planning."""
        self._end_grants(now)
        before, self._planned = self._planned, self._state.leases.planned(now)
        for name in sorted(before.keys() | self._planned.keys()):
            if before.get(name) != self._planned.get(name):
                self._nodes.replan(self._planned.get(name, TicketState()).told(name))

    def _end_grants(self, now: Millis) -> None:
        state, wall_ms = self._state, now + self._state.wall_offset_ms
        for ticket in (*state.log.tickets.values(), *self._ordered.values()):
            ends_ms = expires_ms(ticket)
            if ticket.grant is not None and ends_ms is not None and wall_ms >= ends_ms:
                state.leases.take(now, (Lease(ticket.grant, 0),))
        for name, ticket in self._ordered.items():
            lapse = "" if ticket.grant is None else state.leases.lapse(now, ticket)
            if lapse == UNCONFIRMED:
                lapse = "" if self._is_awaiting(now) else REBOOTED
            if lapse:
                self._nodes.replication.order(
                    TicketChange(name=name, ticket=lapsed(ticket, lapse), text=told_lapse(name, lapse)), wall_ms
                )

    def _is_awaiting(self, now: Millis) -> bool:
        """May a node still join that has not booted? Nothing starts before it has, or counts as lost."""
        state, nodes = self._state, self._nodes
        others = (node for node in nodes.places if node != state.node and node in state.members)
        absent = (node for node in others if not nodes.is_joined(node) and not state.off_nodes.is_off(node))
        return not nodes.replication.has_barrier or any(
            not nodes.is_lost(now, node) and (state.membership.is_heard(node) or not state.absences.left_running(node))
            for node in absent
        )

    def deadline(self, now: Millis) -> Millis | None:
        """When the next grant ends by the wall clock. `Leases.deadline` tells it by the boot clock."""
        ends = (expires_ms(one) for one in (*self._state.log.tickets.values(), *self._ordered.values()) if one.grant)
        moments = (ends_ms - self._state.wall_offset_ms for ends_ms in ends if ends_ms is not None)
        return min((moment for moment in moments if moment > now), default=None)

    def on_acknowledged(self, entry: Entry) -> list[tuple[Origin, Answer]]:
        """Log what an entry has changed; returns the answer that became possible with it."""
        change = entry.change
        if not isinstance(change, TicketChange):
            return []
        if change.author is None:
            self._state.note("ticket.ended", ticket=change.name, what=change.text)
        elif change.text:
            user, at = change.author.user, change.author.node
            self._state.note("ticket.changed", ticket=change.name, user=user, at=at, what=change.text)
        origin = self._waiting.pop(entry.version.serial, None)
        return [] if origin is None else [(origin, Done(change.text or _told_state(change), version=entry.version))]

    def end(self) -> list[tuple[Origin, Answer]]:
        """This node is no longer DC: the outcome of what is waiting is unknown."""
        text = "the DC was replaced before a quorum had stored the change; it is unknown whether the ticket was changed"
        waiting, self._waiting = self._waiting, {}
        return [(origin, Refused("lost", text)) for origin in waiting.values()]


def _told_state(change: TicketChange) -> str:
    ticket = change.ticket or Ticket()
    state = TicketState(is_granted=ticket.grant is not None, is_standby=ticket.is_standby, lapse=ticket.lapse)
    return state.told(change.name)


def _invalid(flaw: str) -> Refused | None:
    return Refused("invalid", f"{flaw}; nothing was changed") if flaw else None
