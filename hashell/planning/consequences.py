"""What follows from a change: the plan until the cluster is idle, and the services that then run nowhere."""

from __future__ import annotations

from collections.abc import Collection

import msgspec
from msgspec.structs import replace

from hashell.outcomes import Planned
from hashell.planning.changes import Placement
from hashell.planning.engine import briefly
from hashell.planning.preview import active_of, planned, until_idle
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashelld.cib.document import Cib
from hashelld.cib.resources import is_device, is_promotable, members_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.model.history import FailureCount, NodeStatus, Role, read_fail_count_name
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive
from hashelld.model.score import parse_score
from hashelld.model.unplannable import Unplannable
from hashelld.policy import whatif
from hashelld.policy.plan import Planner
from hashelld.wire import client as wire


class Forecast(msgspec.Struct, frozen=True, kw_only=True):
    """What the cluster does after a change, if every action succeeds."""

    planned: Planned
    before: ClusterView
    after: ClusterView
    """The cluster when it is idle again."""
    placement: Placement
    """What is active then."""


def forecast(
    before: ClusterView,
    intent: Intent,
    meant_to_stop: Collection[str] = (),
    planner: Planner | None = None,
    status: wire.StatusIs | None = None,
) -> Forecast:
    """What the cluster does after a change. Resources that the user stops or demotes by name do not count as lost.

    With the `status`, it knows which nodes cannot be fenced. Raises `Unplannable`.
    """
    return briefly(before, lambda: _forecast(before, intent, meant_to_stop, planner or Planner(), status))


def _forecast(
    before: ClusterView, intent: Intent, meant_to_stop: Collection[str], planner: Planner, status: wire.StatusIs | None
) -> Forecast:
    view = changed(before, intent)
    transition, after = until_idle(
        intent.events[0](view) if intent.events else view, intent.events[1:], planner, status
    )
    was, placement = active_of(planner.observed(before)), active_of(planner.observed(after))
    nowhere, unpromoted = _lost(was, placement)
    spared = {part for name in meant_to_stop for part in (name, *members_of(before.cib, name))}
    nowhere = tuple(
        name for name in nowhere if name not in spared and _is_missed(name, before.cib, after.cib, placement)
    )
    unpromoted = tuple(name for name in unpromoted if name not in spared and is_promotable(after.cib, name))
    if nowhere or unpromoted:  # What the cluster gives up anyway is not lost by this change.
        anyway = until_idle(before, (), planner, status)[1]
        stopping, demoting = _lost(was, active_of(planner.observed(anyway)))
        nowhere = tuple(name for name in nowhere if name not in stopping)
        unpromoted = tuple(name for name in unpromoted if name not in demoting)
    whole = replace(planned(transition, was), nowhere=nowhere, unpromoted=unpromoted)
    return Forecast(planned=whole, before=before, after=after, placement=placement)


def unforeseen(failure: Unplannable) -> str:
    """The warning about a change that has no forecast."""
    return f"The effect is not known, because planning has failed: {failure}. See: status"


def changed(before: ClusterView, intent: Intent) -> ClusterView:
    """The view after the cluster has taken the edits and requests of a change, and before it acts."""
    view = replace(before, cib=edited(before.cib, intent.edits))
    for request in intent.requests:
        view = _after(view, request)
    return view


def _lost(before: Placement, after: Placement) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """The resources that have no instance any more, and those that have some, but no promoted one any more."""
    running = _names(after)
    promoted = _names(after, Role.PROMOTED.value)
    return (
        tuple(name for name in _names(before) if name not in running),
        tuple(name for name in _names(before, Role.PROMOTED.value) if name in running and name not in promoted),
    )


def _names(placement: Placement, role: str = "") -> dict[str, None]:
    return {without_number(resource): None for resource, _node, has in placement if role in ("", has)}


def _is_missed(name: str, before: Cib, after: Cib, placement: Placement) -> bool:
    """A fencing device is no service, and one that runs under a new name is still there."""
    old = before.find(name)
    if is_device(before, old):
        return False
    if not isinstance(old, Primitive) or after.find(name) is not None:
        return True
    new = (after.find(other) for other in _names(placement) if before.find(other) is None)
    return not any(isinstance(one, Primitive) and essence_of(one) == essence_of(old) for one in new)


def essence_of(primitive: Primitive) -> tuple[object, ...]:
    """What two ids of one service have in common."""
    return (
        primitive.agent,
        primitive.template,
        [(pair.name, pair.value) for one in primitive.params for pair in one.pairs],
    )


def _after(view: ClusterView, request: wire.Request) -> ClusterView:
    """The view after the cluster has taken a request, and before it acts."""
    match request:
        case wire.SetTicket():
            return whatif.ticket(view, request.ticket, is_granted=request.is_granted, is_standby=request.is_standby)
        case wire.FenceNode(confirm=True):
            # Without quorum, only the survivor of a pair takes a confirmation, and then it goes on alone.
            is_last = all(one.online for one in view.nodes if one.node != request.node)
            return replace(whatif.node_down(view, request.node), has_quorum=view.has_quorum or is_last)
        case wire.ForceStart():
            nodes = (
                one if one.online else NodeView(node=one.node, status=NodeStatus(node=one.node)) for one in view.nodes
            )
            return replace(view, nodes=tuple(nodes), has_quorum=True, may_start=True)
        case wire.FenceNode() | wire.Cleanup() | wire.SetAttribute():
            nodes = (_on(view, one, request) if request.node in (None, one.node) else one for one in view.nodes)
            return replace(view, nodes=tuple(nodes))
        case _:
            return view


def _on(view: ClusterView, node: NodeView, request: wire.FenceNode | wire.Cleanup | wire.SetAttribute) -> NodeView:
    if isinstance(request, wire.FenceNode):
        return replace(node, fence_requested=True)
    if isinstance(request, wire.Cleanup):
        return replace(node, status=_cleaned(view.cib, node.status, request.resource))
    return replace(node, status=_with_attribute(node.status, request, view.now_ms))


def _cleaned(cib: Cib, status: NodeStatus, resource: str | None) -> NodeStatus:
    """Without the failures of a resource, or of all. It is taken to be in the state of its last success."""
    parts = () if resource is None else (resource, *members_of(cib, resource))

    def is_meant(name: str) -> bool:
        return resource is None or without_number(name) in parts

    return replace(
        status,
        failures=tuple(one for one in status.failures if not is_meant(one.resource)),
        operations=tuple(one for one in status.operations if not (one.is_failed and is_meant(one.resource))),
        past_failures=tuple(one for one in status.past_failures if not is_meant(one.resource)),
    )


def _with_attribute(status: NodeStatus, request: wire.SetAttribute, now_ms: int) -> NodeStatus:
    failed = read_fail_count_name(request.name)
    if failed is None:
        others = {name: value for name, value in status.attributes.items() if name != request.name}
        return replace(status, attributes=others if request.value is None else {**others, request.name: request.value})
    kept = tuple(one for one in status.failures if (one.resource, one.operation, one.interval_ms) != failed)
    resource, operation, interval_ms = failed
    count = parse_score(request.value or "0") or 0
    counted = FailureCount(resource=resource, operation=operation, interval_ms=interval_ms, count=count, last_ms=now_ms)
    return replace(status, failures=(*kept, counted) if count else kept)
