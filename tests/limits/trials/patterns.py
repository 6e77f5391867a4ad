"""The limits of regular expressions."""

from __future__ import annotations

from pathlib import Path

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.verify.admission import inadmissible
from hashelld.model.regex.matching import TooManySteps, search
from tests.limits.trial import trial


def committed(pattern: str) -> str:
    cib, _ = read_cib(f'location some "/{pattern}/" 1: n1')
    return " ".join(found.message for found in inadmissible(Cib(), cib))


@trial("hashelld.model.regex.matching.PATTERN_LENGTH_MAX", place="some: the pattern")
def length(amount: int, _folder: Path) -> str:
    return committed("a" * amount)


@trial("hashelld.model.regex.reading.NESTING_MAX", place="some: the pattern")
def nesting(amount: int, _folder: Path) -> str:
    return committed("(" * amount + "a" + ")" * amount)


@trial("hashelld.model.regex.reading.COPIES_MAX", place="some: the pattern")
def copies(amount: int, _folder: Path) -> str:
    return committed(f"a{{{amount}}}")


@trial("hashelld.model.regex.matching.STEPS_MAX", place="the pattern '^a*b'")
def steps(amount: int, _folder: Path) -> str:
    """Each `a` takes two steps, the `b` one, and the beginning and the end four."""
    end = "b" * (amount % 2)
    try:
        assert search(f"^a*{end}", "a" * ((amount - 4) // 2) + end)
    except TooManySteps as error:
        return str(error)
    return ""
