"""`crm_failcount`: how often a resource failed on a node, and clearing that."""

from __future__ import annotations

from typing import Final

from hashell.compat.pacemaker.cluster import Cluster
from hashell.compat.pacemaker.resources.failures import clean_up
from hashell.compat.run import USAGE, Answer, ToolFailed
from hashelld.agents.shims.declared import ATTRIBUTE_FLAGS, COMMON, VERBOSE
from hashelld.agents.shims.options import SILENT, Command, Known, Options
from hashelld.model.duration import parse_duration
from hashelld.model.history import fail_count_name
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.state.nodes import format_count


OPTIONS: Final = Known(
    flags=COMMON | ATTRIBUTE_FLAGS,
    valued={"resource": "--resource -r --resource-id", "operation": "--operation -n", "interval": "--interval -I"}
    | {"node": "--node -N -U --uname", "value": "--attr-value -v"},
    commands={
        "query": Command(("resource", "node", "operation", "interval", "quiet")),
        **dict.fromkeys(("delete", "value"), Command(("resource", "node", "operation", "interval"), {"quiet": SILENT})),
    },
    harmless=VERBOSE,
)


def answer(cluster: Cluster, options: Options) -> Answer:
    """Print the count of an operation, or the sum of all; or clear the resource's failures."""
    is_clearing = options.command != "query"
    if options.value("value") not in (None, "0"):
        raise ToolFailed(USAGE, "a fail count can only be set to 0")
    name = options.value("resource")
    if not name:
        raise ToolFailed(USAGE, "resource name required")
    node = options.value("node") or _own_name(cluster)
    if is_clearing:
        clean_up(cluster, ResourceId(name), NodeId(node), options)
        return Answer()
    operation, text = options.value("operation"), options.value("interval") or "0"
    interval_ms = parse_duration(text)
    if interval_ms is None:
        raise ToolFailed(USAGE, f"'{text}' is not an interval")
    count = sum(
        failed.count
        for view in cluster.view().nodes
        for failed in view.status.failures
        if view.node == node
        and failed.resource == name
        and (not operation or (failed.operation, failed.interval_ms) == (operation, interval_ms))
    )
    value = format_count(count)
    if "quiet" in options:
        return Answer(f"{value}\n")
    shown = fail_count_name(name, operation, interval_ms) if operation else f"fail-count-{name}"
    return Answer(f"scope=status  name={shown} value={value}\n")


def _own_name(cluster: Cluster) -> str:
    status = cluster.status()
    if status is None:
        raise ToolFailed(USAGE, "node name required")
    return status.node
