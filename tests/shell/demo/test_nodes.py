"""At the demo's prompt, nodes are stopped, killed, cut off, fenced and brought back."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from hashell.client.connect import BackEnd, connect, keep_going
from hashell.client.demo_control import order
from hashell.client.zmq import ZmqClient
from hashell.cluster.init.run import carry_out
from hashell.demo.nodes import DemoCluster
from hashell.errors import NoSuch, Refused, Unreachable, Usage
from hashell.grammar.completion.complete import complete
from hashell.outcomes import FencingHealth, Message, Planned, Table
from hashell.planning.forecast.preview import active
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.settings import DEMO_FOLDER, HASHELLD
from hashell.terminal.prompt.cluster_events import Watch
from hashelld.wire.client import GetStatus, StatusIs
from tests.labs.waiting import wait_until
from tests.shell.cluster.new_machines import plan_in, shell_with
from tests.shell.memory import MemoryClient, Shell


LIMIT_S = 120.0
slow = pytest.mark.slow


class Prompt:
    """A shell at node1 of a demo that runs many commands."""

    def __init__(self, demo: DemoCluster) -> None:
        self.session = Session(connect(BackEnd(HASHELLD, demo.nodes[0].socket)), Options(yes=True))
        self.warnings: list[str] = []
        keep_going(self.session.client, self.warnings.append)

    def say(self, line: str) -> Message:
        outcome = run_line(self.session, line).outcome
        assert isinstance(outcome, Message)
        return outcome

    def places(self, resource: str = "web") -> list[str]:
        self.session.forget()
        return [node for name, node, _role in active(self.session.view()) if name == resource]

    def await_place(self, *nodes: str, resource: str = "web") -> None:
        wait_until(lambda: self.places(resource) in [[node] for node in nodes], LIMIT_S, f"{resource} runs on {nodes}")


@pytest.fixture
def prompt(demo: DemoCluster) -> Iterator[Prompt]:
    made = Prompt(demo)
    os.environ[DEMO_FOLDER] = str(demo.folder)
    with closing(made.session.client):
        yield made
    del os.environ[DEMO_FOLDER]


@pytest.mark.parametrize("line", ["demo kill node1", "demo cut node1", "demo revive node1", "demo fencing on"])
def test_real_nodes_are_never_killed(line: str) -> None:
    shell = Shell()
    with pytest.raises(Refused, match="works only in the demo"):
        shell.run(line)
    assert (shell.programs.killed, shell.client.serial) == ([], 1)


@pytest.mark.parametrize("line", ["demo kill", "demo fencing maybe", "demo kill node1 --script failover"])
def test_wrong_lines(line: str) -> None:
    with pytest.raises(Usage):
        Shell().run(line)


@slow
def test_a_node_is_killed_and_revived_and_web_stays_away_until_failback(demo: DemoCluster, prompt: Prompt) -> None:
    assert isinstance(run_line(prompt.session, "demo kill node1 --dry-run").outcome, Planned)
    assert prompt.places() == ["node1"]
    with pytest.raises(NoSuch, match="Its nodes are node1, node2, node3"):
        prompt.say("demo kill node9")
    killed = prompt.say("demo kill node1")
    assert "This shell continues through node2." in killed.text
    assert killed.warnings == ()
    assert demo.nodes[0].pids() == []
    prompt.await_place("node2", "node3")
    for line, first in (("demo revive ", ("node1", "off")), ("demo kill ", ("node2", "running"))):
        offered = complete(line, len(line), prompt.session)[0]
        assert (offered.text, offered.description) == first
    assert prompt.say("demo revive node1").text == "node1 is back in the cluster."
    assert prompt.places() in (["node2"], ["node3"])
    doubles = run_line(prompt.session, "history splits").outcome
    assert "at the same time" not in repr(doubles)
    prompt.say("failback")
    prompt.await_place("node1")


@slow
def test_a_node_that_is_cut_off_stops_its_resources_and_is_fenced_by_the_power_switch(
    demo: DemoCluster, prompt: Prompt
) -> None:
    prompt.say("demo cut node1")
    prompt.await_place("node2", "node3")
    prompt.say("demo use node1")
    prompt.session.forget()
    assert not prompt.session.status().quorum.has_quorum
    prompt.say("demo revive node1")
    prompt.say("demo fencing on")
    process = demo.nodes[2].process
    assert process is not None
    prompt.say("demo cut node3")
    wait_until(lambda: process.poll() is not None, LIMIT_S, "the power switch has ended node3")
    wait_until(lambda: order(str(demo.folder), "look")["node3"] == "running", LIMIT_S, "node3 has booted")
    fenced = run_line(prompt.session, "node fence-history node3").outcome
    assert isinstance(fenced, Table)
    assert {"reboot", "done", "power-switch"} <= set(fenced.rows[0])
    prompt.say("demo fencing off")
    assert prompt.session.cib().find("power-switch") is None


@slow
def test_a_command_of_mon_takes_the_whole_shell_to_another_node(prompt: Prompt) -> None:
    with closing(prompt.session.client.another()) as other:
        session = Session(other)
        run_line(session, "demo use node3")
        assert session.expect(GetStatus(), StatusIs).node == "node3"
    assert prompt.session.expect(GetStatus(), StatusIs).node == "node3"


@slow
def test_cluster_stop_and_start_act_on_the_daemons_of_the_demo(demo: DemoCluster, prompt: Prompt) -> None:
    with closing(ZmqClient(demo.nodes[0].socket)) as open_shell:
        open_shell.ask(GetStatus())
        assert prompt.say("cluster stop").text == "Stopped hashelld on node1. This shell continues through node2."
        assert demo.nodes[0].pids() == []
        assert prompt.warnings == []
        assert prompt.say("cluster start").text == "Started hashelld on node1."
        assert isinstance(open_shell.ask(GetStatus()), StatusIs), "the first command after a restart works"
    prompt.say("cluster wait_for_startup")
    assert prompt.say("cluster restart --all").text == "Restarted hashelld on node1, node2 and node3."
    prompt.await_place("node1", "node2", "node3")
    assert prompt.say("cluster stop --all").effect.startswith("The cluster's plan was: stop ")
    with pytest.raises(Unreachable, match="cluster start --all"):
        run_line(prompt.session, "status")
    prompt.say("cluster start --all")
    prompt.await_place("node1", "node2", "node3")


@slow
def test_after_kill_9_of_a_daemon_the_others_are_named_and_the_bottom_line_stays(
    demo: DemoCluster, prompt: Prompt
) -> None:
    first = demo.nodes[0]
    watch = Watch(prompt.session.client.another, lambda: None)
    watch.start()
    assert first.process is not None
    first.process.kill()
    wait_until(lambda: not first.pids(), LIMIT_S, "its resources have ended with it")
    wait_until(lambda: (status := watch.status) and status.node == "node2", LIMIT_S, "the bottom line shows node2")
    watch.stop()
    with pytest.raises(Unreachable, match="The daemon of node1 has ended") as single:
        run_line(Session(connect(BackEnd(HASHELLD, first.socket))), "status")
    run_line(prompt.session, "status")
    for text in (str(single.value), *prompt.warnings):
        assert all(node.socket in text for node in demo.nodes[1:])
    assert len(prompt.warnings) == 1


@slow
def test_crash_tests_work_in_the_demo(prompt: Prompt) -> None:
    before = prompt.session.client.daemon_pid()
    told = prompt.say("cluster crash-test kill --force --within 2min")
    # On a busy machine the new daemon may come too late to keep its resources; the verdict then says so.
    assert "node1 is a member of the cluster again" in repr(told.data["steps"])
    assert prompt.session.client.daemon_pid() not in (None, before)
    prompt.say("configure primitive u ocf:hashell:Tick op monitor interval=1s")
    prompt.say("configure location here u inf: node1")
    prompt.await_place("node1", resource="u")
    assert prompt.say("cluster crash-test resource u --force --within 2min").data["passed"]


@slow
def test_a_new_demo_verifies_without_warnings_and_names_its_stand_ins(prompt: Prompt) -> None:
    verified = prompt.say("verify")
    assert verified.warnings == ()
    assert "no errors, no warnings" in verified.text
    assert "/etc/hosts" not in repr(run_line(prompt.session, "cluster health").outcome)
    told = prompt.say("configure primitive u systemd:hashell-test-none --force")
    assert any("a stand-in for systemd:hashell-test-none" in one for one in told.warnings)
    prompt.await_place("node1", "node2", "node3", resource="u")
    prompt.say("demo fencing on")
    fencing = run_line(prompt.session, "cluster health --fencing").outcome
    assert isinstance(fencing, FencingHealth)
    assert (fencing.is_working, [one.state.value for one in fencing.answers]) == (True, ["on", "on"])


class IdlePacemaker(MemoryClient):
    """A Pacemaker that is installed, but does not run."""

    software = "Pacemaker"
    socket = ""

    def ask(self, request, timeout_ms=10_000):
        raise Unreachable("Pacemaker is not running")


@slow
def test_init_waits_for_hashelld_where_pacemaker_is_installed_but_not_running(
    demo: DemoCluster, tmp_path: Path
) -> None:
    shell = shell_with()
    shell.session.talk_to(IdlePacemaker())
    (tmp_path / "hashelld.sock").symlink_to(demo.nodes[0].socket)  # The daemon that the service would start.
    said = carry_out(shell.session, plan_in(tmp_path), None)
    shell.session.client.close()
    assert isinstance(said, Message)
    assert "runs on node1, node2" in said.text
    assert shell.session.client.software == "hashelld"
