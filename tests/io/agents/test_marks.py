"""The main processes that real scripts leave behind are found by their marks, and watched."""

from __future__ import annotations

import os
import select
import signal
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from hashell.client.processes import processes_of
from hashelld.agents.signs import MarkedSign, pid_files
from hashelld.config.marks import MARK_HANDLE
from hashelld.core.effects import RunAgent, Watch
from hashelld.core.events import SignFound, SignGone
from hashelld.io.agents.journal import Journal, signal_group
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.signs import Signs
from hashelld.io.clock import Clock
from hashelld.io.process import Processes
from hashelld.model.ids import ResourceId
from tests.labs.pidfds import watched_by
from tests.labs.waiting import wait_until


WEB = ResourceId("web")
LIMIT_S = 120


class Node:
    """What a daemon has for running agents and for watching."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        folder.mkdir()
        self._folder, self._stack = folder, stack
        journal = stack.enter_context(closing(Journal(str(folder), Clock())))
        self._agents = stack.enter_context(closing(Processes(journal)))
        self.events: list[SignGone | SignFound] = []
        self.signs = stack.enter_context(closing(Signs(OpenFiles(), str(folder))))

    def start(self, script: str, resource: ResourceId | None = WEB) -> int:
        """Let an agent leave this script behind. Returns its pid."""
        argv = ("/bin/bash", "-c", f"cd {self._folder}; ({script}) >/dev/null 2>&1 & echo $$ $!")
        assert self._agents.spawn(0, RunAgent(run=1, argv=argv, timeout_ms=1, marked_as=resource)) is None
        (ended,) = wait_until(lambda: self._agents.on_ready(0), LIMIT_S, "the agent has ended")
        group, pid = map(int, ended.stdout.split())
        self._stack.callback(signal_group, group, signal.SIGKILL)
        return pid

    def serve(self, script: str = "exec sleep 1000", resource: ResourceId | None = WEB) -> int:
        """The same for a script that becomes `sleep`."""
        pid = self.start(script, resource)
        wait_until(lambda: Path(f"/proc/{pid}/comm").read_text() == "sleep\n", LIMIT_S, "the server runs")
        return pid

    def watch(self, pid: int, *files: str) -> set[int]:
        """Begin the watch. Returns all that is watched, once this process is."""
        self.signs.watch(Watch(WEB, MarkedSign(files)))
        while pid not in watched_by(os.getpid()):
            assert self._reasons() == []
        return watched_by(os.getpid())

    def kill(self, pid: int, ended: int = 0) -> None:
        """Kill a process, and expect the alarm."""
        os.kill(pid, signal.SIGKILL)
        assert wait_until(self._reasons, LIMIT_S, "the alarm") == [f"process {ended or pid} has ended"]

    def _reasons(self) -> list[str]:
        assert select.select([self.signs], [], [], LIMIT_S)[0]
        events = self.signs.on_ready()
        self.events += events
        return [event.reason for event in events if isinstance(event, SignGone)]


@pytest.fixture
def node(tmp_path: Path) -> Iterator[Node]:
    with ExitStack() as stack:
        yield Node(tmp_path / "node1", stack)


def child_of(pid: int) -> int:
    children = Path(f"/proc/{pid}/task/{pid}/children")
    return wait_until(lambda: set(map(int, children.read_text().split())), LIMIT_S, "it has a child").pop()


@pytest.mark.parametrize("script", ["exec env -i sleep 1000", f"exec sleep 1000 {MARK_HANDLE}>&-"])
def test_a_server_that_drops_its_environment_or_its_files_is_watched(node: Node, script: str):
    pid = node.serve(script)
    node.watch(pid)
    node.kill(pid)


@pytest.mark.parametrize("dying", [0, 1])
def test_only_the_first_process_of_a_resource_is_its_main_one(node: Node, dying: int):
    pids = node.serve(), node.serve()
    node.watch(pids[1])
    node.kill(pids[dying])
    assert node.events[0] == SignFound(WEB, MarkedSign(), pids[0])
    assert [one.is_main for one in node.events if isinstance(one, SignGone)] == [not dying]


def test_a_crash_test_finds_a_server_without_an_environment(node: Node):
    node.serve(resource=ResourceId("db"))
    pid = node.serve("exec env -i sleep 1000")
    assert processes_of(WEB, "node1", os.getpid()) == (pid,)


def test_workers_and_the_servers_of_other_resources_and_daemons_are_not_watched(node: Node, tmp_path: Path):
    with ExitStack() as stack:
        others = {node.serve(resource=ResourceId("db")), Node(tmp_path / "node2", stack).serve()}
        pid = node.serve("sleep 1000 & exec sleep 1000")
        assert node.watch(pid) & {pid, child_of(pid), *others} == {pid}


def test_a_wrapper_that_ends_with_its_server_raises_the_alarm(node: Node):
    wrapper = node.start("sleep 1000; true")
    node.watch(wrapper)
    node.kill(child_of(wrapper), ended=wrapper)


def test_a_server_that_its_wrapper_would_restart_is_not_watched_even_by_its_pid_file(node: Node, tmp_path: Path):
    wrapper = node.start("while true; do sleep 1000; done")
    server = child_of(wrapper)
    (tmp_path / "pid").write_text(f"{server}\n")
    assert server not in node.watch(wrapper, str(tmp_path / "pid"))


def test_a_member_of_galera_is_watched_inside_its_wrapper(node: Node):
    server = child_of(node.start("sh -c 'sleep 1000; true' --wsrep_start_position=0:-1; sleep 1000"))
    child_of(server)  # Now it has its own arguments.
    node.watch(server)
    node.kill(server)


def test_a_server_without_a_mark_is_found_by_its_pid_file(node: Node, tmp_path: Path):
    pid = node.serve(resource=None)
    (tmp_path / "postmaster.pid").write_text(f"{pid}\n{tmp_path}\n5432\n")
    (tmp_path / "garbage").write_bytes(b"\xff-1\n")
    os.mkfifo(tmp_path / "pipe")
    wrong = {"pid": f"{tmp_path}/garbage", "pidfile": f"{tmp_path}/pipe", "pid_file": f"{tmp_path}/missing"}
    node.watch(pid, *pid_files(wrong | {"pgdata": str(tmp_path)}))
    node.kill(pid)
