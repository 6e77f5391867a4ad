"""The settings with which the cluster fences a node that works. Whoever writes one needs the right to fence."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashelld.cib.document import Cib, Object
from hashelld.cib.relations import resources_in
from hashelld.cib.rights.rules import Rights
from hashelld.cib.rights.state import may_fence
from hashelld.model.constraint import TicketConstraint
from hashelld.model.option import parse_boolean
from hashelld.model.secrecy.values import texts_in


RIGHT_TO_FENCE: Final = "the right to fence (write node and write status)"


def may_fence_all(cib: Cib, rights: Rights) -> bool:
    """May the account fence every node? A setting hits whichever node runs the resource."""
    return all(may_fence(cib, rights, node.id) for node in cib.nodes)


def fencing_tickets(cib: Cib) -> set[str]:
    """The tickets whose loss gets nodes fenced."""
    return {one.ticket for one in cib.constraints if isinstance(one, TicketConstraint) and _fences(one)}


def fencing_settings(cib: Cib, item: Object | None) -> Iterator[tuple[str, object]]:
    """Each such setting of an object, with what it applies to."""
    if isinstance(item, TicketConstraint) and _fences(item):
        roles = (item.role, *(one.role for one in item.sets))
        for resource in resources_in(cib, item):
            yield "loss-policy=fence", (item.ticket, resource, roles)
    for name, value in texts_in(item, (b"fence",)):
        if name == "on-fail" and value.strip().lower() == "fence":
            yield "on-fail=fence", None
        elif name == "fence-hung-primary" and parse_boolean(value):
            yield "fence-hung-primary=true", None


def _fences(constraint: TicketConstraint) -> bool:
    return (constraint.loss_policy or "").strip().lower() == "fence"
