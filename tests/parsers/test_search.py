"""Each parser accepts or refuses damaged samples: no traceback, and within the caps on time and memory."""

from __future__ import annotations

import re
import subprocess
import sys
from collections.abc import Callable

import pytest

from tests.limits.capped import capped
from tests.parsers import samples
from tests.parsers.samples import Sample
from tests.parsers.search import Fault, damaged, tried
from tests.parsers.table import PARSERS, Parser
from tests.tidy.sources import ROOT


@pytest.mark.release
def test_damaged_samples_are_accepted_or_refused():
    command = [sys.executable, "-m", "tests.parsers", "--cpu-s", "60"]
    ended = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    past_the_first_checks = re.findall(r"(?m)^(\S+): [1-9]\d* accepted", ended.stdout)
    assert past_the_first_checks == list(PARSERS), ended.stdout


def trusts_digits(data: bytes, _sample: Sample) -> bool:
    return all(int(word) >= 0 for word in re.findall(r"\w+", data.decode(errors="replace")) if word.isdigit())


def recurses(data: bytes, sample: Sample) -> bool:
    return b"(" not in data or recurses(data.partition(b"(")[2], sample)


def backtracks(data: bytes, _sample: Sample) -> bool:
    return re.search(rb"\s*\s*\0$", data) is None


def first_fault(take: Callable[[bytes, Sample], bool]) -> str:
    parser = Parser(lambda: samples.XPATHS, take)
    results = (tried(parser, *damaged(parser.samples(), seed), cpu_s=1) for seed in range(2000))
    return next(result.kind.split()[0] for result in results if isinstance(result, Fault))


@pytest.mark.gate
@pytest.mark.parametrize(
    ("take", "kind"), [(trusts_digits, "ValueError"), (recurses, "RecursionError"), (backtracks, "TooSlow")]
)
def test_the_search_finds_a_careless_parser(take: Callable[[bytes, Sample], bool], kind: str):
    assert capped(first_fault, take) == kind
