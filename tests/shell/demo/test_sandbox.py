"""The demo leaves the machine alone, whatever is typed and whatever is configured."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from hashell.client.demo_agents import ALERTS, stand_ins
from hashell.client.demo_folder import STAND_IN
from hashell.demo.nodes import DemoCluster
from hashell.demo.stand_in import write_stand_in
from hashell.demo.switch import asked
from hashell.grammar.registry import all_commands
from hashell.language.lower import read_cib
from hashelld.agents import classes
from hashelld.model.action import Action, ActionKind
from hashelld.model.history import OCF_NOT_RUNNING, OCF_OK
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.resource import Agent
from tests.shell.demo.walk import MORE


ROOT = Path(__file__).parents[3]
RECORDED = ("systemctl", "service", "ssh", "scp", "ssh-copy-id", "ssh-keygen", "rsync", "hashelld", "corosync", "pcs")
NOT_WALKED = {"mon", "configure edit", "web"}
"""They need a terminal, or do not end. mon and the page run the other commands."""
REFUSED = {
    "cluster enable": "no service to enable",
    "cluster run": "calls no ssh",
    "cluster copy": "calls no ssh",
    "cluster diff": "calls no ssh",
    "cluster import pacemaker": "services of real machines",
    "cluster add node4=127.0.0.4": "leaves /etc/hashell of this machine alone",
    "cib new other\ncluster stop": "works on the shadow other",
}


class Around(msgspec.Struct):
    """The settings of a node."""

    state_dir: str
    ocf_root: str = "/usr/lib/ocf"
    own_ocf_root: str = ""
    shims_dir: str = ""
    environment: dict[str, str] = {}


def recorder(path: Path, log: Path) -> Path:
    """A program that only notes that it was called."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f'#!/bin/sh\necho "$0 $*" >>{log}\n')
    path.chmod(0o755)
    return path


@pytest.mark.release
@pytest.mark.slow
def test_no_command_touches_the_machine(demo: DemoCluster, tmp_path: Path) -> None:
    home, named, calls = tmp_path / "home", tmp_path / "named", tmp_path / "calls"
    home.mkdir()
    named.mkdir()
    for name in RECORDED:
        recorder(tmp_path / "bin" / name, calls)
    environment = {name: value for name, value in os.environ.items() if not name.startswith("XDG_")}
    environment |= {"HOME": str(home), "PATH": f"{tmp_path}/bin:{os.environ['PATH']}", "PYTHONPATH": str(ROOT)}
    done = subprocess.run(
        [sys.executable, "-B", "-m", "tests.shell.demo.walk", demo.nodes[1].socket, str(named)],
        env=environment,
        cwd=home,
        capture_output=True,
        text=True,
        timeout=900,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    found = json.loads(done.stdout)
    answers = found["answers"]
    assert set(answers) - set(MORE) | NOT_WALKED | {"demo", "report", "cluster token"} == {
        one.path for one in all_commands()
    }
    assert not calls.exists(), calls.read_text()
    assert (found["written"], list(home.iterdir())) == ([], [])
    assert found["started"] == []
    assert [text for _code, text in answers.values() if "internal error" in text] == []
    for name, reason in REFUSED.items():
        assert reason in answers[name][1], name
    assert "only simulates" in answers["cluster rolling"][1]
    for name in ("cluster stop", "cluster restart", "resource secret", "report", "options save", "cib commit"):
        assert answers[name][0] == 0, answers[name][1]


@pytest.mark.parametrize(
    "name", ["ocf:heartbeat:IPaddr2", "ocf:hashell:Address", "systemd:nginx", "lsb:nginx", "heartbeat:IPaddr"]
)
def test_a_stand_in_runs_in_place_of_an_agent_of_the_machine(name: str, tmp_path: Path) -> None:
    write_stand_in(tmp_path, ["false"])
    calls = tmp_path / "calls"
    program = recorder(tmp_path / "bin" / "agent", calls)
    recorder(tmp_path / "bin" / "systemctl", calls)
    standard, *provider, kind = name.split(":")
    settings = Around(state_dir=str(tmp_path), own_ocf_root="/nowhere")

    def run(operation: str) -> int:
        agent = Agent(standard, "".join(provider), kind)
        action = Action(kind=ActionKind.RESOURCE, resource=ResourceId("r"), operation=operation, agent=agent)
        called = classes.invocation(action, NodeId("node1"), settings)
        first, *rest = called.argv
        if standard == "systemd":  # Even a stand-in that fails must not reach the machine.
            words = [first, "-c", str(program), *rest[2:]] if rest[0] == "-c" else [f"{tmp_path}/bin/systemctl", *rest]
        elif provider == ["hashell"]:
            words = [first, str(program), *rest[1:]]
        else:
            words = [str(program), *rest]
        done = subprocess.run(
            ["/bin/sh", str(tmp_path / STAND_IN), *words],
            env=called.environment | {"PATH": os.defpath},
            capture_output=True,
            text=True,
            check=False,
        )
        return classes.interpret(action, done.returncode, done.stdout, done.stderr)[0]

    answers = [run(operation) for operation in ("monitor", "start", "monitor", "stop", "monitor")]
    assert answers == [OCF_NOT_RUNNING, OCF_OK, OCF_OK, OCF_OK, OCF_NOT_RUNNING]
    assert not calls.exists()


def test_fence_agents_and_alert_agents_are_not_called(tmp_path: Path) -> None:
    calls, switched = tmp_path / "calls", tmp_path / "switched"
    write_stand_in(tmp_path, [str(recorder(tmp_path / "switch", switched))])
    stand_in = ["/bin/sh", str(tmp_path / STAND_IN)]
    for name in ("fence_ipmilan", "stonith", "stonith/plugins/external/ssh"):
        subprocess.run([*stand_in, str(recorder(tmp_path / f"in{len(name)}" / name, calls))], env={}, check=True)
    alert = {"CRM_alert_kind": "node", "CRM_alert_node": "node1", "CRM_alert_desc": "lost"}
    subprocess.run([*stand_in, str(recorder(tmp_path / "mail", calls))], env=alert, check=True)
    assert len(switched.read_text().splitlines()) == 3
    assert (tmp_path / ALERTS).read_text() == "node1 lost\n"
    assert not calls.exists()


@pytest.mark.parametrize(
    ("line", "text", "meant"),
    [
        ("/usr/sbin/fence_ipmilan", "action=off\nip=192.0.2.1\nplug=3\nnodename=node2\n", ("off", "node2")),
        ("/usr/sbin/fence_demo -o metadata", "", ("metadata", "")),
        ("/usr/lib/stonith/plugins/external/ssh reset node3", "", ("reboot", "node3")),
        ("/usr/lib/stonith/plugins/external/ssh status", "", ("monitor", "")),
        ("/usr/sbin/stonith -t apcmaster -E -T off node1", "", ("off", "node1")),
        ("/usr/sbin/stonith -t apcmaster -E -l", "", ("list", "")),
    ],
)
def test_the_power_switch_understands_every_kind_of_device(line: str, text: str, meant: tuple[str, str]) -> None:
    assert asked(line.split(), text) == meant


def test_it_is_said_which_agents_do_not_really_run() -> None:
    cib, _ = read_cib(
        "primitive vip ocf:heartbeat:IPaddr2\nprimitive u systemd:nginx\nprimitive f stonith:fence_ipmilan\n"
        "primitive web ocf:hashell:WebServer\nprimitive d ocf:pacemaker:Dummy\nprimitive p stonith:fence_demo\n"
        "alert mail /bin/true\nprimitive dlm ocf:pacemaker:controld\n"
    )
    told = dict(stand_ins(cib, "/demo"))
    assert set(told) == {"vip", "u", "f", "mail"}
    assert "a stand-in for ocf:heartbeat:IPaddr2" in told["vip"]
