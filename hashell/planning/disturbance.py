"""What a procedure affects when it empties, restarts or crashes nodes. `reach` cannot tell that from edits. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from functools import reduce
from typing import Final

from msgspec.structs import replace

from hashell.planning import whatif
from hashell.planning.forecast.consequences import finished
from hashell.planning.forecast.preview import active, until_idle
from hashell.planning.waiting.work import begun, failing_in, tried_in_vain, working
from hashell.session.running import Stage
from hashelld.cib.relations import with_dependents
from hashelld.cib.view import ClusterView
from hashelld.model.history import PROVEN_MS, FailureCount
from hashelld.model.ids import NodeId, without_number
from hashelld.policy.plan import Planner
from hashelld.wire.client import StatusIs


LOOP_FAILURES: Final = 3
"""On Pacemaker, so many failures on a node are taken for a crash loop, if the last one has just happened."""


def disturbing(
    status: StatusIs,
    view: ClusterView,
    failing: Collection[str],
    *,
    nodes: Collection[str] = (),
    resources: Collection[str] = (),
) -> Stage:
    """The stage that begins now, and disturbs these nodes and primitives. It never affects those that are `failing`.

    A clone is affected as a whole: the instance that starts elsewhere may be the one that has to take over.
    """
    affected = {*resources, *with_dependents(view.cib, _moved_without(status, view, nodes))}.difference(failing)
    places: set[tuple[str, str]] = {(name, one.node) for name in failing for one in view.nodes}
    return Stage(status, view.cib, affected=affected, failing=places)


def keeps_failing(view: ClusterView) -> frozenset[str]:
    """The resources that repeated failures keep down on all nodes, and those that are down with them.

    They have no good copy to lose. One that is in its first start on a node may get one, and so does not count.
    A daemon forgets failures when it restarts, so a procedure has to ask this before it begins.
    """
    if view.is_of_pacemaker:
        view = _with_crash_loops(view)
    retried = tried_in_vain(view.nodes)
    if not retried:
        return frozenset()
    failing = failing_in(view, Planner())
    down = {name for name, _node in retried if all((name, one.node) in failing for one in view.nodes)}
    starting = {(one.resource, one.node) for one in begun(view) if one.operation == "start"}
    down -= {name for name, _node in starting - retried}
    return unproven(view, with_dependents(view.cib, down))


def unproven(view: ClusterView, names: Iterable[str]) -> frozenset[str]:
    """Those of these resources that have not worked anywhere for long enough to be out of a crash loop."""
    found = frozenset(names)
    if not found:
        return found
    recent = {
        (without_number(one.resource), node.node)
        for node in view.nodes
        for one in node.status.operations
        if not one.interval_ms and view.now_ms - one.ended_ms < PROVEN_MS
    }
    return found - {name for name, _node in working(view) - recent}


def _with_crash_loops(view: ClusterView) -> ClusterView:
    """Mark the crash loops, as hashelld's nodes do. Pacemaker tells only the number of failures, and the last one."""

    def marked(failure: FailureCount) -> FailureCount:
        is_looping = failure.count >= LOOP_FAILURES and view.now_ms - failure.last_ms < PROVEN_MS
        return replace(failure, in_a_row=failure.count) if failure.interval_ms and is_looping else failure

    nodes = []
    for node in view.nodes:
        status = replace(node.status, failures=tuple(map(marked, node.status.failures)))
        nodes.append(replace(node, status=status))
    return replace(view, nodes=tuple(nodes))


def _moved_without(status: StatusIs, view: ClusterView, nodes: Collection[str]) -> set[str]:
    """The primitives that are on these nodes, are on their way there, or would make room for those."""
    found: set[str] = {without_number(name) for name, node, _role in active(view) if node in nodes}
    work = begun(view)
    if nodes and (work or status.phase != "idle"):
        found.update(one.resource for one in work if one.node in nodes)
        at_rest = until_idle(finished(view))[1]
        without = until_idle(reduce(whatif.node_down, map(NodeId, nodes), at_rest))[1]
        found.update(without_number(name) for name, _node, _role in {*active(at_rest)} - {*active(without)})
    return found
