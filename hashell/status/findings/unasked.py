"""Findings about nodes that cannot call the agent of a resource."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts, lack_of
from hashelld.cib.properties import properties
from hashelld.model.agents.unasked import (
    BARRED,
    MARKS,
    NO_PROCESS,
    NO_SYSTEMD,
    UNANSWERED,
    UNPROBED,
    is_lost_file,
    mark_text,
)
from hashelld.model.history import ActionResult
from hashelld.model.ids import without_number
from hashelld.model.wording import listed


_EFFECTS: Final = {
    UNANSWERED: "is left as it is, unmonitored",
    BARRED: "cannot start or restart on {node}",
    UNPROBED: "cannot be probed",
}


def unasked(facts: Facts) -> Iterator[Finding]:
    """One for each resource and node."""
    for view in facts.status.nodes:
        if not view.online:
            continue
        marks = {without_number(one.resource): one for one in view.status.operations if one.operation in MARKS}
        for name, mark in marks.items():
            effect, found = _EFFECTS[mark.operation].format(node=view.node), _found_on(facts, name, view.node)
            if mark.operation == UNANSWERED and found:
                effect = f"runs on {listed(found)}, and may also run on {view.node}"
            text = f"{name} {effect}: {mark_text(mark, view.node)}"
            advice = f"correct that on {view.node}; the cluster then goes on by itself"
            if mark.operation == UNANSWERED and mark.reason.startswith("secret"):
                text += f". If you have configured another secret instead: resource cleanup {name}"
            if mark.operation == UNANSWERED and found:
                advice += f". If you are sure that it is not running there: resource cleanup {name} {view.node} --force"
            elif mark.operation == UNANSWERED:
                advice += _ways_out(facts, name, view.node)
            elif is_lost_file(mark):
                text += f". If you are sure that it is not running there: resource cleanup {name} {view.node}"
            yield Finding(
                WARNING,
                "blocked",
                "BLOCKED",
                text,
                name,
                view.node,
                advice=advice,
                fault=_fault(facts, view.node, mark),
            )


def _found_on(facts: Facts, name: str, node: str) -> tuple[str, ...]:
    """Where a resource is known to run, beside the copy that it may have on this node."""
    doubted = (one for one in facts.instances if one.resource == name and node in one.may_run_on)
    return next((one.nodes for one in doubted if not one.is_promotable), ())


def _fault(facts: Facts, node: str, mark: ActionResult) -> str:
    """What the node lacks, or what is wrong with the whole node, is one fault for all its resources."""
    if mark.cause in (NO_PROCESS, NO_SYSTEMD):
        return f"{mark.cause} {node}"
    missing = facts.lacks.of(node, mark.resource)
    if missing is not None and missing.is_uncallable:
        return lack_of(missing.lack)
    return f"unasked {without_number(mark.resource)} {mark.reason}"


def _ways_out(facts: Facts, name: str, node: str) -> str:
    """A deleted resource cannot be named in a command."""
    where = node if facts.cib.find(name) is None else f"{name} {node}"
    text = f". To give it up, stop it by hand in maintenance mode, then: resource cleanup {where} --force"
    return f"{text}. To force a failover: node fence {node}" if properties(facts.cib).has_fencing else text
