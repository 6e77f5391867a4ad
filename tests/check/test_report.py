"""The end of a full run names the longest files and the failures, and counts the tests of all parts."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.check.report import Ended, lines
from tests.sizes import Part


SLOW = """<testsuites><testsuite>
<testcase classname="tests.e2e.test_a" name="test_one@tests/e2e/test_a.py" time="30.2"/>
<testcase classname="tests.e2e.test_a" name="test_two[x]@tests/e2e/test_a.py" time="40"><failure/></testcase>
<testcase classname="tests.e2e.test_b" name="test_three" time="90"><skipped/></testcase>
</testsuite></testsuites>"""


def test_a_failed_test_and_a_part_that_has_crashed(tmp_path: Path) -> None:
    (tmp_path / "slow.xml").write_text(SLOW)
    slow = Ended(part=Part.SLOW, code=1, tests=3, took_s=100, report=tmp_path / "slow.xml")
    crashed = Ended(part=Part.QUICK, code=3, tests=7, took_s=2, report=tmp_path / "quick.xml")
    assert [line.strip("= ") for line in lines([slow, crashed], 101)] == [
        "the longest files",
        "90 s  slow     tests/e2e/test_b.py",
        "70 s  slow     tests/e2e/test_a.py",
        "the parts, which run side by side",
        "100 s  slow     1 failed, 1 passed, 1 skipped, of 3: FAILED",
        "2 s  quick    no tests ran, of 7: FAILED",
        "FAILED tests/e2e/test_a.py::test_two[x]",
        "1 failed, 1 passed, 1 skipped in 101.00s",
    ]


@pytest.mark.parametrize(("tests", "is_passed"), [(2, False), (3, True), (4, False)])
def test_a_part_has_to_run_each_of_its_tests_once(tmp_path: Path, tests: int, is_passed: bool) -> None:
    (tmp_path / "slow.xml").write_text(SLOW.replace("<failure/>", ""))
    assert Ended(part=Part.SLOW, code=0, tests=tests, took_s=1, report=tmp_path / "slow.xml").is_passed is is_passed
