"""`cluster quorum set arbiter` and `disk` where the shell cannot reach the machines: requests, steps and refusals."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.client.port import Ended
from hashell.cluster.arbiters.request import can_bridge
from hashell.cluster.config_files import Member, config_text
from hashell.compat.members import removal_words
from hashell.errors import Refused, Usage
from hashell.language.lower import read_cib
from hashell.outcomes import Message, Planned
from hashelld.config.file import load
from hashelld.model.ids import NodeId
from hashelld.wire.client import ChangeQuorum, LinkStatus
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Setup, Timers
from tests.shell.memory import Shell


PAIR = {NodeId("node1"): 1, NodeId("node2"): 1}
THIRD = NodeId("third")
WITH_THIRD = Electorate(votes={**PAIR, THIRD: 1}, network_arbiter=THIRD)
MEMBERS = (Member("node1", ("10.0.0.1",)), Member("node2", ("10.0.0.2",)))


def pair(folder: Path, electorate: Electorate | None = None, **links: str) -> Shell:
    """A shell on node1 of a pair whose daemons were started by hand, with their files in this folder."""
    shell, electorate = Shell("node node1\nnode node2\n"), electorate or Electorate(votes=PAIR, two_node=True)
    client = shell.client
    client.path, client.views = str(folder / "hashelld.sock"), client.views[:2]
    text = config_text(cluster="test", members=MEMBERS, port=5409, folder=folder, own="node1")
    (folder / "hashelld.toml").write_text(text)
    client.status = replace(
        client.status,
        setup=Setup(electorate=electorate, timers=Timers()),
        quorum=replace(client.status.quorum, voters=electorate.votes, arbiter=electorate.network_arbiter),
        links=tuple(LinkStatus(node=NodeId(n), presence=one) for n, one in {"node2": "alive", **links}.items()),
    )
    return shell


def changes(shell: Shell) -> list[ChangeQuorum]:
    return [one for one in shell.client.asked if isinstance(one, ChangeQuorum)]


@pytest.mark.parametrize(
    "line", ["quorum set arbiter off two_node on", "quorum set two_node on arbiter off", "remove third --yes"]
)
def test_a_dead_arbiter_is_removed_without_reaching_anything(tmp_path: Path, line: str) -> None:
    shell = pair(tmp_path, WITH_THIRD, third="lost")
    said = shell.run(f"cluster {line}")
    assert changes(shell) == [ChangeQuorum(arbiter="", two_node=True if "two_node" in line else None)]
    assert shell.programs.ran == []
    assert isinstance(said, Message)
    assert "it has the cluster's key" in said.warnings[0]
    assert "remove the [[nodes]] table of third" in said.warnings[1]


def test_cluster_remove_asks_before_it_removes_the_arbiter(tmp_path: Path) -> None:
    shell = pair(tmp_path, WITH_THIRD, third="alive")
    with pytest.raises(Refused, match="Remove the arbiter third"):
        shell.run("cluster remove third")
    assert changes(shell) == []


@pytest.mark.parametrize(
    ("words", "step"), [("arbiter fourth", "cluster join TOKEN"), ("disk /dev/sdb", "qdisk create")]
)
def test_the_old_vote_stays_until_the_new_one_is_ready(tmp_path: Path, words: str, step: str) -> None:
    shell = pair(tmp_path, WITH_THIRD, third="alive", fourth="lost")
    shell.programs.answers["sh"] = Ended(code=1, err="Input/output error")
    with pytest.raises(Refused, match=rf"(?s)Nothing was changed.*set arbiter off.*{step}.*set {words}"):
        shell.run(f"cluster quorum set {words}")
    assert changes(shell) == []


def test_a_dry_run_of_a_replacement_names_both_steps(tmp_path: Path) -> None:
    shell = pair(tmp_path, WITH_THIRD, third="lost", fourth="alive")
    planned = shell.run("cluster quorum set arbiter fourth --dry-run")
    assert isinstance(planned, Planned)
    assert planned.deeds == ("remove the arbiter third", "give the arbiter fourth its vote")
    assert changes(shell) == []


@pytest.mark.parametrize("option", ["", "--dir"])
def test_cluster_add_changes_this_file_and_prints_the_other_steps(tmp_path: Path, option: str) -> None:
    shell, line = pair(tmp_path), f"cluster add --arbiter third=10.0.9.3 --port 5410 {option and f'--dir {tmp_path}'}"
    shell.run(f"{line} --dry-run")
    assert load(str(tmp_path / "hashelld.toml")).founding.two_node
    said = shell.run(line)
    config = load(str(tmp_path / "hashelld.toml"))
    assert (config.founding, config.nodes[-1].port) == (WITH_THIRD, 5410)
    assert isinstance(said, Message)
    assert "It has no vote yet" in said.text
    assert said.text.endswith("hashell cluster quorum set arbiter third")
    assert changes(shell) == []


def test_cluster_add_takes_no_voting_arbiter_out_of_a_file(tmp_path: Path) -> None:
    shell = pair(tmp_path, WITH_THIRD, third="alive")
    with pytest.raises(Refused, match="First: cluster quorum set arbiter off"):
        shell.run("cluster add --arbiter fourth=10.0.9.4")
    assert "fourth" not in (tmp_path / "hashelld.toml").read_text()


def test_a_user_who_may_not_change_the_votes_changes_no_file(tmp_path: Path) -> None:
    shell = pair(tmp_path)
    shell.client.status = replace(shell.client.status, may_change=False)
    with pytest.raises(Refused, match="not permitted"):
        shell.run("cluster add --arbiter third=10.0.9.3")
    assert "third" not in (tmp_path / "hashelld.toml").read_text()


@pytest.mark.parametrize(
    ("line", "error", "words"),
    [
        ("quorum set arbiter", Usage, "a node, or off"),
        ("quorum set arbiter on", Usage, "is not an arbiter"),
        ("quorum set arbiter third=example.org", Usage, "is not an IP address"),
        ("quorum set arbiter third two_node on", Usage, "exclude each other"),
        ("quorum set arbiter off two_node", Usage, "a node, or off"),
        ("quorum set arbiter off disk off", Usage, "a node, or off"),
        ("quorum set arbiter NODE2", Refused, "is a node of the cluster"),
        ("quorum set disk sdb", Usage, "not an absolute path"),
        ("add --arbiter third=10.0.9.3 --port 70000", Usage, "not a port"),
        ("add node3=10.0.0.3 --port 5410", Usage, "is for an arbiter"),
        ("add --arbiter third=10.0.0.2", Refused, "listed twice"),
    ],
)
def test_a_wrong_line_is_refused(tmp_path: Path, line: str, error: type[Exception], words: str) -> None:
    shell = pair(tmp_path)
    with pytest.raises(error, match=words):
        shell.run(f"cluster {line}")
    assert changes(shell) == []


def test_pcs_and_crm_give_a_pair_two_node_back(tmp_path: Path) -> None:
    shell = pair(tmp_path, WITH_THIRD, third="alive")
    four = replace(WITH_THIRD, votes={**WITH_THIRD.votes, NodeId("node3"): 1, NodeId("node4"): 1})
    assert removal_words(pair(tmp_path, four).client.status)[-1] == "off"
    shell.run("pcs quorum device remove")
    assert changes(shell) == [ChangeQuorum(arbiter="", two_node=True)]


@pytest.mark.parametrize(
    ("text", "modes", "is_safe"),
    [
        ("primitive power stonith:fence_dummy", {}, True),
        ("primitive power stonith:fence_dummy", {"wait_for_all": True}, False),
        ("primitive power stonith:fence_dummy params pcmk_host_list=node1", {}, False),
        ("primitive power stonith:fence_dummy\nproperty stonith-enabled=false", {}, False),
        ("property stonith-watchdog-timeout=20s", {}, False),
    ],
)
def test_two_node_bridges_a_replacement_only_with_devices(
    tmp_path: Path, text: str, modes: dict, is_safe: bool
) -> None:
    cib = read_cib(f"node node1\nnode node2\n{text}\n")[0]
    status = pair(tmp_path, WITH_THIRD).session.status()
    assert can_bridge(status, cib, replace(WITH_THIRD, **modes)) is is_safe
