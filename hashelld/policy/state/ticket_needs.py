"""Which primitives need which tickets, and what they give up without them. This needs no plan."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.relations import resources_behind, sets_in
from hashelld.cib.resources import members_of
from hashelld.cib.view import TicketState
from hashelld.model.constraint import TicketConstraint
from hashelld.model.resource import Primitive
from hashelld.policy.state.stages import STAGES, Stage


class Need(msgspec.Struct, frozen=True):
    """A primitive needs a ticket."""

    primitive: str
    ticket: str
    is_for_promotion: bool
    loss_policy: str


def needs_of(cib: Cib) -> tuple[Need, ...]:
    """What all ticket constraints say, with containers, tags and templates replaced by their primitives."""
    return cib.derived(_needs)


def all_granted(cib: Cib) -> dict[str, TicketState]:
    """The tickets for a plan that is about something else, and must apply no loss-policy."""
    return {need.ticket: TicketState(is_granted=True) for need in needs_of(cib)}


def _needs(cib: Cib) -> tuple[Need, ...]:
    found = []
    for one in (one for one in cib.constraints if isinstance(one, TicketConstraint)):
        named = [(member, each.role) for each in sets_in(cib, one) for member in each.members]
        named += [] if one.resource is None else [(one.resource, one.role)]
        policy = (one.loss_policy or "stop").strip().lower()
        for name, role in named:
            is_for_promotion = STAGES.get((role or "").strip().lower()) is Stage.PROMOTED
            found += [Need(each, one.ticket, is_for_promotion, policy) for each in _primitives(cib, name)]
    return tuple(found)


def _primitives(cib: Cib, name: str) -> Iterator[str]:
    for each in resources_behind(cib, name):
        yield from (one for one in (each, *members_of(cib, each)) if isinstance(cib.find(one), Primitive))
