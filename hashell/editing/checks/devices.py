"""Checks, with the metadata of the agents, that fencing devices can tell which nodes they fence."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashelld.cib.diagnostic import Diagnostic, Severity, suggest
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent, parameter_sets
from hashelld.model.administration import Topology
from hashelld.model.agents.abilities import abilities_of, tells_nodes_apart
from hashelld.model.agents.device import HEURISTICS
from hashelld.model.agents.metadata import Metadata
from hashelld.model.constraint import Location
from hashelld.model.resource import Agent, Primitive, pairs_of
from hashelld.model.score import INFINITY, parse_score


HOST_CHECKS: Final = ("dynamic-list", "static-list", "status", "none")
_LISTS: Final = ("pcmk_host_list", "pcmk_host_map", "pcmk_host_check")


def check_devices(cib: Cib, metadata_of: Callable[[Agent], Metadata | None]) -> Iterator[Diagnostic]:
    """Warn about devices that would give the same answer for every node, and about unknown values of
    `pcmk_host_check`.
    """
    named = _told_apart(cib)
    for found in cib.objects:
        if not isinstance(found, Primitive):
            continue
        agent = effective_agent(cib, found)
        if agent is None or agent.standard != "stonith":
            continue
        given = {pair.name: pair.value for pair in pairs_of(parameter_sets(cib, found)) if pair.value}
        yield from _check_word(found, given.get("pcmk_host_check"))
        if found.id in named or len(cib.nodes) < 2 or any(name in given for name in _LISTS):
            continue
        metadata = metadata_of(agent)
        if metadata is not None and _is_vague(agent, metadata, frozenset(given)):
            yield Diagnostic(
                Severity.WARNING,
                "vague-device",
                f"{found.id}: it is not known which nodes it fences: {agent.type} gives the same answer for every node",
                hint="add pcmk_host_list=NODE",
                object=found.id,
                word=found.id,
            )


def _check_word(primitive: Primitive, word: str | None) -> Iterator[Diagnostic]:
    if word is not None and word.lower() not in HOST_CHECKS:
        message = f"{primitive.id}: pcmk_host_check={word}: with this value, the device fences no node"
        hint = suggest(word, HOST_CHECKS) or f"use one of {', '.join(HOST_CHECKS)}"
        yield Diagnostic(Severity.OBJECTION, "bad-value", message, hint=hint, object=primitive.id, word=word)


def _is_vague(agent: Agent, metadata: Metadata, given: frozenset[str]) -> bool:
    abilities = abilities_of(metadata)
    is_listing = agent.type in HEURISTICS or "list" in abilities.actions or not abilities.actions
    return not is_listing and not tells_nodes_apart(abilities, given)


def _told_apart(cib: Cib) -> set[str]:
    """The devices that a fencing level or a location constraint assigns to a node."""
    levels = (level for found in cib.objects if isinstance(found, Topology) for level in found.levels)
    named: set[str] = {device for level in levels if level.target is not None for device in level.devices}
    places = (found for found in cib.objects if isinstance(found, Location) and found.resource is not None)
    return named | {str(place.resource) for place in places if (parse_score(place.score or "") or 0) <= -INFINITY}
