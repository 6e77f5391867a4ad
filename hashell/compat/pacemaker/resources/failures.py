"""The cleanup of `crm_resource` and `crm_failcount`, which may be limited to the failures of one operation."""

from __future__ import annotations

from hashell.compat.pacemaker.arguments import time_ms
from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.run import ERROR, USAGE, ToolFailed
from hashelld.agents.shims.options import Options
from hashelld.cib.resources import members_of
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.wire.client import Cleanup


def clean_up(cluster: Cluster, resource: ResourceId | None, node: NodeId | None, options: Options) -> None:
    """Forget failures. With `--operation`, only those of that operation; its interval is 0 unless one is given.

    A node forgets all failures of a resource together. So the command is refused if others would go, too.
    """
    operation = options.value("operation")
    if operation is None:
        if "interval" in options:
            raise ToolFailed(USAGE, "--interval needs --operation")
        cluster.ask(Cleanup(resource, node))
        return
    meant, view = (operation, time_ms(options, "interval") or 0), cluster.view()
    names = None if resource is None else {resource, *members_of(view.cib, resource)}
    found = []
    for one in (one for one in view.nodes if node in (None, one.node)):
        for name, failed in _failed(one.status).items():
            if meant not in failed or not (names is None or name in names or without_number(name) in names):
                continue
            if other := next(iter(failed - {meant}), None):
                text = f"{name} has also failed in {other[0]} on {one.node}, and all its failures there go together"
                raise ToolFailed(ERROR, f"{text}: leave out --operation")
            found.append(Cleanup(name, one.node))
    for request in found:
        cluster.ask(request)


def _failed(status: NodeStatus) -> dict[ResourceId, set[tuple[str, int]]]:
    """The operations that have failed on a node, with their intervals, by resource."""
    found: dict[ResourceId, set[tuple[str, int]]] = {}
    results = [one for one in (*status.operations, *status.past_failures) if one.is_failed and not one.finds_stopped]
    keys = [(one.resource, one.operation, one.interval_ms) for one in results]
    for name, operation, interval_ms in keys + [
        (one.resource, one.operation, one.interval_ms) for one in status.failures
    ]:
        found.setdefault(name, set()).add((operation, interval_ms))
    return found
