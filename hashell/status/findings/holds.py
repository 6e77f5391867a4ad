"""Findings about lost primaries."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.outcomes import CRITICAL, WARNING, Finding
from hashell.planning.holds import holds_in, is_postgresql
from hashell.status.findings.facts import Facts
from hashelld.cib.holds import OPTION, lacks_hold, last_primaries
from hashelld.cib.moves import placed_as
from hashelld.cib.resources import clone_of
from hashelld.model.history import Role
from hashelld.model.wording import listed
from hashelld.wire.self_check import ALONE, LASTING, UNMANAGED


_ADVICE: Final = {
    "": "{node} is stopping it; find out what has started it, and whether clients have written to it",
    ALONE: "stop it on {node}, unless it is meant to serve; the cluster stops it only while another primary runs",
    UNMANAGED: "stop it on {node}; the cluster leaves it alone in maintenance, and while it is not managed",
    LASTING: "stop it on {node}, and disable what starts it; the cluster has tried several times",
}


def held(facts: Facts) -> Iterator[Finding]:
    """The holds. Without a primary there is nothing to copy, and a release could get the old data promoted."""
    for one in holds_in(facts.cib):
        resources, command, advice = facts.within([one.clone]), one.command, ""
        if not any(each.role == Role.PROMOTED.value and each.resource in resources for each in facts.instances):
            last = listed(last_primaries(facts.cib, one.clone)) or "another node"
            command, advice = "", f"{last} has newer data; when a primary runs again: {one.command}"
        yield Finding(WARNING, "held", "HELD", one.text, one.clone, one.node, resources, command, advice)


def running(facts: Facts) -> Iterator[Finding]:
    """Former primaries that run on their held nodes. Only those nodes know of them."""
    for node, check in facts.status.online_checks.items():
        alike: dict[tuple[str, str], list[str]] = {}
        for one in check.held_primaries:
            alike.setdefault((placed_as(facts.cib, one.resource), one.obstacle), []).append(one.resource)
        for (clone, obstacle), names in alike.items():
            text = f"the former primary of {clone} runs on {node} with old data"
            kind = "stray" if obstacle == ALONE else "double"
            text += ", although it is held there" if obstacle == ALONE else ", beside the present primary"
            advice = _ADVICE.get(obstacle, "stop it on {node}").format(node=node)
            yield Finding(CRITICAL, kind, kind.upper(), text, names[0], node, tuple(names), advice=advice)


def without_hold(facts: Facts) -> Iterator[Finding]:
    """PostgreSQL whose configuration does not mention the option, as that of an earlier recipe."""
    cib = facts.cib
    if facts.is_file or facts.status.is_restricted:
        return
    for one in cib.resources:
        clone = clone_of(cib, one.id) if is_postgresql(cib, one.id) else None
        if clone is not None and lacks_hold(cib, one):
            text = f"a lost primary of {clone.id} may return with old data, and be promoted or fenced"
            command = f"resource meta {clone.id} set {OPTION} true"
            yield Finding(WARNING, "unsafe", "UNSAFE", text, clone.id, "", facts.within([clone.id]), command)
