"""What the networks of floating addresses mean for readiness."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hashell.outcomes import Readiness
from hashell.views.checks.readiness import NAMES_MAX, some
from hashelld.cib.resources import ping_nodes_of
from hashelld.cib.view import ClusterView
from hashelld.model.addresses.hosts import is_host
from hashelld.model.cut_off import PING_NODES, cut_off_from
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


def with_networks(found: Readiness, view: ClusterView, status: StatusIs) -> Readiness:
    """Add notes on networks. The cluster is not ready if an address is on a cut-off node, or would go there."""
    after = (place for loss in found.losses for fate in loss.services for place in fate.placement)
    places = {(without_number(name), node) for name, node, _role in (*found.placement, *after)}
    notes, needed = [], []
    for node in view.nodes:
        if not node.online:
            continue
        for one in cut_off_from(node.status.attributes):
            text = f"{node.node} is cut off from the network of {some(one.resources)}"
            notes.append(f"{text}: {one.why}")
            if any((name, node.node) in places for name in one.resources):
                needed.append(text)
    found = replace(found, notes=(*notes, *found.notes, *list(_unwatched(view, status))[:NAMES_MAX]))
    if found.is_ready and needed:
        return replace(found, is_ready=False, has_fault=True, summary=needed[0])
    return found


def _unwatched(view: ClusterView, status: StatusIs) -> Iterator[str]:
    """One witness serves all addresses of a network, so the command names only one of them."""
    networks = (one for check in status.online_checks.values() for one in check.networks if not one.is_watched)
    for resources, interface in {one.resources: one.interface for one in networks}.items():
        known = [one for one in map(view.cib.find, resources) if isinstance(one, Primitive)]
        named = {one.id: [*filter(is_host, ping_nodes_of(view.cib, one))] for one in known}
        if not named:
            continue
        first = max(named, key=lambda name: bool(named[name]))
        lack = f"{listed(named[first], 'or')} does not answer" if named[first] else "no gateway or ping node answers"
        yield (
            f"nothing watches the network of {some(list(named))} on {interface} ({lack}), so an address may stay on a "
            "node that is cut off from it. Name a machine there that is always up: "
            f"resource meta {first} set {PING_NODES} ADDRESS"
        )
