"""The results of several days, side by side."""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

import msgspec

from tests.databases.day import Result


class DayReport(msgspec.Struct, frozen=True):
    """One day of one database on one kind of cluster."""

    database: str
    cluster: str
    steps: tuple[Result, ...]
    """The steps that have passed."""
    load: float
    """The highest load of the machine at the end of a step."""
    failure: str = ""


def table(reports: Sequence[DayReport]) -> str:
    """The median of the client's waits in each step, over all rounds and days; then how each day ended."""
    columns: dict[str, list[Result]] = {}
    for report in reports:
        columns.setdefault(f"{report.database}/{report.cluster}", []).extend(report.steps)
    steps = dict.fromkeys(result.step for results in columns.values() for result in results)
    rows = [["median wait in seconds", *columns]]
    rows += [[step, *(_median(results, step) for results in columns.values())] for step in steps]
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = ["  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]) for row in rows]
    return "\n".join([*lines, "", *map(_ending, reports)])


def _median(results: Sequence[Result], step: str) -> str:
    waits = [result.wait_s for result in results if result.step == step]
    return f"{median(waits):.1f}" if waits else "-"


def _ending(report: DayReport) -> str:
    title = f"{report.database} on {report.cluster}"
    if report.failure:
        return f"{title}: FAILED after {len(report.steps)} steps: {report.failure.splitlines()[0]}"
    return f"{title}: passed {len(report.steps)} steps, at a load of up to {report.load:g}"
