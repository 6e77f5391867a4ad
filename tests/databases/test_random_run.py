"""Each database recipe goes through random events. `python -m tests.databases --random 22` shows them as they pass."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest

from tests.databases.accidents import ACCIDENTS, events
from tests.databases.database import Database
from tests.databases.day import morning
from tests.databases.kinds import KINDS
from tests.databases.random_run import RandomRun
from tests.labs.stacks.servers import HashelldLab


EVENTS = events(seed=2, count=22)


def test_the_run_has_each_accident_twice_and_further_losses() -> None:
    assert Counter(event.accident for event in EVENTS) == dict.fromkeys(ACCIDENTS, 2)
    assert {event.ends_first for event in EVENTS if event.further} == {False, True}
    assert events(seed=2, count=5) == EVENTS[:5] != events(seed=1, count=5)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs)
@pytest.mark.parametrize("kind", KINDS)
def test_a_database_that_is_left_alone_keeps_its_rows(kind: type[Database], tmp_path: Path) -> None:
    with morning(kind, HashelldLab, tmp_path, deadtime_s=6) as day:
        run = RandomRun(day)
        for event in EVENTS:
            print(*run.live(event))
