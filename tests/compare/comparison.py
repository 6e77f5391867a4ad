"""Plays a scenario on both clusters at the same time, and says what differs."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import groupby
from pathlib import Path

import msgspec

from tests.compare.allowed import is_allowed
from tests.compare.judge import ABSENT, Difference, differences
from tests.compare.player import Player
from tests.compare.scenario import Scenario
from tests.compare.trace import Trace
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.pacemaker import Pacemaker


TRIES = 3
ELEMENTS = ("instance", "stopped", "failure", "history")
DETAILS = {
    "active",
    "blocked",
    "failed",
    "failure_ignored",
    "managed",
    "nodes_running_on",
    "orphaned",
    "resource_agent",
}
DETAILS |= {"op_key", "node", "exitstatus", "exitreason", "status", "interval", "task", "orphan", "migration-threshold"}


class Comparison:
    def __init__(self, ours: Player, theirs: Player, traces: Path) -> None:
        self._ours = ours
        self._theirs = theirs
        self._traces = traces

    def of(self, scenario: Scenario, tries: int = TRIES) -> list[Difference]:
        """The differences that are not allowed.

        Pacemaker has races of its own. So it gets further tries, and a step is right if it agrees with one of them.
        hashelld has only one.
        """
        with ThreadPoolExecutor() as pool:
            first = pool.submit(self._pacemakers, scenario, 0)
            ours = self._ours.play(scenario)
            theirs = [first.result()]
        self._file(scenario, "hashelld").write_bytes(msgspec.json.encode(ours))
        while (found := unexplained(ours, theirs)) and len(theirs) < tries:
            theirs.append(self._pacemakers(scenario, len(theirs)))
        return found

    def _pacemakers(self, scenario: Scenario, number: int) -> Trace:
        """A trace of Pacemaker. One that is in the folder already is used again."""
        file = self._file(scenario, f"pacemaker-{number}")
        if not file.exists():
            file.write_bytes(msgspec.json.encode(self._theirs.play(scenario)))
        return msgspec.json.decode(file.read_bytes(), type=Trace)

    def _file(self, scenario: Scenario, whose: str) -> Path:
        digest = hashlib.sha256(str(scenario).encode()).hexdigest()[:8]
        return self._traces / f"{scenario.name}-{digest}-{whose}.json"


@contextmanager
def comparison(folder: Path, traces: Path | None = None) -> Iterator[Comparison]:
    """A pair of clusters in a folder, for any number of scenarios."""
    traces = traces or folder / "traces"
    traces.mkdir(parents=True, exist_ok=True)
    with Player(Hashelld, folder) as ours, Player(Pacemaker, folder) as theirs:
        yield Comparison(ours, theirs, traces)


def unexplained(ours: Trace, theirs: list[Trace]) -> list[Difference]:
    """For each step, the differences from the try of Pacemaker that is most like it."""
    tries = [(len(trace), [one for one in differences(ours, trace) if not is_allowed(one)]) for trace in theirs]
    found: list[Difference] = []
    for number in range(len(ours)):
        of_step = ([one for one in each if one.number == number] for steps, each in tries if number < steps)
        found += min(of_step, key=_weight, default=[])
    return found


def _weight(found: list[Difference]) -> tuple[bool, int, int]:
    return any(one.kind == "trouble" for one in found), sum(one.kind == "calls" for one in found), len(found)


def _is_detail(found: Difference) -> bool:
    """Is it about an element of crm_mon that only one side has? One attribute is enough to tell that."""
    *element, attribute = found.subject.removeprefix("crm_mon ").split() or [""]
    is_one_sided = found.kind in ("status", "answer") and ABSENT in (found.ours, found.theirs)
    return is_one_sided and bool(element) and element[0] in ELEMENTS and attribute in DETAILS


def report(found: list[Difference]) -> str:
    """The differences by step. One that repeats in later calls or steps is told once."""
    lines, told = [], set()
    for (number, step), of_step in groupby(found, lambda one: (one.number, one.step)):
        lines.append(f"step {number}: {step if number else 'the configuration'}")
        for one in of_step:
            key = (one.kind, one.subject) if one.kind == "variable" else (one.kind, one.subject, one.ours, one.theirs)
            if (key not in told or one.kind == "calls") and not _is_detail(one):
                lines.append(f"  {one}")
            told.add(key)
    return "\n".join(lines)
