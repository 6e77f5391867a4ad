"""Findings about replicated disks and databases."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import CRITICAL, WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.cib.resources import promotable_primitives


def stale(facts: Facts) -> Iterator[Finding]:
    """Copies that could not take over, and writes that wait for them. Access rights may hide the scores."""
    if facts.status.is_restricted or not facts.cib.derived(promotable_primitives):
        return
    from hashell.planning.stale_copies import blocked_writes, stale_copies

    for one in stale_copies(facts.cib, facts.view.nodes, facts.view.now_ms):
        if not one.is_settling:
            label, resources = "SLOW" if one.may_hang else "BEHIND", facts.within([one.clone])
            yield Finding(WARNING, "copy", label, one.text, one.clone, one.node, resources, one.command, one.advice)
    for name, blocked in blocked_writes(facts.view).items():
        if not any(one.is_settling for one in blocked.stale):
            text = f"{name} accepts no writes: {blocked.why}"
            command = blocked.stale[0].command if blocked.stale else f"resource why {name}"
            yield Finding(CRITICAL, "stopped", "DOWN", text, name, resources=facts.within([name]), command=command)


def without_settling(facts: Facts, found: list[Finding]) -> list[Finding]:
    """Drop EXPOSED for clones whose standbys are still connecting."""
    if all(one.kind != "unprotected" for one in found) or not facts.cib.derived(promotable_primitives):
        return found
    from hashell.planning.stale_copies import settling

    names = settling(facts.view)
    return [one for one in found if one.kind != "unprotected" or not one.resources or not {*one.resources} <= names]
