"""The end of a full run names the longest files and the failures, and counts the tests of all parts."""

from __future__ import annotations

from pathlib import Path

from tests.check.report import Ended, lines
from tests.sizes import Part


SLOW = """<testsuites><testsuite>
<testcase classname="tests.e2e.test_a" name="test_one@tests/e2e/test_a.py" time="30.2"/>
<testcase classname="tests.e2e.test_a" name="test_two[x]@tests/e2e/test_a.py" time="40"><failure/></testcase>
<testcase classname="tests.e2e.test_b" name="test_three" time="90"><skipped/></testcase>
</testsuite></testsuites>"""


def test_a_failed_test_and_a_part_that_has_crashed(tmp_path: Path) -> None:
    (tmp_path / "slow.xml").write_text(SLOW)
    slow = Ended(part=Part.SLOW, is_passed=False, took_s=100, report=tmp_path / "slow.xml")
    crashed = Ended(part=Part.QUICK, is_passed=False, took_s=2, report=tmp_path / "quick.xml")
    assert [line.strip("= ") for line in lines([slow, crashed], 101)] == [
        "the longest files",
        "90 s  slow     tests/e2e/test_b.py",
        "70 s  slow     tests/e2e/test_a.py",
        "the parts, which run side by side",
        "100 s  slow     1 failed, 1 passed, 1 skipped: FAILED",
        "2 s  quick    no tests ran: FAILED",
        "FAILED tests/e2e/test_a.py::test_two[x]",
        "1 failed, 1 passed, 1 skipped in 101.00s",
    ]
