"""When a deletion takes along the objects that refer to it, although --cascade was not given."""

from __future__ import annotations

from collections.abc import Collection

from hashell.configuration.changes import CONFIGURE
from hashell.session.session import Session
from hashell.status.overview import active_nodes
from hashelld.cib.references import referrers
from hashelld.model.constraint import Location
from hashelld.model.resource import Clone, Group, Primitive
from hashelld.model.wording import listed


def crmsh_cascades(session: Session, names: Collection[str]) -> bool:
    """Would crmsh delete these with what refers to them? It does so for containers and for stopped primitives."""
    cib = session.cib()
    used = (cib.find(name) for name in names if referrers(cib, name))
    return all(cib.find(name) is not None for name in names) and all(
        isinstance(one, Group | Clone) or (isinstance(one, Primitive) and not active_nodes(session, one.id))
        for one in used
    )


def agree_on_cascade(session: Session, names: Collection[str]) -> bool:
    """May the deletion include what refers to these objects? Yes for locations of a stopped primitive; else ask."""
    cib = session.cib()
    users = {one.id: one for name in names for one in referrers(cib, name) if one.id not in names}
    if not users or not crmsh_cascades(session, names):
        return False
    if all(isinstance(one, Location) and isinstance(cib.find(one.resource or ""), Primitive) for one in users.values()):
        return True
    if not session.is_interactive or session.options.is_script or session.options.yes:
        return False
    if session.level != CONFIGURE:  # In a draft, the user reads the answer before the commit.
        session.confirm(f"This also changes or deletes {listed(users)}. Go on?")
    return True
