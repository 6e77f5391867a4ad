"""A file that does not open, or a disk that stalls, makes only its own agent late."""

from __future__ import annotations

import fcntl
import os
import shutil
from collections.abc import Iterator
from contextlib import closing
from itertools import count
from pathlib import Path

import pytest

from hashelld.config.marks import JOURNAL_NAME
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.io.agents.files import AgentFiles
from hashelld.io.agents.journal import Journal
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from tests.io.build import leased, script, until


TIMEOUT_MS, GRACE_MS = 1_000, 30_000


class SetClock(Clock):
    now_ms = 0

    def now(self) -> int:
        return self.now_ms


@pytest.fixture
def clock() -> SetClock:
    return SetClock()


@pytest.fixture
def journal(tmp_path: Path, clock: SetClock) -> Iterator[Journal]:
    with closing(Journal(str(tmp_path), clock)) as made:
        yield made


@pytest.fixture
def processes(journal: Journal) -> Iterator[Processes]:
    with closing(Processes(journal, share_ms=10, grace_ms=GRACE_MS)) as made:
        yield made


def next_ended(processes: Processes, now: int = 0, step_ms: int = 0) -> AgentEnded:
    """With `step_ms`, time goes on: a process that is made just after its timeout only ends with the later SIGKILL."""
    found: list[AgentEnded] = []
    times = count(now, step_ms)

    def has_ended() -> bool:
        at = next(times)
        processes.on_time(at)
        found.extend(processes.on_ready(at))
        return bool(found)

    until(has_ended)
    (ended,) = found
    return ended


@pytest.mark.gate
@pytest.mark.parametrize("times_out", [False, True])
@pytest.mark.parametrize("slow", ["agent", "sh"])
def test_an_agent_that_is_slow_to_load_is_late_alone(processes: Processes, tmp_path: Path, slow: str, times_out: bool):
    agent, ran = tmp_path / "agent", tmp_path / "ran"
    agent.write_text(f"#!{shutil.copy('/bin/sh', tmp_path)}\n: >{ran}\n")
    agent.chmod(0o755)
    with leased(str(tmp_path / slow)) as lease:
        processes.spawn(0, RunAgent(run=1, argv=(str(agent),), timeout_ms=TIMEOUT_MS))
        until(lambda: fcntl.fcntl(lease, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
        processes.spawn(0, RunAgent(run=2, argv=("/bin/cat",), stdin="other", timeout_ms=TIMEOUT_MS))
        assert next_ended(processes).stdout == "other"
        late = next_ended(processes, TIMEOUT_MS) if times_out else None
    ended = late or next_ended(processes)
    assert (ended.run, ended.rc, ended.error) == (1, None if times_out else 0, "")
    processes.spawn(0, RunAgent(run=3, argv=("/bin/true",), timeout_ms=TIMEOUT_MS))
    assert next_ended(processes).run == 3
    assert ran.exists() != times_out


@pytest.mark.gate
def test_the_repeats_of_an_agent_whose_file_hangs_leave_only_a_few_threads(processes: Processes, tmp_path: Path):
    agent, before = str(shutil.copy("/bin/true", tmp_path)), set(Path("/proc/self/task").iterdir())
    with leased(agent):
        for run in range(12):
            ended = processes.spawn(0, RunAgent(run=run, argv=(agent,), timeout_ms=TIMEOUT_MS))
            assert (ended or next_ended(processes, TIMEOUT_MS, step_ms=10)).rc is None
        assert len(set(Path("/proc/self/task").iterdir()) - before) <= 8
    until(lambda: (processes.spawn(0, RunAgent(run=12, argv=(agent,), timeout_ms=1)) or next_ended(processes)).rc == 0)


@pytest.mark.parametrize(
    ("urgency", "stall_ms", "added_ms"),
    [(Urgency.MONITOR, 20_000, 20_000), (Urgency.STOP, 2 * GRACE_MS, GRACE_MS), (Urgency.FENCING, 20_000, 0)],
)
def test_a_stall_of_the_disk_extends_a_timeout(
    processes: Processes, journal: Journal, clock: SetClock, urgency: Urgency, stall_ms: int, added_ms: int
) -> None:
    processes.spawn(0, RunAgent(run=1, argv=("/bin/sleep", "600"), timeout_ms=TIMEOUT_MS, urgency=urgency))
    journal.writer.put("slow", lambda: setattr(clock, "now_ms", stall_ms))
    until(lambda: clock.now_ms)
    processes.on_time(TIMEOUT_MS + added_ms - 1)
    assert processes.deadline() == TIMEOUT_MS + added_ms
    assert next_ended(processes, TIMEOUT_MS + added_ms).rc is None


def test_the_journal_does_not_grow_while_agents_overlap(journal: Journal, tmp_path: Path) -> None:
    for run in range(10):
        journal.begin(run)
        journal.started(run, os.getpid())
    until(lambda: len(journal.left_over()) == 10)
    for run in range(9):
        journal.ended(run)
    journal.flush()
    until(lambda: (tmp_path / JOURNAL_NAME).read_text().count("\n") == 3)


def test_the_last_text_of_an_agent_is_used_while_its_file_does_not_open(tmp_path: Path) -> None:
    files, path = AgentFiles(wait_ms=10), script(tmp_path, "first")
    until(lambda: files.read(path))
    Path(f"{path}.new").write_text("second")
    with leased(f"{path}.new"):
        Path(f"{path}.new").replace(path)
        assert "first" in files.read(path)
    until(lambda: files.read(path) == "second")
