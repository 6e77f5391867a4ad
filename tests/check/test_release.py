"""The release tier records each file, and a later run continues the record."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.check import record
from tests.check.record import Entry
from tests.check.release import RECORD, ReleaseRun


BODIES = {"test_good.py": "pass", "test_bad.py": "assert False", "test_needy.py": "pytest.skip('needs root')"}


@pytest.mark.gate
def test_a_later_run_repeats_only_what_has_not_passed(tmp_path: Path) -> None:
    def results() -> list[str]:
        return [record.read(tmp_path / RECORD)[name].result for name in BODIES]

    for name, body in BODIES.items():
        (tmp_path / name).write_text(f"import pytest\ndef test_it(): {body}")
    release = ReleaseRun(tmp_path, has_time=lambda: True)
    release.resume([*BODIES])
    assert (results(), release.report([*BODIES])) == (["passed", "failed", "skipped"], False)

    (tmp_path / "test_good.py").replace(tmp_path / "test_bad.py")
    release.resume([*BODIES])
    assert (results(), release.report([*BODIES])) == (["passed", "passed", "skipped"], True)


def test_nothing_begins_when_the_time_is_over(tmp_path: Path) -> None:
    release = ReleaseRun(tmp_path, has_time=lambda: False)
    release.resume([*BODIES])
    assert (record.read(tmp_path / RECORD), release.report([*BODIES])) == ({}, False)


def test_the_latest_whole_line_counts(tmp_path: Path) -> None:
    path = tmp_path / "record"
    path.write_text('{"name": "cut", "res')
    for entry in (Entry("a", "failed", "c1"), Entry("b", "skipped", "c1", "needs root"), Entry("a", "passed", "c2")):
        record.add(path, entry)
    assert list(record.summary(["a", "b", "cut"], record.read(path))) == [
        "remains cut",
        "skipped c1  b: needs root",
        "passed  c2  1 of 3",
        "Files and stories: 1 passed, 0 failed, 1 skipped, 1 remaining",
    ]
