"""Completion of lines of pcs: its commands, then what their placeholders stand for."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Final

from hashell.compat.pcs.slots import next_slots
from hashell.compat.pcs.table import Row, find, next_words
from hashell.grammar.completion import values
from hashell.grammar.kinds import (
    agent_candidates,
    constraint_candidates,
    device_candidates,
    fence_agent_candidates,
    group_candidates,
    node_candidates,
    resource_candidates,
    ticket_candidates,
)
from hashell.grammar.offers import FILES, Hint, Offers, Stem, pair, unused, words
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate
from hashelld.model.options import CLUSTER_PROPERTIES, OPERATION_ATTRIBUTES
from hashelld.model.resource import Tag


def _tags(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    return [Candidate(one.id, "tag") for one in scope.cib().objects if isinstance(one, Tag) and one.id not in before]


_OFFERS: Final[dict[str, Callable[[Scope, tuple[str, ...]], list[Candidate]]]] = {
    "AGENT": agent_candidates,
    "CONSTRAINT": constraint_candidates,
    "DEVICE": device_candidates,
    "GROUP": group_candidates,
    "NODE": node_candidates,
    "RESOURCE": resource_candidates,
    "TAG": _tags,
    "TICKET": ticket_candidates,
}
_SCORES: Final = words("INFINITY:: always", "-INFINITY:: never", "100:: if possible")
_WORDS: Final[dict[str, Offers]] = {
    "ID": (Hint("ID", "a new name"),),
    "EXPRESSION": (Hint("EXPRESSION", "a test, such as: rack eq b"),),
    "LEVEL": words("1:: tried first", "2:: tried if level 1 fails", "3:: tried if level 2 fails"),
    "SCORE": _SCORES,
    "[score=]SCORE": _SCORES,
    "TICKET": (Hint("TICKET", "the name of a ticket"),),
}
_OF_CONSTRAINTS: Final[dict[str, Offers]] = {
    "ACTION": words("start", "promote", "stop", "demote"),
    "ROLE": words("Promoted:: only its promoted instance", "Unpromoted:: only its other instances"),
    "role=ROLE": (pair("role", "only for this role", words("Promoted", "Unpromoted")),),
    "score=SCORE": (pair("score", "default: INFINITY", _SCORES),),
    "loss-policy=POLICY": (pair("loss-policy", "without the ticket", words("stop", "demote", "freeze", "fence")),),
}
_ID: Final = pair("id", "the name of the constraint", _WORDS["ID"])
_ORDER_OPTIONS: Final = (
    pair("kind", "how strict it is", words("Mandatory:: default", "Optional:: only if both start", "Serialize")),
    pair("symmetrical", "stop in the reverse order", words("true:: default", "false")),
    _ID,
)


def candidates(scope: Scope, before: tuple[str, ...]) -> list[Candidate]:
    """The words that can follow."""
    if before == ("-f",):
        return [FILES]
    typed = before[2:] if before[:1] == ("-f",) else before
    following = [Candidate(word, own) for word, own in next_words(typed).items() if word]
    found = find(typed)
    if found is None:
        return following
    row, given = found
    offered = [*following, *arguments(scope, row, given)]
    options = [Candidate(name) for name in sorted(row.carried_out - {"-f", *given})]
    return [*(offered or [Hint("", f"usage: {row.synopsis}")]), *options]


def arguments(scope: Scope, row: Row, given: tuple[str, ...]) -> list[Candidate]:
    """What can follow the words behind a command. What is always needed comes before roles and actions."""
    slots = next_slots(row.arguments, [word for word in given if not word.startswith("--")])
    slots.sort(key=lambda slot: slot in _OF_CONSTRAINTS)
    return unused((one for slot in slots for one in _for_slot(slot, scope, row.path, given)), given)


def _for_slot(slot: str, scope: Scope, path: str, given: tuple[str, ...]) -> Iterator[Candidate]:
    """What a placeholder stands for: `NODE[=SCORE]`, `prefers`."""
    yield from _WORDS.get(slot, ())
    if slot.startswith("NAME="):
        yield from _settings(path, scope, given)
    elif slot == "AGENT" and path.startswith("stonith"):
        yield from fence_agent_candidates(scope)
    elif slot == "NODE[=SCORE]":
        for node in node_candidates(scope, given):
            yield from (node, Stem(f"{node.text}=", rest=lambda: _SCORES, is_listed=False))
    elif slot in _OFFERS:
        yield from _OFFERS[slot](scope, given)
    elif path.startswith("constraint") and slot in _OF_CONSTRAINTS:
        yield from _OF_CONSTRAINTS[slot]
    elif slot == "ACTION":
        yield from words("monitor", "start", "stop")
    elif slot.isalpha() and slot.islower():
        yield Candidate(slot)


def _settings(path: str, scope: Scope, given: tuple[str, ...]) -> Offers:
    """What NAME=VALUE stands for in a command."""
    keyword = next((word for word in reversed(given) if word in ("op", "meta")), "")
    if path.startswith("constraint"):
        return {"order": _ORDER_OPTIONS, "location": ()}.get(path.split()[1], (_ID,))
    if path.startswith("property"):
        return values.options(scope, CLUSTER_PROPERTIES)
    if " op " in f"{path} " or keyword == "op":
        return values.options(scope, OPERATION_ATTRIBUTES)
    if keyword or any(word in path for word in ("meta", "defaults", "clone", "promotable", "master")):
        return values.meta_attributes(scope)
    if "utilization" in path:
        return values.capacities(scope)
    if path.startswith("node"):
        return values.node_attributes(scope)
    if path.endswith("create") and given[1:]:
        return values.parameters(scope, f"stonith:{given[1]}" if path.startswith("stonith") else given[1])
    return values.parameters(scope, values.agent_name(scope, given[0])) if given else []
