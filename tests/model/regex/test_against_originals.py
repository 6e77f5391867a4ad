"""Random patterns match as in the GNU C library, which Pacemaker uses, and as in Python's `re`."""

from __future__ import annotations

import ctypes
import locale
import random
import re
from collections.abc import Iterator

import pytest

from hashelld.model.regex.matching import Match, first_match, read, regex
from hashelld.model.regex.program import BadPattern
from hashelld.model.regex.python import PythonReader, compiled, is_python


pytestmark = pytest.mark.gate

PATTERNS = 4_000
COMMON = (
    *"aab1_-..**+?||(())^$[]{},\\",
    *("{2}", "{1,2}", "{,1}", "{1,}", "[a-b]", "[^a]", "(a|ab)", "(a)", "(.)", "(b+)"),
    *(r"\b", r"\B", r"\w", r"\W", r"\d", r"\.", r"\1"),
)
OF_POSIX = ("[[:digit:]]", "[:alpha:]", "[.a.]", "[=a=]", r"\<", r"\>", r"\`", r"\'")
OF_PYTHON = (
    *("(?:", "(?=", "(?!", "(?<=a)", "(?<!b)", "(?>", "(?P<n>", "(?P=n)", "(?(1)", "(?#c)", "*?", "+?"),
    *("(?i)", "(?i:", "A", "(?x)", " ", "#", r"\A", r"\Z", r"\x61", r"\141", r"[\w-]"),
)
REG_EXTENDED = 1
GROUPS = 10


def samples(seed: int, pieces: tuple[str, ...]) -> Iterator[tuple[str, list[str]]]:
    """Patterns, each with names to match."""
    dice = random.Random(seed)
    for _ in range(PATTERNS):
        names = ["".join(dice.choices("aab1_-", k=dice.randint(1, 6))) for _ in range(6)]
        yield "".join(dice.choices(pieces, k=dice.randint(1, 7))), names


def comparable(pattern: str, found: Match | None) -> Match | None:
    """Without the groups, if one is repeated: engines disagree on whether a last, empty round counts."""
    return found[:1] if found and re.search(r"\)[*+?{]", pattern) else found


@pytest.fixture
def libc() -> Iterator[ctypes.CDLL]:
    """The C library in the locale C, as in Pacemaker."""
    before = locale.setlocale(locale.LC_ALL)
    locale.setlocale(locale.LC_ALL, "C")
    yield ctypes.CDLL(None)
    locale.setlocale(locale.LC_ALL, before)


def in_libc(libc: ctypes.CDLL, pattern: str, names: list[str]) -> list[Match | None] | None:
    """What `regexec` finds in each name; None if `regcomp` refuses the pattern."""
    program, spans = ctypes.create_string_buffer(256), (ctypes.c_int * (2 * GROUPS))()
    if libc.regcomp(program, pattern.encode(), REG_EXTENDED):
        return None
    found = [
        None
        if libc.regexec(program, name.encode(), GROUPS, spans, 0)
        else tuple(name[spans[2 * group] : spans[2 * group + 1]] for group in range(GROUPS))
        for name in names
    ]
    libc.regfree(program)
    return found


@pytest.mark.needs("ldconfig")
@pytest.mark.parametrize("seed", range(2))
def test_posix_is_read_as_by_the_c_library(libc: ctypes.CDLL, seed: int):
    matched = 0
    for pattern, names in samples(seed, COMMON + OF_POSIX):
        if r"\1" in pattern and re.search("[*+}]", pattern):
            continue  # The C library can crash on a reference in a loop.
        theirs = in_libc(libc, pattern, names)
        if theirs is None:
            with pytest.raises(BadPattern):
                regex(pattern, only_posix=True)
            continue
        ours = regex(pattern, only_posix=True)
        for name, found in zip(names, theirs, strict=True):
            expected = comparable(pattern, found and found[: ours.groups + 1])
            assert comparable(pattern, first_match(ours, name)) == expected, (pattern, name)
            matched += found is not None
    assert matched > PATTERNS / 2


@pytest.mark.parametrize("seed", range(2))
def test_python_is_read_as_by_python(seed: int):
    matched = 0
    for pattern, names in samples(seed, COMMON + OF_PYTHON):
        if not is_python(pattern):
            continue
        ours = read(PythonReader(pattern))
        for name in names:
            found = compiled(pattern).search(name)
            expected = comparable(pattern, found and (found[0], *found.groups("")))
            assert comparable(pattern, first_match(ours, name)) == expected, (pattern, name)
            matched += found is not None
    assert matched > PATTERNS / 4
