"""`pcs resource failcount [show]`: how often resources have failed on which nodes."""

from __future__ import annotations

from collections import Counter

from hashell.compat.pcs.job import Job, Shown, resource_in
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashelld.cib.resources import members_of
from hashelld.model.duration import parse_duration
from hashelld.model.ids import without_number
from hashelld.policy.state.nodes import format_count


def shown(job: Job) -> Shown:
    """`resource failcount show [ID] [node=NODE] [operation=NAME [interval=TIME]] [--full]`; pcs 0.9 has `ID NODE`."""
    name, *nodes = [word for word in job.words if "=" not in word] or [""]
    given = pairs([*(f"node={node}" for node in nodes), *(word for word in job.words if "=" in word)])
    filters = {key: value for key, value in given.items() if value}
    counts = _counts(job, name, filters)
    if not counts:
        if name and resource_in(job.cib, name) is None:
            raise PcsRefused(f"Resource '{name}' does not exist")
        return Shown(_headline("No failcounts", name, filters))
    lines = []
    for resource, by_node in sorted(counts.items()):
        lines.append(_headline("Failcounts", resource, filters))
        for node, by_operation in sorted(by_node.items()):
            if job.has("--full"):
                lines.append(f"  {node}:")
                lines += [f"    {op} {ms}ms: {format_count(count)}" for (op, ms), count in sorted(by_operation.items())]
            else:
                lines.append(f"  {node}: {format_count(by_operation.total())}")
    return Shown("\n".join(lines))


def _counts(job: Job, name: str, filters: dict[str, str]) -> dict[str, dict[str, Counter[tuple[str, int]]]]:
    """By resource, node, and operation with its interval. A group or clone stands for what is in it."""
    if "interval" in filters and "operation" not in filters:
        raise PcsUsage("If option 'interval' is specified, option 'operation' must be specified as well")
    interval_ms = parse_duration(filters.get("interval", "0"))
    if interval_ms is None:
        raise PcsRefused(f"'{filters['interval']}' is not a valid interval value, use a time such as 10s")
    wanted = (name, *members_of(job.cib, name))
    found: dict[str, dict[str, Counter[tuple[str, int]]]] = {}
    for view in job.view().nodes:
        for failed in view.status.failures:
            resource = without_number(failed.resource)
            is_other = filters.get("node", view.node) != view.node or (name and resource not in wanted)
            is_other_operation = filters.get("operation", failed.operation) != failed.operation
            is_other_interval = "interval" in filters and interval_ms != failed.interval_ms
            if failed.count and not (is_other or is_other_operation or is_other_interval):
                by_operation = found.setdefault(resource, {}).setdefault(view.node, Counter())
                by_operation[failed.operation, failed.interval_ms] += failed.count
    return found


def _headline(first: str, resource: str, filters: dict[str, str]) -> str:
    forms = {"operation": "for operation", "interval": "with interval"}
    forms |= {"resource": "of resource" if "operation" in filters else "for resource", "node": "on node"}
    values = {**filters, "resource": resource}
    return " ".join((first, *(f"{form} '{values[name]}'" for name, form in forms.items() if values.get(name))))
