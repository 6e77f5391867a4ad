"""Whether a rule with a date is in effect, as pcs tells it, and whether a move or ban still counts."""

from __future__ import annotations

from collections.abc import Iterator
from enum import StrEnum

from hashelld.model.constraint import Location
from hashelld.model.rule import Condition, DateTest, Rule


class Effect(StrEnum):
    """The values are those of pcs's JSON."""

    IN_EFFECT = "IN_EFFECT"
    NOT_YET = "NOT_YET_IN_EFFECT"
    EXPIRED = "EXPIRED"
    UNKNOWN = "UNKNOWN"


def effect_of(rule: Rule, now_ms: int) -> Effect:
    """Known only for a rule that needs exactly one date to hold, and not for one that comes again every year."""
    from hashelld.policy.dates import date_changes_ms, date_holds

    parts = list(_parts(rule))
    dates = [one for one in parts if isinstance(one, DateTest)]
    has_choice = any(isinstance(one, Rule) and one.operator == "or" and len(one.conditions) > 1 for one in parts)
    if len(dates) != 1 or has_choice or (dates[0].spec is not None and "years" not in dict(dates[0].spec.fields)):
        return Effect.UNKNOWN
    if date_holds(dates[0], now_ms):
        return Effect.IN_EFFECT
    return Effect.EXPIRED if date_changes_ms(dates[0], now_ms) is None else Effect.NOT_YET


def have_expired(rules: tuple[Rule, ...], now_ms: int) -> bool:
    """Are there rules, and will none of them ever hold again?"""
    return bool(rules) and all(effect_of(rule, now_ms) is Effect.EXPIRED for rule in rules)


def has_expired(location: Location, now_ms: int) -> bool:
    """Is the time over for which a move or ban was made?"""
    from hashelld.policy.dates import date_holds

    tests = (test for rule in location.rules for test in rule.conditions if isinstance(test, DateTest))
    return any(test.operation == "lt" and not date_holds(test, now_ms) for test in tests)


def remark(rules: tuple[Rule, ...], now_ms: int | None) -> str:
    """What a list says behind the title of these rules. Without the time, nothing."""
    effects = set() if now_ms is None else {effect_of(rule, now_ms) for rule in rules}
    return (
        " (expired)" if effects == {Effect.EXPIRED} else " (not yet in effect)" if effects == {Effect.NOT_YET} else ""
    )


def _parts(condition: Condition) -> Iterator[Condition]:
    yield condition
    if isinstance(condition, Rule):
        for one in condition.conditions:
            yield from _parts(one)
