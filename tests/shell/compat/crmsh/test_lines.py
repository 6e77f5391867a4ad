"""`crm` runs lines as crmsh does, and says on standard output only what crmsh says there."""

from __future__ import annotations

import pytest

from hashell.compat.crmsh.arguments import read_arguments
from hashell.compat.crmsh.lines import finish, run
from hashell.compat.crmsh.table import INSTEAD
from hashell.errors import Usage
from hashell.options import Options
from hashell.session import Session
from hashelld.model.constraint import Location
from tests.shell.memory import MemoryClient, TestAgents


@pytest.fixture
def cluster() -> MemoryClient:
    return MemoryClient()


def call(cluster: MemoryClient, *lines: str, force: bool = False) -> list[bool]:
    """Run the lines of a script in one session, with the end of the script."""
    session = Session(cluster, Options(force=force, yes=force), agents=TestAgents())
    return [*(run(session, line) for line in lines), finish(session)]


def names(cluster: MemoryClient) -> set[str]:
    return {found.id for found in cluster.cib.objects}


def test_a_script_goes_on_after_an_error_and_commits_at_its_end(
    cluster: MemoryClient, capsys: pytest.CaptureFixture[str]
):
    lines = ("configure", "primitive a ocf:test:Dummy", "bogus", "# comment", "", "primitive b ocf:test:Dummy")
    assert call(cluster, *lines) == [True, True, False, True, True, True, True]
    assert {"a", "b"} <= names(cluster)
    out, err = capsys.readouterr()
    assert out == ""
    assert "ERROR: no command 'bogus'" in err


@pytest.mark.parametrize("leave", ["up", "end", "cd ..", "quit", "exit", "bye"])
def test_leaving_configure_commits(cluster: MemoryClient, leave: str):
    session = Session(cluster, Options(), agents=TestAgents())
    assert all(run(session, line) for line in ("configure", "primitive a ocf:test:Dummy", leave))
    assert "a" in names(cluster)
    assert session.level == ""


ANSWERS = {
    "resource status web": "resource web is running on: node1\n",
    "resource show web": "resource web is running on: node1\n",
    "resource locate web cache": "resource web is running on: node1\nresource cache is running on: node2\n",
    "rsc status web": "resource web is running on: node1\n",
    "resource param web show port": "80\n",
    "resource param web show nothing": "",
    "resource failcount web show node1": "scope=status  name=fail-count-web value=0\n",
    "configure get_property stonith-enabled": "false\n",
    "configure get-property -t nonsense": "false\n",
    "configure show web": "primitive web ocf:test:Web \\\n\tparams port=80 \\\n\top monitor interval=10s timeout=20s\n",
    "conf show type:group": "group apps cache queue\n",
    "status simple": "CLUSTER OK: 3 nodes online, 3 resource instances configured\n\n",
}


@pytest.mark.parametrize("line", ANSWERS)
def test_what_scripts_parse(cluster: MemoryClient, capsys: pytest.CaptureFixture[str], line: str):
    assert call(cluster, line) == [True, True]
    assert capsys.readouterr().out == ANSWERS[line]


def test_the_nodes_with_their_attributes(cluster: MemoryClient, capsys: pytest.CaptureFixture[str]):
    assert call(cluster, "node attribute node2 set rack 7", "node standby node2 reboot", "node list")[2]
    lines = capsys.readouterr().out.splitlines()
    assert [line.partition("(")[0] for line in lines] == ["node1", "node2", "\track=7", "node3"]
    assert all(line.endswith("): member") for line in lines if "(" in line)


def test_a_move_stays_until_it_is_cleared(cluster: MemoryClient, capsys: pytest.CaptureFixture[str]):
    assert call(cluster, "resource move web node2 force")[0]
    moved = cluster.cib.find("cli-prefer-web")
    assert isinstance(moved, Location)
    assert moved.node == "node2"
    assert call(cluster, "resource unmove web")[0]
    assert "cli-prefer-web" not in names(cluster)
    assert not call(cluster, "resource move web")[0]
    assert "requires either a target node or 'force'" in capsys.readouterr().err


WRONG = {
    "resource status nobody": "Resource 'nobody' not found",
    "resource stop nobody": "no resource 'nobody'",
    "node attribute node1 show rack": "No such device or address",
    "configure show nobody": "object nobody does not exist",
    "configure get_property nonsense": "Property not set",
    "status everything": "'everything' is not one of",
    "node fence node2": "use crm -F",
    "nonsense": "no command 'nonsense'",
}


@pytest.mark.parametrize("line", WRONG)
def test_an_error_is_one_message_and_exit_code_1(cluster: MemoryClient, capsys: pytest.CaptureFixture[str], line: str):
    assert not call(cluster, line)[0]
    out, err = capsys.readouterr()
    assert out == ""
    assert WRONG[line] in err


@pytest.mark.parametrize("name", INSTEAD)
def test_what_is_not_offered_names_the_command_of_hashell(
    cluster: MemoryClient, capsys: pytest.CaptureFixture[str], name: str
):
    assert not call(cluster, f"{name} x")[0]
    assert f"{name} is not offered: use hashell {INSTEAD[name]}." in capsys.readouterr().err


def test_the_options():
    found = read_arguments(["-wF", "-Dplain", "--file=x", "-c", "test", "resource", "-w"])
    assert found.flags == {"wait", "force"}
    assert found.values == {"display": "plain", "file": "x", "shadow": "test"}
    assert found.words == ["resource", "-w"]
    for words in (["-D", "loud"], ["-f"], ["--nonsense"], ["-H", "x"]):
        with pytest.raises(Usage):
            read_arguments(words)
