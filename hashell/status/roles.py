"""Reports the promotable clones whose roles are not as a command wanted them."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.planning.prospects import Prospects, located
from hashell.planning.tickets import waiting_in
from hashell.planning.waiting.promotions import clone_with_roles
from hashell.session.session import Session
from hashell.status.overview import active_nodes, instances
from hashelld.cib.moves import is_ban, moves_of, node_of
from hashelld.cib.resources import members_of
from hashelld.model.history import Role
from hashelld.model.wording import listed


def unmet_roles(session: Session) -> Iterator[str]:
    """A sentence each, after the command has waited. Clones that do not run or are not managed are told elsewhere."""
    cib = session.applied().cib
    moves = [one for one in moves_of(cib) if one.id in session.running.touched and one.resource is not None]
    named = (*sorted(session.running.touched), *(str(one.resource) for one in moves))
    for clone in dict.fromkeys(filter(None, (clone_with_roles(cib, name) for name in named))):
        is_managed = all(one.is_managed for one in instances(session) if one.group == clone)
        if is_managed and active_nodes(session, clone) and not active_nodes(session, clone, Role.PROMOTED):
            if not waiting_in(session.applied_view()).to_be_promoted.isdisjoint(members_of(cib, clone)):
                continue
            yield f"{clone} has no promoted instance: {_why_none(session, clone)}; see resource why {clone}"
    if not session.options.wait:
        return
    for move in moves:
        name, node = str(move.resource), node_of(move)
        promoted = active_nodes(session, name, Role.PROMOTED)
        if move.role is not None and promoted and (node in promoted) is is_ban(move):
            yield f"{name} is still promoted on {listed(promoted)}; see resource why {name}"


def _why_none(session: Session, clone: str) -> str:
    prospects = Prospects(located(session.view()))
    reasons = (prospects.why_unpromoted(one.resource) for one in instances(session) if one.group == clone)
    return next(filter(None, reasons), "the cluster cannot carry out the promotion")
