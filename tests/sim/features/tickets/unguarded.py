"""What stands in for the guards of tickets when they are removed."""

from __future__ import annotations

from typing import Any, Final

from hashelld.cib.view import EXPIRED, UNCONFIRMED
from hashelld.core.shutdown.no_quorum import NoQuorum
from hashelld.core.tickets.leases import Leases
from hashelld.model.ids import Millis
from hashelld.wire.log import Ticket


_lapse: Final = Leases.lapse


def _never_expired(leases: Leases, now: Millis, ticket: Ticket) -> str:
    lapse = _lapse(leases, now, ticket)
    return "" if lapse == EXPIRED and ticket.grant is not None else lapse


def _never_unconfirmed(leases: Leases, now: Millis, ticket: Ticket) -> str:
    lapse = _lapse(leases, now, ticket)
    return "" if lapse == UNCONFIRMED else lapse


def _none_lacking(no_quorum: NoQuorum, now: Millis) -> frozenset[str]:
    del no_quorum, now
    return frozenset()


WITHOUT_OWN_STOPS: Final[tuple[tuple[type, str, Any], ...]] = ((NoQuorum, "_lacking", _none_lacking),)
WITHOUT_EXPIRY: Final[tuple[tuple[type, str, Any], ...]] = ((Leases, "lapse", _never_expired),)
WITHOUT_BOOTS: Final[tuple[tuple[type, str, Any], ...]] = ((Leases, "lapse", _never_unconfirmed),)
