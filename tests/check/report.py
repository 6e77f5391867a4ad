"""The end of a full run: where the time went, what failed, and how many tests ran."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final
from xml.etree import ElementTree as ET

import msgspec

from tests.sizes import Part


LONGEST_MAX: Final = 30
RESULTS: Final = {"failure": "failed", "error": "errors", "skipped": "skipped"}
"""The elements of a report, and the words for them."""


class Ended(msgspec.Struct, frozen=True, kw_only=True):
    """A part of the run."""

    part: Part
    code: int
    """The exit code of pytest."""
    tests: int
    """How many tests the part has."""
    took_s: float
    report: Path
    """The results of its tests, as JUnit XML. It is missing if pytest has crashed."""

    @property
    def is_passed(self) -> bool:
        """A part that has left a test out, or has run one twice, has not passed."""
        return self.code == 0 and len(cases_in(self.report)) == self.tests


class Case(msgspec.Struct, frozen=True):
    """One test."""

    module: str
    name: str
    result: str
    took_s: float


def lines(parts: Sequence[Ended], took_s: float) -> Iterator[str]:
    """The last line counts the tests of all parts, as pytest counts those of one run."""
    cases = {ended.part: cases_in(ended.report) for ended in parts}
    files = Counter[tuple[Part, str]]()
    for part, found in cases.items():
        for case in found:
            files[part, case.module] += case.took_s
    yield "== the longest files"
    for (part, module), file_s in files.most_common(LONGEST_MAX):
        yield f"{file_s:6.0f} s  {part:8} {module.replace('.', '/')}.py"
    yield "== the parts, which run side by side"
    for ended in parts:
        verdict = "" if ended.is_passed else f", of {ended.tests}: FAILED"
        yield f"{ended.took_s:6.0f} s  {ended.part:8} {counted(cases[ended.part])}{verdict}"
    every = [case for found in cases.values() for case in found]
    for case in every:
        if case.result in ("failed", "errors"):
            yield f"FAILED {case.module.replace('.', '/')}.py::{case.name.partition('@')[0]}"
    yield f" {counted(every)} in {took_s:.2f}s ".center(80, "=")


def cases_in(report: Path) -> list[Case]:
    found = ET.parse(report).iter("testcase") if report.exists() else ()
    return [
        Case(
            case.get("classname") or case.get("name", ""),
            case.get("name", ""),
            next((word for tag, word in RESULTS.items() if case.find(tag) is not None), "passed"),
            float(case.get("time", 0)),
        )
        for case in found
    ]


def counted(cases: Sequence[Case]) -> str:
    counts = Counter(case.result for case in cases)
    words = ("failed", "passed", "skipped", "errors")
    return ", ".join(f"{counts[word]} {word}" for word in words if counts[word]) or "no tests ran"
