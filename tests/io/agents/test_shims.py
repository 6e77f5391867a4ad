"""The scripts that replace Pacemaker's commands for agents: they ask the daemon and print its answer."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pytest
import zmq

import hashelld
from hashelld.agents import shims
from hashelld.agents.classes import invocation
from hashelld.cib.document import Cib
from hashelld.core.events import ClientAsked
from hashelld.io.agents.shims import write_shims
from hashelld.io.clients.clients import ClientSocket
from hashelld.io.peers.sockets import Context
from hashelld.model.ids import NO_VERSION, NodeId
from hashelld.wire.client import AgentAsk, AgentTold, Answer, Committed, Conflict, Done, Refused
from hashelld.wire.log import Author
from tests.agents.build import NODE, Around, action
from tests.io.build import until
from tests.labs.loopback import environment


OWN: Final = Path(hashelld.__file__).parent / "agents" / "ocf"
CONFLICT: Final = Conflict(NO_VERSION, Cib(), ("a",), Author(user="root", uid=0, node=NodeId("n")))


class Desk:
    """A daemon's socket that gives prepared answers, one after another."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder / "it's"
        self.asked: list[ClientAsked] = []
        self._context: Context = zmq.Context()
        self._socket = ClientSocket(self._context, str(folder / "run" / "s"), NodeId("n"))
        write_shims(self.folder, str(folder / "run" / "s"), "n")

    def close(self) -> None:
        self._socket.close()
        self._context.destroy(linger=0)

    def call(self, *words: str, answers: tuple[Answer, ...] = (), **environment: str) -> tuple[int, str, str]:
        """Run one of the scripts by its full path. Returns exit code, output and errors."""
        path = self.folder / words[0]
        with subprocess.Popen(
            [path, *words[1:]], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment
        ) as process:
            left = list(answers)
            until(lambda: self._serve(left) or process.poll() is not None)
            out, err = process.communicate(timeout=20)
        return process.returncode, out, err

    def _serve(self, left: list[Answer]) -> bool:
        for event in self._socket.receive():
            if isinstance(event, ClientAsked):
                self.asked.append(event)
                self._socket.send(event.client, event.ticket, left.pop(0))
        return not left


@pytest.fixture
def desk(tmp_path: Path) -> Iterator[Desk]:
    made = Desk(tmp_path)
    yield made
    made.close()


def test_the_daemon_gets_the_arguments_and_the_agents_resource(desk):
    code = desk.call("crm_attribute", "-p", "-v", "", "it's ü", answers=(Done(),), OCF_RESOURCE_INSTANCE="db:1")
    assert code == (0, "", "")
    (asked,) = desk.asked
    assert asked.request == AgentAsk(("crm_attribute", "-p", "-v", "", "it's ü"), "db:1")
    assert asked.author.uid == os.geteuid()


@pytest.mark.parametrize(
    ("answer", "came"),
    [
        (AgentTold(), (0, "", "")),
        (AgentTold(105, "ü" * 70_000, "why\n"), (105, "ü" * 70_000, "why\n")),
        (Done("x" * 300), (0, "", "")),
        (Committed(NO_VERSION), (0, "", "")),
        (Refused("no-quorum", "no DC", ("a", "b")), (1, "", "crm_node: no DC\n")),
    ],
)
def test_the_answer_is_printed(desk, answer, came):
    assert desk.call("crm_node", answers=(answer,)) == came


@pytest.mark.parametrize("timeout", ["240000", "", "-1", "2min", "9" * 30])
def test_any_timeout_of_the_operation_leaves_time_for_the_answer(desk, timeout):
    assert desk.call("crm_node", answers=(Done(),), OCF_RESKEY_CRM_meta_timeout=timeout) == (0, "", "")


def test_it_tries_again_after_a_conflict(desk):
    assert desk.call("crm_attribute", answers=(CONFLICT, CONFLICT, Committed(NO_VERSION))) == (0, "", "")
    assert len(desk.asked) == 3


def test_without_a_daemon_it_prints_an_error(desk, tmp_path):
    write_shims(desk.folder, str(tmp_path / "nobody"), "n")
    code, out, err = desk.call("attrd_updater", "-n", "x", "-Q")
    assert (code, out) == (102, "")
    assert err.startswith("attrd_updater: Transport endpoint is not connected")


@pytest.mark.parametrize("option", ["-n", "--name"])
def test_the_name_of_the_node_needs_no_daemon(desk, tmp_path, option):
    write_shims(desk.folder, str(tmp_path / "nobody"), "it's $x %s")
    assert desk.call("crm_node", option) == (0, "it's $x %s\n", "")
    assert desk.call("crm_node", option, "-l")[0] == 102


def test_the_daemon_answers_crm_mon(desk):
    assert desk.call("crm_mon", "-1", answers=(AgentTold(out="state\n"),)) == (0, "state\n", "")
    assert [event.request for event in desk.asked] == [AgentAsk(("crm_mon", "-1"))]


@pytest.mark.parametrize(
    "answer",
    [
        AgentTold(is_for_shell=True),
        AgentTold(64, err="crm_mon: hashell does not have this command\n"),
        Refused("permission", "access rights restrict you"),
    ],
    ids=["this release", "an earlier release", "an earlier release, for a restricted user"],
)
def test_the_shell_answers_what_the_daemon_does_not_and_still_finds_the_piped_file(desk, answer):
    cib = '<cib><configuration><nodes><node id="1" uname="piped"/></nodes></configuration><status/></cib>'
    line = f'CIB_file=<(echo "$1") "{desk.folder}/crm_mon" -1'
    with subprocess.Popen(["bash", "-c", line, "-", cib], stdout=subprocess.PIPE, text=True, env={}) as process:
        left = [answer]
        until(lambda: desk._serve(left) or process.poll() is not None)
        out, _ = process.communicate(timeout=60)
    assert "Node piped:" in out
    assert [event.request for event in desk.asked] == [AgentAsk(("crm_mon", "-1"), document=f"{cib}\n")]


def test_an_empty_pipe_is_not_taken_for_the_cluster(desk):
    ran = subprocess.run(
        ["bash", "-c", f'CIB_file=<(true) "{desk.folder}/crm_mon" -1'], capture_output=True, check=False
    )
    assert (ran.returncode, ran.stdout) == (78, b"")


def test_scripts_that_do_not_need_the_daemon(desk):
    assert desk.call("ha_logger", "-t", "Dummy", "-D", "ha-debug", "hello", "you") == (0, "", "ocf-log:hello you\n")
    assert desk.call("pacemakerd", "-$")[1].startswith("Pacemaker 2.")


@pytest.mark.parametrize("user", ["itself", "who may not read it"])
def test_agents_in_bash_also_find_the_commands_by_their_path(desk, user):
    """storage-mon calls /usr/sbin/attrd_updater."""
    around = Around(shims_dir=str(desk.folder if user == "itself" else desk.folder / "absent"))
    environment = invocation(action("ocf:heartbeat:storage-mon"), NODE, around).environment
    # Without ours, the machine's own program runs if there is one. It must end before it reaches a running Pacemaker.
    refused = "" if user == "itself" else "--no-such-option"
    line = f"/usr/sbin/attrd_updater -n '#health' -U 'a b' {refused} || true"
    with subprocess.Popen(["bash", "-c", line], env=environment, stderr=subprocess.PIPE, text=True) as process:
        left: list[Answer] = [Done()]
        until(lambda: desk._serve(left) or process.poll() is not None)
        _, err = process.communicate(timeout=20)
    asked = [event.request.words for event in desk.asked]
    assert asked == ([("attrd_updater", "-n", "#health", "-U", "a b")] if user == "itself" else [])
    assert "absent" not in err


def test_other_files_are_replaced_and_unchanged_scripts_are_kept(tmp_path):
    write_shims(tmp_path, "/run/a", "n")
    victim = tmp_path / "victim"
    victim.write_text("mine")
    for name, what in (("crm_mon", b"#!/bin/sh\nexit 0\n"), ("crm_node", b"\xff")):
        (tmp_path / name).write_bytes(what)
    (tmp_path / "crm_master").unlink()
    (tmp_path / "crm_master").symlink_to(victim)
    (tmp_path / "crm_resource").chmod(0o600)
    before = (tmp_path / "crm_attribute").stat().st_mtime_ns
    write_shims(tmp_path, "/run/a", "n")
    assert victim.read_text() == "mine"
    assert (tmp_path / "crm_attribute").stat().st_mtime_ns == before
    assert all(os.access(tmp_path / name, os.X_OK) and not (tmp_path / name).is_symlink() for name in shims.NAMES)
    assert b"/run/a" in (tmp_path / "crm_master").read_bytes()


def score_of(desk: Desk, agent: str, operation: str, folder: Path, **parameters: str) -> list[tuple[str, ...]]:
    """The requests that an agent sends to the daemon during an operation."""
    around = Around(own_ocf_root=str(OWN), shims_dir=str(desk.folder), state_dir=str(folder))
    called = invocation(action(agent, operation, state=str(folder / "state"), **parameters), NODE, around)
    desk.asked.clear()
    with subprocess.Popen(called.argv, env=called.environment, stderr=subprocess.DEVNULL) as process:
        left: list[Answer] = [Done()] * 100
        until(lambda: desk._serve(left) or process.poll() is not None)
    return [event.request.words[:1] + event.request.words[2:] for event in desk.asked]


@pytest.mark.parametrize(
    "agent",
    [
        "ocf:hashell:Stateful",
        pytest.param("ocf:pacemaker:Stateful", marks=pytest.mark.needs("pacemaker:Stateful")),
        pytest.param("ocf:heartbeat:Stateful", marks=pytest.mark.needs("heartbeat:Stateful")),
    ],
)
def test_promotable_agents_set_their_promotion_score(desk, tmp_path, agent):
    said = {o: score_of(desk, agent, o, tmp_path) for o in ("start", "promote", "demote", "stop")}
    assert said == {
        "start": [("crm_attribute", "-v", "5")],
        "promote": [("crm_attribute", "-v", "10")],
        "demote": [("crm_attribute", "-v", "5")],
        "stop": [("crm_attribute", "-D")],
    }


def test_a_probe_sets_the_score_again_but_a_recurring_monitor_does_not(desk, tmp_path):
    scores = {"promoted_score": "70", "unpromoted_score": "7"}
    assert score_of(desk, "ocf:hashell:Stateful", "start", tmp_path, **scores) == [("crm_attribute", "-v", "7")]
    assert score_of(desk, "ocf:hashell:Stateful", "promote", tmp_path, **scores) == [("crm_attribute", "-v", "70")]
    assert score_of(desk, "ocf:hashell:Stateful", "monitor", tmp_path, **scores) == [("crm_attribute", "-v", "70")]


WITH_NOEXEC = """
mount -t tmpfs -o noexec tmpfs "$1"
"$2" -c 'import pathlib, sys; from hashelld.io.agents.shims import write_shims
for socket in ("old", sys.argv[2]): write_shims(pathlib.Path(sys.argv[1]), socket, "n")' "$1/it's" "$3"
ln -s "../var/it's/crm_node" "$1/../run/relative"
ln -s relative "$1/../run/link"
PATH="$1/it's:$PATH" crm_node -p
env -i "$1/../run/link" -p
bash -c '. "$0"; /usr/sbin/crm_error --exit 7' "$1/it's/called-by-path.bash"
"""


@pytest.mark.needs("root", "bash")
def test_they_run_on_a_file_system_that_is_mounted_with_noexec(desk: Desk, tmp_path: Path) -> None:
    (tmp_path / "var").mkdir()
    words = ("sh", "-ec", WITH_NOEXEC, "sh", str(tmp_path / "var"), sys.executable, str(tmp_path / "run" / "s"))
    answers = (AgentTold(out="n\n"),) * 2
    found = desk.call(shutil.which("unshare") or "", "--mount", *words, answers=answers, **environment())
    assert found == (0, "n\nn\nNot running\n", "")
