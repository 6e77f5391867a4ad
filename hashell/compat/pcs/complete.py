"""Completion of lines of pcs: its commands, then what their placeholders stand for."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashell.compat.pcs.table import find, next_words
from hashell.grammar.kinds import (
    agent_candidates,
    constraint_candidates,
    group_candidates,
    node_candidates,
    resource_candidates,
)
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.cib.document import Cib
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
    words = before[2:] if before[:1] == ("-f",) else before
    following = [Candidate(word, own) for word, own in next_words(words).items() if word]
    found = find(words)
    if found is None:
        return following
    row, given = found
    slots = row.arguments.replace("[", "").replace("]", "").split()
    again = [at for at, slot in enumerate(slots[: len(given)]) if slot.endswith("…")]
    places = {*again[-1:], *([len(given)] if len(given) < len(slots) else [])}
    return [*following, *(one for at in sorted(places) for one in _for_slot(slots[at], scope, given))]


def _for_slot(slot: str, scope: Scope, given: tuple[str, ...]) -> Iterator[Candidate]:
    """What a placeholder stands for: `NODE=SCORE…`, `prefers|avoids`."""
    for word in slot.rstrip("…").split("|"):
        offer = _OFFERS.get(word.partition("=")[0])
        if offer is not None:
            yield from offer(scope, given)
        elif word.isalpha() and word.islower():
            yield Candidate(word)
