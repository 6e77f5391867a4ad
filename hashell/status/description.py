"""The description of a resource, a node or another object, for `describe` and for Enter in `mon`."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from hashell.grammar.words import quote
from hashell.outcomes import Description, LastWords, Outcome, Section, StatusReport
from hashelld.model.ids import without_number
from hashelld.model.incident import FAILURE


RESOURCE: Final = "resource"
NODE: Final = "node"
OBJECT: Final = "object"
"""Any other object of the configuration, such as a constraint."""
_IF_LOST: Final = "If it were lost"
_SECTIONS: Final = {
    RESOURCE: {
        "Why": "resource why {}",
        "Failures": "history failures {} --limit 5",
        "Dependencies": "resource tree {}",
        "Operations": "resource operations {}",
        "Configuration": "configure show {}",
    },
    NODE: {
        "Attributes": "node show {}",
        "Failures": "history failures {} --limit 5",
        _IF_LOST: "simulate --node-fail {}",
        "Events": "history node {} --limit 10",
        "Fencings": "history fencings {} --limit 3",
    },
    OBJECT: {"Configuration": "configure show related:{}", "Changes": "history log {} --limit 5"},
}
"""A description is made of ordinary commands, each below a title."""


def commands_for(kind: str, name: str) -> tuple[str, ...]:
    """The command lines whose answers make up a description. They only read."""
    return tuple(line.format(quote(name)) for line in _SECTIONS[kind].values())


def described(kind: str, name: str, report: StatusReport, results: Iterable[tuple[Outcome | None, str]]) -> Description:
    """The description, given the answer or the error of each of its commands that has run."""
    nodes = tuple(node for node in report.nodes if kind == NODE and node.node == name)
    if kind == NODE:
        parts = tuple(one for one in report.instances if name in (*one.nodes, *one.may_run_on))
        findings = tuple(one for one in report.findings if one.node == name)
    else:
        parts = tuple(one for one in report.instances if name in (one.resource, one.group, one.member_of))
        names = {name, *(part for one in parts for part in (one.resource, one.group) if part)}
        findings = tuple(one for one in report.findings if one.is_about(names))
    is_off = any(node.state in ("offline", "UNCLEAN") for node in nodes)
    sections = tuple(
        Section(title=title, command=line, answer=answer, error=error)
        for title, line, (answer, error) in zip(_SECTIONS[kind], commands_for(kind, name), results, strict=False)
        if not (is_off and title == _IF_LOST)
    )
    return Description(
        kind=kind,
        name=name,
        nodes=nodes,
        instances=parts,
        findings=findings,
        last_words=_last_words(report, {one.resource for one in parts}) if kind == RESOURCE else None,
        sections=sections,
    )


def _last_words(report: StatusReport, names: set[str]) -> LastWords | None:
    status = report.status
    said = [
        LastWords(one.at_ms, one.resource, one.operation, one.node, one.reason)
        for one in status.incidents
        if one.kind == FAILURE
    ]
    said += [
        LastWords(one.ended_ms or one.started_ms, one.resource, one.operation, view.node, one.reason)
        for view in status.nodes
        for one in view.status.operations
        if one.is_failed
    ]
    return max((one for one in said if one.text and without_number(one.resource) in names), default=None)
