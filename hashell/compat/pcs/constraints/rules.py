"""Rules as pcs writes them: `pingd lt 1 or not_defined pingd`, `date-spec hours=9-16`, `resource ::IPaddr2`."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from hashell.compat.pcs.refusal import PcsRefused
from hashelld.model.moment import read_moment
from hashelld.model.number import is_number
from hashelld.model.rule import AttributeTest, Condition, DateSpan, DateTest, OperationTest, ResourceTest, Rule


_COMPARISONS: Final = ("lt", "gt", "lte", "gte", "eq", "ne")
_TYPES: Final = ("string", "integer", "number", "version")
_FIELDS: Final = {
    "hours": (0, 23), "monthdays": (1, 31), "weekdays": (1, 7), "yeardays": (1, 366), "yearsdays": (1, 366),
    "months": (1, 12), "weeks": (1, 53), "years": (0, 9999), "weekyears": (0, 9999), "moon": (0, 7),
    "minutes": (0, 59), "seconds": (0, 59),
}  # fmt: skip
_OPERATORS: Final = ("and", "or")
_PIECES: Final = re.compile(r"[()]|[^\s()]+")


def parse(words: Iterable[str]) -> Rule:
    """The rule in these words."""
    given = list(words)
    reader = _Reader(given)
    found = reader.expression()
    if reader.rest:
        raise reader.wrong(f"unexpected '{reader.rest[0]}'")
    return found if isinstance(found, Rule) else Rule(conditions=(found,))


class _Reader:
    """Reads from left to right; `and` and `or` are equally strong, as in pcs."""

    def __init__(self, words: list[str]) -> None:
        self.text = " ".join(words)
        self.rest = [piece for word in words for piece in (_PIECES.findall(word) if _has_syntax(word) else [word])]

    def wrong(self, why: str) -> PcsRefused:
        """The refusal of the whole rule."""
        return PcsRefused(f"'{self.text}' is not a valid rule expression: {why}")

    def next(self) -> str:
        """Take the next word."""
        if not self.rest:
            raise self.wrong("unexpected end of rule")
        return self.rest.pop(0)

    def expression(self) -> Condition:
        found = self.condition()
        while self.rest and self.rest[0] in _OPERATORS:
            operator = self.next()
            following = self.condition()
            if isinstance(found, Rule) and found.operator == operator and found.score is None:
                found = replace(found, conditions=(*found.conditions, self._inner(following)))
            else:
                found = Rule(conditions=(self._inner(found), self._inner(following)), operator=operator)
        return found

    def _inner(self, condition: Condition) -> Condition:
        """A condition inside a rule. Another rule there has no score that counts, but pcs writes one."""
        return replace(condition, score="0") if isinstance(condition, Rule) else condition

    def condition(self) -> Condition:
        word = self.next()
        match word:
            case "(":
                found = self.expression()
                if self.next() != ")":
                    raise self.wrong("missing ')'")
                return self._inner(found)
            case "defined" | "not_defined":
                return AttributeTest(attribute=self.next(), operation=word)
            case "date":
                return self.date()
            case "date-spec":
                return DateTest(operation="date_spec", spec=DateSpan(fields=self.fields("date-spec")))
            case "resource" if self.rest and self.rest[0].count(":") >= 1:
                return self.resource()
            case "op" if self.rest and self.rest[0] not in _COMPARISONS:
                return self.operation()
            case ")" | "and" | "or":
                raise self.wrong(f"unexpected '{word}'")
            case _:
                return self.comparison(word)

    def comparison(self, attribute: str) -> AttributeTest:
        operation = self.next()
        if operation not in _COMPARISONS:
            raise self.wrong(f"unexpected '{operation}'")
        value = self.next()
        is_typed = value in _TYPES and bool(self.rest) and self.rest[0] not in (*_OPERATORS, ")")
        type_, value = (value, self.next()) if is_typed else (None, value)
        return AttributeTest(attribute=attribute, operation=operation, value=value, type=type_)

    def date(self) -> DateTest:
        word = self.next()
        if word in ("gt", "lt"):
            moment = self.moment()
            return DateTest(operation=word, start=moment) if word == "gt" else DateTest(operation=word, end=moment)
        if word != "in_range":
            raise self.wrong(f"unexpected '{word}'")
        start = None if self.rest[:1] == ["to"] else self.moment()
        if self.next() != "to":
            raise self.wrong("missing 'to' in the range of dates")
        if self.rest[:1] == ["duration"]:
            self.next()
            return DateTest(operation=word, start=start, duration=DateSpan(fields=self.fields("duration")))
        return DateTest(operation=word, start=start, end=self.moment())

    def moment(self) -> str:
        text = self.next()
        if read_moment(text) is None:
            raise self.wrong(f"'{text}' is not an ISO 8601 date")
        return text

    def fields(self, of: str) -> tuple[tuple[str, str], ...]:
        found: dict[str, str] = {}
        while self.rest and self.rest[0] not in (*_OPERATORS, ")"):
            name, equals, value = self.next().partition("=")
            if not equals or (name not in _FIELDS and (name, of) != ("days", "duration")):
                raise self.wrong(f"unexpected '{name}{equals}{value}' in {of}")
            if not _fits(value, *_FIELDS.get(name, (0, 0)), is_range=of == "date-spec"):
                raise self.wrong(f"invalid {name} '{value}' in '{of}'")
            found[name] = value
        if not found:
            raise self.wrong(f"missing one of '{'='.join(_FIELDS)}=' in {of}")
        return tuple(found.items())

    def resource(self) -> ResourceTest:
        standard, *more = self.next().split(":")
        provider, type_ = (more[0], more[1]) if len(more) == 2 else ("", more[0])
        return ResourceTest(standard=standard or None, provider=provider or None, type=type_ or None)

    def operation(self) -> OperationTest:
        name = self.next()
        has_interval = bool(self.rest) and self.rest[0].startswith("interval=")
        return OperationTest(name=name, interval=self.next().partition("=")[2] if has_interval else None)


def _has_syntax(word: str) -> bool:
    return " " in word or word[:1] == "(" or word[-1:] == ")"


def _fits(text: str, least: int, most: int, *, is_range: bool) -> bool:
    parts = text.split("-") if is_range else [text]
    if not all(is_number(part) for part in parts) or len(parts) > 2:
        return False
    numbers = [int(part) for part in parts]
    return not is_range or (all(least <= one <= most for one in numbers) and numbers == sorted(numbers))
