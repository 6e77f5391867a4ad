"""What stands in for the guards of tickets when they are removed."""

from __future__ import annotations

from typing import Any, Final

from hashelld.cib.view import EXPIRED, UNCONFIRMED
from hashelld.core.shutdown.no_quorum import NoQuorum
from hashelld.core.tickets.leases import Leases
from hashelld.model.ids import Millis
from hashelld.policy.placing import assign
from hashelld.policy.state.items import Item
from hashelld.policy.state.situation import Situation
from hashelld.wire.log import Ticket


_lapse: Final = Leases.lapse
_is_held: Final = assign.is_held


def _never_expired(leases: Leases, now: Millis, ticket: Ticket) -> str:
    lapse = _lapse(leases, now, ticket)
    return "" if lapse == EXPIRED and ticket.grant is not None else lapse


def _never_unconfirmed(leases: Leases, now: Millis, ticket: Ticket) -> str:
    lapse = _lapse(leases, now, ticket)
    return "" if lapse == UNCONFIRMED else lapse


def _none_lacking(no_quorum: NoQuorum, now: Millis) -> frozenset[str]:
    del no_quorum, now
    return frozenset()


def _held_without_ticket(situation: Situation, item: Item) -> bool:
    item.lacks_ticket = False
    return _is_held(situation, item)


WITHOUT_OWN_STOPS: Final[tuple[tuple[type, str, Any], ...]] = ((NoQuorum, "_lacking", _none_lacking),)
WITHOUT_EXPIRY: Final[tuple[tuple[type, str, Any], ...]] = ((Leases, "lapse", _never_expired),)
WITHOUT_BOOTS: Final[tuple[tuple[type, str, Any], ...]] = ((Leases, "lapse", _never_unconfirmed),)
WITHOUT_PROMPT_STOPS: Final = ((assign, "is_held", _held_without_ticket),)
