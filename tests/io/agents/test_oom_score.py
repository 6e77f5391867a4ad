"""The OOM killer's scores of the daemon and its agents. They are high here, because lowering one needs a privilege."""

from __future__ import annotations

import fcntl
import os
import signal
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest

from hashelld.core.effects import RunAgent
from hashelld.io.agents.journal import Journal
from hashelld.io.agents.oom_score import OomScore
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from tests.io.build import until


INHERITED, LOWERED = 1000, 100
OWN = Path("/proc/self/oom_score_adj")


def score_of(pid: int) -> int:
    return int(Path(f"/proc/{pid}/oom_score_adj").read_text())


@pytest.fixture(autouse=True)
def high_score() -> Iterator[None]:
    before = OWN.read_text()
    try:
        OWN.write_text(str(LOWERED))
    except OSError:
        pytest.skip("this process may not have so low a score")
    OWN.write_text(str(INHERITED))
    yield
    OWN.write_text(before)


def test_the_daemon_keeps_its_score_while_a_start_hangs(tmp_path: Path) -> None:
    """A lease on the agent's file holds up its start, as a shortage of memory does."""
    agent, gate = tmp_path / "agent", tmp_path / "gate"
    os.mkfifo(gate)
    agent.write_text(f"#!/bin/sh\nread line <{gate}\ncat {OWN}\n")
    agent.chmod(0o755)
    with closing(Journal(str(tmp_path), Clock())) as journal, closing(Processes(journal)) as processes:
        processes.oom_score.lower()
        with ThreadPoolExecutor(1) as pool, agent.open() as leased:
            fcntl.fcntl(leased, fcntl.F_SETSIG, signal.SIGURG)  # It is ignored, and SIGIO would end this process.
            try:
                fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            except OSError:
                pytest.skip("this file system has no leases")
            start = pool.submit(processes.spawn, 0, RunAgent(run=1, argv=(str(agent),), timeout_ms=60_000))
            until(lambda: fcntl.fcntl(leased, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
            meanwhile = score_of(os.getpid())
            fcntl.fcntl(leased, fcntl.F_SETLEASE, fcntl.F_UNLCK)
        assert start.result() is None
        gate.write_text("")
        ends = []
        until(lambda: ends.extend(processes.on_ready(0)) or bool(ends))
    assert (meanwhile, score_of(os.getpid()), int(ends[0].stdout)) == (LOWERED, LOWERED, INHERITED)


@pytest.mark.skipif(not Path("/proc/thread-self/children").exists(), reason="this kernel does not list children")
@pytest.mark.parametrize(("first", "expected"), [(":", INHERITED), (f"echo 500 >{OWN}", 500)])
def test_an_early_child_gets_the_score_too_unless_it_has_chosen_one(first: str, expected: int) -> None:
    score = OomScore()
    score.lower()
    script = f"sh -c '{first}; echo $$; read line'; exit"
    with subprocess.Popen(["sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as agent:
        child = int(agent.stdout.readline())
        score.restore(agent.pid)
        assert [score_of(pid) for pid in (os.getpid(), agent.pid, child)] == [LOWERED, INHERITED, expected]


def test_an_agent_may_have_ended_already() -> None:
    score = OomScore()
    score.lower()
    with subprocess.Popen(["true"]) as agent:
        os.waitid(os.P_PID, agent.pid, os.WEXITED | os.WNOWAIT)
        score.restore(agent.pid)
    assert score_of(os.getpid()) == LOWERED
