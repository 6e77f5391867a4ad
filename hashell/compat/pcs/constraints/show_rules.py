"""Rules as pcs lists them."""

from __future__ import annotations

from hashell.planning.expiry import remark
from hashelld.model.rule import AttributeTest, Condition, DateSpan, DateTest, OperationTest, ResourceTest, Rule
from hashelld.model.score import INFINITY, format_score, parse_score


def score_text(text: str | None) -> str:
    """A score as Pacemaker writes it."""
    score = parse_score(text or "0")
    if score is None:
        return text or ""
    return format_score(score).replace("inf", "INFINITY") if abs(score) >= INFINITY else str(score)


def described(rule: Rule, name: str, *, has_ids: bool, now_ms: int | None = None) -> list[str]:
    """A rule with its conditions below it."""
    words = [f"role={rule.role}" if rule.role else "", f"boolean-op={rule.operator}" if rule.operator else ""]
    words.append(
        f"score-attribute={rule.score_attribute}"
        if rule.score_attribute
        else f"score={score_text(rule.score or 'INFINITY')}"
    )
    return [
        f"Rule{remark((rule,), now_ms)}: {' '.join(filter(None, words))}{_id(rule.id or name, has_ids=has_ids)}",
        *_inside(rule, name, has_ids=has_ids),
    ]


def _id(name: str, *, has_ids: bool) -> str:
    return f" (id:{name})" if has_ids else ""


def _inside(rule: Rule, name: str, *, has_ids: bool) -> list[str]:
    lines: list[str] = []
    for at, one in enumerate(rule.conditions):
        if isinstance(one, Rule):
            lines += [f"  {line}" for line in described(one, f"{name}-rule", has_ids=has_ids)]
            continue
        generated = f"{rule.id or name}-expression" + (f"-{at - 1}" if at else "")
        lines.append(f"  Expression: {expression(one)}{_id(one.id or generated, has_ids=has_ids)}")
    return lines


def expression(condition: Condition) -> str:
    """One condition, in the words with which it is typed."""
    match condition:
        case Rule():
            return f" {condition.operator or 'and'} ".join(
                f"({expression(one)})" if isinstance(one, Rule) else expression(one) for one in condition.conditions
            )
        case AttributeTest(operation="defined" | "not_defined"):
            return f"{condition.operation} {condition.attribute}"
        case AttributeTest():
            value = f'"{condition.value}"' if " " in (condition.value or "") else condition.value
            return " ".join(filter(None, (condition.attribute, condition.operation, condition.type, value)))
        case DateTest(spec=DateSpan() as spec):
            return f"date-spec {_fields(spec)}"
        case DateTest(duration=DateSpan() as duration):
            return f"date in_range {condition.start or ''} to duration {_fields(duration)}"
        case DateTest(operation="in_range"):
            return " ".join(filter(None, ("date in_range", condition.start, "to", condition.end)))
        case DateTest():
            return f"date {condition.operation} {condition.start or condition.end}"
        case ResourceTest():
            return f"resource {condition.standard or ''}:{condition.provider or ''}:{condition.type or ''}"
        case OperationTest():
            return f"op {condition.name}" + (f" interval={condition.interval}" if condition.interval else "")


def _fields(span: DateSpan) -> str:
    return " ".join(f"{name}={value}" for name, value in sorted(span.fields))
