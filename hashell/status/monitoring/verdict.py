"""Sum up findings and figures in one verdict."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Final

from msgspec.structs import replace

from hashell.outcomes import NOTE, WARNING, Checked, CheckState, Figure, Finding, StatusReport
from hashell.outcomes.status import NOT_WATCHED
from hashell.status.findings.facts import some
from hashell.status.findings.find import critical_fault
from hashell.status.findings.labels import NOT_RUNNING
from hashell.status.monitoring.figures import figures
from hashell.status.monitoring.ranges import Range
from hashell.views.faults import faults_in
from hashelld.model.wording import by_count, listed


_TOLD_MAX: Final = 3
"""The first line tells at most this many faults."""

Thresholds = Mapping[str, Range]


def judge(
    report: StatusReport,
    *,
    resources: Collection[str] = (),
    nodes: Collection[str] = (),
    ignored: Collection[str] = (),
    warning: Thresholds | None = None,
    critical: Thresholds | None = None,
) -> Checked:
    """The verdict. With `resources` or `nodes`, only what concerns one of them counts."""
    values = figures(report)
    is_partial = bool(resources or nodes)
    found = tuple(
        one
        for one in map(_as_checked, report.findings)
        if one.state is not NOTE and one.kind not in ignored
        if not is_partial or one.is_about(resources) or one.node in nodes
    )
    limits = {CheckState.CRITICAL: critical or {}, CheckState.WARNING: warning or {}}
    exceeded = tuple(_exceeded(values, limits))
    found = (*exceeded, *found)
    state = max((one.state for one in found), default=CheckState.OK, key=lambda one: one.exit_code)
    told = [one.line for one in faults_in(sorted(found, key=lambda one: -one.state.exit_code))]
    if len(told) > _TOLD_MAX:
        told[_TOLD_MAX:] = [f"{len(told) - _TOLD_MAX} more"]
    if state is not CheckState.CRITICAL:
        told.append(_well(report, resources, nodes, values["nodes_online"]))
        if resources or not nodes:
            told += _unwatched(report, resources)
    readiness = report.readiness and report.readiness.beside(critical_fault(exceeded))
    return Checked(
        state=state,
        summary="; ".join(told),
        findings=found,
        readiness="" if is_partial or readiness is None else readiness.verdict,
        figures=tuple(
            Figure(name=name, value=value, max=most, **_written(name, limits)) for name, (value, most) in values.items()
        ),
    )


def _as_checked(one: Finding) -> Finding:
    """People can ask again; a monitoring system must not be told OK for what was not examined."""
    return replace(one, state=WARNING) if one.kind == "unexamined" else one


def _exceeded(
    values: Mapping[str, tuple[float, float | None]], limits: Mapping[CheckState, Thresholds]
) -> Iterable[Finding]:
    for name, (value, _) in values.items():
        for state, ranges in limits.items():
            if name in ranges and ranges[name].alerts(value):
                yield Finding(state, "threshold", "FIGURE", f"{name} is {value:g}, outside {ranges[name].text}")
                break


def _written(name: str, limits: Mapping[CheckState, Thresholds]) -> dict[str, str]:
    return {state.value: ranges[name].text for state, ranges in limits.items() if name in ranges}


def _well(
    report: StatusReport, resources: Collection[str], nodes: Collection[str], present: tuple[float, float | None]
) -> str:
    """What works, for the end of the first line."""
    if resources:
        places = dict.fromkeys(node for one in report.instances if one.resource in resources for node in one.nodes)
        name = next(iter(resources))
        if places:
            is_paused = any(one.kind == "maintenance" and one.is_about(resources) for one in report.findings)
            state = "was last seen running" if is_paused else "is running"
            if not all(one.is_watched for one in report.instances if one.resource in resources):
                state = "was started"
            return f"{name} {state} on {', '.join(places)}"
        if lacking := [one.text for one in report.findings if one.kind == "ticket" and one.is_about(resources)]:
            return lacking[0]
        is_meant = not any(one.kind in NOT_RUNNING and one.is_about(resources) for one in report.findings)
        return f"{name} is meant to be stopped" if is_meant else f"{name} is not running"
    if nodes:
        return "; ".join(f"{one.node} is {one.state}" for one in report.nodes if one.node in nodes)
    online, total = present
    do_all_run = not any(one.kind in NOT_RUNNING for one in report.findings)
    lacking = [one.ticket for one in report.tickets if one.resources and not one.is_granted]
    services = f", this site does not hold {listed(lacking, 'or')}" if lacking else f", {_running(report)}"
    is_paused = any(one.resources and one.is_granted and one.is_standby for one in report.tickets)
    return f"{online:g} of {total or 0:g} nodes online{services if do_all_run and not is_paused else ''}"


def _running(report: StatusReport) -> str:
    """In maintenance, the cluster does not notice that a service dies."""
    if report.is_in_maintenance:
        return "no service is monitored"
    is_paused = any(one.kind == "maintenance" and one.resources for one in report.findings)
    started = [one for one in report.instances if one.nodes and not one.is_device]
    if not all(one.is_watched for one in started):
        is_any_watched = any(one.is_watched and one.is_managed for one in started)
        return "every watched service runs" if is_any_watched else "no service is watched"
    return "every managed service runs" if is_paused else "every service runs"


def _unwatched(report: StatusReport, resources: Collection[str]) -> list[str]:
    """The started resources for which the check cannot vouch, with the command that gives one of them a monitor."""
    found = [one for one in report.instances if not one.is_watched and (not resources or one.resource in resources)]
    if not found:
        return []
    names = tuple(dict.fromkeys(one.resource for one in found))
    text = f"{some(names)} {by_count(len(names), 'is', 'are')} {NOT_WATCHED}"
    command = next((one.monitor_command for one in found if one.monitor_command), "")
    return [f"{text} (hashell {command})" if command else text]
