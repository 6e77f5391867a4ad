"""What the cluster sees when daemons are stopped or started on purpose."""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from hashell.planning import whatif
from hashell.planning.readiness.voters import electorate_of
from hashelld.cib.maintenance import may_leave_running
from hashelld.cib.properties import NoQuorum, properties
from hashelld.cib.view import ClusterView, Event
from hashelld.model.ids import NodeId
from hashelld.takeover.votes import is_quorum, is_shrinking
from hashelld.wire.client import StatusIs


def leaving(status: StatusIs, nodes: Collection[str]) -> tuple[Event, ...]:
    """The nodes hand their resources over, unless the others have no quorum without them."""

    def ask_to_leave(view: ClusterView) -> ClusterView:
        marked = (replace(one, is_leaving=True) if one.node in nodes and one.online else one for one in view.nodes)
        view = replace(view, nodes=tuple(marked))
        return replace(view, has_quorum=view.has_quorum and _has_quorum(status, view))

    return (ask_to_leave,)


def emptied(view: ClusterView, status: StatusIs, nodes: tuple[str, ...]) -> tuple[str, ...]:
    """The nodes that leave; or all, if the others would only start resources to stop them without quorum."""
    (ask_to_leave,) = leaving(status, nodes)
    goes_on = ask_to_leave(view).has_quorum or properties(view.cib).no_quorum not in (NoQuorum.STOP, NoQuorum.SUICIDE)
    return nodes if goes_on else tuple(one.node for one in view.nodes)


def joining(status: StatusIs, nodes: Collection[str]) -> tuple[Event, ...]:
    """The nodes come online, which may bring the quorum back."""

    def join(view: ClusterView) -> ClusterView:
        for old in [one for one in view.nodes if one.node in nodes]:
            view = whatif.node_up(view, old.node)
            if may_leave_running(view.cib, old.node, has_watchdog=False):  # Its resources have run on.
                kept = (replace(one, status=old.status) if one.node == old.node else one for one in view.nodes)
                view = replace(view, nodes=tuple(kept))
        quorate = whatif.quorum(view, is_there=True)
        return quorate if _has_quorum(status, quorate) else view

    return (join,)


def _has_quorum(status: StatusIs, view: ClusterView) -> bool:
    """Are the nodes that are online, and stay, enough? An arbiter is taken to be there."""
    online = {one.node for one in view.nodes if one.online and not one.is_leaving and not one.is_remote}
    if status.quorum.remotes and online <= set(status.quorum.remotes):
        return False
    electorate = electorate_of(status)
    arbiters = {name for name in (electorate.arbiter, electorate.network_arbiter) if name is not None}
    return electorate.two_node or is_shrinking(electorate) or is_quorum(electorate, {*online, *map(NodeId, arbiters)})
