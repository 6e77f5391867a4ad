"""A typed primitive gets the advised monitor. What is stored keeps its meaning, and is called not watched."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.agents import InstalledAgents, Places
from hashell.errors import Refused
from hashell.main import main
from hashell.outcomes import Checked, CheckState, Message, Planned, StatusReport
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.status.monitoring.own_metrics import own_metrics
from hashell.views.screenful import folded
from hashell.views.status import render_status
from hashell.views.theme import Theme
from hashelld.model.resource import Primitive
from tests.shell.memory import Shell


BASE = "node node1\nnode node2\nnode node3\nproperty stonith-enabled=false\n"
PROMOTES = '<action name="promote" timeout="20s"/><action name="demote" timeout="20s"/>'
ACTIONS = {
    "Plain": '<action name="monitor" depth="10" timeout="90s" interval="5m"/>'
    '<action name="monitor" depth="0" timeout="40s" interval="15"/>',
    "Roles": PROMOTES + '<action name="monitor" timeout="30s" interval="10s" role="Master"/>'
    '<action name="monitor" timeout="25s" interval="10s" role="Slave"/>',
    "OneForAll": PROMOTES + '<action name="monitor" timeout="30s" interval="30s"/>',
    "Silent": '<action name="start" timeout="20s"/>',
    "fence_fine": '<action name="off"/><action name="monitor"/>',
    "fence_blind": '<action name="off"/>',
}
PLAIN = "interval=15s timeout=40s"


def shell_with_agents(folder: Path, stored: str = "", *, is_crm: bool = False) -> Shell:
    """A cluster with the agents of ACTIONS. Each call of an agent adds a line to the file `calls`."""
    provider = folder / "resource.d" / "t"
    provider.mkdir(parents=True)
    for name, actions in ACTIONS.items():
        xml = f'<resource-agent name="{name}"><parameters/><actions>{actions}</actions></resource-agent>'
        (provider / name).write_text(f"#!/bin/sh\necho >>{folder}/calls\necho '{xml}'\n")
        (provider / name).chmod(0o755)
    shell = Shell(BASE + stored)
    agents = InstalledAgents(Places(ocf_root=folder, fence_agents=provider, config="", unit_folders=()))
    shell.session = Session(shell.client, Options(force=True, yes=True, is_crm=is_crm), agents=agents)
    return shell


def monitors_of(shell: Shell, name: str = "p") -> list[str]:
    found = shell.session.cib().find(name)
    assert isinstance(found, Primitive)
    return [" ".join(f"{one.name}={one.value}" for one in op.options) for op in found.operations]


@pytest.mark.parametrize(
    ("lines", "wanted"),
    [
        ("primitive p ocf:t:Plain", [PLAIN]),
        ("primitive p ocf:t:Silent", ["interval=60s"]),
        ("primitive p ocf:t:Elsewhere", ["interval=20s timeout=100s"]),
        ("primitive p lsb:app", ["interval=20s timeout=100s"]),
        ("primitive p systemd:app", ["interval=20s"]),
        ("primitive p stonith:fence_fine", ["interval=60s"]),
        ("primitive p stonith:fence_blind", []),
        ("primitive p ocf:t:Roles", ["interval=11s timeout=25s", "interval=10s timeout=30s role=Promoted"]),
        ("primitive p ocf:t:OneForAll", ["interval=30s timeout=30s", "interval=31s timeout=30s role=Promoted"]),
        ("primitive p ocf:t:Plain op monitor interval=7s", ["interval=7s"]),
        ("primitive p ocf:t:Plain op monitor interval=7s OCF_CHECK_LEVEL=10", ["interval=7s"]),
        ("primitive p ocf:t:Plain op monitor on-fail=stop timeout=50s", ["interval=15s timeout=50s on-fail=stop"]),
        (
            "primitive p ocf:t:Plain op monitor interval=15s role=Stopped",
            ["interval=15s role=Stopped", "interval=16s timeout=40s"],
        ),
        (
            "primitive p ocf:t:Roles op monitor interval=5s role=Promoted",
            ["interval=5s role=Promoted", "interval=11s timeout=25s"],
        ),
        (
            "primitive p ocf:t:Roles op monitor interval=10s; promotable c p",
            ["interval=10s", "interval=11s timeout=30s role=Promoted"],
        ),
        ("primitive p ocf:t:Roles op monitor enabled=false; promotable c p", ["enabled=false interval=0"]),
        ("primitive p ocf:t:Plain; clone c p", [PLAIN]),
        ("op_defaults timeout=60s; primitive p ocf:t:Plain", ["interval=15s"]),
        ("op_defaults timeout=30s; primitive p ocf:t:Plain", [PLAIN]),
        ("op_defaults enabled=false; primitive p ocf:t:Plain", []),
        ("rsc_template t ocf:t:Plain op monitor interval=7s; primitive p @t", []),
        ("rsc_template t ocf:t:Plain op monitor enabled=false; primitive p @t", []),
        ("rsc_template t ocf:t:Plain; primitive p @t", [PLAIN]),
        ("primitive p ocf:t:Plain op monitor interval=7s; update primitive p ocf:t:Plain", [PLAIN]),
        ("primitive p ocf:t:Plain; update primitive p ocf:t:Plain", [PLAIN]),
        ("primitive p ocf:t:Plain; monitor p 15s:50s", ["interval=15s timeout=50s"]),
        ("primitive p ocf:t:Plain; monitor p 15s", [PLAIN]),
    ],
)
@pytest.mark.parametrize("level", ["", "configure"])
def test_what_is_typed_gets_the_monitors_that_it_lacks(
    tmp_path: Path, level: str, lines: str, wanted: list[str]
) -> None:
    shell = shell_with_agents(tmp_path)
    shell.enter(level)
    for line in lines.split("; "):
        shell.run(line if level else f"configure {line}")
    assert monitors_of(shell) == wanted


@pytest.mark.parametrize(
    ("lines", "wanted"),
    [
        ("primitive p ocf:t:Plain; monitor p 7s:50s", ["interval=7s timeout=50s"]),
        ("primitive p ocf:t:Plain; primitive p ocf:t:Plain op monitor interval=7s", ["interval=7s"]),
        (
            "primitive p ocf:t:Roles; monitor p:Promoted 11s; monitor p:Unpromoted 12s:60s",
            ["role=Promoted interval=11s timeout=30s", "role=Unpromoted interval=12s timeout=60s"],
        ),
        ("primitive p @t; rsc_template t ocf:t:Plain", [PLAIN]),
        ("primitive p @t; rsc_template t ocf:t:Plain op monitor interval=7s", []),
    ],
)
def test_a_later_line_of_the_draft_decides(tmp_path: Path, lines: str, wanted: list[str]) -> None:
    shell = shell_with_agents(tmp_path)
    shell.enter("configure")
    for line in lines.split("; "):
        shell.run(line)
    assert monitors_of(shell) == wanted


def test_the_shell_says_what_it_adds(tmp_path: Path) -> None:
    shell = shell_with_agents(tmp_path)
    planned = shell.run("configure primitive p ocf:t:Plain --dry-run")
    assert isinstance(planned, Planned)
    assert f"+\top monitor {PLAIN}" in planned.diff
    said = shell.run("configure primitive p ocf:t:Plain")
    assert isinstance(said, Message)
    assert said.notes == (f"p gets op monitor {PLAIN}; for none, write op monitor enabled=false",)
    assert said.data["added_monitors"] == {"p": [f"op monitor {PLAIN}"]}
    again = shell.run("configure update primitive p ocf:t:Plain")
    assert isinstance(again, Message)
    assert (again.data["changed"], again.notes) == (False, ())


@pytest.mark.parametrize("rest", ["Silent", "Roles", "Plain op monitor enabled=false", "Plain op monitor timeout=50s"])
def test_neither_the_added_monitor_nor_the_choice_of_none_is_warned_of(tmp_path: Path, rest: str) -> None:
    said = shell_with_agents(tmp_path).run(f"configure primitive p ocf:t:{rest}")
    assert isinstance(said, Message)
    assert said.warnings == ()


def test_the_advised_monitor_gives_way_to_a_later_command_too(tmp_path: Path) -> None:
    shell = shell_with_agents(tmp_path)
    shell.run("configure primitive p ocf:t:Plain")
    said = shell.run("configure monitor p 61s:90s")
    assert isinstance(said, Message)
    assert said.notes == (f"p loses the advised op monitor {PLAIN}",)
    assert monitors_of(shell) == ["interval=61s timeout=90s"]


def test_a_wrong_interval_is_not_replaced_by_the_advised_one() -> None:
    with pytest.raises(Refused, match="soon"):
        Shell().run("configure primitive p ocf:test:Dummy op monitor interval=soon")


def test_an_agent_is_asked_once_for_many_primitives(tmp_path: Path) -> None:
    shell = shell_with_agents(tmp_path)
    shell.enter("configure")
    for number in range(20):
        shell.run(f"primitive p{number} ocf:t:Plain")
    assert (tmp_path / "calls").read_text() == "\n"
    assert monitors_of(shell, "p19") == [PLAIN]


@pytest.mark.parametrize(
    "line",
    [
        "configure load update {file}",
        "configure load replace {file}",
        "apply {file}",
        "resource meta p set priority 1",
        "configure clone c p",
        "configure update primitive p ocf:t:Plain meta priority=1",
        "configure primitive other ocf:t:Plain",
    ],
)
def test_what_is_stored_or_loaded_gets_no_monitor(tmp_path: Path, line: str) -> None:
    file = tmp_path / "cluster.crm"
    file.write_text(f"{BASE}primitive p ocf:t:Plain meta priority=2\n")
    shell = shell_with_agents(tmp_path, "primitive p ocf:t:Plain\n")
    shell.run(line.format(file=file))
    assert monitors_of(shell) == []


def test_crm_stores_what_is_typed(tmp_path: Path) -> None:
    shell = shell_with_agents(tmp_path, is_crm=True)
    shell.run("configure primitive p ocf:t:Plain")
    assert monitors_of(shell) == []


@pytest.mark.parametrize(("is_script", "is_forced"), [(True, True), (True, False), (False, True)])
def test_only_a_forced_script_writes_a_file_as_it_is_typed(tmp_path: Path, is_script: bool, is_forced: bool) -> None:
    file, script, line = tmp_path / "cib.xml", tmp_path / "script", "configure primitive p ocf:hashell:Dummy"
    script.write_text(f"{line}\n")
    options = ["--cib", str(file), "--force"] if is_forced else ["--cib", str(file)]
    assert main([*options, "-f", str(script)] if is_script else [*options, *line.split()]) == 0
    assert ('name="monitor"' in file.read_text()) is not (is_script and is_forced)


def seen(shell: Shell, check: str = "check") -> tuple[StatusReport, Checked]:
    status, checked = shell.run("status"), shell.run(check)
    assert isinstance(status, StatusReport)
    assert isinstance(checked, Checked)
    return status, checked


PROMOTABLE = "\nclone c p meta promotable=true\nlocation lead c rule $role=Promoted 5: defined #uname"


@pytest.mark.parametrize(
    "stored",
    [
        "primitive p ocf:t:Plain",
        "primitive p ocf:t:Plain op monitor interval=0",
        "primitive p ocf:t:Plain op monitor interval=10s role=Stopped",
        "primitive p ocf:t:Roles op monitor interval=10s role=Unpromoted",
        "rsc_template t ocf:t:Plain\nprimitive p @t\ngroup g p",
        "primitive p ocf:t:Roles op monitor interval=10s" + PROMOTABLE,
        "primitive p ocf:t:Roles op monitor interval=10s role=Promoted" + PROMOTABLE,
    ],
)
def test_what_no_monitor_watches_is_said_with_the_line_that_helps(tmp_path: Path, stored: str) -> None:
    shell = shell_with_agents(tmp_path, stored)
    status, checked = seen(shell)
    (note,) = (one for one in status.findings if one.label == "RISK")
    assert note.text.startswith("p is not watched")
    assert sum("not watched" in line for line in render_status(status, Theme())) == 2
    assert checked.state is CheckState.OK
    assert checked.summary.endswith(f"; p is not watched (hashell {note.command})")
    assert "every service runs" not in checked.summary
    assert seen(shell, "check --resource p")[1].summary.startswith("p was started on node")
    assert "hashell_resource_unwatched" in {one.name for one in own_metrics(status)}
    shell.run(note.command)
    status, checked = seen(shell)
    assert all(one.is_watched for one in status.instances)
    assert checked.summary == "3 of 3 nodes online, every service runs"


def test_the_line_that_helps_gives_the_monitor_the_time_that_it_needs(tmp_path: Path) -> None:
    shell = shell_with_agents(tmp_path, "primitive p ocf:t:Plain")
    shell.run(seen(shell)[0].instances[0].monitor_command)
    assert monitors_of(shell) == ["interval=10s timeout=40s"]


@pytest.mark.parametrize(
    "operation", ["enabled=false", "interval=5s enabled=false", "interval=5s op_meta enabled=false"]
)
def test_who_wants_no_monitor_gets_no_note_and_no_promise(tmp_path: Path, operation: str) -> None:
    status, checked = seen(shell_with_agents(tmp_path, f"primitive p ocf:t:Plain op monitor {operation}"))
    assert (status.findings, status.instances[0].is_watched) == ((), False)
    assert checked.summary == "3 of 3 nodes online, no service is watched; p is not watched"


def test_what_is_stopped_or_only_fences_needs_no_monitor(tmp_path: Path) -> None:
    stored = "primitive p ocf:t:Plain meta target-role=Stopped\nprimitive f stonith:fence_fine"
    status, checked = seen(shell_with_agents(tmp_path, stored))
    assert all(one.is_watched for one in status.instances)
    assert "watched" not in checked.summary


def test_many_get_one_note_and_fold_to_a_count(tmp_path: Path) -> None:
    status, checked = seen(shell_with_agents(tmp_path, "".join(f"primitive p{at} ocf:t:Plain\n" for at in range(30))))
    assert [len(one.resources) for one in status.findings] == [30]
    assert folded(status, 5).rest == "30 services, all not watched"
    assert len(checked.summary) < 130
