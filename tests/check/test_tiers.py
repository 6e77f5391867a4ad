"""Markers decide the tier of a test, and pytest says what it left out."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

from tests.labs.loopback import environment, run_to_end


pytestmark = pytest.mark.gate

UNMARKED_FILE = """
from pytest import mark
from tests.searches import tiered
def test_plain(): ...
@mark.needs("git")
def test_package(): ...
@mark.slow
def test_loopback(): ...
@mark.slow
@mark.needs("root")
def test_lab(): ...
@mark.timed
def test_timed(): ...
@mark.slow
@mark.default
def test_demo(): ...
@mark.gate
@mark.parametrize("seed", tiered([1, 2]))
def test_seed(seed): ...
"""
MARKED_FILE = """
from pytest import mark
pytestmark = mark.release
def test_walk(): ...
@mark.gate
def test_story(): ...
"""


def printed(folder: Path, line: str) -> str:
    words = [sys.executable, "-m", "pytest", "-p", "tests.tiers", "-rA", *line.split()]
    return run_to_end(words, cwd=folder, env=environment()).out


@pytest.mark.parametrize(
    ("line", "tests", "left_out"),
    [
        ("", "plain demo", ["4 of the gate", "4 of the release"]),
        ("-n 1", "plain demo", ["4 of the gate", "4 of the release"]),
        ("--tier gate", "package loopback seed[1] story", ["2 of the default", "4 of the release"]),
        ("--tier release", "lab timed seed[2] walk", ["2 of the default", "4 of the gate"]),
        ("test_marked.py", "walk story", []),
    ],
)
def test_a_command_runs_its_tier(tmp_path: Path, line: str, tests: str, left_out: list[str]) -> None:
    (tmp_path / "test_unmarked.py").write_text(UNMARKED_FILE)
    (tmp_path / "test_marked.py").write_text(MARKED_FILE)
    output = printed(tmp_path, line)
    assert set(re.findall(r"PASSED \S+::test_(\S+)", output)) == set(tests.split())
    assert re.findall(r"Left out: (.*) tier\. ", output) == left_out


def test_a_test_that_hangs_fails(tmp_path: Path) -> None:
    (tmp_path / "test_hangs.py").write_text("import threading\ndef test_it(): threading.Event().wait()")
    assert "FAILED test_hangs.py::test_it - Failed: Timeout" in printed(tmp_path, "--timeout 1")
