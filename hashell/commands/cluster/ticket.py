"""`cluster ticket`: grant and revoke tickets by hand."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import Incomplete, NoSuch
from hashell.grammar.kinds import Kind, choice, ticket_candidates
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table
from hashell.outcomes.status import TicketLine
from hashell.planning.tickets import ticket_lines
from hashell.session.names import refuse_option
from hashell.session.session import Session
from hashell.views.status import ticket_cells
from hashelld.cib.diagnostic import suggest
from hashelld.wire.client import Done, SetTicket


Action = Annotated[
    str,
    choice(
        "grant:let the resources that need the ticket run here",
        "revoke:withdraw the ticket, and apply the loss-policy of its resources",
        "standby:stop these resources before the ticket is revoked",
        "activate:end the standby",
        "show:show the ticket, or all",
    ),
]
Ticket = Annotated[str, Kind(name="ticket", help="a ticket's name", offer=ticket_candidates)]


@command(
    "cluster",
    "ticket",
    examples=("cluster ticket", "cluster ticket grant site-a", "cluster ticket revoke site-a"),
    in_web=True,
)
def cluster_ticket(session: Session, action: Action | None = None, ticket: Ticket | None = None) -> Outcome:
    """Show tickets, or grant or revoke one by hand.

    A ticket allows this site to run certain resources. Before you grant it, make sure that no other site holds it, or
    both sites will run them. A manual grant lasts until it is revoked or all nodes are down at the same time.

    If booth manages the ticket, use booth's commands instead; see hashell-sites(7).
    """
    known = {one.ticket: one for one in ticket_lines(session.applied_view())}
    if action is None or action == "show":
        if ticket is not None and ticket not in known:
            raise NoSuch(f"There is no ticket '{ticket}'. {suggest(ticket, known)}".strip())
        return _table(tuple(one for one in known.values() if ticket in (None, one.ticket)))
    if ticket is None:
        raise Incomplete(f"cluster ticket {action}", "the name of a ticket", "TICKET")
    refuse_option(ticket)
    warnings = _warnings(action, ticket, known)
    questions = {
        "grant": f"Grant {ticket}? If another site has it, both sites run its resources.",
        "revoke": f"Revoke {ticket}? Resources that need it are stopped, or follow their loss-policy.",
    }
    request = SetTicket(
        ticket=ticket,
        is_granted={"grant": True, "revoke": False}.get(action),
        is_standby={"standby": True, "activate": False}.get(action),
        command=f"cluster ticket {action} {ticket}",
    )
    question = " ".join((*warnings, questions[action])) if action in questions else ""
    session.intend(requests=(request,), question=question, warnings=warnings)
    session.expect(request, Done)
    told = {"grant": "granted", "revoke": "revoked", "standby": "in standby", "activate": "active again"}[action]
    return Message(text=f"{ticket} is {told}.", data={"ticket": ticket, "state": told}, warnings=warnings)


def _table(tickets: tuple[TicketLine, ...]) -> Table:
    rows = tuple(tuple(cell.text for cell in ticket_cells(one)) for one in tickets)
    return Table(columns=("ticket", "state", "details"), rows=rows, note="" if rows else "There are no tickets.")


def _warnings(action: str, ticket: str, known: dict[str, TicketLine]) -> tuple[str, ...]:
    """What the user may not have in mind."""
    found = known.get(ticket)
    if found is None:
        hint = suggest(ticket, known)
        return (f"No constraint names the ticket {ticket}{f'; {hint}' if hint else '.'}",)
    if found.is_of_booth and action in ("grant", "revoke"):
        danger = "it may give the ticket to another site, too" if action == "grant" else "it grants the ticket again"
        return (
            f"booth manages {ticket}, and does not know about this: {danger}. Instead, use booth {action} {ticket}.",
        )
    if action == "grant" and found.is_standby:
        return (f"{ticket} is in standby, so its resources do not start; {found.advice}",)
    return ()
