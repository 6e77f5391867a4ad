"""Lines of pcs with their effect on one configuration, as they stand in tests/cases/pcs."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from difflib import unified_diff
from functools import cache
from pathlib import Path

from hashell.language.format import format_object
from hashelld.cib.document import Cib, key_of
from hashelld.cib.xml.document import read_any
from hashelld.cib.xml.tree import read_tree


_IDS = re.compile(r"\$?\b(?:id|test)=\S+| sequential=true\b| meta\b|[$()\\]")
"""Ids of parts, and words that say nothing."""
CASES = Path(__file__).parents[3] / "cases" / "pcs"
BEFORE = CASES / "before.xml"


def typed(name: str) -> Iterator[str]:
    """The lines of a case file."""
    return (line for line in (CASES / name).read_text(encoding="utf-8").splitlines() if line.startswith("pcs "))


def words_of(line: str) -> list[str]:
    """The words behind `pcs`."""
    return shlex.split(line)[1:]


def read(path: Path) -> Cib:
    """The configuration in a CIB file."""
    return read_any(read_tree(path.read_text(encoding="utf-8")))


def effect(path: Path) -> list[str]:
    """What differs from the configuration before: the lines of each object in the configure language."""
    old, new = _before(), _lines_of_objects(path)
    return [line for key in old | new for line in _differences(old.get(key, []), new.get(key, []))]


@cache
def _before() -> dict[object, list[str]]:
    return _lines_of_objects(BEFORE)


def _lines_of_objects(path: Path) -> dict[object, list[str]]:
    return {key_of(one): format_object(one).splitlines() for one in read(path).objects}


def _differences(old: list[str], new: list[str]) -> list[str]:
    lines = list(unified_diff(old, new, n=0, lineterm=""))[2:]
    return [line for line in lines if not line.startswith("@@")]


def meaning(path: Path) -> list[list[str]]:
    """The objects of a file, whatever the order and the ids of their parts."""
    texts = (_IDS.sub(" ", format_object(one)) for one in read(path).objects)
    return sorted(sorted(text.split()) for text in texts)
