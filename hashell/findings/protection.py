"""Findings about services that run, but have fewer places to go to than it seems."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.findings.facts import Facts, some
from hashell.outcomes import WARNING, Finding
from hashell.views.times import WITHOUT_YEAR, local_time
from hashelld.model.ids import without_number
from hashelld.model.incident import FAILURE
from hashelld.model.wording import by_count
from hashelld.policy.incident_text import failure_on


def used_up(facts: Facts) -> Iterator[Finding]:
    """Nodes on which a resource may not run any more, because it failed there."""
    if not any(one.fail_counts or one.failures for one in facts.instances):
        return
    running = {one.resource: one for one in facts.instances if one.nodes}
    failures = (one for one in facts.status.incidents if one.kind == FAILURE)
    last = {(str(without_number(one.resource)), one.node): one for one in failures}
    for limit in facts.prospects.limits():
        name, node = limit.resource, limit.node
        if name not in running:
            continue  # It is down, or meant to be stopped.
        until = f"resource cleanup {name}"
        if limit.until_ms:
            until = f"{local_time(limit.until_ms, WITHOUT_YEAR)}, or {until}"
        incident = last.get((name, node))
        is_news = incident is not None and not any(f" on {node}" in text for text in running[name].failures)
        words = f"; {failure_on(incident, node)}" if incident is not None and is_news else ""
        text = f"{name} may not run on {node} until {until}: {limit.reason}{words}"
        yield Finding(WARNING, "limit", "LIMIT", text, name, node, command=f"resource cleanup {name}")


def unprotected(facts: Facts) -> Iterator[Finding]:
    """Services that would run nowhere after the loss of their node. Those with the same reason are one finding."""
    if not facts.has_state or not facts.status.quorum.has_quorum or not any(one.nodes for one in facts.instances):
        return
    alike: dict[tuple[str, str, bool], list[str]] = {}
    for one in facts.prospects.stranded(_indispensable(facts)):
        alike.setdefault((one.reason, one.role, one.is_pinned), []).append(one.service)
    for (reason, role, is_pinned), names in alike.items():
        goal = "no other instance that could be promoted" if role else "no other node to go to"
        text = f"{some(names)} {by_count(len(names), 'has', 'have')} {goal}: {reason}"
        yield Finding(
            WARNING,
            "pinned" if is_pinned else "unprotected",
            "EXPOSED",
            text,
            names[0],
            resources=facts.within(names),
            command=f"resource why {names[0]}",
            advice="if that is intended: check --ignore pinned" if is_pinned else "",
        )


def _indispensable(facts: Facts) -> dict[str, str]:
    """The nodes without which the others have no majority, each with that reason.

    Tie breakers and the like make this depend on more than votes; there, `cluster readiness` tells.
    """
    quorum = facts.status.quorum
    if quorum.rule != "majority" or quorum.modes or not quorum.decision:
        return {}
    reason = "the cluster loses its quorum with the next node"
    return {name: reason for name, votes in quorum.voters.items() if quorum.votes - votes < quorum.needed}
