"""ocf:hashell:Check keeps the result of a command in a node attribute."""

from __future__ import annotations

import pwd
from pathlib import Path

import pytest

from hashelld.model.agents.metadata import parse_metadata
from tests.agents.watching import Node, is_running
from tests.labs.waiting import wait_until


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node("Check", tmp_path, command="true")


def test_the_attribute_follows_the_command_after_enough_results(tmp_path: Path):
    node = Node("Check", tmp_path, rise="2", fall="3", command="true")
    assert node.run("monitor").returncode == 7
    seen = [node.after("start")]
    seen += [node.after("monitor", command=f"exit {code}") for code in "11011100"]
    assert "".join(map(str, seen)) == "111111001"
    assert node.after("stop") is None
    assert node.run("monitor").returncode == 7
    assert node.after("stop") is None


def test_the_first_result_counts_at_once_unless_it_begins_as_failed(node: Node):
    assert node.after("start", command="false", fall="3") == "0"
    node.after("stop")
    assert [node.after(one, init_fail="true", rise="2") for one in ("start", "monitor")] == ["0", "1"]


@pytest.mark.parametrize("limit", [{"timeout": "0.3"}, {"CRM_meta_timeout": "450"}], ids=["own", "of-the-operation"])
def test_a_command_that_hangs_has_failed_and_the_check_goes_on(node: Node, limit: dict[str, str]):
    hanging = {"command": "sleep 600", "fall": "2", **limit}
    assert node.after("start") == "1"
    assert [node.after("monitor", **hanging), node.after("monitor", CRM_meta_interval="0", **hanging)] == ["1", "0"]
    assert node.after("monitor") == "1"
    node.after("stop")
    assert node.after("start", **hanging) == "0"


@pytest.mark.gate
@pytest.mark.parametrize("command", ["{}; wait", "trap '' TERM; {}; wait"], ids=["child", "all"])
def test_processes_that_ignore_the_first_signal_are_killed(node: Node, tmp_path: Path, command: str):
    child = f"(trap '' TERM; exec sleep 600) & echo $! >{tmp_path}/pid"
    assert node.after("start", command=command.format(child), timeout="2") == "0"
    wait_until(lambda: not is_running((tmp_path / "pid").read_text().strip()), 20, "the child has ended")


def test_a_search_for_a_process_does_not_find_the_check(node: Node, tmp_path: Path):
    (tmp_path / "pattern").write_text(f"{tmp_path}/daemon")
    assert node.after("start", command=f"grep -qsFf {tmp_path}/pattern /proc/[0-9]*/cmdline # {tmp_path}/daemon") == "0"


def test_a_probe_restores_an_attribute_that_was_lost(node: Node):
    node.after("start")
    (node.attributes / "check-up").unlink()
    assert node.after("monitor", CRM_meta_interval="0") == "1"


def test_it_goes_on_with_the_state_of_an_earlier_release(node: Node, tmp_path: Path):
    (tmp_path / "Check-up:0").write_text("1 1\n")
    assert node.after("monitor", command="false", fall="2") == "0"


@pytest.mark.needs("root")
@pytest.mark.parametrize(
    ("parameters", "ids"),
    [
        ({"user": "nobody"}, "65534 65534"),
        ({"user": "nobody:daemon", "default_user": "daemon"}, "65534 1"),
        ({"default_user": "nobody"}, "65534 65534"),
        ({"default_user": "not-here"}, "0 0"),
    ],
)
def test_the_command_runs_as_its_user(node: Node, parameters: dict[str, str], ids: str):
    assert node.after("start", command=f'[ "$(id -u) $(id -G)" = "{ids}" ]', **parameters) == "1"


@pytest.mark.needs("root")
def test_the_command_of_another_user_does_not_get_the_home_of_root(node: Node):
    assert node.after("start", command=f'[ "$HOME" = {pwd.getpwnam("daemon").pw_dir} ]', user="daemon") == "1"


@pytest.mark.parametrize(
    ("parameters", "code"),
    [
        ({"command": ""}, 6),
        ({"rise": "0"}, 6),
        ({"fall": "many"}, 6),
        ({"timeout": "soon"}, 6),
        ({"user": "not-here"}, 5),
    ],
)
def test_wrong_parameters_are_refused(node: Node, parameters: dict[str, str], code: int):
    refused = node.run("start", **parameters)
    assert refused.returncode == code
    assert "ocf-exit-reason:" in refused.stderr


@pytest.mark.parametrize("agent", ["Check", "Track", "Vrrp"])
def test_metadata(tmp_path: Path, agent: str):
    node = Node(agent, tmp_path)
    assert parse_metadata(node.run("meta-data").stdout).agent == agent
    assert node.run("explode").returncode == 3
