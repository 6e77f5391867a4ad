"""Describes an option of the configuration: its name, type, default and meaning."""

from __future__ import annotations

from enum import Enum
from typing import Final

import msgspec

from hashelld.model.duration import parse_duration
from hashelld.model.score import parse_score


class OptionKind(Enum):
    """The type of an option's values."""

    BOOLEAN = "boolean"
    INTEGER = "integer"
    SCORE = "score"
    DURATION = "duration"
    ENUM = "enumeration"
    TEXT = "text"


class Ignored(msgspec.Struct, frozen=True):
    """Says that hashelld does not carry out an option. Both texts are clauses, without a capital or a full stop."""

    why: str
    instead: str = ""
    """What to do instead; empty if nothing is needed."""
    values: tuple[str, ...] = ()
    """The values concerned; empty: all but the default."""


class Option(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """An option. `default` is the value that applies if the option is not set, as a user would write it, or None."""

    name: str
    kind: OptionKind
    default: str | None = None
    values: tuple[str, ...] = ()
    """The values of an enumeration; for other kinds, words that are accepted as well (`auto`)."""
    help: str
    aliases: tuple[str, ...] = ()
    """Other spellings of the name that are accepted."""
    deprecated: str = ""
    """If the option is deprecated: what to use instead."""
    ignored: Ignored | None = None
    """Set if hashelld does not carry it out. Every other option has a test of its effect (tests/sim/options/)."""

    def is_ignored(self, value: str) -> bool:
        """Does this value ask for something that hashelld does not do? The default asks for nothing."""
        meaning = self._meaning(value)
        if self.ignored is None or meaning in (None, self._meaning(self.default or "")):
            return False
        return not self.ignored.values or meaning in map(self._meaning, self.ignored.values)

    @property
    def notice(self) -> str:
        """A sentence that says what hashelld does not carry out, and what to do instead; empty if it does all."""
        if self.ignored is None:
            return ""
        what = f"out the value {' or '.join(self.ignored.values)}" if self.ignored.values else "this out"
        instead = f"; {self.ignored.instead}" if self.ignored.instead else ""
        return f"hashelld does not carry {what}: {self.ignored.why}{instead}."

    def _meaning(self, value: str) -> object:
        """Equal for all spellings of a value; None if it is not valid."""
        word = value.strip().lower()
        if not word or word == "#default" or self.objection(word) is not None:
            return None
        match self.kind:
            case OptionKind.BOOLEAN:
                return parse_boolean(word)
            case OptionKind.DURATION:
                return parse_duration(word)
            case _:
                return word

    def objection(self, value: str) -> str | None:
        """What is wrong with a value, as the end of a sentence ("expects true or false"); None if it is valid."""
        if value.lower() in (word.lower() for word in self.values):
            return None
        fits, wanted = self._fits(value)
        if fits:
            return None
        also = f", or {' or '.join(self.values)}" if self.values and self.kind is not OptionKind.ENUM else ""
        return f"expects {wanted}{also}"

    def _fits(self, value: str) -> tuple[bool, str]:
        """Is the value valid for this kind, and what does a valid value look like?"""
        match self.kind:
            case OptionKind.BOOLEAN:
                return parse_boolean(value) is not None, "true or false"
            case OptionKind.INTEGER:
                return _is_integer(value), "a whole number"
            case OptionKind.SCORE:
                return parse_score(value) is not None, "a score: a whole number, inf or -inf"
            case OptionKind.DURATION:
                return parse_duration(value) is not None, "a time such as 10s, 300ms or 2min"
            case OptionKind.ENUM:
                return False, "one of " + ", ".join(self.values)
            case OptionKind.TEXT:
                return True, "any text"


_TRUE: Final = frozenset({"true", "yes", "on", "y", "1"})
_FALSE: Final = frozenset({"false", "no", "off", "n", "0"})


def parse_boolean(text: str) -> bool | None:
    """Read `true`, `yes`, `on`, `y`, `1` or their opposites, in upper or lower case; None for anything else."""
    word = text.strip().lower()
    return True if word in _TRUE else False if word in _FALSE else None


def _is_integer(text: str) -> bool:
    body = text.strip().removeprefix("-").removeprefix("+")
    return body.isascii() and body.isdigit()
