"""Reads rules: `rule [$id=ID] [$role=ROLE] [SCORE:] CONDITION {and|or CONDITION}`.

In addition to crmsh's language, conditions can be nested in parentheses, test agents (`resource ocf:heartbeat:IPaddr2`)
and operations (`op monitor interval=10s`), and have ids (`$test=ID`). This is needed because Pacemaker's XML allows it.
"""

from __future__ import annotations

import re
from typing import Final

from hashell.language.cursor import SCORE_TOKEN, Cursor
from hashell.language.tokens import Word
from hashelld.cib.diagnostic import resembling
from hashelld.model.pattern import pattern
from hashelld.model.rule import (
    COMPARISONS,
    EXISTENCE,
    NESTING_MAX,
    TYPES,
    AttributeTest,
    Condition,
    DateSpan,
    DateTest,
    OperationTest,
    ResourceTest,
    Rule,
)
from hashelld.model.score import INFINITY, parse_score


RULE: Final = "rule"
OPERATORS: Final = ("and", "or")
TEST_ID: Final = "$test"
"""Option before a condition that sets its id."""
VALUE_SOURCE: Final = pattern(r"(literal|param|meta)\{(.*)\}\Z", re.DOTALL)
"""A value with its source: `param{ip}`."""
SPAN_FIELDS: Final = (
    "seconds",
    "minutes",
    "hours",
    "days",
    "monthdays",
    "weekdays",
    "yearsdays",
    "yeardays",
    "weeks",
    "months",
    "years",
    "weekyears",
    "moon",
)
"""The fields of durations and date specifications."""
_DATE_OPERATIONS: Final = {
    "lt": "lt",
    "gt": "gt",
    "in": "in_range",
    "in_range": "in_range",
    "spec": "date_spec",
    "date_spec": "date_spec",
}
_SCORE_WORDS: Final = ("inf", "infinity", "mandatory", "advisory")


def read_rules(cursor: Cursor) -> tuple[Rule, ...]:
    """Read all rules that come next, if any."""
    rules: list[Rule] = []
    while cursor.take_keyword((RULE,)):
        rules.append(_read_rule(cursor))
    return tuple(rules)


def _read_rule(cursor: Cursor) -> Rule:
    """Read what follows `rule`. The default score is INFINITY."""
    id_ref = cursor.take_option("$id-ref")
    if id_ref is not None:
        return Rule(id_ref=id_ref, role=_take_role(cursor))
    rule = _read_header_and_conditions(cursor)
    return rule if rule.score or rule.score_attribute else _with_score(rule, "inf")


def _with_score(rule: Rule, score: str) -> Rule:
    return Rule(id=rule.id, role=rule.role, operator=rule.operator, conditions=rule.conditions, score=score)


def _read_header_and_conditions(cursor: Cursor, depth: int = 0) -> Rule:
    rule_id = cursor.take_option("$id")
    role = _take_role(cursor)
    rule_id = rule_id if rule_id is not None else cursor.take_option("$id")
    score, score_attribute = read_rule_score(cursor)
    conditions = [_read_condition(cursor, depth)]
    operator: str | None = None
    while (word := cursor.next) is not None and (found := cursor.take_keyword(OPERATORS)) is not None:
        if operator is not None and operator != found:
            hint = "group the conditions with parentheses: a and ( b or c )"
            cursor.report(word, "mixed-operators", f"'{found}' after '{operator}' is ambiguous", hint)
        operator = found
        conditions.append(_read_condition(cursor, depth))
    return Rule(
        id=rule_id,
        role=role,
        score=score,
        score_attribute=score_attribute,
        operator=operator if operator == "or" else None,
        conditions=tuple(conditions),
    )


def _take_role(cursor: Cursor) -> str | None:
    for name in ("role", "$role"):
        word = cursor.next
        text = cursor.take_option(name)
        if text is not None and word is not None:
            return cursor.role(word, text)
    return None


def read_rule_score(cursor: Cursor) -> tuple[str | None, str | None]:
    """If `SCORE:` is next, take it. Returns the score, or the name of the node attribute that contains it."""
    word = cursor.next
    if (
        word
        and word.is_quoted
        and word.text[:1] == "#"
        and SCORE_TOKEN.match(word.text)
        and not _is_comparison(cursor.peek(1))
    ):
        return None, cursor.take("score").text[:-1]  # The quotes only hide the # from a shell.
    text = cursor.take_score()
    if text is None or word is None:
        return None, None
    if parse_score(text) is not None:
        return plain_score(text), None
    if not text or resembling(text.lstrip("+-"), _SCORE_WORDS):
        cursor.report(word, "bad-score", f"'{text}' is not a score", "use a whole number, inf or -inf")
    return None, text


def plain_score(text: str) -> str:
    """A score in its usual spelling: words such as `mandatory` or `INFINITY` are replaced."""
    score = parse_score(text)
    if score is None or text.lstrip("+-").isdigit():
        return text
    return "inf" if score >= INFINITY else "-inf" if score <= -INFINITY else str(score)


def _read_condition(cursor: Cursor, depth: int) -> Condition:
    if cursor.take_keyword(("(",)):
        if depth >= NESTING_MAX:
            cursor.refuse(cursor.last, "too-deep", f"parentheses are nested more than {NESTING_MAX} levels deep")
        nested = _read_header_and_conditions(cursor, depth + 1)
        if not cursor.take_keyword((")",)):
            cursor.refuse(cursor.next or cursor.last, "unclosed-bracket", "the parenthesis ( is never closed")
        return nested
    test_id = cursor.take_option(TEST_ID)
    existence = cursor.take_keyword(EXISTENCE)
    if existence is not None:
        return AttributeTest(attribute=cursor.take("node attribute").text, operation=existence, id=test_id)
    if cursor.peek_keyword(("date",)) and cursor.peek_keyword(_DATE_OPERATIONS, 1):
        return _read_date(cursor, test_id)
    if cursor.peek_keyword(("resource", "op")) and not _is_comparison(cursor.peek(1)):
        return _read_agent_or_operation(cursor, test_id)
    return _read_comparison(cursor, test_id)


def _is_comparison(word: Word | None) -> bool:
    if word is None or word.is_quoted:
        return False
    type_, _, operation = word.text.lower().rpartition(":")
    return operation in COMPARISONS and type_ in ("", *TYPES)


def _read_comparison(cursor: Cursor, test_id: str | None) -> AttributeTest:
    attribute = cursor.take("condition")
    word = cursor.next
    if word is None:
        message = f"a comparison is missing after '{attribute.text}'"
        cursor.refuse(attribute, "incomplete", message, "ATTRIBUTE eq VALUE, or defined ATTRIBUTE")
    cursor.take("comparison")
    type_, colon, operation = word.text.lower().rpartition(":")
    if operation not in COMPARISONS:
        cursor.refuse_unknown(word, operation, "comparison", COMPARISONS)
    if colon and type_ not in TYPES:
        cursor.report_unknown(word, type_, "type of value", TYPES)
    value = cursor.take(f"value to compare {attribute.text} with").text
    source = VALUE_SOURCE.match(value)
    return AttributeTest(
        attribute=attribute.text,
        operation=operation,
        type=type_ or None,
        value=source[2] if source else value,
        value_source=source[1] if source else None,
        id=test_id,
    )


def _read_date(cursor: Cursor, test_id: str | None) -> DateTest:
    cursor.take_keyword(("date",))
    operation = _DATE_OPERATIONS[cursor.take_keyword(_DATE_OPERATIONS) or ""]
    word = cursor.last
    if operation == "lt":
        return DateTest(operation=operation, end=cursor.take("date and time").text, id=test_id)
    if operation == "gt":
        return DateTest(operation=operation, start=cursor.take("date and time").text, id=test_id)
    bounds = ("start", "end") if operation == "in_range" else ()
    fields = _take_fields(cursor, bounds)
    if not fields:
        hint = "start=… end=…, or start=… hours=…" if bounds else "for example hours=9-16 weekdays=1-5"
        cursor.refuse(word, "incomplete", f"the dates are missing after 'date {word.text}'", hint)
    span_fields = tuple((name, value) for name, value in fields.items() if name not in ("id", *bounds))
    span = DateSpan(fields=span_fields, id=fields.get("id")) if span_fields else None
    if operation == "date_spec":
        return DateTest(operation=operation, spec=span, id=test_id)
    return DateTest(operation=operation, start=fields.get("start"), end=fields.get("end"), duration=span, id=test_id)


def _take_fields(cursor: Cursor, bounds: tuple[str, ...]) -> dict[str, str]:
    """Take the `name=value` words that belong to a date, up to the first other word."""
    fields: dict[str, str] = {}
    while (word := cursor.next) is not None:
        name, equals, value = word.text.partition("=")
        if not equals or name not in (*bounds, *SPAN_FIELDS, "id"):
            break
        cursor.take("field")
        if name in fields:
            cursor.report(word, "duplicate-name", f"'{name}' is given twice")
        fields[name] = value
    return fields


def _read_agent_or_operation(cursor: Cursor, test_id: str | None) -> ResourceTest | OperationTest:
    if cursor.take_keyword(("op",)):
        name = cursor.take("name of an operation").text
        return OperationTest(name=name, interval=cursor.take_option("interval"), id=test_id)
    cursor.take_keyword(("resource",))
    word = cursor.take("agent")
    parts = word.text.split(":")
    if len(parts) > 3 or not any(parts):
        cursor.report(
            word, "bad-agent", f"'{word.text}' is not an agent", "use CLASS:PROVIDER:TYPE; parts may be empty"
        )
    standard, provider, type_ = {1: ["", "", *parts], 2: [parts[0], "", parts[-1]]}.get(len(parts), parts)[:3]
    return ResourceTest(standard=standard or None, provider=provider or None, type=type_ or None, id=test_id)
