"""Completion of lines of pcs: its commands, then what their placeholders stand for."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashell.compat.pcs.table import find, next_words
from hashell.grammar import values
from hashell.grammar.kinds import (
    agent_candidates,
    constraint_candidates,
    group_candidates,
    node_candidates,
    resource_candidates,
)
from hashell.grammar.offers import FILES, Hint, unused
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.cib.document import Cib
from hashelld.model.options import CLUSTER_PROPERTIES, OPERATION_ATTRIBUTES
from hashelld.model.resource import Tag


def _tags(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(one.id, "tag") for one in _objects(scope.cib()) if isinstance(one, Tag) and one.id not in before]


def _objects(cib: Cib) -> tuple[object, ...]:
    return cib.objects


_OFFERS: Final[dict[str, Callable[[Scope, tuple[str, ...]], list[Candidate]]]] = {
    "AGENT": agent_candidates,
    "CONSTRAINT": constraint_candidates,
    "DEVICE": resource_candidates,
    "GROUP": group_candidates,
    "NODE": node_candidates,
    "RESOURCE": resource_candidates,
    "TAG": _tags,
}


def candidates(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """The words that can follow."""
    if before == ("-f",):
        return [FILES]
    words = before[2:] if before[:1] == ("-f",) else before
    following = [Candidate(word, own) for word, own in next_words(words).items() if word]
    found = find(words)
    if found is None:
        return following
    row, given = found
    slots = row.arguments.replace("[", "").replace("]", "").split()
    again = [at for at, slot in enumerate(slots[: len(given)]) if slot.endswith("…")]
    places = {*again[-1:], *([len(given)] if len(given) < len(slots) else [])}
    offered = [*following, *(one for at in sorted(places) for one in _for_slot(slots[at], scope, given))]
    if any(slots[at].startswith("NAME=") for at in places):
        offered = [*unused(_settings(row.path, scope, given), given), *offered]
    options = [Candidate(name) for name in sorted(row.carried_out - {"-f", *given})]
    return [*(offered or [Hint("", f"usage: {row.synopsis}")]), *options]


def _settings(path: str, scope: Scope, given: tuple[str, ...]) -> list[Candidate]:
    """What NAME=VALUE stands for in a command."""
    if path.startswith("property"):
        return values.options(scope, CLUSTER_PROPERTIES)
    if " op " in f"{path} " or "op" in given:
        return values.options(scope, OPERATION_ATTRIBUTES)
    if "meta" in (*path.split(), *given) or any(word in path for word in ("defaults", "clone", "promotable", "master")):
        return values.meta_attributes(scope)
    if "utilization" in path:
        return values.capacities(scope)
    if path.startswith("node"):
        return values.node_attributes(scope)
    if path.endswith("create") and given[1:]:
        return values.parameters(scope, given[1])
    return values.parameters(scope, values.agent_name(scope, given[0])) if given else []


def _for_slot(slot: str, scope: Scope, given: tuple[str, ...]) -> Iterator[Candidate]:
    """What a placeholder stands for: `NODE=SCORE…`, `prefers|avoids`."""
    for word in slot.rstrip("…").split("|"):
        offer = _OFFERS.get(word.partition("=")[0])
        if offer is not None:
            yield from offer(scope, given)
        elif word.isalpha() and word.islower():
            yield Candidate(word)
