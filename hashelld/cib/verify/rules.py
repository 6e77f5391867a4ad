"""Checks rules: whether they are valid, and whether they can ever match."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

from hashelld.cib.document import Object
from hashelld.cib.verify.verifier import Verifier
from hashelld.model.moment import read_moment
from hashelld.model.rule import COMPARISONS, EXISTENCE, TYPES, AttributeTest, Condition, DateSpan, DateTest, Rule


_NUMERIC: Final = ("number", "integer")
_NUMBER: Final = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)\Z")
_WHOLE: Final = re.compile(r"[+-]?\d+\Z")
_RANGE: Final = re.compile(r"(\d{1,9})?(-)?(\d{1,9})?\Z")
_LIMITS: Final = {
    "seconds": (0, 59),
    "minutes": (0, 59),
    "hours": (0, 23),
    "monthdays": (1, 31),
    "weekdays": (1, 7),
    "yeardays": (1, 366),
    "yearsdays": (1, 366),
    "weeks": (1, 53),
    "months": (1, 12),
    "moon": (0, 7),
}
"""The smallest and largest value of each field of a date specification."""


def check_rules(verifier: Verifier, item: Object, rules: Iterable[Rule]) -> None:
    """Check the scores, roles and conditions of rules."""
    for rule in rules:
        verifier.check_score(item, rule.score)
        verifier.check_roles(item, (rule.role,))
        if rule.id_ref is None and not rule.conditions:
            verifier.error(item, "empty-rule", f"{item.id}: a rule has no condition", "rule")
        for condition in _conditions(rule):
            _check_condition(verifier, item, condition)


def _conditions(rule: Rule) -> Iterator[Condition]:
    for condition in rule.conditions:
        yield condition
        if isinstance(condition, Rule):
            yield from _conditions(condition)


def _check_condition(verifier: Verifier, item: Object, condition: Condition) -> None:
    match condition:
        case AttributeTest():
            verifier.check_word(item, condition.operation, (*COMPARISONS, *EXISTENCE), "comparison")
            verifier.check_word(item, condition.type, TYPES, "type-of-value")
            _check_number(verifier, item, condition)
            _check_node(verifier, item, condition)
        case DateTest(start=None, end=None, spec=None):
            verifier.error(item, "empty-rule", f"{item.id}: a date in a rule has neither start nor end", "date")
        case DateTest():
            _check_date(verifier, item, condition)
        case _:
            pass


def _check_number(verifier: Verifier, item: Object, test: AttributeTest) -> None:
    value = test.value or ""
    is_literal = test.value_source in (None, "literal")
    if test.type in _NUMERIC and test.operation in COMPARISONS and is_literal and _NUMBER.match(value) is None:
        message = f"{item.id}: {test.attribute} is compared as a number, but '{value}' is not a number"
        verifier.objection(item, "bad-number", message, value)


def _check_node(verifier: Verifier, item: Object, test: AttributeTest) -> None:
    is_name = test.attribute == "#uname" and test.operation in ("eq", "ne") and test.value_source in (None, "literal")
    if is_name and test.value and not verifier.has_node(test.value):
        verifier.unknown_node(item, test.value)


def _check_date(verifier: Verifier, item: Object, test: DateTest) -> None:
    start, end = (_moment(verifier, item, text) for text in (test.start, test.end))
    if start is not None and end is not None and start > end:
        message = f"{item.id}: the start {test.start} is later than the end {test.end}, so the rule never matches"
        verifier.objection(item, "empty-range", message, test.end or "")
    bounds = (test.start, test.end, test.duration)
    if test.operation == "in_range" and sum(bound is not None for bound in bounds) < 2:
        word = test.start or test.end or "date"
        message = f"{item.id}: a range of dates needs a start and an end, or a start and a duration"
        verifier.objection(item, "open-range", message, word, "use date gt START or date lt END")
    if test.duration is not None:
        for name, value in test.duration.fields:
            if _WHOLE.match(value) is None:
                message = f"{item.id}: {name}={value}, but {name} expects a whole number"
                verifier.objection(item, "bad-date", message, value)
    if test.spec is not None:
        _check_spec(verifier, item, test.spec)


def _moment(verifier: Verifier, item: Object, text: str | None) -> int | None:
    if text is None:
        return None
    moment = read_moment(text)
    if moment is None:
        hint = "for example 2030-12-31 or 2030-12-31T18:00:00"
        verifier.objection(item, "bad-date", f"{item.id}: '{text}' is not a valid date", text, hint)
    return moment


def _check_spec(verifier: Verifier, item: Object, spec: DateSpan) -> None:
    for name, value in spec.fields:
        span = _RANGE.match(value)
        low, high = _LIMITS.get(name, (0, 9999))
        given = [] if span is None else [int(one) for one in span.group(1, 3) if one is not None]
        if not given or any(not low <= one <= high for one in given) or given != sorted(given):
            message = f"{item.id}: {name}={value}, but {name} expects a number or a range from {low} to {high}"
            verifier.objection(item, "bad-date", message, value)
