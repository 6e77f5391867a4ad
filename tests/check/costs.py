"""A pytest plug-in that prints where the processor time went: `pytest -p tests.check.costs`.

The time of a program counts for the test that waits for its end.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Generator
from itertools import chain
from pathlib import PurePath
from typing import Final

import pytest


COSTLIEST_SHOWN: Final = 15
_USED_S: Final = pytest.StashKey[float]()


def pytest_collection_finish(session: pytest.Session) -> None:
    session.stash[_USED_S] = _used_s()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    report.processor_s = _used_s() - item.session.stash[_USED_S]
    item.session.stash[_USED_S] += report.processor_s
    return report


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    folders, tests = Counter[str](), Counter[str]()
    for report in chain(*terminalreporter.stats.values()):
        if used_s := getattr(report, "processor_s", 0):
            folders["/".join(PurePath(report.fspath).parent.parts[:2])] += used_s
            tests[report.nodeid.partition("[")[0]] += used_s
    for title, rows in (
        ("the costliest tests", tests.most_common(COSTLIEST_SHOWN)),
        ("processor time by directory", [*folders.most_common(), ("in all", folders.total())]),
    ):
        terminalreporter.section(title, "-")
        for name, used_s in rows:
            terminalreporter.line(f"{used_s:6.0f} s  {name}")


def _used_s() -> float:
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system
