"""Which services a change takes the protection from."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from hashell.outcomes.readiness import Fate
from hashell.planning.readiness.takeover import Cluster
from hashell.planning.stale_copies import settling
from hashell.planning.unlinked import unlinked, without
from hashell.views.checks.readiness import NAMES_MAX, some
from hashelld.cib.references import names_in, referred_ids
from hashelld.cib.resources import members_of
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId
from hashelld.model.wording import listed
from hashelld.policy.active import observed
from hashelld.policy.resting.coupling import is_coupled
from hashelld.policy.state.situation import Situation
from hashelld.takeover.unpromised import awaiting_confirmation
from hashelld.wire.client import StatusIs


def worse(before: ClusterView, idle: Situation, status: StatusIs, has_time: Callable[[], bool]) -> tuple[str, ...]:
    """Sentences about services that would not survive the loss of a node after a change, and were safe or new before.

    Nodes are examined while there is time, first those with resources that have changed. What is not managed is left
    out, and so are nodes without a fencing device: `verify` tells of these. Nothing is told while a takeover waits for
    a confirmation: these plans would take it for done.

    A repair makes nothing worse: what was down before, or had no quorum, had no protection to lose. Nor does what stays
    on a node that is leaving: it is meant to stop, and the forecast only ends early because it waits for an operation.
    """
    after = idle.view
    if not before.has_quorum or awaiting_confirmation(after.cib, status):
        return ()
    if any(after.cib.node(one.id) is None for one in before.cib.nodes):
        return ()  # The votes change with the nodes, and `status` has the old ones.
    new = Cluster(after, status, is_quick=True, idle=idle)
    if not new.running.services or not new.voters.has_quorum(new.voters.present):
        return ()
    changed = _changed(before, after)
    hosts = {one.node for active in new.running.services.values() for one in active if one.resource in changed}
    exposed: dict[NodeId, list[Fate]] = {}
    for node in sorted(new.nodes, key=lambda node: node not in hosts):
        if has_time() and (found := _down(new, node)):
            exposed[node] = found
    if not exposed:
        return ()
    old = Cluster(before, status, is_quick=True)
    ran_on = {one.node for found in exposed.values() for f in found for one in old.running.services.get(f.service, ())}
    known = {fate.service for node in old.nodes if node in exposed or node in ran_on for fate in _down(old, node)}
    known |= {*settling(after), *old.running.down, *old.running.unpromoted(before.cib), *_stopping(new)}
    return tuple(_sentences({node: [f for f in found if f.service not in known] for node, found in exposed.items()}))


def concerned_part(before: ClusterView, after: ClusterView, status: StatusIs) -> tuple[ClusterView, Situation] | None:
    """What `worse` needs, without the resources that the change cannot expose. None if it may expose any.

    A resource for which a node lacks something stays, because it may get that node fenced.
    """
    lacking = (name for check in status.checks.values() for lack in check.lacks for name in lack.resources)
    others = unlinked(after, lacking, before)
    if not others or referred_ids(before.cib) or referred_ids(after.cib):
        return None
    idle = observed(without(after, others))
    return None if is_coupled(idle) else (without(before, others), idle)


def _stopping(cluster: Cluster) -> Iterator[str]:
    """The services that run only on nodes that are leaving, or have left."""
    staying = {one.node for one in cluster.view.nodes if one.online and not one.is_leaving}
    return (name for name, active in cluster.running.services.items() if staying.isdisjoint(one.node for one in active))


def _changed(before: ClusterView, after: ClusterView) -> set[str]:
    """The resources that are new or changed, and those that such constraints and containers name."""
    old = {one.id: one for one in before.cib.objects}
    fresh = (one for one in after.cib.objects if old.get(one.id) != one)
    named = {name for one in fresh for name in (one.id, *names_in(one))}
    return named.union(*(members_of(after.cib, name) for name in named))


def _down(cluster: Cluster, node: NodeId) -> list[Fate]:
    takeover = cluster.going_on_with(cluster.voters.present - {node})
    is_told = takeover.obstacle is not None and takeover.obstacle.cause == "fencing"
    return [fate for fate in takeover.fates if fate.kind.is_down and fate.is_managed and not is_told]


def _sentences(exposed: dict[NodeId, list[Fate]]) -> Iterator[str]:
    alike: dict[str, tuple[dict[str, None], dict[str, None]]] = {}
    for node, found in exposed.items():
        for fate in found:
            services, nodes = alike.setdefault(fate.why, ({}, {}))
            services[fate.service] = nodes[node] = None
    for why, (services, nodes) in list(alike.items())[:NAMES_MAX]:
        lost = listed(nodes, "or")
        yield f"with this change, {some(list(services))} would not survive the loss of {lost}: {why}"
    if len(alike) > NAMES_MAX:
        yield "with this change, more services would not survive the loss of a node; see: cluster readiness"
