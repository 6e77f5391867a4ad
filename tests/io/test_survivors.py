"""Real processes that contradict an agent's "stopped" are found, and ended as far as the proof allows."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from itertools import count
from pathlib import Path

import pytest

from hashelld.config.marks import MARK_HANDLE
from hashelld.core.effects import Proof, RunAgent
from hashelld.core.events import AgentEnded
from hashelld.io.clock import Clock
from hashelld.io.journal import Journal, read_stat
from hashelld.io.process import Processes
from hashelld.model.ids import ResourceId
from hashelld.wire.started import SeenProcess
from tests.labs.waiting import wait_until


WEB, DB = ResourceId("web"), ResourceId("db")
LIMIT_S = 120
SERVER = "echo $$ >pid; exec sleep 1000"
DEAF = f'trap "" TERM; {SERVER}'


class Node:
    """What a daemon has for running agents."""

    def __init__(self, folder: Path, stack: ExitStack) -> None:
        folder.mkdir()
        self.folder, self._stack, self.clock, self._runs = folder, stack, Clock(), count(1)
        journal = stack.enter_context(closing(Journal(str(folder), self.clock)))
        self._agents = stack.enter_context(closing(Processes(journal)))

    def run(self, operation: str, script: str = ":", resource: ResourceId = WEB, **more) -> AgentEnded:
        argv = ("/bin/bash", "-c", f"cd {self.folder}; {script}")
        more = {"timeout_ms": LIMIT_S * 1000, "resource": resource, "operation": operation} | more
        assert self._agents.spawn(self.clock.now(), RunAgent(run=next(self._runs), argv=argv, **more)) is None
        (ended,) = wait_until(lambda: self._agents.on_ready(self.clock.now()), LIMIT_S, "the agent has ended")
        return ended

    def start(self, start_ms: int, server: str = f"setsid sh -c '{SERVER}'", resource: ResourceId = WEB) -> int:
        """Run a start that fails, and leaves a server. Returns its pid."""
        script = f"rm -f pid; {server} >/dev/null 2>&1 & until [ -s pid ]; do sleep 0.01; done; exit 1"
        self.run("start", script, resource, marked_as=resource, start_ms=start_ms)
        pid = int((self.folder / "pid").read_text())
        self._stack.callback(kill, pid)
        return pid


def kill(pid: int) -> None:
    with suppress(ProcessLookupError):
        os.kill(pid, signal.SIGKILL)


def lives(pid: int) -> bool:
    return (found := read_stat(pid)) is not None and found.is_alive


@pytest.fixture
def node(tmp_path: Path) -> Iterator[Node]:
    with ExitStack() as stack:
        yield Node(tmp_path / "node1", stack)


@pytest.mark.parametrize(
    "server",
    [
        f"setsid env -i sh -c '{SERVER}'",
        f"setsid sh -c '{SERVER}' {MARK_HANDLE}>&-",
        f"(env -i setsid sh -c '{SERVER}' {MARK_HANDLE}>&-; :)",
        pytest.param(
            "su - nobody -s /bin/sh -c 'setsid sh -c \"echo \\$\\$; exec sleep 1000\" &' 2>&- >pid & :",
            marks=[pytest.mark.gate, pytest.mark.needs("root")],
        ),
    ],
    ids=["no environment", "no file", "neither, but a parent", "su"],
)
def test_a_stop_ends_what_the_failed_start_has_left(node: Node, server: str):
    now = node.clock.now()
    pid = node.start(now, server)
    ended = node.run("stop", f"kill -0 {pid}", proof=Proof(start_ms=now, may_signal=True, is_patient=True))
    assert (ended.rc, ended.survivors, lives(pid)) == (0, (), False)


@pytest.mark.gate
def test_what_a_failed_start_has_left_may_save_its_data_and_is_killed_before_the_timeout(node: Node):
    now = node.clock.now()
    deaf = node.start(now, f"setsid sh -c '{DEAF}'")
    node.start(now, """setsid sh -c 'trap "" TERM; echo $$ >pid; sleep 4; : >saved'""")
    ended = node.run("stop", proof=Proof(start_ms=now, may_signal=True, is_patient=True), timeout_ms=10_000)
    assert (ended.survivors, lives(deaf), (node.folder / "saved").exists()) == ((), False, True)


def test_repeated_stops_ask_a_saving_server_only_once(node: Node):
    """Some servers take a second SIGTERM as the order to quit without saving."""
    pid = node.start(0, """setsid sh -c 'trap "echo >>asked" TERM; echo $$ >pid; while :; do sleep 0.05; done'""")
    for _ in range(2):
        assert pid in node.run("stop", proof=Proof(counts_marked=True, may_signal=True)).survivors
    assert (node.folder / "asked").read_text() == "\n"


def test_a_marked_process_that_does_not_count_is_reported_as_left_over(node: Node):
    pid = node.start(0)
    proof = Proof(server=SeenProcess(pid, 0))
    assert node.run("stop", proof=proof).has_leftovers
    assert not node.run("stop", resource=DB, proof=proof).has_leftovers


def test_other_starts_resources_and_daemons_keep_their_processes(node: Node, tmp_path: Path):
    with ExitStack() as stack:
        now = node.clock.now()
        others = [node.start(now - 1), node.start(now, resource=DB), Node(tmp_path / "node2", stack).start(now)]
        own = node.start(now)
        assert node.run("stop", proof=Proof(start_ms=now, may_signal=True)).survivors == ()
        assert [lives(pid) for pid in (own, *others)] == [False, True, True, True]


def test_a_probe_only_looks(node: Node):
    now = node.clock.now()
    pid = node.start(now)
    for proof in (Proof(start_ms=now), Proof(counts_marked=True), Proof(server=SeenProcess(pid, node.clock.now()))):
        assert node.run("monitor", "exit 7", proof=proof).survivors == (pid,)
    assert lives(pid)


def test_a_process_that_has_only_got_the_same_pid_does_not_count(node: Node):
    seen_ms = node.clock.now() - 100
    assert node.run("stop", proof=Proof(server=SeenProcess(node.start(0), seen_ms))).survivors == ()


@pytest.mark.gate
def test_the_server_of_a_deleted_pid_file_counts_and_gets_no_signal_and_nothing_else_counts(node: Node):
    side, pid = node.start(0), node.start(0)
    server = node.run("stop", "rm pid; exit 1", pid_files=(str(node.folder / "pid"),)).server
    proof = Proof(server=server, may_signal=True)
    assert node.run("stop", proof=proof).survivors == (pid,)
    assert (node.run("stop", f"kill {pid}", proof=proof).survivors, lives(side)) == ((), True)


@pytest.mark.gate
def test_marked_processes_are_asked_to_end_after_a_success_and_killed_only_if_the_proof_says_so(node: Node):
    side, pid = node.start(0), node.start(0, f"setsid sh -c '{DEAF}'")
    proof = Proof(counts_marked=True, may_signal=True, is_patient=True)
    assert set(node.run("stop", "exit 1", proof=proof).survivors) == {side, pid}
    ended = node.run("stop", proof=proof, timeout_ms=3_000)
    assert (ended.survivors, ended.duration_ms > 2_900) == ((pid,), True)
    assert node.run("stop", proof=Proof(counts_marked=True, kills_marked=True, may_signal=True)).survivors == ()
