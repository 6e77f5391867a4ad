"""Drop one condition at a time from the code that safety depends on, and print those that no direct test misses.

mutmut and Cosmic Ray swap or negate operators, which nearly every test notices. A forgotten rule is a missing operand.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import Final

import pytest

from tests.check.mutants.conditions import Mutant, mutants_of
from tests.check.mutants.trial import Trial


SOURCES: Final = (
    "hashelld/core/consensus/*.py",
    "hashelld/core/dc/fencing/fencing.py",
    "hashelld/core/dc/nodes/voters.py",
    "hashelld/core/fencing/*.py",
    "hashelld/core/log.py",
    "hashelld/core/message_checks.py",
    "hashelld/core/off_nodes.py",
    "hashelld/core/outbox.py",
    "hashelld/core/quorum/*.py",
    "hashelld/core/shutdown/self_fence.py",
    "hashelld/core/state.py",
    "hashelld/core/watchdog_promises.py",
    "hashelld/io/store.py",
    "hashelld/io/stored/*.py",
    "hashelld/policy/gains.py",
    "hashelld/policy/history/consequences.py",
    "hashelld/policy/history/recent.py",
    "hashelld/policy/history/suspects.py",
    "hashelld/policy/served.py",
    "hashelld/policy/unasked.py",
    "hashelld/takeover/votes.py",
)
DIRECT_TESTS: Final = ("tests/core", "tests/policy", "tests/takeover", "tests/io/stored")


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.check.mutants", description=__doc__)
    parser.add_argument("sources", nargs="*", default=SOURCES, metavar="FILE[:FIRST-LAST]", help="only this code")
    parser.add_argument("--tests", nargs="+", default=DIRECT_TESTS, metavar="PATH", help="only these tests")
    parser.add_argument("--sample", type=int, metavar="N", help="only N conditions, drawn at random")
    parser.add_argument("--seed", type=int, help="draw the same sample each time")
    options = parser.parse_args(argv)
    try:
        mutants = [mutant for source in options.sources for mutant in mutants_in(source)]
        tests = [str(path) for pattern in options.tests for path in matching(pattern)]
    except (OSError, ValueError) as error:
        parser.error(str(error))
    if options.sample:
        mutants = Random(options.seed).sample(mutants, min(options.sample, len(mutants)))
    trial = Trial(mutants)
    with tempfile.TemporaryDirectory() as folder:
        quiet = (
            "-qqq",
            "-s",
            "--tb=no",
            "-pno:cacheprovider",
            f"--basetemp={folder}/tests",
        )
        if code := pytest.main([*quiet, "--tier=default", *tests], [trial]):
            return code
    survived = Counter(mutant.path for mutant in trial.survivors)
    for path, tried in sorted(Counter(mutant.path for mutant in mutants).items()):
        print(f"{tried - survived[path]:4} of {tried:4}  {path}")
    print(f"The tests caught {len(mutants) - len(trial.survivors)} of {len(mutants)} dropped conditions.")
    return 0


def mutants_in(source: str) -> Iterator[Mutant]:
    pattern, _, lines = source.partition(":")
    first, _, last = lines.partition("-")
    wanted = range(int(first or 0), int(last or first or sys.maxsize) + 1)
    return (mutant for path in matching(pattern) for mutant in mutants_of(path) if mutant.condition.lineno in wanted)


def matching(pattern: str) -> list[Path]:
    paths = sorted(Path(pattern).parent.glob(Path(pattern).name))
    if not paths:
        raise FileNotFoundError(f"{pattern} does not exist. Run this in the project's directory.")
    return paths


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
