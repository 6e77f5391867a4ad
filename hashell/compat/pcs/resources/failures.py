"""`pcs resource cleanup`, `refresh` and `failcount reset`."""

from __future__ import annotations

from hashell.compat.pcs.job import Changed, Job, Own, Reply, own, resource_in
from hashell.compat.pcs.line import pairs
from hashell.compat.pcs.refusal import PcsRefused, PcsUsage
from hashelld.cib.resources import members_of, outermost_of
from hashelld.model.duration import parse_duration
from hashelld.model.history import fail_count_name
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.wire.client import Cleanup, Request, SetAttribute


def _read(job: Job) -> tuple[str, dict[str, str]]:
    """The resource, and the NAME=VALUE words. A member stands for its whole group or clone, except with --strict."""
    name = next((word for word in job.words if "=" not in word), "")
    older = (f"node={job.value('--node')}",) if job.has("--node") else ()
    settings = pairs(word for word in (*job.words, *older) if "=" in word)
    if (node := settings.get("node")) and job.cib.node(NodeId(node)) is None and job.cib.find(node) is None:
        raise PcsRefused(f"Node '{node}' does not appear to exist in configuration")
    is_unknown = name and resource_in(job.cib, without_number(name)) is None
    if is_unknown and not (job.is_live and any(name in one.status.started for one in job.view().nodes)):
        raise PcsRefused(f"Resource '{name}' not found")
    name = without_number(name)
    return (name if job.has("--strict") else outermost_of(job.cib, name)), settings


def cleanup(job: Job) -> Reply:
    """`resource cleanup [ID] [node=NODE] [operation=OPERATION [interval=INTERVAL]]`."""
    resource, settings = _read(job)
    node, operation, interval = (settings.get(name, "") for name in ("node", "operation", "interval"))
    if interval and not operation:
        raise PcsRefused("interval= can only be used with operation=")
    if not operation:
        return own("resource", "cleanup", resource, node)
    interval_ms = parse_duration(interval) if interval else None
    if interval and interval_ms is None:
        raise PcsRefused(f"'{interval}' is not a valid interval value, use a duration such as 10s")
    return _of_operation(job, resource, node, operation, interval_ms)


def _of_operation(job: Job, resource: str, node: str, operation: str, interval_ms: int | None) -> Reply:
    """A resource with no other failures is cleaned up. Otherwise only the count of this operation is cleared."""
    meant = (resource, *members_of(job.cib, resource))
    failed: dict[tuple[str, NodeId], set[tuple[str, int]]] = {}
    for view in job.view().nodes:
        if node not in ("", view.node):
            continue
        for one in view.status.failures:
            failed.setdefault((without_number(one.resource), view.node), set()).add((one.operation, one.interval_ms))
    commands: list[tuple[str, ...]] = []
    requests: list[Request] = []
    for (name, where), all_ in failed.items():
        chosen = sorted(one for one in all_ if one[0] == operation and interval_ms in (None, one[1]))
        if resource and name not in meant:
            continue
        if len(chosen) == len(all_):
            commands.append(("resource", "cleanup", name, where))
            requests.append(Cleanup(ResourceId(name), where))
        else:
            commands += [("resource", "failcount", name, "delete", where, operation, f"{ms}ms") for _, ms in chosen]
            requests += [SetAttribute(node=where, name=fail_count_name(name, *one)) for one in chosen]
    return Own(tuple(commands), requests=tuple(requests)) if commands else Changed(job.cib)


def reset(job: Job) -> Reply:
    """`resource failcount reset ID [NODE]` of pcs 0.9."""
    if not job.words:
        raise PcsUsage
    return own("resource", "failcount", job.words[0], "delete", *job.words[1:])


def refresh(job: Job) -> Reply:
    """`resource refresh [ID] [node=NODE]`."""
    resource, settings = _read(job)
    return own("resource", "refresh", resource, settings.get("node", ""))
