"""What a request makes of a ticket, and how the history tells it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from msgspec.structs import replace

from hashelld.cib.verify.controls import control_flaw
from hashelld.cib.view import EXPIRED
from hashelld.model.ids import Version
from hashelld.model.names import ATTRIBUTE, XML
from hashelld.model.number import is_number
from hashelld.model.wording import listed
from hashelld.wire.client import SetTicket
from hashelld.wire.log import Ticket


TICKETS_MAX: Final = 100
NAME_LENGTH_MAX: Final = 255
ATTRIBUTES_LENGTH_MAX: Final = 8_192
"""The names and values of all attributes of a ticket. Each renewal writes them all."""
EXPIRES: Final = "expires"
LAST_GRANTED: Final = "last-granted"
_RENEWED: Final = frozenset({EXPIRES, "term", LAST_GRANTED})
"""The attributes that change while nothing happens."""
_RESERVED: Final = ("id", "granted", "standby")
"""Pacemaker's XML has these beside the attributes."""
_END_OF_TIME_S: Final = 253_402_300_800
"""The year 10000, from which on a date cannot be printed."""


def flaw_of(request: SetTicket) -> str:
    """Why a request is refused, whatever the ticket is; empty if it is valid."""
    if len(request.ticket) > NAME_LENGTH_MAX:
        return f"the name of a ticket has {NAME_LENGTH_MAX} characters at most"
    if request.is_cleanup and (request.attributes or (request.is_granted, request.is_standby) != (None, None)):
        return "a ticket cannot be cleaned up and changed in one step"
    flaws = (_attribute_flaw(name, value) for name, value in request.attributes.items())
    return ATTRIBUTE.flaw(request.ticket) or next(filter(None, flaws), "")


def _attribute_flaw(name: str, value: str | None) -> str:
    if name in _RESERVED or ":" in name or name == "xmlns":
        return f"{name[:80]!r} cannot be an attribute of a ticket: choose another name"
    return XML.flaw(name) or control_flaw(f"the value of {name[:80]}", value or "")


def excess_of(name: str, after: Ticket, tickets: Mapping[str, Ticket]) -> str:
    """Why a ticket cannot be kept like this beside the others; empty if it can."""
    if name not in tickets and len(tickets) >= TICKETS_MAX:
        return f"{TICKETS_MAX} tickets are known already: remove one with crm_ticket --cleanup"
    if sum(len(key) + len(value) for key, value in after.attributes.items()) > ATTRIBUTES_LENGTH_MAX:
        return f"the attributes of a ticket have {ATTRIBUTES_LENGTH_MAX} characters at most, with their names"
    if after.grant is not None and EXPIRES in after.attributes and expires_ms(after) is None:
        return f"{EXPIRES} has to be a time in seconds since 1970"
    return ""


def expires_ms(ticket: Ticket) -> int | None:
    """When a grant ends by the wall clock; None if no valid time is set."""
    text = ticket.attributes.get(EXPIRES, "")
    return 1000 * int(text) if is_number(text) and int(text) < _END_OF_TIME_S else None


def changed(before: Ticket, request: SetTicket, entry: Version, wall_ms: int, *, counts: bool) -> Ticket:
    """The ticket after a request, which gets the version `entry`. `counts`: it is granted now.

    A grant ends only at an `expires` that comes with it or later: an older one would undo a grant by hand. Nothing but
    a grant revives a ticket.
    """
    values: dict[str, str | None] = {**before.attributes}
    if request.is_granted:
        values |= {EXPIRES: None} if counts else {LAST_GRANTED: str(wall_ms // 1000), EXPIRES: None}
    values |= request.attributes
    after = replace(
        before,
        attributes={name: value for name, value in values.items() if value is not None},
        is_standby=before.is_standby if request.is_standby is None else request.is_standby,
    )
    if request.is_granted is False:
        return replace(after, grant=None, lapse="")
    is_renewed = request.is_granted or (counts and EXPIRES in request.attributes)
    return replace(after, grant=entry, lapse="") if is_renewed else after


def lapsed(ticket: Ticket, lapse: str) -> Ticket:
    """The ticket after its grant has ended by itself."""
    return replace(ticket, grant=None, lapse=lapse)


def told_lapse(name: str, lapse: str) -> str:
    """That a grant has ended by itself, for people."""
    if lapse == EXPIRED:
        return f"ticket {name} has expired"
    return f"ticket {name} is void: every node has booted since it was granted, or is gone"


def told_change(name: str, before: Ticket | None, after: Ticket | None, *, counted: bool) -> str:
    """What has changed, for people; empty for a renewal. Values are left out: they may be secrets."""
    if after is None:
        return "" if before is None else f"ticket {name} was cleaned up"
    old, deeds = before or Ticket(), []
    if after.grant is not None and after.grant != old.grant:
        if not counted or (EXPIRES in old.attributes) != (EXPIRES in after.attributes):
            deeds.append("was granted" if EXPIRES in after.attributes else "was granted without an end")
    elif after.lapse and (after.lapse != old.lapse):
        deeds.append(f"has expired: the time in its attribute {EXPIRES} has passed")
    elif after.grant is None and not after.lapse and (old.grant is not None or old.lapse):
        deeds.append("was revoked")
    if after.is_standby != old.is_standby:
        deeds.append("was put into standby" if after.is_standby else "was activated")
    if not deeds:
        names = sorted({key for key, _ in old.attributes.items() ^ after.attributes.items()} - _RENEWED)
        deeds += [f"has a change of {listed(names)}"] if names else ["is not granted"] if before is None else []
    return f"ticket {name} {' and '.join(deeds)}" if deeds else ""
