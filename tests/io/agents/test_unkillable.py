"""Agents in state D, on a frozen file system (hashelld-safety(7), An agent that cannot be killed)."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from hashelld.config.limits import KILL_AFTER_MS
from hashelld.config.marks import JOURNAL_NAME
from hashelld.core.effects import RunAgent, Urgency
from hashelld.core.events import AgentEnded
from hashelld.io.agents.journal import Journal, processes, read_stat
from hashelld.io.process import Processes
from hashelld.model.ids import ResourceId
from tests.e2e.disks.small_disk import SmallDisk, small_disk
from tests.io.build import CLOCK, script, until
from tests.io.mute_disk import mute_disk


pytestmark = pytest.mark.needs("root", "mkfs.ext4", "losetup")
TIMEOUT_MS = 60_000


class Agents:
    """Runs one agent at a time, with room for just one, on a clock that only the test advances."""

    def __init__(self, folder: Path) -> None:
        self._folder, self.now, self.number = folder, 0, 0
        self._ended: list[AgentEnded] = []
        self._open()

    def _open(self) -> None:
        self.journal = Journal(str(self._folder), CLOCK)
        assert self.journal.end_orphans() == []
        self.processes = Processes(self.journal, room=1, share_ms=100)

    def close(self) -> None:
        self.processes.close()
        self.journal.close()

    def restart(self) -> None:
        self.close()
        self._open()

    def begin(self, operation: str, *argv: str, resource: str = "fs") -> None:
        self.number += 1
        effect = RunAgent(
            run=self.number,
            argv=argv,
            timeout_ms=TIMEOUT_MS,
            urgency=Urgency.STOP if operation == "stop" else Urgency.USUAL,
            resource=ResourceId(resource) if resource else None,
            operation=operation,
        )
        self.turn()
        self._ended += filter(None, [self.processes.spawn(self.now, effect)])

    def hang(self, operation: str, line: str, resource: str = "fs") -> int:
        """Begin an agent, and return its process that hangs."""
        before = self._in_state_d()
        self.begin(operation, "/bin/sh", "-c", line, resource=resource)
        until(lambda: self.turn() or (self._in_state_d() - before and not self.processes.is_starting))
        self.turn()
        (pid,) = self._in_state_d() - before
        return pid

    def _in_state_d(self) -> set[int]:
        groups = {noted.group for noted in self.journal.left_over()} - {0}
        waiting = (one.pid for one in processes() if one.state == "D" and one.group in groups)
        return {pid for pid in waiting if "rwsem" in Path(f"/proc/{pid}/wchan").read_text()}

    def turn(self, span_ms: int = 10) -> bool:
        self.now += span_ms
        self.processes.on_time(self.now)
        self._ended += self.processes.on_ready(self.now)
        return bool(self._ended)

    def result(self) -> AgentEnded:
        until(self.turn)
        return self._ended.pop()

    def result_after_timeout(self) -> AgentEnded:
        for span_ms in (TIMEOUT_MS, KILL_AFTER_MS, KILL_AFTER_MS):
            self.turn(span_ms)
        return self.result()


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[SmallDisk]:
    with small_disk(tmp_path / "disk", "ext4") as made:
        yield made


@pytest.fixture
def agents(tmp_path: Path) -> Iterator[Agents]:
    with closing(Agents(tmp_path)) as made:
        yield made


def handles() -> int:
    return len(list(Path("/proc/self/fd").iterdir()))


@pytest.mark.parametrize(("operation", "resource"), [("monitor", "fs"), ("stop", "fs"), ("", "")])
def test_the_timeout_is_reported_and_nothing_leaks(agents: Agents, disk: SmallDisk, operation: str, resource: str):
    with disk.frozen():
        before = handles()
        pid = agents.hang(operation, f"echo seen; : >{disk.outside}/file", resource)
        ended = agents.result_after_timeout()
        assert (ended.rc, ended.error, ended.stdout) == (None, "", "seen\n")
        assert f"process {pid} hangs in the kernel" in ended.stderr
        assert handles() <= before
        agents.begin("start", "/bin/true", resource="other")
        assert agents.result().rc == 0
    until(lambda: not agents.turn() and read_stat(pid) is None and not agents.journal.left_over())


def test_a_cancelled_monitor_makes_way_for_the_stop(agents: Agents, disk: SmallDisk) -> None:
    with disk.frozen():
        agents.hang("monitor", f": >{disk.outside}/file")
        agents.processes.kill(agents.now, agents.number)
        agents.turn(KILL_AFTER_MS)
        assert agents.result().rc is None
        agents.begin("stop", "/bin/true")
        assert agents.result().rc == 0


def test_repeated_monitors_leave_only_a_few_processes(agents: Agents, disk: SmallDisk) -> None:
    line = f": >{disk.outside}/file"
    with disk.frozen():
        for _ in range(8):
            agents.hang("monitor", line)
            agents.result_after_timeout()
        agents.begin("monitor", "/bin/sh", "-c", line)
        assert "not started" in agents.result().stderr
    until(lambda: not agents.turn() and not agents.journal.left_over())
    agents.begin("monitor", "/bin/sh", "-c", line)
    assert agents.result().rc == 0


@pytest.mark.parametrize("restarts", [0, 2])
@pytest.mark.parametrize("start", ["exec mkdir {}", "mkdir {}; true"], ids=["agent", "child"])
def test_nothing_counts_as_stopped_while_a_start_can_still_take_effect(
    agents: Agents, disk: SmallDisk, tmp_path: Path, start: str, restarts: int
) -> None:
    copy, stops = disk.outside / "copy", tmp_path / "stops"
    stop = script(tmp_path, f"[ ! -d {copy} ] || rmdir {copy}; echo >>{stops}")
    stops.touch()
    with disk.frozen():
        pid = agents.hang("start", start.format(copy))
        agents.result_after_timeout()
        for _ in range(restarts):
            agents.restart()
        agents.begin("monitor", "/bin/sh", "-c", "exit 7")
        assert f"process {pid} " in agents.result_after_timeout().stderr
        agents.begin("stop", stop)
        until(lambda: agents.turn() or (stops.read_text() and len(agents.journal.left_over()) == 1))
        assert agents.result_after_timeout().rc is None
        agents.begin("stop", stop)
        until(lambda: agents.turn() or stops.read_text() == "\n\n")
    assert agents.result().rc == 0
    assert (copy.exists(), stops.read_text()) == (False, "\n\n\n")


def test_a_new_daemon_works_beside_a_monitor_that_hangs(agents: Agents, disk: SmallDisk) -> None:
    with disk.frozen():
        agents.hang("monitor", f": >{disk.outside}/file")
        agents.restart()
        agents.begin("stop", "/bin/true")
        assert agents.result().rc == 0


@pytest.mark.release
def test_a_new_daemon_does_not_start_beside_an_agent_of_unknown_purpose(
    agents: Agents, disk: SmallDisk, tmp_path: Path
):
    with disk.frozen():
        pid = agents.hang("start", f": >{disk.outside}/file")
        (tmp_path / JOURNAL_NAME).unlink()
        with closing(Journal(str(tmp_path), CLOCK)) as later:
            assert later.end_orphans() == [pid]


@pytest.mark.parametrize("hanging", ["agent", "interpreter"])
def test_an_agent_that_hangs_while_it_is_loaded_times_out(agents: Agents, tmp_path: Path, hanging: str) -> None:
    before, agent = handles(), Path(shutil.copy("/bin/true", tmp_path))
    others = {one.pid for one in processes()}
    with mute_disk(tmp_path / "mute") as mute:
        agent.write_text(f"#!{mute.outside}/sh\n")
        agents.begin("start", str(agent if hanging == "interpreter" else mute.outside / "agent"))
        mute.await_request()
        children = [one.pid for one in processes() if one.parent == os.getpid()]
        ended = agents.result_after_timeout()
        assert (ended.rc, ended.error) == (None, "")
        agents.begin("start", "/bin/true", resource="other")
        assert agents.result().rc == 0
    agents.begin("stop", "/bin/true")
    assert agents.result().rc == 0
    until(lambda: not agents.turn() and handles() <= before and not agents.journal.left_over())
    assert not any(map(read_stat, {*children} - others))
