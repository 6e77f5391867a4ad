"""Heartbeat's words for homes: a service is local on its home, and foreign on the other node.

`hb_standby` and `hb_takeover` move services as `resource move` does. The preference that such a move leaves does not
count here: otherwise, what one of them has handed over could never fail back.
"""

from __future__ import annotations

from msgspec.structs import replace

from hashell.planning.failback.away import away_from_home
from hashell.planning.failback.failovers import Past, read_past
from hashell.planning.failback.preferred import service_homes
from hashell.session.session import Session
from hashelld.cib.edit import Delete, apply
from hashelld.cib.moves import PREFER, moves_of
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId


def homes_of(session: Session) -> dict[str, NodeId]:
    """The home of each service that has one."""
    return service_homes(*_without_moves(session))


def failing_back(session: Session, home: NodeId) -> set[str]:
    """The services that `failback` would bring to this node."""
    from hashell.planning.failback.way_home import able

    view, past = _without_moves(session)
    return {one.resource for one in able(view, [one for one in away_from_home(view, past) if one.home == home])}


def _without_moves(session: Session) -> tuple[ClusterView, Past]:
    view = session.applied_view()
    preferences = tuple(Delete(one.id) for one in moves_of(view.cib) if one.id.startswith(PREFER))
    return replace(view, cib=apply(view.cib, preferences)), read_past(session.client, session.status(), view.cib)
