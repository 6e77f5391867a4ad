"""The metrics of ha_cluster_exporter, with its names and labels: its dashboards and alert rules work unchanged."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from hashell.outcomes import StatusReport
from hashell.outcomes.status import Instance
from hashell.status.monitoring.exposition import Metric, Sample
from hashelld.cib.document import Cib
from hashelld.cib.numbers import node_numbers
from hashelld.cib.properties import properties
from hashelld.model.constraint import Location
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive
from hashelld.model.score import INFINITY, parse_score
from hashelld.policy.attributes import Attributes


_PREFIX: Final = "ha_cluster"
_NO_THRESHOLD: Final = INFINITY
_UNTYPED: Final = "untyped"
"""For names that do not fit their type: a gauge would not end in _count. Queries do not depend on the type."""
_DISK_MODE: Final = "quorum disk "
"""Begins the quorum mode that names the disk."""


def cluster_metrics(report: StatusReport, cib: Cib, changed_ms: int) -> Iterator[Metric]:
    """All of them. `changed_ms`: when the configuration was changed last; 0 if that is not known."""
    status = report.status
    attributes = Attributes(cib, status.wall_ms)
    changed: tuple[Sample, ...] = (({}, changed_ms / 1000),) if changed_ms else ()
    yield Metric(
        f"{_PREFIX}_pacemaker_nodes", "The states of each node; 1 if it is in that state", tuple(_nodes(report))
    )
    yield Metric(
        f"{_PREFIX}_pacemaker_resources",
        "The states of each instance of a resource; 1 if it is in that state",
        tuple(sample for one in report.instances for sample in _instance(one, status.blocked)),
    )
    yield Metric(
        f"{_PREFIX}_pacemaker_node_attributes", "The attributes of each node; always 1", tuple(_attributes(report))
    )
    counts, thresholds = _histories(report, cib, attributes)
    yield Metric(f"{_PREFIX}_pacemaker_fail_count", "How often a resource failed on a node", counts, _UNTYPED)
    yield Metric(
        f"{_PREFIX}_pacemaker_migration_threshold", "After how many failures a resource moves away", thresholds
    )
    yield Metric(
        f"{_PREFIX}_pacemaker_location_constraints", "The scores of location constraints", tuple(_locations(cib))
    )
    yield Metric(f"{_PREFIX}_pacemaker_stonith_enabled", "Are lost nodes fenced?", (({}, properties(cib).has_fencing),))
    is_maintained = properties(cib).is_in_maintenance
    yield Metric(
        f"{_PREFIX}_pacemaker_maintenance_mode_enabled", "Is the cluster in maintenance?", (({}, is_maintained),)
    )
    yield Metric(
        f"{_PREFIX}_pacemaker_config_last_change", "When the configuration was changed last", changed, _UNTYPED
    )
    yield from _quorum(report, cib)


def _nodes(report: StatusReport) -> Iterator[Sample]:
    views = {view.node: view for view in report.status.nodes}
    for node in report.nodes:
        if node.state.startswith("arbiter"):
            continue
        view = views.get(node.node)
        flags = {
            "online": node.state in ("online", "standby", "maintenance"),
            "standby": node.state == "standby",
            "standby_onfail": False,
            "maintenance": node.state == "maintenance",
            "pending": node.state == "pending",
            "unclean": node.state == "UNCLEAN",
            "shutdown": view is not None and view.is_leaving,
            "expected_up": node.state != "offline",
            "dc": node.is_dc,
        }
        kind = "remote" if node.is_remote or (view is not None and view.is_remote) else "member"
        for state, is_so in flags.items():
            yield {"node": node.node, "type": kind, "status": state}, is_so


def _instance(one: Instance, blocked: tuple[str, ...]) -> Iterator[Sample]:
    common = {
        "resource": one.resource,
        "role": one.role.lower(),
        "managed": "true" if one.is_managed else "false",
        "agent": one.agent,
        "group": one.member_of,
        "clone": one.clone,
    }
    flags = {
        "active": bool(one.nodes),
        "orphaned": one.is_removed,
        "blocked": one.is_blocked or any(text.startswith(f"{one.resource}: ") for text in blocked),
        "failed": bool(one.failures),
        "failure_ignored": one.is_failure_ignored,
    }
    for node in one.nodes or one.may_run_on or ("",):
        for state, is_so in flags.items():
            yield {**common, "node": node, "status": state}, is_so


def _attributes(report: StatusReport) -> Iterator[Sample]:
    for view in report.status.nodes:
        for name, value in view.status.attributes.items():
            yield {"node": view.node, "name": name, "value": value}, 1


def _histories(report: StatusReport, cib: Cib, attributes: Attributes) -> tuple[tuple[Sample, ...], tuple[Sample, ...]]:
    """Fail counts and thresholds for each resource that a node has a history of."""
    failed = {(one.resource, node): count for one in report.instances for node, count in one.fail_counts}
    counts: list[Sample] = []
    thresholds: list[Sample] = []
    for view in report.status.nodes:
        for name in dict.fromkeys(without_number(done.resource) for done in view.status.operations):
            labels = {"node": view.node, "resource": name}
            counts.append((labels, _number(failed.get((name, view.node), 0))))
            thresholds.append((labels, _threshold(cib, name, attributes)))
    return tuple(counts), tuple(thresholds)


def _threshold(cib: Cib, name: str, attributes: Attributes) -> float:
    found = cib.find(name)
    meta: Mapping[str, str] = attributes.defaults("rsc_defaults")
    if isinstance(found, Primitive):
        meta = {**meta, **attributes.resolve(found.meta)}
    return parse_score(meta.get("migration-threshold", "")) or _NO_THRESHOLD


def _locations(cib: Cib) -> Iterator[Sample]:
    for found in cib.constraints:
        if isinstance(found, Location):
            labels = {
                "constraint": found.id,
                "node": found.node or "",
                "resource": found.resource or found.pattern or "",
                "role": (found.role or "started").lower(),
            }
            yield labels, _number(parse_score(found.score or "0") or 0)


def _quorum(report: StatusReport, cib: Cib) -> Iterator[Metric]:
    status = report.status
    quorum, own = status.quorum, status.node
    yield Metric(f"{_PREFIX}_corosync_quorate", "Does the node have quorum?", (({}, quorum.has_quorum),))
    votes = {
        "expected_votes": quorum.total,
        "highest_expected": quorum.total,
        "total_votes": quorum.votes,
        "quorum": quorum.needed,
    }
    yield Metric(
        f"{_PREFIX}_corosync_quorum_votes",
        "Votes: of all nodes, of those that are connected, and needed for quorum",
        tuple(({"type": kind}, count) for kind, count in votes.items()),
    )
    heard = {own, *(link.node for link in status.links if link.presence in ("alive", "suspect"))}
    numbers = node_numbers(cib, *quorum.voters)
    yield Metric(
        f"{_PREFIX}_corosync_member_votes",
        "The votes of each connected node",
        tuple(
            ({"node": node, "node_id": numbers[node], "local": "true" if node == own else "false"}, count)
            for node, count in quorum.voters.items()
            if node in heard
        ),
    )
    silent = sum(link.presence in ("suspect", "lost") for link in status.links)
    links = () if status.setup is None else status.setup.links
    silent += sum(bool(link.silent) for link in links)
    help_ = "Nodes that are not heard, and links over which a node is not heard"
    yield Metric(f"{_PREFIX}_corosync_ring_errors", help_, (({}, silent),))
    ring = {"ring_id": str(status.epoch), "node_id": node_numbers(cib, own)[own]} if links else {}
    yield Metric(
        f"{_PREFIX}_corosync_rings",
        "The links of this node; always 1",
        tuple(({**ring, "number": str(at), "address": link.address}, 1) for at, link in enumerate(links)),
    )
    disks = (mode.removeprefix(_DISK_MODE).split()[0] for mode in quorum.modes if mode.startswith(_DISK_MODE))
    state = "unhealthy" if quorum.disk else "healthy"
    yield Metric(
        f"{_PREFIX}_sbd_devices",
        "The quorum disk, by its UUID; always 1",
        tuple(({"device": disk, "status": state}, 1) for disk in disks),
    )


def _number(score: int) -> float:
    if abs(score) < INFINITY:
        return score
    return float("inf") if score > 0 else float("-inf")
