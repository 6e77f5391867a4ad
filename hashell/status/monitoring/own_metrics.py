"""Metrics that only hashell has, in base units."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from hashell.outcomes import Finding, StatusReport
from hashell.outcomes.status import UNKNOWN, TicketLine
from hashell.status.findings.labels import KINDS, NOT_RUNNING
from hashell.status.monitoring.exposition import Metric
from hashelld.model.incident import DONE, FENCING, OUTAGE, Incident


def up(*, is_up: bool) -> Metric:
    """Did a daemon answer?"""
    return Metric("hashell_up", "Does the cluster daemon of this node answer?", (({}, is_up),))


def own_metrics(report: StatusReport) -> Iterator[Metric]:
    """All that can be told from the status."""
    status, quorum = report.status, report.status.quorum
    yield up(is_up=True)
    build = {"version": status.daemon_version, "cluster": status.cluster}
    yield Metric("hashell_build_info", "The version of the daemon; always 1", ((build, 1),))
    yield Metric(
        "hashell_quorum_margin_votes",
        "Votes that can be lost without losing quorum",
        (({}, quorum.votes - quorum.needed),),
    )
    yield Metric(
        "hashell_unsafe",
        "Reasons why the cluster is not safe; always 1",
        tuple(({"reason": r}, 1) for r in quorum.unsafe),
    )
    runs: dict[str, bool] = {}
    for one in report.instances:
        runs[one.resource] = runs.get(one.resource, False) or bool(one.nodes)
    missed = {name for one in report.findings if one.kind in NOT_RUNNING for name in one.resources}
    wanted = [one for one in report.instances if one.nodes or one.resource in missed or one.role == UNKNOWN]
    yield Metric(
        "hashell_resource_up",
        "Is the resource running somewhere? Resources that are stopped on purpose are left out",
        tuple(({"resource": name}, runs[name]) for name in dict.fromkeys(one.resource for one in wanted)),
    )
    if unwatched := dict.fromkeys(one.resource for one in report.instances if not one.is_watched):
        yield Metric(
            "hashell_resource_unwatched",
            "The resource has no monitor, so hashell_resource_up only says that it was started",
            tuple(({"resource": name}, True) for name in unwatched),
        )
    if doubts := [(one.resource, node) for one in report.instances for node in one.may_run_on]:
        yield Metric(
            "hashell_resource_may_run",
            "The resource may be running on the node, but that is not known",
            tuple(({"resource": name, "node": node}, True) for name, node in doubts),
        )
    yield Metric(
        "hashell_node_silence_seconds",
        "How long this node has not heard another one",
        tuple(({"node": link.node}, link.silence_ms / 1000) for link in status.links if link.silence_ms is not None),
    )
    yield from _ticket_metrics(report.tickets)
    if status.watchdog is not None:
        yield Metric(
            "hashell_watchdog_armed", "Will the watchdog reset a hung node?", (({}, status.watchdog.is_armed),)
        )
    yield Metric(
        "hashell_dropped_total",
        "Messages that this daemon dropped since it started",
        tuple(({"kind": one.kind}, one.count) for one in status.drops),
        "counter",
    )


def _ticket_metrics(tickets: Sequence[TicketLine]) -> Iterator[Metric]:
    granted = tuple(({"ticket": one.ticket}, one.is_granted) for one in tickets)
    standby = tuple(({"ticket": one.ticket}, one.is_standby) for one in tickets)
    ends = tuple(({"ticket": one.ticket}, one.ends_ms / 1000) for one in tickets if one.ends_ms)
    if tickets:
        yield Metric("hashell_ticket_granted", "Does this site hold the ticket?", granted)
        yield Metric("hashell_ticket_standby", "Is the ticket in standby at this site?", standby)
        yield Metric("hashell_ticket_expiry_timestamp_seconds", "When the grant ends unless it is renewed", ends)


def finding_metrics(findings: Sequence[Finding]) -> Iterator[Metric]:
    """The findings, and the verdict of `check`. Their texts have times, so they would make new series all the time."""
    worst = max((one.state.exit_code for one in findings), default=0)
    yield Metric("hashell_check_state", "The verdict of hashell check: 0 OK, 1 warning, 2 critical", (({}, worst),))
    counts = Counter((one.severity, one.kind, one.label, one.resource, one.node) for one in findings)
    yield Metric(
        "hashell_findings",
        "What is wrong, as hashell cluster health lists it; how many findings have these labels",
        tuple(
            ({"severity": severity, "kind": kind, "label": label, "meaning": KINDS[kind], **_about(resource, node)}, n)
            for (severity, kind, label, resource, node), n in counts.items()
        ),
    )


def _about(resource: str, node: str) -> dict[str, str]:
    return {name: value for name, value in (("resource", resource), ("node", node)) if value}


def incident_metrics(incidents: Iterable[Incident]) -> Iterator[Metric]:
    """What the record of incidents tells; it outlives restarts, and is the same on all nodes."""
    found = sorted(incidents, key=lambda one: one.at_ms)
    outages = {one.resource: one for one in found if one.kind == OUTAGE and one.is_over}
    yield Metric(
        "hashell_resource_last_outage_seconds",
        "How long the last outage of a resource was, from its last good answer to its next start",
        tuple(({"resource": name}, (one.ended_ms - one.at_ms) / 1000) for name, one in outages.items()),
    )
    fenced = {str(one.node): one for one in found if one.kind == FENCING and one.outcome == DONE}
    yield Metric(
        "hashell_fencing_last_success_timestamp_seconds",
        "When a node was last fenced",
        tuple(({"node": node}, one.ended_ms / 1000) for node, one in fenced.items()),
    )
    yield Metric(
        "hashell_fencing_last_duration_seconds",
        "How long the last successful fencing of a node took",
        tuple(({"node": node}, (one.ended_ms - one.at_ms) / 1000) for node, one in fenced.items()),
    )
