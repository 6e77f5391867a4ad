"""ocf:hashell:Vrrp calls scripts when the state of a node changes, and tells its priority."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from tests.agents.watching import Node, is_running
from tests.labs.waiting import wait_until


STOPS_HERE = {"CRM_meta_on_node": "n1", "CRM_meta_notify_stop_uname": "n3 n1"}


def calling(folder: Path, *scripts: str) -> Node:
    commands = {name: f"echo >>{folder}/calls {name}" for name in scripts}
    node = Node("Vrrp", folder, name="VI 1", priority="110", track="a:0 b:-20", **commands)
    for name in "ab":
        (node.attributes / name).write_text("1")
    return node


def calls(folder: Path) -> list[str]:
    return (folder / "calls").read_text().splitlines()


def test_scripts_are_called_once_for_each_change(tmp_path: Path):
    node = calling(tmp_path, "notify_master", "notify_backup", "notify_fault", "notify_stop", "notify")
    assert [node.run(one).returncode for one in ("monitor", "start", "monitor", "promote", "monitor")] == [
        7,
        0,
        0,
        0,
        8,
    ]
    (node.attributes / "b").write_text("0")
    node.after("demote")
    (node.attributes / "a").write_text("0")
    node.after("monitor")
    (node.attributes / "a").write_text("1")
    node.after("promote")
    node.after("demote", **STOPS_HERE)
    node.after("stop")
    node.after("stop")
    states = ["BACKUP 110", "MASTER 110", "BACKUP 90", "FAULT 90", "BACKUP 90", "MASTER 90", "STOP 90"]
    expected = [(f"notify_{state.split()[0].lower()}", f"notify INSTANCE VI 1 {state}") for state in states]
    assert calls(tmp_path) == [line for pair in expected for line in pair]
    assert sorted(path.name for path in node.attributes.iterdir()) == ["a", "b"]


@pytest.mark.gate
def test_a_master_is_told_again_when_another_master_was_demoted(tmp_path: Path):
    node = calling(tmp_path, "notify")
    for operation in ("start", "promote"):
        node.after(operation)
        for when, what in (("pre", "demote"), ("post", "demote"), ("post", "promote"), ("post", "start")):
            node.after("notify", CRM_meta_notify_type=when, CRM_meta_notify_operation=what)
    assert [line.split()[-2] for line in calls(tmp_path)] == ["BACKUP", "MASTER", "MASTER"]


def test_a_monitor_that_is_killed_for_a_promotion_loses_no_call(tmp_path: Path):
    node = calling(tmp_path, "notify_master", "notify")
    (node.attributes / "a").write_text("0")
    node.after("start")
    (node.attributes / "a").write_text("1")
    os.mkfifo(tmp_path / "release")
    with (
        node.begin("monitor", notify_backup=f"cat {tmp_path}/release; exit 3") as monitor,
        (tmp_path / "release").open("w"),  # This returns once the script has begun, which runs until it is closed.
    ):
        os.killpg(monitor.pid, signal.SIGKILL)
        monitor.stderr.close()
        promotion = node.begin("promote")
    with promotion:
        assert promotion.wait() == 0
    told = "notify INSTANCE VI 1 {} 110".format
    assert calls(tmp_path) == [told("FAULT"), told("BACKUP"), "notify_master", told("MASTER")]


def test_a_master_that_stops_is_released_even_without_a_script_for_that(tmp_path: Path):
    node = calling(tmp_path, "notify_master", "notify_backup")
    for operation in ("start", "promote", "demote", "stop"):
        node.after(operation, **STOPS_HERE)
    assert calls(tmp_path) == ["notify_backup", "notify_master", "notify_backup"]


def test_a_group_has_no_priority(tmp_path: Path):
    calling(tmp_path, "notify").after("start", type="GROUP")
    assert calls(tmp_path) == ["notify GROUP VI 1 BACKUP 0"]


def test_a_script_that_fails_or_goes_on_holds_nothing_up(tmp_path: Path):
    node = Node("Vrrp", tmp_path, notify_backup="exit 3", notify_master=f"echo $$ >{tmp_path}/pid; exec sleep 600")
    assert "notify_backup has ended with exit code 3" in node.run("start").stderr
    node.after("promote", CRM_meta_timeout="3000")
    pid = wait_until(lambda: (tmp_path / "pid").exists() and (tmp_path / "pid").read_text().strip(), 20, "it has begun")
    assert is_running(pid)
    os.kill(int(pid), signal.SIGKILL)


@pytest.mark.needs("root")
def test_each_script_has_its_user(tmp_path: Path):
    node = Node("Vrrp", tmp_path, user="daemon", notify_backup="exit $(id -u)", notify_master="exit $(id -g)")
    assert "exit code 1\n" in node.run("start").stderr
    assert "exit code 2\n" in node.run("promote", notify_master_user="nobody:bin").stderr


@pytest.mark.parametrize(
    ("track", "value", "priority", "points"),
    [
        ("a:5", "1", "105", "50"),
        ("a:5:reverse", "1", "95", "-50"),
        ("a:-5:reverse", "0", "105", "50"),
        ("a:-200", "0", "1", "-990"),
        ("a:200", "1", "254", "1540"),
        ("a:0:reverse", "1", "0", "-INFINITY"),
        ("a:0:present", "missing", "100", "0"),
        ("unknown:5", "1", "0", "-INFINITY"),
        ("a:-2:file", "10", "80", "-200"),
        ("a:-2:file", "127", "0", "-INFINITY"),
        ("a:0:file", "3", "0", "-INFINITY"),
        ("a:0:reverse:file", "3", "100", "0"),
    ],
)
def test_the_priority_is_told(tmp_path: Path, track: str, value: str, priority: str, points: str):
    node = Node("Vrrp", tmp_path, track=track)
    (node.attributes / "a").write_text(value)
    node.after("start")
    assert (node.value("up-priority"), node.value("up-points")) == (priority, points)


def test_the_address_is_held_until_a_better_node_has_waited(tmp_path: Path):
    node = Node("Vrrp", tmp_path, preempt_delays="n2=never n3=0.3")

    def holds(**priorities: int) -> bool:
        for name, priority in priorities.items():
            (node.attributes / f"up-priority@{name}").write_text(str(priority))
        assert node.run("monitor").returncode == 8
        return node.value("up-holds") == "1"

    node.after("start")
    node.after("promote")
    assert holds(n2=200, n3=100, n4=100)
    assert not holds(n4=101)
    assert holds(n3=101, n4=0)
    wait_until(lambda: not holds(), 20, "n3 has waited")
    node.after("demote")
    assert node.value("up-holds") is None


@pytest.mark.parametrize("parameters", [{"priority": "high"}, {"track": "a"}, {"preempt_delays": "n2=soon"}])
def test_wrong_parameters_are_refused(tmp_path: Path, parameters: dict[str, str]):
    assert Node("Vrrp", tmp_path).run("start", **parameters).returncode == 6
