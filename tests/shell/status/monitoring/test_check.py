"""`check`: the verdict for monitoring systems, its text and exit codes."""

from __future__ import annotations

import time
from typing import NoReturn

import pytest
from msgspec.structs import replace

from hashell.errors import TimedOut
from hashell.main import main
from hashell.outcomes import Checked, CheckState
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.monitoring.ranges import parse_range
from hashell.status.monitoring.time_limit import time_limit
from hashell.views.checks.check import render_check
from hashelld.io.plans.effort import bounded
from hashelld.model.ids import NodeId
from hashelld.wire import client as wire
from tests.shell.memory import WATCHED, MemoryClient, Shell
from tests.shell.patience import Hasty


PROMOTABLE = """
node node1
node node2
node node3
property stonith-enabled=false
primitive db ocf:test:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
clone dbs db meta promotable=true
"""


def checked(shell: Shell, line: str = "check") -> Checked:
    outcome = shell.run(line)
    assert isinstance(outcome, Checked)
    return outcome


def first_line(shell: Shell, line: str = "check") -> str:
    return render_check(checked(shell, line))[0]


def test_all_is_well() -> None:
    assert first_line(Shell(WATCHED)) == (
        "HASHELL OK - 3 of 3 nodes online, every service runs"
        " | nodes_online=3;;;;3 resources_running=3;;;;3 failures=0 quorum_margin=3"
    )


def test_a_lost_node_is_a_warning_while_every_service_runs() -> None:
    shell = Shell(WATCHED)
    shell.client.lose("node2")
    found = checked(shell)
    assert found.state is CheckState.WARNING
    assert found.summary == "node2 is offline. Unprotected: web and apps; 2 of 3 nodes online, every service runs"
    assert found.findings[1].text.endswith("node1 or node3: the remaining nodes have no quorum (1 of 3 votes)")


def test_a_resource_that_cannot_run_is_critical_and_one_that_shall_not_is_fine() -> None:
    shell = Shell()
    shell.run("resource stop apps")
    assert checked(shell).state is CheckState.OK
    for node in ("node1", "node2", "node3"):
        shell.client.fail("web", node, 1_000_000)
    shell.client.settle()
    found = checked(shell)
    assert found.state is CheckState.CRITICAL
    assert found.summary.startswith("web is not running")


def test_no_quorum_is_critical() -> None:
    shell = Shell()
    quorum = wire.QuorumStatus(has_quorum=False, votes=1, total=3, reason="1 of 3 votes", needed=2)
    shell.client.status = replace(shell.client.status, quorum=quorum)
    assert first_line(shell).startswith("HASHELL CRITICAL - node1 has no quorum (1 of 3 votes)")


def test_a_promotable_clone_without_a_promoted_instance_is_a_problem() -> None:
    shell = Shell(PROMOTABLE)  # No agent has given a node a promotion score yet.
    assert checked(shell).state is CheckState.WARNING  # tests/shell/status/findings shows that it becomes critical.
    assert checked(shell).summary.startswith("dbs has no promoted instance: it is waiting for its agent")
    shell.run("resource demote dbs")
    assert checked(shell).state is CheckState.OK
    shell.run("resource promote dbs")
    shell.client.ask(wire.SetAttribute(node=NodeId("node1"), name="master-db", value="10"))
    assert checked(shell).state is CheckState.OK  # The agent may give the others their scores in an election.
    shell.client.ask(wire.SetAttribute(node=NodeId("node2"), name="master-db", value="5"))
    assert checked(shell).state is CheckState.OK


def test_only_the_last_fencing_of_a_node_counts() -> None:
    shell = Shell()
    failed = wire.Fenced(
        target=NodeId("node3"), operation="off", by=NodeId("node1"), device="pdu", ok=False, reason="no answer"
    )
    shell.client.status = replace(shell.client.status, fenced=(failed,))
    assert checked(shell).summary.startswith("fencing of node3 failed: no answer")
    shell.client.status = replace(shell.client.status, fenced=(failed, replace(failed, ok=True)))
    assert checked(shell).state is CheckState.OK


def test_one_resource_one_node_and_ignored_kinds() -> None:
    shell = Shell(WATCHED)
    shell.run("resource move web node2")
    shell.client.lose("node3")
    assert checked(shell).state is CheckState.WARNING
    assert checked(shell, "check --resource apps --ignore unprotected").summary.startswith("apps is running on")
    assert checked(shell, "check --node node1").summary == "node1 is online"
    assert checked(shell, "check --node node3").state is CheckState.WARNING
    assert checked(shell, "check --ignore node --ignore leftover --ignore unprotected").state is CheckState.OK


def test_a_name_that_does_not_exist_is_unknown() -> None:
    assert checked(Shell(), "check --resource wbe").state is CheckState.UNKNOWN
    assert checked(Shell(), "check --node node9").summary == "there is no node 'node9'"


def test_thresholds() -> None:
    shell = Shell()
    shell.client.lose("node3")
    found = checked(shell, "check --ignore node --warning nodes=3: --critical nodes=2:")
    assert found.state is CheckState.WARNING
    assert "nodes_online=2;3:;2:;;3" in render_check(found)[0]
    assert checked(shell, "check --critical nodes=3:").state is CheckState.CRITICAL


@pytest.mark.parametrize(
    ("text", "good", "bad"),
    [("10", 10, 11), ("2:", 2, 1), ("~:5", -1, 6), ("1:3", 1, 4), ("@1:3", 4, 2)],
)
def test_ranges(text: str, good: float, bad: float) -> None:
    found = parse_range(text)
    assert found is not None
    assert not found.alerts(good)
    assert found.alerts(bad)


@pytest.mark.parametrize("text", ["", "a", "3:1", "1:2:3"])
def test_what_is_not_a_range(text: str) -> None:
    assert parse_range(text) is None


def test_a_cluster_that_does_not_answer(capsys: pytest.CaptureFixture[str], tmp_path: object) -> None:
    socket = f"--socket={tmp_path}/none"
    assert main([socket, "check"]) == 3
    assert main([socket, "check", "--no-daemon", "critical"]) == 2
    assert main([socket, "check", "--resource"]) == 3
    assert [line.partition(" - ")[0] for line in capsys.readouterr().out.splitlines()] == [
        "HASHELL UNKNOWN",
        "HASHELL CRITICAL",
        "HASHELL UNKNOWN",
    ]


def _spin() -> NoReturn:
    while True:
        time.monotonic()


def test_a_cluster_that_hangs_is_given_up() -> None:
    class Hanging(MemoryClient):
        def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
            _spin()

    session = Session(Hanging(), patience=Hasty())
    ran = run_line(session, "check --timeout 300ms --no-daemon critical")
    assert ran.exit_code == 2


def test_the_time_limit_ends_with_its_block() -> None:
    with pytest.raises(TimedOut), time_limit(250):
        _spin()


def test_a_time_limit_that_ends_during_a_plan_is_no_fault_of_the_configuration() -> None:
    with pytest.raises(TimedOut), time_limit(250):
        bounded(_spin)


def test_text_of_users_cannot_add_figures() -> None:
    shell = Shell()
    shell.client.status = replace(shell.client.status, notices=("a | nodes_online=99",))
    assert first_line(shell).count("|") == 1


@pytest.mark.parametrize(
    ("line", "end"),
    [
        ("maintenance on", "3 of 3 nodes online, no service is monitored"),
        ("node maintenance node1", "3 of 3 nodes online, every managed service runs"),
        ("maintenance on web", "3 of 3 nodes online, every managed service runs"),
    ],
)
def test_in_maintenance_nothing_is_claimed_that_the_cluster_cannot_know(line: str, end: str) -> None:
    shell = Shell(WATCHED)
    shell.run(line)
    assert checked(shell).state is CheckState.WARNING
    assert checked(shell).summary.endswith(end)
    assert checked(shell, "check --ignore maintenance --ignore unprotected").summary.endswith(end)
    assert checked(shell, "check --resource web").summary.endswith("web was last seen running on node1")


def test_the_maintenance_of_an_empty_node_hides_no_service() -> None:
    shell = Shell(WATCHED)
    shell.run("node maintenance node3")
    assert checked(shell).summary.endswith("every service runs")
