"""What is wrong with a cluster, and how bad that is for the people who are woken up by it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from hashell.outcomes import UNKNOWN, CheckState, Finding, Instance, NodeLine, StatusReport
from hashelld.model.wording import listed
from hashelld.wire.client import NODE_LEVEL


KINDS: Final = {
    "quorum": "the node has no quorum",
    "unclean": "a lost node may still run its resources",
    "fencing": "a node could not be fenced, or is being fenced",
    "stopped": "a resource that should run does not",
    "unknown": "it is not known whether a resource runs",
    "node": "a node is offline or about to join",
    "standby": "a node is in standby",
    "maintenance": "a node is in maintenance, or a resource is not managed",
    "failure": "a resource failed; it may run again",
    "blocked": "the cluster cannot carry out an action",
    "leftover": "a constraint of resource move or ban is still there",
    "unsafe": "the configuration is not safe",
    "notice": "the daemon has a warning",
}
"""The kinds of findings, the worst first."""

_ABSENT: Final = frozenset({"offline", "pending", "arbiter lost"})
_PRESENT: Final = frozenset({"online", "standby", "maintenance"})


def find(report: StatusReport, demoted: frozenset[str] = frozenset()) -> tuple[Finding, ...]:
    """Everything that is wrong, the worst first. `demoted` are clones that need no promoted instance."""
    found = (*_of_cluster(report), *_of_nodes(report.nodes), *_of_resources(report, demoted))
    order = list(KINDS)
    return tuple(sorted(found, key=lambda one: (-one.state.exit_code, order.index(one.kind))))


def _of_cluster(report: StatusReport) -> Iterator[Finding]:
    status = report.status
    if not status.quorum.has_quorum:
        yield Finding(CheckState.CRITICAL, "quorum", f"{status.node} has no quorum ({status.quorum.reason})")
    elif status.dc is None:
        yield Finding(CheckState.CRITICAL, "quorum", "there is no DC: nothing is started or moved")
    for text in status.fencing:
        yield Finding(CheckState.WARNING, "fencing", f"fencing is under way: {text}")
    for done in {one.target: one for one in status.fenced if one.level == NODE_LEVEL}.values():
        if not done.ok:
            text = f"fencing {done.target} failed: {done.reason or done.device}"
            yield Finding(CheckState.CRITICAL, "fencing", text, node=done.target)
    for text in status.quorum.unsafe:
        yield Finding(CheckState.WARNING, "unsafe", text)
    for text in status.notices:
        yield Finding(CheckState.WARNING, "notice", text)


def _of_nodes(nodes: Iterable[NodeLine]) -> Iterator[Finding]:
    for one in nodes:
        if one.state == "UNCLEAN":
            text = f"{one.node} is lost and may still run its resources"
            yield Finding(CheckState.CRITICAL, "unclean", text, node=one.node)
        elif one.state in _ABSENT:
            yield Finding(CheckState.WARNING, "node", f"{one.node} is {one.state}", node=one.node)
        elif one.state in ("standby", "maintenance"):
            yield Finding(CheckState.WARNING, one.state, f"{one.node} is in {one.state}", node=one.node)


def _of_resources(report: StatusReport, demoted: frozenset[str]) -> Iterator[Finding]:
    reasons: dict[str, str] = {}
    for text in report.status.blocked:
        name, _, reason = text.partition(": ")
        reasons.setdefault(name, reason or text)
    promoted = {one.resource for one in report.instances if one.role == "Promoted"}
    for one in report.instances:
        yield from _of_instance(one, reasons.pop(one.resource, ""))
        wants_promotion = one.is_promotable and one.group not in demoted
        if wants_promotion and one.role == "Unpromoted" and one.resource not in promoted:
            yield Finding(CheckState.CRITICAL, "stopped", f"{one.group} has no promoted instance", one.resource)
    for name, reason in reasons.items():
        yield Finding(CheckState.WARNING, "blocked", f"{name}: {reason}", name)
    for left in report.leftovers:
        verb = "banned from" if left.is_ban else "bound to"
        text = f"{left.resource} is still {verb} {left.node}: resource clear {left.resource}"
        yield Finding(CheckState.WARNING, "leftover", text, left.resource, left.node)


def _of_instance(one: Instance, reason: str) -> Iterator[Finding]:
    if one.role == UNKNOWN:
        text = f"it is not known whether {one.resource} runs on {listed(one.may_run_on)}"
        yield Finding(CheckState.CRITICAL, "unknown", text, one.resource)
    elif is_down(one):
        why = reason or "; ".join(one.failures) or one.note
        text = f"{one.resource} is not running{f': {why}' if why else ''}"
        yield Finding(CheckState.CRITICAL, "stopped", text, one.resource)
    else:
        if reason:
            yield Finding(CheckState.WARNING, "blocked", f"{one.resource}: {reason}", one.resource)
        for text in one.failures:
            yield Finding(CheckState.WARNING, "failure", f"{one.resource}: {text}", one.resource)
    if not one.is_managed:
        yield Finding(CheckState.WARNING, "maintenance", f"{one.resource} is not managed", one.resource)


def is_down(one: Instance) -> bool:
    """Does it run nowhere although it should?"""
    return one.role == "Stopped" and not one.nodes and not one.is_to_stop


def figures(report: StatusReport) -> dict[str, tuple[float, float | None]]:
    """Name, value and, where there is one, the greatest possible value."""
    quorum = report.status.quorum
    wanted = [one for one in report.instances if not one.is_to_stop]
    nodes = [one for one in report.nodes if not one.state.startswith("arbiter")]
    return {
        "nodes_online": (sum(one.state in _PRESENT for one in nodes), len(nodes)),
        "resources_running": (
            len({one.resource for one in wanted if one.nodes}),
            len({one.resource for one in wanted}),
        ),
        "failures": (sum(len(one.failures) for one in report.instances), None),
        "quorum_margin": (quorum.votes - quorum.needed, None),
    }
