"""`cluster ticket`: grant and revoke tickets by hand."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import Incomplete
from hashell.grammar.kinds import Kind, choice
from hashell.grammar.registry import command
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate, Message, Outcome, Table
from hashell.session import Session
from hashell.status.operations import tickets
from hashelld.model.constraint import TicketConstraint
from hashelld.wire.client import Done, SetTicket


def _tickets(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    names = dict.fromkeys(found.ticket for found in scope.cib().constraints if isinstance(found, TicketConstraint))
    return [Candidate(name, "ticket") for name in names]


Action = Annotated[
    str,
    choice(
        "grant:let the resources that need the ticket run here",
        "revoke:stop these resources, or whatever their loss-policy says",
        "standby:stop these resources before the ticket is revoked",
        "activate:end the standby",
    ),
]
Ticket = Annotated[str, Kind(name="ticket", help="a ticket's name", offer=_tickets)]


@command(
    "cluster",
    "ticket",
    examples=("cluster ticket", "cluster ticket grant site-a", "cluster ticket revoke site-a"),
    remote=True,
)
def cluster_ticket(session: Session, action: Action | None = None, ticket: Ticket | None = None) -> Outcome:
    """Show the tickets of the cluster, or grant and revoke one by hand.

    A ticket says that this site may run certain resources. Before you grant it, make sure that no other site has it:
    otherwise both sites run them. Do not use this for tickets that the booth daemon manages.
    """
    if action is None:
        rows = tuple((one.ticket, one.state) for one in tickets(session))
        return Table(columns=("ticket", "state"), rows=rows, note="" if rows else "There are no tickets.")
    if ticket is None:
        raise Incomplete(f"cluster ticket {action}", "the name of a ticket", "TICKET")
    questions = {
        "grant": f"Grant {ticket}? If another site has it, both sites run its resources.",
        "revoke": f"Revoke {ticket}? Resources that need it are stopped, or whatever their loss-policy says.",
    }
    is_granted = {"grant": True, "revoke": False}.get(action)
    is_standby = {"standby": True, "activate": False}.get(action)
    request = SetTicket(ticket=ticket, is_granted=is_granted, is_standby=is_standby)
    session.intend(requests=(request,), question=questions.get(action, ""))
    session.expect(request, Done)
    told = {"grant": "granted", "revoke": "revoked", "standby": "in standby", "activate": "active again"}[action]
    return Message(text=f"{ticket} is {told}.", data={"ticket": ticket, "state": told})
