"""Findings about services that run, but have fewer places to go to than it seems."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING, Final

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts, absence_of, once_for_a_state, rest_of, some, trouble_of
from hashell.views.incident_text import failure_on
from hashell.views.times import local_time
from hashelld.cib.resources import promotable_primitives
from hashelld.io.plans.effort import bounded
from hashelld.model.ids import without_number
from hashelld.model.incident import FAILURE
from hashelld.model.wording import by_count


if TYPE_CHECKING:
    from hashell.planning.prospects import Prospects, Stranded


TRIED_MAX: Final = 300
"""The status plans for no more resources than these, counted once for each node whose loss it plans for."""


def used_up(facts: Facts) -> Iterator[Finding]:
    """Nodes on which a resource may not run any more, because it failed there."""
    if not any(one.fail_counts or one.failures for one in facts.instances):
        return
    running = {one.resource: one for one in facts.instances if one.nodes and one.is_managed}
    failures = (one for one in facts.status.incidents if one.kind == FAILURE)
    last = {(str(without_number(one.resource)), one.node): one for one in failures}
    for limit in facts.limits:
        name, node = limit.resource, limit.node
        if name not in running:
            continue  # It is down, stuck, or meant to be stopped.
        until = f"resource cleanup {name}"
        if limit.until_ms:
            until = f"{local_time(limit.until_ms)}, or {until}"
        incident = last.get((name, node))
        is_news = incident is not None and not any(f" on {node}" in text for text in running[name].failures)
        words = f"; {failure_on(incident, node)}" if incident is not None and is_news else ""
        text = f"{name} may not run on {node} until {until}: {limit.reason}{words}"
        yield Finding(WARNING, "limit", "LIMIT", text, name, node, command=f"resource cleanup {name}")


@once_for_a_state
def unprotected(facts: Facts) -> Iterator[Finding]:
    """Services that would run nowhere after the loss of their node. Those with the same reason are one finding."""
    if not facts.has_state or not facts.status.quorum.has_quorum or not any(one.nodes for one in facts.instances):
        return
    alike: dict[tuple[str, bool], list[Stranded]] = {}
    stranded = bounded(lambda: list(_prospects(facts).stranded(_indispensable(facts))))
    for one in _confirmed(facts, stranded):
        if facts.states.get(one.node) not in ("UNCLEAN", "pending", "offline"):
            goal = "no other instance that could be promoted" if one.role else "no other node to go to"
            alike.setdefault((f"{goal}: {one.reason}" if one.reason else "", one.is_pinned), []).append(one)
    for (trouble, is_pinned), ones in alike.items():
        names = [one.service for one in ones]
        text, command = f"{some(names)} {by_count(len(names), 'has', 'have')} {trouble}", f"resource why {names[0]}"
        if not trouble:
            whose = by_count(len(names), "its", "their")
            text = f"{some(names)} would stop with the loss of {whose} node: the other nodes would have no quorum"
            command = "cluster quorum"
        kind, advice = ("pinned", "if that is intended: check --ignore pinned") if is_pinned else ("unprotected", "")
        yield Finding(
            WARNING,
            kind,
            "EXPOSED",
            text,
            names[0],
            resources=facts.within(names),
            command=command,
            advice=advice,
            causes=_causes(facts, ones[0]),
        )


def _prospects(facts: Facts) -> Prospects:
    """Those after the loss of a node, when agents give the scores that they keep for an election."""
    if not facts.cib.derived(promotable_primitives):
        return facts.prospects
    from hashell.planning.prospects import Prospects, located
    from hashell.planning.stale_copies import with_unjudged_promotable

    view = with_unjudged_promotable(facts.view)
    return facts.prospects if view is facts.view else Prospects(located(view))


def _causes(facts: Facts, stranded: Stranded) -> tuple[str, ...]:
    """The faults that have taken its other nodes, or the votes that they would need."""
    if not stranded.reason:
        return absent_voters(facts)
    if not stranded.others:
        return ()
    from hashelld.cib.relations import with_needed

    needed = with_needed(facts.cib, [stranded.service])
    failed = (one.resource for one in facts.limits if one.resource in needed and one.node in stranded.others)
    return (*map(trouble_of, failed), *map(absence_of, stranded.others), *map(rest_of, stranded.others))


def absent_voters(facts: Facts) -> tuple[str, ...]:
    """The faults for which one more loss may cost the quorum."""
    return tuple(absence_of(node) for node in facts.states if node not in facts.status.quorum.remotes)


def _confirmed(facts: Facts, stranded: list[Stranded]) -> list[Stranded]:
    """Without the services that only seem stranded: the plan for the loss of their node makes room for them."""
    nodes = {one.node for one in stranded if one.is_likely}
    if not nodes or len(nodes) * len(facts.instances) > TRIED_MAX:
        return stranded
    from hashell.planning.readiness.takeover import Cluster

    cluster = Cluster(facts.view, facts.status, is_quick=True)
    fates = (fate for node in nodes for fate in cluster.going_on_with(cluster.voters.present - {node}).fates)
    down = {fate.service for fate in fates if fate.kind.is_down}
    return [one for one in stranded if not one.is_likely or one.service in down]


def _indispensable(facts: Facts) -> frozenset[str]:
    """The nodes without which the others have no quorum. Only hashelld tells a verdict on its votes."""
    from hashell.planning.readiness.voters import Voters

    voters = Voters(facts.status)
    nodes = voters.present if facts.status.quorum.decision else frozenset()
    return frozenset(name for name in nodes if not voters.has_quorum(nodes - {name}))
