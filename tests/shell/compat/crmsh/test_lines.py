"""`crm` runs lines as crmsh does, and says on standard output only what crmsh says there."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.shadow import FileShadows
from hashell.compat.crmsh.arguments import read_arguments
from hashell.compat.crmsh.lines import finish, run, run_at_prompt
from hashell.errors import Usage
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.model.constraint import Location
from hashelld.model.resource import value_of
from tests.shell.memory import MemoryClient, Shell, TestAgents


@pytest.fixture
def cluster() -> MemoryClient:
    return MemoryClient()


def call(cluster: MemoryClient, *lines: str, force: bool = False) -> list[bool]:
    """Run the lines of a script in one session, with the end of the script."""
    session = Session(cluster, Options(force=force, yes=force, is_script=True), agents=TestAgents())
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
    "resource param web delete nothing": "",
    "node attribute node1 delete nothing": "",
    "resource failcount web show node1": "scope=status  name=fail-count-web value=0\n",
    "configure get_property stonith-enabled": "false\n",
    "configure get-property -t nonsense": "false\n",
    "configure show web": "primitive web ocf:test:Web \\\n\tparams port=80 \\\n\top monitor interval=10s timeout=20s\n",
    "conf show type:group": "group apps cache queue\n",
    "configure get_property --true no-quorum-policy symmetric-cluster": "false\ntrue\n",
    "configure show type:group or type:clone": "group apps cache queue\n",
    "configure show type:primitive and q*": "primitive queue ocf:test:Dummy\n",
    "configure delete --force nobody": "",
    "node server": "node1\nnode2\nnode3\n",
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
    "configure show web and": "must be between",
    "configure delete nobody": "nobody",
    "status everything": "'everything' is not one of",
    "node fence node2": "use crm -F",
    "corosync status": "see: cluster quorum",
    "nonsense": "no command 'nonsense'",
}


@pytest.mark.parametrize("line", WRONG)
def test_an_error_is_one_message_and_exit_code_1(cluster: MemoryClient, capsys: pytest.CaptureFixture[str], line: str):
    assert not call(cluster, line)[0]
    out, err = capsys.readouterr()
    assert out == ""
    assert WRONG[line] in err


def test_the_prompt_translates_too():
    shell = Shell(answers=True)
    assert run_at_prompt(shell.session, "res status web").outcome.text == "resource web is running on: node1\n"
    for line in ("resource", "migrate apps node3", "stop web", "configure delete web"):
        run_at_prompt(shell.session, line)
    assert "cli-prefer-apps" in names(shell.client)
    assert "web-prefers-node1" not in names(shell.client)


@pytest.mark.parametrize("line", ["hashell status", "status --json", "resource status w*", "resource move web", "# x"])
def test_the_prompt_takes_what_only_hashell_knows(line: str):
    assert run_at_prompt(Shell().session, line) == run_line(Shell().session, line)


UNCHANGED = {
    "resource restart web node1": "no resource 'node1'",
    "configure erase nodes": "use node delete",
    "resource move web node2 reboot": "followed by a time",
    "resource operations web node1 node2": "too many arguments",
    "cluster init ocfs2": "is not offered",
    "cluster init sbd -S": "without disks",
    "cluster init sbd -s disk": "'disk' is not the path of a disk",
    "cluster init sbd -s /dev/a -w softdog": "'softdog' is not the path of a watchdog",
    "cluster init -n sbd -s /dev/a node1=10.0.0.1 --own node1": "add --ssh",
    "options user hacluster": "is not offered",
    "configure graph dot picture svg": "use picture.svg",
}


@pytest.mark.parametrize("line", UNCHANGED)
def test_what_hashell_would_take_for_something_else_is_refused(
    cluster: MemoryClient, capsys: pytest.CaptureFixture[str], line: str
):
    assert not call(cluster, line, force=True)[0]
    assert UNCHANGED[line] in capsys.readouterr().err
    assert cluster.serial == 1


def test_a_dry_run_of_a_commit_commits_nothing(cluster: MemoryClient):
    session = Session(cluster, Options(), agents=TestAgents())
    assert all(run(session, line) for line in ("configure", "primitive a ocf:test:Dummy", "commit force --dry-run"))
    assert "a" not in names(cluster)


@pytest.mark.parametrize(
    "lines", [["res migrate web node2"], ["rsc MOVE web node2"], ["node", "resource move web node2"]], ids=str
)
def test_any_spelling_of_a_command_is_translated(cluster: MemoryClient, lines: list[str]):
    assert all(call(cluster, "configure delete web-prefers-node1", *lines))
    assert "cli-prefer-web" in names(cluster)


def test_a_forced_move_bans_the_node_that_is_left_for_the_same_time(cluster: MemoryClient):
    assert all(call(cluster, "resource move web node2 PT1H force"))
    assert all(cluster.cib.find(name).rules for name in ("cli-prefer-web", "cli-ban-web-on-node1"))


@pytest.mark.parametrize("line", ["save web {}", "save {} web", "save xml web {}", "save xml {} web"])
def test_the_file_of_save_stands_last_or_first(cluster: MemoryClient, tmp_path: Path, line: str):
    assert all(call(cluster, f"configure {line.format(tmp_path / 'saved')}"))
    saved = (tmp_path / "saved").read_text()
    assert ("port" in saved, "queue" in saved, "<primitive" in saved) == (True, False, "xml" in line)


def test_the_level_cib(cluster: MemoryClient, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    session = Session(cluster, Options(), agents=TestAgents(), shadows=FileShadows(tmp_path / "own", tmp_path))
    lines = ("configure", "cib new 1st", "primitive a ocf:test:Dummy", "commit", "cib list", "cib diff")
    assert all(run(session, line) for line in lines)
    assert capsys.readouterr().out.startswith("1st\n--- cluster")
    assert "a" not in names(cluster)
    assert not run(session, "cib delete 1st")
    assert all(run(session, line) for line in ("cib commit", "delete a", "commit", "cib reset 1st", "cib use live"))
    assert "a" in names(cluster)
    assert 'id="a"' in (tmp_path / "shadow.1st").read_text()
    assert run(session, "cib delete 1st")
    assert not (tmp_path / "shadow.1st").exists()


def test_a_script_ends_if_it_cannot_get_to_its_shadow(cluster: MemoryClient, tmp_path: Path):
    session = Session(cluster, Options(), agents=TestAgents(), shadows=FileShadows(tmp_path / "own", tmp_path))
    assert not run(session, "cib use absent")
    assert session.is_finished


def test_quotes_inside_an_argument_are_quotes():
    given = ["uri='qemu:///system'", '$id="options"', "text='a b'", "password=it's"]
    assert read_arguments(given).words == ["uri=qemu:///system", "$id=options", *given[2:]]


def test_the_settings():
    assert read_arguments(["-o", "core.force=yes", "-ocore.wait=on", "-o", "color.style=plain"]).flags == {
        "force",
        "wait",
    }
    for words in (["-o", "core.user=eve"], ["-o", "core.wait=soon"], ["-X", "x"], ["-D", "uppercase"], ["--force=no"]):
        with pytest.raises(Usage):
            read_arguments(words)
    with pytest.raises(Usage, match="CRM_CONFIG_FILE"):
        read_arguments([], {"CRM_CONFIG_FILE": "crm.conf"})


def test_the_options():
    found = read_arguments(["-wF", "-Dplain", "--file=x", "-c", "test", "resource", "-w"])
    assert found.flags == {"wait", "force"}
    assert found.values == {"display": "plain", "file": "x", "shadow": "test"}
    assert found.words == ["resource", "-w"]
    for words in (["-D", "loud"], ["-f"], ["--nonsense"], ["-H", "x"]):
        with pytest.raises(Usage):
            read_arguments(words)


def test_several_resources_stop_before_all_are_started(cluster: MemoryClient):
    assert all(call(cluster, "resource restart web apps"))
    for cib, role in ((cluster.earlier[2], "STOPPED"), (cluster.cib, "Started")):
        assert {value_of(cib.find(name).meta, "target-role") for name in ("web", "apps")} == {role}
