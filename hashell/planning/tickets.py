"""The tickets of a site: their states in words, and the resources that wait for them."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import NamedTuple

import msgspec

from hashell.outcomes import StatusReport
from hashell.outcomes.status import TicketLine
from hashell.views.times import local_time
from hashelld.cib.document import Cib
from hashelld.cib.properties import properties
from hashelld.cib.relations import has_effect, resources_in, sets_in, with_dependents
from hashelld.cib.resources import containers_of, members_of
from hashelld.cib.view import EXPIRED, UNCONFIRMED, ClusterView, TicketState
from hashelld.model.constraint import TicketConstraint
from hashelld.model.ids import without_number
from hashelld.model.number import is_number


class Waiting(msgspec.Struct, frozen=True):
    """The primitives that only tickets hold back, also through other resources."""

    to_start: frozenset[str] = frozenset()
    to_be_promoted: frozenset[str] = frozenset()


class Unentitled(NamedTuple):
    """A primitive runs on a node without its ticket."""

    resource: str
    node: str
    is_promoted: bool
    """Only its promoted role needs the ticket."""
    fences: bool


def running_without(report: StatusReport, cib: Cib, line: TicketLine) -> list[Unentitled]:
    """What runs although the ticket is not granted, unless the cluster is at work to stop it."""
    if line.is_granted or not line.resources:
        return []
    from hashelld.policy.state.ticket_needs import needs_of

    needs = {need.primitive: need for need in needs_of(cib) if need.ticket == line.ticket}
    has_fencing, is_working = properties(cib).has_fencing, bool(report.status.in_flight)
    return [
        Unentitled(one.resource, node, need.is_for_promotion, has_fencing and need.loss_policy == "fence")
        for one in report.instances
        if (need := needs.get(one.resource)) and (one.role == "Promoted" or not need.is_for_promotion)
        if not (one.is_managed and is_working)
        for node in one.nodes
    ]


def is_booth(agent: str) -> bool:
    """Does this agent run the boothd of a site?"""
    return agent.endswith(":booth-site")


def ticket_lines(view: ClusterView) -> tuple[TicketLine, ...]:
    """Every ticket that constraints name, or that the cluster was told of; one that was never granted is revoked."""
    tied: dict[str, list[str]] = {name: [] for name in view.tickets}
    for one in view.cib.constraints:
        if isinstance(one, TicketConstraint):
            named = (one.resource, *(name for part in sets_in(view.cib, one) for name in part.members))
            tied.setdefault(one.ticket, []).extend(filter(None, named))
    return tuple(_line(name, view.tickets.get(name, TicketState()), tied[name]) for name in sorted(tied))


def _line(name: str, state: TicketState, resources: list[str]) -> TicketLine:
    line = TicketLine(
        ticket=name,
        state="revoked" if not state.is_granted else "granted, in standby" if state.is_standby else "granted",
        is_granted=state.is_granted,
        is_standby=state.is_standby,
        is_of_booth={"owner", "term"} <= state.attributes.keys(),
        lapse="" if state.is_granted else state.lapse,
        granted_ms=_time_ms(state, "last-granted"),
        ends_ms=_ends_ms(state),
        resources=tuple(dict.fromkeys(resources)),
    )
    return msgspec.structs.replace(line, told=_in_words(line), advice=_advice(line))


def _ends_ms(state: TicketState) -> int:
    """When the grant ends, or when it has expired; otherwise 0."""
    if state.is_granted:
        return state.ends_ms or 0
    return _time_ms(state, "expires") if state.lapse == EXPIRED else 0


def _time_ms(state: TicketState, attribute: str) -> int:
    seconds = state.attributes.get(attribute, "")
    return int(seconds) * 1000 if is_number(seconds) and len(seconds) <= len("99999999999") else 0


def _in_words(one: TicketLine) -> str:
    """The state of a ticket, to follow its name: `is not granted to this site`."""
    ends = local_time(one.ends_ms)
    if one.is_granted:
        text = f"is granted to this site{f' until {ends}, unless it is renewed' if ends else ''}"
    elif one.lapse == EXPIRED:
        text = f"has expired{f' at {ends}' if ends else ''}: its grant was not renewed"
    elif one.lapse == UNCONFIRMED:
        text = "does not count yet: this node has rebooted, and no other one has confirmed the grant"
    elif one.lapse:
        text = "is void: all nodes of this site have rebooted since it was granted"
    else:
        text = "is not granted to this site"
    return f"{text}; it is in standby" if one.is_standby else text


def _advice(one: TicketLine) -> str:
    """What to do so that the resources of a ticket run here; empty if they may."""
    if one.is_standby:
        return f"to end the standby: cluster ticket activate {one.ticket}"
    if one.is_granted:
        return ""
    if one.lapse == UNCONFIRMED:
        return "wait until the other nodes have joined"
    if not one.is_of_booth:
        return f"if no other site has it: booth grant {one.ticket}, or without booth: cluster ticket grant {one.ticket}"
    if one.lapse:
        return "make sure that boothd runs at this site, and see who has the ticket: booth list"
    return "to see who has it: booth list"


def tickets_of(view: ClusterView, resource: str) -> tuple[TicketLine, ...]:
    """The tickets that a resource needs itself; if other tickets hold it back, also those."""
    lines = ticket_lines(view)
    if not lines:
        return ()
    own = {resource, *members_of(view.cib, resource), *containers_of(view.cib, resource)}

    def holds_back(line: TicketLine) -> bool:
        waiting = waiting_for(view, (line,))
        return not own.isdisjoint(waiting.to_start | waiting.to_be_promoted)

    return tuple(one for one in lines if not own.isdisjoint(needing(view, one)) or holds_back(one))


def needing(view: ClusterView, line: TicketLine) -> frozenset[str]:
    """The resources that a constraint ties to a ticket, with their members."""
    constraints = (one for one in view.cib.constraints if isinstance(one, TicketConstraint))
    named = [name for one in constraints if one.ticket == line.ticket for name in resources_in(view.cib, one)]
    return frozenset(part for name in named for part in (name, *members_of(view.cib, name)))


def depending(view: ClusterView, tickets: Iterable[TicketLine]) -> frozenset[str]:
    """The resources that need one of the tickets that the site cannot use, also through others, however loosely."""
    named = [name for one in tickets if not one.is_usable for name in needing(view, one)]
    return frozenset(with_dependents(view.cib, named, through=has_effect))


def waiting_in(view: ClusterView) -> Waiting:
    """What waits for any ticket. Raises `Unplannable`."""
    return waiting_for(view, ticket_lines(view))


def waiting_for(view: ClusterView, tickets: Iterable[TicketLine]) -> Waiting:
    """What would run if the site could use these tickets, and will not as it is. Raises `Unplannable`.

    Two plans are compared: only they tell what follows from groups, colocations, orders and roles.
    """
    lacking = [one.ticket for one in tickets if one.resources and not one.is_usable]
    if not lacking:
        return Waiting()
    from hashell.planning import whatif
    from hashell.planning.engine import briefly
    from hashell.planning.forecast.preview import active, until_idle

    holding = view
    for name in lacking:
        holding = whatif.ticket(holding, name, is_granted=True, is_standby=False)
    now, then = briefly(view, lambda: [active(until_idle(one)[1]) for one in (view, holding)])
    return Waiting(_names(then) - _names(now), _names(then, "Promoted") - _names(now, "Promoted"))


def _names(placement: Collection[tuple[str, str, str]], role: str = "") -> frozenset[str]:
    return frozenset(without_number(resource) for resource, _node, has in placement if role in ("", has))
