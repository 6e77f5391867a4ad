"""Findings about tickets. Only one site holds a ticket, so it is no fault that this one does not."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import NOTE, WARNING, Finding, TicketLine
from hashell.planning.tickets import is_booth, needing
from hashell.status.findings.facts import Facts, some
from hashelld.model.wording import by_count
from hashelld.wire.features import TICKETS


def tickets(facts: Facts) -> Iterator[Finding]:
    """The tickets that resources need, and that this site cannot use."""
    for one in facts.report.tickets if facts.has_state else ():
        if one.resources and not one.is_usable:
            yield _lacking(facts, one)


def _lacking(facts: Facts, one: TicketLine) -> Finding:
    """A standby or a grant that has ended by itself may leave the service without any site, so it is a warning."""
    needs = f"{some(one.resources)} {by_count(len(one.resources), 'needs', 'need')}"
    text, advice = f"{needs} the ticket {one.ticket}, which {one.told}", one.advice
    state = WARNING if one.lapse or one.is_standby else NOTE
    if not facts.is_file and facts.view.is_of_hashelld and (older := facts.status.missing(TICKETS)):
        state, text, advice = WARNING, f"{text}, and cannot be: {older}", ""
    elif not one.is_of_booth and not one.is_standby and _runs_booth(facts):
        advice = "boothd has not reported it yet; if booth list names this site, crm_ticket fails: see hashell-sites(7)"
    names = tuple(sorted(needing(facts.view, one)))
    return Finding(state, "ticket", "TICKET", text, one.resources[0], resources=names, advice=advice)


def _runs_booth(facts: Facts) -> bool:
    return any(is_booth(one.agent) and one.nodes for one in facts.instances)
