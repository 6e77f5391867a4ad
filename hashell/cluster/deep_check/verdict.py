"""What the reports of the nodes mean for the readiness of the cluster. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from msgspec.structs import replace

from hashell.cluster.deep_check.compare import compare_files
from hashell.cluster.deep_check.messages import NodeReport, NodeRequest, Task, TaskResult, Validation
from hashell.cluster.firewall.verdict import PortFlaw
from hashell.configuration.units.flaws import UnitFlaw, flaws_of
from hashell.configuration.units.resources import UnitResources
from hashell.outcomes import Readiness
from hashell.outcomes.deep_check import DeepCheck, DeepEffect, DeepFinding, DeepKind, Fix
from hashell.status.findings.self_checks import named_hardware
from hashelld.cib.document import Cib
from hashelld.model.ids import NodeId
from hashelld.model.options import COMPARE_FILES
from hashelld.model.wording import counted, listed
from hashelld.wire.self_check import Lack


def judge(
    requests: Mapping[NodeId, NodeRequest],
    answers: Mapping[NodeId, NodeReport | str],
    bundles: tuple[str, ...] = (),
    cib: Cib | None = None,
    closed: Iterable[PortFlaw] = (),
) -> DeepCheck:
    """The findings, the worst first. An answer is a report, or the reason why there is none."""
    reports = {node: answer for node, answer in answers.items() if isinstance(answer, NodeReport)}
    results = [(node, task, reports[node].results[task.resource]) for node in reports for task in requests[node].tasks]
    files, of_files = compare_files(requests, reports)
    of_active = {(task.resource, result.reason) for _, task, result in results if task.is_active}
    findings = [
        *(_of_node(node, answer) for node, answer in answers.items() if isinstance(answer, str)),
        *of_files,
        *filter(None, (_of_validation(requests[node], task, result, of_active) for node, task, result in results)),
        *_of_addresses(requests, reports),
        *_of_lists(task for _, task, _ in results),
        *(_of_units(UnitResources(cib), requests, reports) if cib is not None else ()),
        *map(_of_firewall, closed),
    ]
    if bundles:
        text = "the agents and files inside containers"
        findings.append(DeepFinding(kind=DeepKind.FILE, effect=DeepEffect.NOT_CHECKED, text=text, resources=bundles))
    return DeepCheck(
        nodes=tuple(reports),
        validations=sum(result.validation in (Validation.PASSED, Validation.FAILED) for _, _, result in results),
        files=files,
        findings=tuple(sorted(findings, key=lambda one: list(DeepEffect).index(one.effect))),
    )


def lacks_in(check: DeepCheck) -> dict[NodeId, list[Lack]]:
    """What keeps resources from starting on each node, for the plans of takeovers."""
    lacks: dict[NodeId, list[Lack]] = {}
    for one in (one for one in check.findings if one.effect is DeepEffect.FAILS):
        kind, why = ("file", f"{one.path} is missing") if one.path else ("validation", "its validation fails")
        lacks.setdefault(NodeId(one.node), []).append(Lack(kind=kind, name=one.path, resources=one.resources, why=why))
    return lacks


def with_deep_check(readiness: Readiness, check: DeepCheck) -> Readiness:
    """A cluster is not called ready while a node is unchecked or differs, even if the plans find a place for all."""
    told = replace(readiness, deep=check)
    problems = [one for one in check.findings if one.effect is not DeepEffect.NOT_CHECKED]
    if not problems or not readiness.is_ready:
        return told
    if unchecked := [one.node for one in problems if one.kind is DeepKind.NODE]:
        return replace(told, is_ready=False, summary=f"{listed(unchecked)} could not be checked")
    return replace(told, is_ready=False, summary=f"the deep check has found {counted(len(problems), 'problem')}")


def _of_node(node: NodeId, why: str) -> DeepFinding:
    text = f"{node} could not be checked: {why}"
    return DeepFinding(kind=DeepKind.NODE, effect=DeepEffect.UNKNOWN, text=text, node=node)


def _of_firewall(flaw: PortFlaw) -> DeepFinding:
    if not flaw.mend:
        return DeepFinding(kind=DeepKind.FIREWALL, effect=DeepEffect.NOT_CHECKED, text=str(flaw), node=flaw.node)
    text = f"{flaw.node} may not rejoin after it was fenced: {flaw.text}"
    fixes = (Fix(flaw.node, flaw.mend),)
    return DeepFinding(kind=DeepKind.FIREWALL, effect=DeepEffect.UNKNOWN, text=text, node=flaw.node, fixes=fixes)


def _of_validation(
    request: NodeRequest, task: Task, result: TaskResult, of_active: Collection[tuple[str, str]]
) -> DeepFinding | None:
    """`of_active` has each resource with what its agent says where it runs.

    The same complaint elsewhere does not prove that a start would fail: some validations demand more than a start.
    """
    if result.validation in (Validation.PASSED, Validation.UNIMPLEMENTED):
        return None
    node, effect, advice = request.node, DeepEffect.FAILS, ""
    text, has_failed = f"the validation fails on {node}: {result.reason}", result.validation is Validation.FAILED
    if result.validation is Validation.UNFINISHED:
        effect, text = DeepEffect.UNKNOWN, f"the validation did not finish on {node}: {result.reason}"
        advice = f"if it needs more time, give {task.resource} an op validate-all with a timeout"
    elif has_failed and task.is_active:
        effect, text = DeepEffect.UNKNOWN, f"it runs on {node}, but the validation fails there: {result.reason}"
        advice = "correct that before its next start; if the agent is wrong, add: op validate-all enabled=false"
    elif has_failed and (awaited := request.absent.get(result.needed, task.awaited)):
        effect = DeepEffect.NOT_CHECKED
        text = f"the validation on {node}, which needs {awaited} there ({result.reason})"
    elif has_failed and (task.resource, result.reason) in of_active:
        effect = DeepEffect.UNKNOWN
    return DeepFinding(
        kind=DeepKind.VALIDATION, effect=effect, text=text, node=node, resources=(task.resource,), advice=advice
    )


def _of_units(
    resources: UnitResources, requests: Mapping[NodeId, NodeRequest], reports: Mapping[NodeId, NodeReport]
) -> Iterator[DeepFinding]:
    """Each flaw once. It names its nodes only if another one is without it."""
    looked: dict[str, list[NodeId]] = {}
    flawed: dict[tuple[str, UnitFlaw], list[NodeId]] = {}
    for node, report in reports.items():
        names = tuple(task.resource for task in requests[node].tasks if task.resource in resources.agents)
        if report.units is not None:
            for name in names:
                looked.setdefault(name, []).append(node)
                for flaw in flaws_of(name, resources, report.units):
                    flawed.setdefault((name, flaw), []).append(node)
        elif names:
            text = f"what the units start on {node}: systemd has not answered"
            yield DeepFinding(kind=DeepKind.UNIT, effect=DeepEffect.NOT_CHECKED, text=text, node=node, resources=names)
    for (name, flaw), nodes in flawed.items():
        is_partial = nodes != looked[name]
        yield DeepFinding(
            kind=DeepKind.UNIT,
            effect=DeepEffect.UNKNOWN,
            text=f"on {listed(nodes)}, {flaw.text}" if is_partial else flaw.text,
            node=nodes[0] if len(nodes) == 1 else "",
            resources=(name,),
            advice=f"{flaw.advice}; to accept it, add: op validate-all enabled=false",
        )


def _of_addresses(
    requests: Mapping[NodeId, NodeRequest], reports: Mapping[NodeId, NodeReport]
) -> Iterator[DeepFinding]:
    """Each duplicate once, however many nodes have heard it."""
    others: dict[tuple[str, str], set[str]] = {}
    for node, report in reports.items():
        tasks = requests[node].addresses
        if report.holders is None and tasks:
            text = f"whether another machine has the address: {node} cannot ask"
            names = tuple(one.resource for one in tasks)
            yield DeepFinding(
                kind=DeepKind.ADDRESS, effect=DeepEffect.NOT_CHECKED, text=text, node=node, resources=names
            )
        for one in tasks:
            if hardware := (report.holders or {}).get(one.resource):
                others.setdefault((one.resource, one.ip), set()).update(hardware)
    of_nodes = {node: report.hardware for node, report in reports.items()}
    for (name, ip), found in others.items():
        yield DeepFinding(
            kind=DeepKind.ADDRESS,
            effect=DeepEffect.UNKNOWN,
            text=f"another machine has {ip}: {named_hardware(sorted(found), of_nodes)}",
            resources=(name,),
            advice=f"remove the address from that machine, or give {name} another one",
        )


def _of_lists(tasks: Iterable[Task]) -> Iterator[DeepFinding]:
    wrong: dict[str, dict[str, None]] = {}
    for task in tasks:
        for entry in (entry for entry in task.listed if not entry.startswith("/")):
            wrong.setdefault(entry, {})[task.resource] = None
    for entry, resources in wrong.items():
        text = f"'{entry}' in {COMPARE_FILES} is not an absolute path"
        yield DeepFinding(kind=DeepKind.FILE, effect=DeepEffect.UNKNOWN, text=text, resources=tuple(resources))
