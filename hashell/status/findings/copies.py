"""Findings about replicated disks."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.cib.resources import mirrored


def stale(facts: Facts) -> Iterator[Finding]:
    """Copies of DRBD that could not take over. Access rights may hide the scores, which is no sign of that."""
    if facts.status.is_restricted or not facts.cib.derived(mirrored):
        return
    from hashell.planning.stale_copies import stale_copies

    for one in stale_copies(facts.cib, facts.view.nodes):
        resources = facts.within([one.clone])
        yield Finding(WARNING, "copy", "BEHIND", one.text, one.clone, one.node, resources=resources, advice=one.advice)
