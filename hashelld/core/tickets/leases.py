"""Whether a grant in the log still counts: only while a node that has not booted since has time left for it.

The log outlives a power cut, and a wall clock can be set back. Either would let this site run a resource beside the
next owner of the ticket. So each grant also has a *lease*, which is never written to a disk:

- The DC that orders the grant makes it, and sends it with its entries. A new DC gets it from the nodes that join.
- It runs on the boot clock, and can only get shorter (hashelld-safety(7), A grant ends by itself).
- A daemon leaves it for the next one, but a boot loses it (hashelld-safety(7), A grant does not outlive the site).

A lease begins with the time that was left at the grant, by the clock of the DC or of booth's node, whichever is ahead.
A grant without `expires` has no end, and deletes an earlier `expires`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from hashelld.cib.view import EXPIRED, UNCONFIRMED, TicketState
from hashelld.core.effects import Effect, KeepLeases
from hashelld.core.log import Log
from hashelld.model.ids import Millis, Version
from hashelld.wire.log import Ticket
from hashelld.wire.peer import Lease


_REMEMBERED: Final = 1_000
"""More than all tickets and all changes that may wait. A node that lags far behind keeps the newest."""


class Leases:
    """The leases of one node."""

    def __init__(self, log: Log, kept: Iterable[Lease], emit: Callable[[Effect], None]) -> None:
        self._log = log
        self._emit = emit
        self._ends: dict[Version, Millis | None] = {one.grant: one.ms for one in kept}
        """When each grant ends by the boot clock; None: never."""

    def take(self, now: Millis, told: Iterable[Lease]) -> None:
        """Learn of leases, with the time that they have left. One that is known is never lengthened."""
        ends = dict(self._ends)
        for one in told:
            moments = (ends.get(one.grant), None if one.ms is None else now + one.ms)
            ends[one.grant] = min((moment for moment in moments if moment is not None), default=None)
        if ends == self._ends:
            return
        grants = {ticket.grant for ticket in self._log.tickets.values()}
        needed = sorted(grant for grant in ends if grant in grants or grant > self._log.acknowledged)
        ends = {grant: ends[grant] for grant in needed[-_REMEMBERED:]}
        if ends != self._ends:
            self._ends = ends
            self._emit(KeepLeases(tuple(Lease(grant, ends_ms) for grant, ends_ms in ends.items())))

    def told(self, now: Millis) -> tuple[Lease, ...]:
        """All leases, with the time that they have left."""
        return tuple(Lease(grant, None if ms is None else max(0, ms - now)) for grant, ms in self._ends.items())

    def forget(self) -> None:
        """From now on, only what other nodes say counts."""
        self._ends = {}

    def ends_ms(self, ticket: Ticket) -> Millis | None:
        """When a grant ends by the boot clock; None if it never does, or if that is not known."""
        return None if ticket.grant is None else self._ends.get(ticket.grant)

    def lapse(self, now: Millis, ticket: Ticket) -> str:
        """Why a ticket that nobody has revoked does not count; empty if it counts, or is revoked."""
        if ticket.grant is None:
            return ticket.lapse
        if ticket.grant not in self._ends:
            return UNCONFIRMED
        ends_ms = self._ends[ticket.grant]
        return EXPIRED if ends_ms is not None and now >= ends_ms else ""

    def counts(self, now: Millis, ticket: Ticket) -> bool:
        """Is the ticket granted now?"""
        return ticket.grant is not None and not self.lapse(now, ticket)

    def usable(self, now: Millis) -> frozenset[str]:
        """The tickets that are granted and not in standby. A DC may have acted on a grant before it told this node."""
        tail = self._log.tail
        tickets = list(self._log.tickets.items())
        if tail is not None and tail.tickets:
            tickets += tail.tickets.items()
        return frozenset(name for name, one in tickets if self.counts(now, one) and not one.is_standby)

    def deadline(self, now: Millis) -> Millis | None:
        """When the next lease ends."""
        return min((ms for ms in self._ends.values() if ms is not None and ms > now), default=None)

    def planned(self, now: Millis) -> dict[str, TicketState]:
        """The tickets for a plan. What a renewal changes is left out, so that it outdates no plan."""
        return {
            name: TicketState(is_granted=self.counts(now, one), is_standby=one.is_standby, lapse=self.lapse(now, one))
            for name, one in self._log.tickets.items()
        }

    def shown(self, now: Millis, wall_offset_ms: int) -> dict[str, TicketState]:
        """The tickets for shells and agents."""
        return {name: self._shown(now, wall_offset_ms, one) for name, one in self._log.tickets.items()}

    def _shown(self, now: Millis, wall_offset_ms: int, ticket: Ticket) -> TicketState:
        is_granted, ends_ms = self.counts(now, ticket), self.ends_ms(ticket)
        return TicketState(
            is_granted=is_granted,
            is_standby=ticket.is_standby,
            attributes=ticket.attributes,
            lapse=self.lapse(now, ticket),
            ends_ms=ends_ms + wall_offset_ms if is_granted and ends_ms is not None else None,
        )
