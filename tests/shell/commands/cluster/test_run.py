"""The commands of `cluster` that run programs on nodes."""

from __future__ import annotations

import math
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.errors import Failed, Refused, TimedOut, Usage
from hashell.outcomes import Listing, Message, Table
from hashelld.wire import client as wire
from tests.shell.cluster.frames import values_in
from tests.shell.memory import Shell
from tests.shell.patience import Hasty


def ran(shell: Shell) -> list[tuple[str, dict[str, str]]]:
    """The node and the values of each script for a service that was run and awaited."""
    scripts = ((way, values_in(text)) for way, name, text in shell.programs.scripts if name == "service")
    return [(way, values) for way, values in scripts if "--no-block" not in values["verbs"]]


@pytest.mark.parametrize("verb", ["start", "enable", "disable"])
def test_daemons_are_started_and_enabled_on_any_node(verb: str) -> None:
    shell = Shell()
    shell.run(f"cluster {verb}")
    shell.run(f"cluster {verb} node2")
    shell.run(f"cluster {verb} --all")
    assert [where for where, _ in ran(shell)] == ["here", "node2", "here", "node2", "node3"]
    made = "" if verb == "disable" else "/etc/systemd/system/hashelld.service"
    assert {(one["verbs"], one["unit"], one["unit_file"]) for _, one in ran(shell)} == {
        (verb, "hashelld.service", made)
    }


@pytest.mark.parametrize("verb", ["start", "stop"])
def test_no_daemon_waits_for_that_of_another_node(verb: str) -> None:
    shell = Shell()
    shell.run(f"cluster {verb} --all --yes")
    awaited = ["--no-block" not in values_in(text)["verbs"] for _, _, text in shell.programs.scripts]
    assert awaited == [False, False, False, True, True, True]


def test_stopping_nodes_asks_if_the_others_lose_quorum() -> None:
    shell = Shell()
    shell.run("cluster stop node3")
    with pytest.raises(Refused, match="no quorum, and 2 resources"):
        shell.run("cluster stop node2 node3")
    with pytest.raises(Refused, match="Stop all nodes"):
        shell.run("cluster stop --all")
    shell.run("cluster stop --all --yes")
    assert len(ran(shell)) == 4


def test_a_restart_of_all_nodes_stops_at_the_first_failure() -> None:
    shell = Shell()
    shell.programs.answers["ssh"] = Ended(code=1, err="Job for hashelld.service failed.\n")
    with pytest.raises(Failed, match=r"node2: Job .*\nIt succeeded on node1.\nnode3 was not restarted"):
        shell.run("cluster restart --all")
    assert [where for where, _ in ran(shell)] == ["here", "node2"]


def test_a_restart_of_all_nodes_waits_for_the_new_daemon_of_each() -> None:
    """The status still shows the old daemon at first."""
    shell = Shell()
    restarted: list[int] = []

    def hear(*incarnations: str) -> None:
        restarted.append(len(ran(shell)))
        links = zip(shell.client.status.links, incarnations, strict=True)
        shell.client.status = replace(shell.client.status, links=tuple(replace(a, incarnation=b) for a, b in links))

    hear("1.a", "1.b")
    shell.session.patience = Hasty([lambda: hear("1.a", "1.b"), lambda: hear("2.a", "1.b")])
    with pytest.raises(Failed, match="node3 was restarted, but it has not joined again after 120 s"):
        shell.run("cluster restart --all")
    assert restarted == [0, 2, 2]


def test_a_restart_does_not_wait_for_a_cluster_that_had_no_quorum() -> None:
    shell = Shell()
    shell.client.status = replace(shell.client.status, dc=None)
    shell.run("cluster restart --all")
    assert len(ran(shell)) == 3


def test_names_and_all_exclude_each_other() -> None:
    with pytest.raises(Usage):
        Shell().run("cluster start node1 --all")


def test_a_command_on_every_node() -> None:
    shell = Shell()
    shell.programs.answers["run"] = Ended(code=0, out="6.1\n6.2\n")
    table = shell.run("cluster run 'uname -r'")
    assert isinstance(table, Table)
    assert table.rows[:3] == (("node1", "0", "6.1"), ("node1", "0", "6.2"), ("node2", "0", "6.1"))
    shell.programs.answers["run"] = Ended(code=1, err="no\n")
    assert shell.run("cluster run false node2").rows == (("node2", "1", "no"),)
    shell.programs.answers.clear()
    shell.programs.answers["ssh"] = Ended(code=None, err="ssh: not found")
    assert shell.run("cluster run true").note == "It failed on node2 and node3."


@pytest.mark.parametrize("line", ["run 'apt-get -y upgrade'", "copy /etc/hosts", "stop node2", "restart --all"])
def test_work_of_unknown_length_is_not_cut_off(line: str) -> None:
    shell = Shell()
    shell.client.status = replace(shell.client.status, dc=None)
    shell.run(f"cluster {line}")
    assert set(shell.programs.limits_s) == {math.inf}


@pytest.mark.parametrize("name", ["-oLogLevel=DEBUG3", "$(id)", "a/b"])
def test_a_stored_name_that_is_no_host_never_reaches_ssh(name: str) -> None:
    shell = Shell(f"node node1\nnode node2\nnode '{name}'\n")
    for line in ("cluster run true", f"cluster copy {__file__}", "cluster diff /etc/hosts"):
        table = shell.run(line)
        assert table.is_bad
        assert any("is not a valid destination for ssh" in row[-1] for row in table.rows)
    remote = [words for words in shell.programs.ran if "ssh" in words]
    assert {words[-3] for words in remote} == {"--"}
    assert name not in repr(remote)


def test_a_file_is_copied_to_the_other_nodes(tmp_path: Path) -> None:
    shell = Shell()
    (tmp_path / "x").write_text("")
    shell.run(f"cluster copy {tmp_path}/x")
    copies = [(way, values_in(text)["path"]) for way, _, text in shell.programs.scripts]
    assert copies == [("node2", f"{tmp_path}/x"), ("node3", f"{tmp_path}/x")]
    with pytest.raises(Refused, match="not a plain file"):
        shell.run(f"cluster copy {tmp_path}")
    with pytest.raises(Refused, match="no such file"):
        shell.run(f"cluster copy {tmp_path}/y")


def test_a_file_is_compared_between_nodes() -> None:
    shell = Shell()
    shell.programs.answers["diff"] = Ended(code=0, out="a\nb\n")
    said = shell.run("cluster diff /etc/hosts")
    assert isinstance(said, Message)
    assert said.text == "/etc/hosts is the same on node1, node2, node3."
    shell.programs.answers["ssh"] = Ended(code=0, out="a\nc\n")
    listing = shell.run("cluster diff /etc/hosts node1 node2")
    assert isinstance(listing, Listing)
    assert "--- node1:/etc/hosts\n+++ node2:/etc/hosts" in listing.text
    assert "-b\n+c\n" in listing.text
    shell.programs.answers = {"diff": Ended(code=0, out="abc  -\n")}
    table = shell.run("cluster diff /etc/hosts --checksum")
    assert isinstance(table, Table)
    assert table.rows[0] == ("node1", "abc")


def test_waiting_for_the_cluster() -> None:
    shell = Shell()
    said = shell.run("cluster wait_for_startup")
    assert isinstance(said, Message)
    assert said.data == {"dc": "node1"}
    shell.client.status = replace(shell.client.status, dc=None)
    with pytest.raises(TimedOut, match="there is no DC"):
        shell.run("cluster wait 0s")


@pytest.mark.parametrize("maintenance", ["maintenance on", "node maintenance node1"])
def test_a_node_with_an_active_unmanaged_resource_is_stopped_only_in_maintenance(maintenance: str) -> None:
    shell = Shell(answers=True)
    shell.run("resource unmanage web")
    with pytest.raises(Refused, match=r"node1 cannot leave: .*web.* runs there and is not managed"):
        shell.run("cluster stop node1")
    assert shell.programs.ran == []
    shell.run(maintenance)
    shell.run("cluster stop node1")
    assert shell.programs.ran != []


def test_a_node_is_removed_only_after_it_stopped() -> None:
    shell = Shell()
    with pytest.raises(Refused, match="cluster stop node3"):
        shell.run("cluster remove node3 --yes --force")
    shell.client.lose("node3")
    with pytest.raises(Refused, match="--yes"):
        shell.run("cluster remove node3")
    shell.run("cluster remove node3 --yes")
    assert [node.id for node in shell.client.cib.nodes] == ["node1", "node2"]


def test_constraints_of_a_removed_node_are_deleted_only_with_cascade() -> None:
    shell = Shell()
    shell.client.lose("node1")
    with pytest.raises(Refused, match="web-prefers-node1"):
        shell.run("cluster remove node1 --yes")
    shell.run("cluster remove node1 --yes --cascade")
    assert shell.client.cib.constraints == ()


def test_links() -> None:
    table = Shell().run("cluster links")
    assert isinstance(table, Table)
    assert table.rows[0] == ("node2", "", "up", "alive", "20 ms ago", "")


def test_start_works_without_a_running_daemon() -> None:
    shell = Shell()
    shell.client.status = replace(shell.client.status, node="")
    shell.run("cluster start")
    ((where, given),) = ran(shell)
    assert (where, given["verbs"], given["unit"]) == ("here", "start", "hashelld.service")
    assert isinstance(shell.client.ask(wire.GetStatus()), wire.StatusIs)
