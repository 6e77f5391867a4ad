"""Findings about resources that could go home."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.findings.facts import Facts, some
from hashell.outcomes import NOTE, Finding
from hashell.planning.failback import Away, away_from_home, temporary_constraints
from hashelld.model.wording import by_count


def away(facts: Facts) -> Iterator[Finding]:
    """What is away while its home is ready; resources that move together are named together.

    While the cluster is at work, it may be about to move them itself.
    """
    status = facts.status
    if facts.is_file or status.in_flight or status.pending:
        return
    together: dict[tuple[str, str, str], list[Away]] = {}
    ready = [one for one in away_from_home(facts.view, facts.past) if one.is_ready]
    found = {one.resource: one for one in ready}
    for one in ready:
        first, seen = one, {one.resource}
        while primary := next((name for name in first.follows if name in found and name not in seen), None):
            first = found[primary]
            seen.add(primary)
        together.setdefault((first.resource, one.node, one.home), []).append(one)
    for (name, node, home), ones in together.items():
        subjects = some(one.subject for one in sorted(ones, key=lambda one: one.resource != name))
        verb, its = by_count(len(ones), "is", "are"), by_count(len(ones), "its", "their")
        text = f"{subjects} {verb} on {node}, and {its} home {home} is ready"
        resources = facts.within(one.resource for one in ones)
        yield Finding(NOTE, "away", "AWAY", text, name, home, resources, command=f"failback {name}")


def unfinished(facts: Facts) -> Iterator[Finding]:
    """The constraints of a failback. They end by themselves, so they are no reason for a warning."""
    for name in dict.fromkeys(one.resource or "" for one in temporary_constraints(facts.cib)):
        text = f"a failback of {name} is under way, or was cut short and has left a constraint that ends by itself"
        yield Finding(NOTE, "leftover", "MOVED", text, name, command=f"failback {name}")
