"""Findings about resources that could go home."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from hashell.outcomes import NOTE, Finding, Summary
from hashell.status.findings.facts import Facts, once_for_a_state, some
from hashelld.model.wording import by_count


if TYPE_CHECKING:
    from hashell.planning.failback.away import Away

SHOWN_APART_MAX: Final = 3
"""If more services than this have the same home, they are one finding also for programs."""
TRIED_MAX: Final = 60
"""The status tries failbacks out for no more resources than these, counted once for each failback."""


@once_for_a_state
def away(facts: Facts) -> Iterator[Finding]:
    """What is away while it could go home; resources that move together are named together.

    While the cluster is at work, it may be about to move them itself.
    """
    status = facts.status
    if facts.is_file or status.in_flight or status.pending or not facts.may_be_away:
        return
    from hashell.planning.failback.away import away_from_home

    together: dict[tuple[str, str, str], list[Away]] = {}
    ready = [one for one in away_from_home(facts.view, facts.past, facts.at_home) if one.is_ready]
    ready = _able(facts, ready)
    found = {one.resource: one for one in ready}
    for one in ready:
        first, seen = one, {one.resource}
        while primary := next((name for name in first.follows if name in found and name not in seen), None):
            first = found[primary]
            seen.add(primary)
        together.setdefault((first.resource, one.node, one.home), []).append(one)
    told: list[tuple[list[Away], Finding]] = []
    for home in dict.fromkeys(one.home for one in ready):
        parties = {key: ones for key, ones in together.items() if key[2] == home}
        has_failed = any(one.failed_start for ones in parties.values() for one in ones)
        if len(parties) > SHOWN_APART_MAX and not has_failed:
            parts = [([one for one in ready if one.home == home], "", f"failback --node {home}")]
        else:
            parts = [(ones, name, f"failback {name}") for (name, *_nodes), ones in parties.items()]
        for ones, name, command in parts:
            is_free = len(ones) == len(ready) or _able(facts, ones, tries=len(together)) == ones
            told.append((ones, _finding(facts, ones, name, command if is_free else "failback")))  # Others make room.
    plain = [ones for ones, finding in told if finding.summary is None]
    joint = _joint([one for ones in plain for one in ones], ready) if len(plain) > 1 else None
    for _ones, finding in told:
        yield replace(finding, fault="away", summary=joint) if joint and finding.summary is None else finding


def _joint(ones: list[Away], ready: list[Away]) -> Summary:
    """One row for these. Its command leaves out the others, whose last start at home failed."""
    homes = {one.home for one in ones}
    command = f"failback --node {ones[0].home}" if len(homes) == 1 else "failback"
    if len(ones) < len(ready):
        command = f"failback {' '.join(dict.fromkeys(one.resource for one in ones))}"
    return Summary(_ready_text(ones), command=command)


def _whereabouts(ones: list[Away]) -> str:
    nodes = some(sorted({one.node for one in ones}))
    return f"{some(one.subject for one in ones)} {by_count(len(ones), 'is', 'are')} on {nodes}"


def _ready_text(ones: list[Away]) -> str:
    homes = sorted({one.home for one in ones})
    ready = f"home {homes[0]} is ready" if len(homes) == 1 else f"homes {some(homes)} are ready"
    return f"{_whereabouts(ones)}, and {by_count(len(ones), 'its', 'their')} {ready}"


def _able(facts: Facts, ready: list[Away], tries: int = 1) -> list[Away]:
    """Those that a failback would really move. Only its plans show that, and a large cluster has no time for them."""
    if not ready or tries * len(facts.instances) > TRIED_MAX:
        return ready
    from hashell.planning.failback.way_home import able

    return able(facts.view, ready)


def _finding(facts: Facts, ones: list[Away], name: str, command: str) -> Finding:
    resources = facts.within(one.resource for one in ones)
    ones = sorted(ones, key=lambda one: one.resource != name)
    text, summary = _ready_text(ones), None
    if failed := next((one for one in ones if one.failed_start), None):
        text = f"{_whereabouts(ones)}, not at home: {failed.failed_start}"
        summary = Summary(text, (failed.failed_start_cause,), "after the repair", command)
        text += f": {failed.failed_start_cause}"
    return Finding(NOTE, "away", "AWAY", text, name, ones[0].home, resources, command=command, summary=summary)


def unfinished(facts: Facts) -> Iterator[Finding]:
    """The constraints of a failback. They end by themselves, so they are no reason for a warning."""
    if not facts.report.leftovers:
        return
    from hashell.planning.failback.away import temporary_constraints

    for name in dict.fromkeys(one.resource or "" for one in temporary_constraints(facts.cib)):
        text = f"a failback of {name} is under way, or was interrupted and left a constraint that will expire"
        yield Finding(NOTE, "leftover", "MOVED", text, name, command=f"failback {name}")
