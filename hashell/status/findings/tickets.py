"""Findings about tickets. Only one site holds a ticket, so it is no fault that this one does not.

It is critical if a resource runs here nevertheless, because another site may run it, too.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hashell.outcomes import CRITICAL, NOTE, WARNING, Finding
from hashell.outcomes.status import TicketLine
from hashell.planning.tickets import Unentitled, is_booth, needing
from hashell.status.findings.facts import Facts, some
from hashelld.model.wording import by_count, listed


def tickets(facts: Facts) -> Iterator[Finding]:
    """The tickets that resources need, and that this site cannot use."""
    if not facts.has_state:
        return
    for one in facts.report.tickets:
        if running := facts.unentitled.get(one.ticket):
            yield _unentitled(one, running)
        elif one.resources and not one.is_usable:
            yield _lacking(facts, one)


def without_fencing_steps(facts: Facts, found: Iterable[Finding]) -> Iterator[Finding]:
    """Advise the end of no maintenance after which a `loss-policy` would fence a node."""
    doomed = [(ticket, one) for ticket, running in facts.unentitled.items() for one in running if one.fences]
    for finding in found:
        meant = [(ticket, one) for ticket, one in doomed if finding.is_about((one.resource,))]
        if meant and finding.kind == "maintenance":
            fencing = _fencing(one for _, one in meant)
            advice = f"{finding.command} {fencing} for the lost ticket {meant[0][0]}: see to that first"
            yield replace(finding, command="", advice=advice)
        else:
            yield finding


def _unentitled(line: TicketLine, running: list[Unentitled]) -> Finding:
    names = tuple(dict.fromkeys(one.resource for one in running))
    verb = by_count(len(names), *(("is promoted", "are promoted") if running[0].is_promoted else ("runs", "run")))
    nodes = listed(sorted({one.node for one in running}))
    text = f"{some(names)} {verb} on {nodes} without the ticket {line.ticket}: another site may run a second copy"
    action = "demote" if running[0].is_promoted else "stop"
    advice = f"{action} that by hand, then: resource refresh {names[0]}. Or grant the ticket, if no other site has it"
    if any(one.fences for one in running):
        advice += f". Until then, the cluster {_fencing(running)} as soon as it manages {names[0]}"
    return Finding(CRITICAL, "ticket", "TICKET", text, names[0], resources=names, advice=advice)


def _fencing(running: Iterable[Unentitled]) -> str:
    return f"fences {listed(sorted({one.node for one in running if one.fences}))}"


def _lacking(facts: Facts, one: TicketLine) -> Finding:
    """A standby or a grant that has ended by itself may leave the service without any site, so it is a warning."""
    needs = f"{some(one.resources)} {by_count(len(one.resources), 'needs', 'need')}"
    text, advice = f"{needs} the ticket {one.ticket}, which {one.told}", one.advice
    state = WARNING if one.lapse or one.is_standby else NOTE
    if not one.is_of_booth and not one.is_standby and _runs_booth(facts):
        advice = "boothd has not reported it yet; if booth list names this site, crm_ticket fails: see hashell-sites(7)"
    names = tuple(sorted(needing(facts.view, one)))
    return Finding(state, "ticket", "TICKET", text, one.resources[0], resources=names, advice=advice)


def _runs_booth(facts: Facts) -> bool:
    return any(is_booth(one.agent) and one.nodes for one in facts.instances)
