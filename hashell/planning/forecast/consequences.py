"""What follows from a change: the plan until the cluster is idle, and the services that then run nowhere."""

from __future__ import annotations

from collections.abc import Collection

from msgspec.structs import replace

from hashell.planning import whatif
from hashell.planning.engine import briefly
from hashell.planning.forecast.forecasts import Forecast
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashelld.cib.document import Cib
from hashelld.cib.resources import members_of
from hashelld.cib.view import ClusterView, NodeView
from hashelld.forecast.course import Course
from hashelld.forecast.foresee import course_of
from hashelld.model.history import OCF_ERR_GENERIC, FailureCount, NodeStatus, OpStatus, read_fail_count_name
from hashelld.model.ids import without_number
from hashelld.model.score import parse_score
from hashelld.model.unplannable import Unplannable
from hashelld.policy.plan import Planner
from hashelld.policy.simulated_node import Notebook
from hashelld.wire import client as wire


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

    def course_from(now: ClusterView) -> tuple[Course, ClusterView]:
        view = changed(now, intent)
        return course_of(now, view, planner or Planner(), status, events=intent.events, meant_to_stop=meant_to_stop)

    def work() -> Forecast:
        course, after = course_from(before)
        if (course.nowhere or course.unpromoted) and (later := finished(before)) != before:
            course, after = course_from(later)  # What seems lost may only wait for an operation under way.
        return Forecast(course, before, after.cib, lambda: after)

    return briefly(before, work)


def unforeseen(failure: Unplannable) -> str:
    """The warning about a change that has no forecast."""
    return f"The effect is not known, because planning has failed: {failure}. See: status"


def changed(before: ClusterView, intent: Intent) -> ClusterView:
    """The view after the cluster has taken the edits and requests of a change, and before it acts."""
    view = replace(before, cib=edited(before.cib, intent.edits))
    for request in intent.requests:
        view = _after(view, request)
    return view


def finished(view: ClusterView, failing: Collection[tuple[str, str]] = ()) -> ClusterView:
    """The view after the operations under way. A plan leaves out what has to wait for one."""
    return replace(view, nodes=tuple(_finished_on(view, node, failing) for node in view.nodes))


def _finished_on(view: ClusterView, node: NodeView, failing: Collection[tuple[str, str]]) -> NodeView:
    results = [one for one in node.status.operations if one.is_under_way]
    if not (node.online and results):
        return node
    notebook = Notebook(node.status, view.now_ms)
    for one in results:
        fails = one.operation == "start" and (without_number(one.resource), node.node) in failing
        rc = OCF_ERR_GENERIC if fails else one.expected_rc
        notebook.record(replace(one, status=OpStatus.COMPLETE, rc=rc, ended_ms=view.now_ms))
    return replace(node, status=notebook.status())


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
            there = whatif.quorum(view, is_there=True).nodes
            nodes = (one if one.online else NodeView(node=one.node, status=NodeStatus(node=one.node)) for one in there)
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
