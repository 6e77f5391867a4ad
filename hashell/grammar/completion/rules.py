"""Completion inside rules: `rule [SCORE:] CONDITION {and|or CONDITION}`."""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Final

from hashell.grammar.completion import values
from hashell.grammar.kinds import agent_candidates
from hashell.grammar.offers import Hint, Offers, Stem, pair, unused, words
from hashell.grammar.scope import Scope
from hashell.outcomes import Candidate


RULE: Final = Candidate("rule", "only under a condition: on some nodes, or at some times")
SCORES: Final = words("inf::: always", "-inf::: never", "100::: prefer", "-100::: avoid")
ROLES: Final = words(
    "Started:: on every node where it runs",
    "Promoted:: where it is promoted",
    "Unpromoted:: where it runs unpromoted",
    "Stopped:: where it does not run",
)
ROLE: Final = pair("role", "only in this role", ROLES)
_NAME: Final = Candidate("#uname", "the name of the node")
_OTHER_BUILT_IN: Final = words("#id:: the number of the node", "#kind:: cluster, remote or container")
_TESTS: Final = words(
    "defined:: the node has an attribute",
    "not_defined:: the node does not have an attribute",
    "date:: the date and time",
)
_OF_DEFAULTS: Final = words("resource:: the resource has this agent", "op:: it is this operation")
_COMPARISONS: Final = words(
    "eq:: is", "ne:: is not", "lt:: is less than", "lte:: is at most", "gt:: is more than", "gte:: is at least"
)
_TYPED: Final = tuple(
    Stem(f"{name}:", f"compare as {meant}", rest=lambda: _COMPARISONS)
    for name, meant in (
        ("string", "texts"),
        ("integer", "whole numbers"),
        ("number", "numbers"),
        ("version", "versions"),
    )
)
_DATES: Final = words(
    "lt:: before a time", "gt:: after a time", "in:: between start= and end=", "spec:: at recurring hours or days"
)
_JOINS: Final = words("and:: and another condition", "or:: or another condition")
_RANGES: Final = {
    "hours": words("9-16:: from 9:00 to 16:59", "2-3:: from 2:00 to 3:59"),
    "weekdays": words("1-5:: Monday to Friday", "6-7:: Saturday and Sunday"),
    "minutes": words("0-29"),
    "seconds": words("0-29"),
    "monthdays": words("1-7"),
    "months": words("1-6"),
    "weeks": words("1-26"),
    "yeardays": words("1-100"),
    "years": (),
}
_LENGTHS: Final = ("years", "months", "weeks", "days", "hours", "minutes", "seconds")

_NEXT: Final = {
    "condition": {"(": "head", "defined": "attribute", "not_defined": "attribute", "date": "date", "resource": "agent",
                  "op": "operation"},
    "date": {"lt": "moment", "gt": "moment", "in": "in", "in_range": "in", "spec": "spec", "date_spec": "spec"},
    "done": {"and": "condition", "or": "condition", ")": "done", "rule": "head"},
}  # fmt: skip
"""Place -> keyword -> the place after it."""
_AFTER_ANY: Final = {"condition": "comparison", "comparison": "value", "date": "value", "operation": "interval"}
"""The place after any other word; by default the condition is then done."""
_FIELDS: Final = {
    "in": ("start", "end", "id", *_LENGTHS),
    "spec": ("id", "moon", "weekyears", *_RANGES),
    "interval": ("interval",),
}
"""The places that stay while these are given as `name=value`."""


def in_rule(scope: Scope, typed: tuple[str, ...], following: Offers, *, is_scored: bool = False) -> Offers | None:
    """The offers after these words, if they end inside a rule; else None.

    `following` is what can come after a complete rule. The rules of locations have a score (`is_scored`).
    """
    if RULE.text not in typed:
        return None
    place, begun = "done", typed.index(RULE.text)
    for at in range(begun, len(typed)):
        after = _step(place, typed[at])
        if after is None:
            return None
        place, begun = after, begun if after == place else at
    last, since = typed[-1], typed[begun + 1 :]
    if place in ("head", "condition"):
        is_open = is_scored and place == "head" and not any(word.endswith(":") for word in since)
        return [*(unused((*SCORES, ROLE), since) if is_open else ()), *_conditions(scope, is_scored=is_scored)]
    if place in ("done", *_FIELDS):
        fields = unused(_fields(place), since)
        if place in ("in", "spec") and not since:
            return fields
        is_nested = typed.count("(") > typed.count(")")
        return [*fields, *_JOINS, *(words("):: the end of the group") if is_nested else following)]
    return _operands(scope, place, typed[-2] if place == "value" else last)


def _step(place: str, word: str) -> str | None:
    """The place after a word; None if the word does not belong to the rule."""
    if place in _FIELDS:
        if word.partition("=")[0] in _FIELDS[place]:
            return place
        place = "done"
    if place in ("head", "condition") and (word.endswith(":") or "=" in word):
        return "done" if word.startswith("$id-ref=") else place
    place = "condition" if place == "head" else place
    keyword = _NEXT.get(place, {}).get(word.lower())
    return keyword if keyword or place == "done" else _AFTER_ANY.get(place, "done")


def _conditions(scope: Scope, *, is_scored: bool) -> Iterator[Candidate]:
    yield _NAME
    yield from _TESTS
    if not is_scored:
        yield from _OF_DEFAULTS
    yield from _attributes(scope)
    yield Candidate("(", "a group of conditions")


def _attributes(scope: Scope) -> list[Candidate]:
    return [*values.names_of(values.node_attributes(scope)), *_OTHER_BUILT_IN]


def _operands(scope: Scope, place: str, attribute: str) -> Offers:
    match place:
        case "attribute":
            return _attributes(scope)
        case "comparison":
            return (*_COMPARISONS, *_TYPED)
        case "date":
            return _DATES
        case "moment":
            return moments()
        case "agent":
            return agent_candidates(scope)
        case "operation":
            return values.operations(None)
        case _ if attribute == _NAME.text:
            return values.nodes(scope)
        case _ if attribute == "#kind":
            return words("cluster", "remote", "container")
        case _:
            return values.values_of(values.node_attributes(scope), attribute)


def _fields(place: str) -> list[Stem]:
    match place:
        case "in":
            bounds = (pair("start", "from this time", moments()), pair("end", "until this time", moments()))
            return [*bounds, *(pair(name, f"this many {name} after start", (values.NUMBER,)) for name in _LENGTHS)]
        case "spec":
            wanted = Hint("RANGE", "a number, or FIRST-LAST")
            return [pair(name, f"in these {name}", (*usual, wanted)) for name, usual in _RANGES.items()]
        case "interval":
            return [pair("interval", "only with this interval", values.DURATIONS)]
        case _:
            return []


def moments() -> tuple[Candidate, ...]:
    """Today's date, as a beginning to change."""
    return Candidate(time.strftime("%Y-%m-%d"), "today"), Hint("DATE", "such as 2030-01-01 or '2030-01-01 12:30'")
