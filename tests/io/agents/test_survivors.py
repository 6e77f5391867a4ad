"""Real processes that contradict an agent's "stopped" are found, and ended as far as the proof allows."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from hashelld.config.marks import MARK_HANDLE
from hashelld.core.effects import Proof
from hashelld.wire.started import SeenProcess
from tests.io.agents.leftovers import DB, DEAF, SERVER, Node, lives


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
