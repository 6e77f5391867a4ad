"""The shell and remote nodes; tests/e2e/remote_nodes/ has real ones."""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.cluster import config_files
from hashell.cluster.config_files import Member
from hashell.cluster.reconfigure.checks import forbidden
from hashell.configuration.connections import as_nodes, connections_in, only_connecting, with_connections
from hashell.configuration.files import from_xml
from hashell.errors import Refused, Usage
from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.migration.live.run import acts
from hashell.migration.live.stacks import HASHELLD_STACK, PACEMAKER_STACK
from hashell.migration.live.steps import steps_of
from hashelld.cib.diagnostic import errors
from hashelld.cib.document import Cib
from hashelld.cib.verify.configuration import verify
from hashelld.config.file import parse
from hashelld.model.ids import NodeId
from tests.shell.memory import MemoryClient, Shell
from tests.shell.migration.convert import convert
from tests.shell.migration.leave import export


FAR = Member("far", ("10.0.0.9",), is_remote=True)
PAIR = (Member("n1", ("10.0.0.1",)), Member("n2", ("10.0.0.2",)))
NODES = "node node1\nnode node2\nnode node3:remote attributes rack=7\n"
PACEMAKER = """\
node n1
node n2
node far:remote attributes rack=7 utilization cpu=4
primitive far ocf:pacemaker:remote params server=10.0.0.9 port=3122 op monitor interval=60s
primitive vm ocf:test:Dummy
primitive app ocf:test:Dummy
primitive power stonith:fence_dummy
location near far 50: n1
location there app 100: far
order vm-first Mandatory: vm far
order chain Mandatory: vm far app
rsc_ticket site A: far
tag all: vm far
fencing_topology far: power
"""
COROSYNC = """\
totem {
    version: 2
}
nodelist {
    node {
        name: n1
        ring0_addr: 10.0.0.1
    }
    node {
        name: n2
        ring0_addr: 10.0.0.2
    }
}
"""


def cib_of(text: str) -> Cib:
    cib, found = read_cib(text)
    assert not errors(found)
    return cib


def words_of(cib: Cib) -> str:
    return " ".join(format_cib(cib).replace("\\\n", " ").split())


def toml_of(*members: Member) -> str:
    return config_files.config_text(cluster="web", members=members, port=5409, folder=Path("/etc/hashell"), own="n1")


def with_remote_node(text: str = "") -> Shell:
    """node3 is a remote node beside a pair."""
    shell = Shell(NODES + text)
    client: MemoryClient = shell.client
    voters = dict.fromkeys(map(NodeId, ("node1", "node2")), 1)
    quorum = replace(client.status.quorum, votes=2, total=2, two_node=True, voters=voters, remotes=(NodeId("node3"),))
    client.status = replace(client.status, quorum=quorum)
    client.views = tuple(replace(view, is_remote_member=view.node == "node3") for view in client.views)
    return shell


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "hashelld.toml").write_text(toml_of(*PAIR))
    return tmp_path


def test_a_pair_stays_a_pair_until_a_third_node_votes():
    added = config_files.with_node(toml_of(*PAIR), FAR)
    assert tomllib.loads(added) == tomllib.loads(toml_of(*PAIR, FAR))
    config = parse(added, "/etc/hashell/hashelld.toml", "n1")
    assert (config.founding.two_node, config.remotes) == (True, ("far",))
    assert config_files.with_node(added, FAR) == added
    assert "two_node" not in config_files.with_member(added, Member("n3", ("10.0.0.3",)))
    assert "two_node" not in toml_of(PAIR[0], FAR)


def test_init_takes_remote_nodes(tmp_path: Path):
    line = f"cluster init n1=10.0.0.1 n2=10.0.0.2 a=10.0.0.8 b=10.0.0.9 --own n1 --dir {tmp_path} --remote"
    for wrong, told in (("c", "no address here"), ("n1,n2,a,b", "one full node"), ("a --arbiter a", "cannot be both")):
        with pytest.raises(Usage, match=told):
            Shell().run(f"{line} {wrong}")
    Shell().run(f"{line} a,b")
    config = parse((tmp_path / "hashelld.toml").read_text(), str(tmp_path / "hashelld.toml"), "n1")
    assert (config.founding.two_node, config.remotes) == (True, ("a", "b"))


def test_with_a_folder_only_that_file_is_changed(folder: Path):
    said = Shell().run(f"cluster add --remote far=10.0.0.9 next=10.0.0.10 --dir {folder}")
    assert "hashell configure node next:remote" in said.text
    assert config_files.remotes_in((folder / "hashelld.toml").read_text()) == ("far", "next")


@pytest.mark.parametrize(
    ("nodes", "told"),
    [
        ("node1=10.0.0.9", "node1 is a full node"),
        ("n2=10.0.0.9", "already names n2"),
        ("far=10.0.0.2", "listed twice"),
        ("far=10.0.0.9 FAR=10.0.0.8", "named twice"),
        ("far=somewhere", "'somewhere' is not an IP address"),
        ("far=[fd00::9]", "write fd00::9, without brackets"),
        ("far=", "is not NAME or NAME=ADDRESS"),
        (" ".join(f"r{at}=10.0.1.{at}" for at in range(1, 32)), "32"),
    ],
)
def test_what_cannot_be_added_changes_no_file(folder: Path, nodes: str, told: str):
    with pytest.raises((Refused, Usage), match=told):
        Shell().run(f"cluster add --remote {nodes} --dir {folder}")
    assert (folder / "hashelld.toml").read_text() == toml_of(*PAIR)


def test_another_file_neither_adds_a_remote_node_nor_changes_a_kind():
    third = replace(FAR, is_remote=False)
    old, new, full = (
        parse(toml_of(*PAIR, *more), "/etc/hashell/hashelld.toml", "n1") for more in ((), (FAR,), (third,))
    )
    assert list(forbidden(old, new, ("n1", "n2"), None)) == ["the file adds far: use cluster add --remote far=ADDRESS"]
    assert list(forbidden(old, new, ("n1", "n2"), None, ("far",))) == []
    assert "changes whether far is a remote node" in next(forbidden(new, full, ("n1", "n2", "far"), None))


def test_a_full_node_that_is_being_added_may_bring_its_vote_and_end_two_node():
    third = replace(FAR, is_remote=False)
    pair = config_files.with_values(
        toml_of(*PAIR), {("quorum", "two_node"): None, ("quorum", "disk", "path"): "/dev/q"}
    )
    for before in (toml_of(*PAIR), pair):
        after = config_files.with_node(before, third)
        old, new = (parse(text, "/etc/hashell/hashelld.toml", "n1") for text in (before, after))
        assert list(forbidden(old, new, ("n1", "n2"), None, ("far",))) == []
        assert "the file adds far" in next(forbidden(old, new, ("n1", "n2"), None))
        assert config_files.with_node(after, third) == after


def test_a_connection_becomes_a_node_and_all_that_is_dropped_is_listed():
    cib, notes = as_nodes(cib_of(PACEMAKER), ["far"])
    text = words_of(cib)
    assert (errors(verify(cib)), connections_in(cib)) == ([], {})
    for kept in (
        "node far:remote attributes rack=7 utilization cpu=4",
        "location there app 100: far",
        "order chain Mandatory: vm app",
        "fencing_topology far: power",
    ):
        assert kept in text
    assert notes == (
        "far: the connection resource becomes a remote node",
        "far: dropped with the connection: its settings port and op monitor",
        "far: dropped with the connection: location near, order vm-first and rsc_ticket site",
        "far: the connection is taken out of order chain and tag all",
        "far: what runs there no longer needs the ticket A: give these resources an rsc_ticket",
    )


@pytest.mark.parametrize(
    ("text", "server", "left"),
    [
        ("primitive far ocf:pacemaker:remote", "far", "node far:remote"),
        ("rsc_template t ocf:pacemaker:remote params server=h\nprimitive far @t", "h", "node far:remote"),
        ("primitive far ocf:pacemaker:remote meta target-role=Stopped", "far", "node far:remote attributes standby=on"),
        ("primitive far ocf:pacemaker:remote meta is-managed=no", "far", "node far:remote attributes maintenance=on"),
        (
            "primitive vm ocf:test:Dummy\nprimitive far ocf:pacemaker:remote\ngroup both vm far",
            "far",
            "node far:remote primitive vm ocf:test:Dummy group both vm",
        ),
    ],
)
def test_the_forms_of_a_connection(text: str, server: str, left: str):
    assert connections_in(cib_of(text)) == {"far": server}
    assert words_of(as_nodes(cib_of(text), ["far"])[0]) == left


@pytest.mark.parametrize("line", ["configure load update", "configure load replace", "configure load push", "apply"])
def test_a_file_loses_its_connections_to_the_remote_nodes_of_the_cluster(tmp_path: Path, line: str):
    file = tmp_path / "old.crm"
    file.write_text("primitive node3 ocf:pacemaker:remote\nprimitive app ocf:test:Dummy\nlocation l node3 5: node1\n")
    shell = with_remote_node()
    said = shell.run(f"{line} {file}")
    assert "node3: dropped with the connection: location l" in said.warnings
    assert words_of(shell.client.cib) == words_of(cib_of(f"{NODES}primitive app ocf:test:Dummy"))
    serial = shell.client.serial
    shell.run(f"{line} {file}")
    assert shell.client.serial == serial


def test_a_connection_to_another_machine_is_refused(tmp_path: Path):
    (tmp_path / "old.crm").write_text("primitive far ocf:pacemaker:remote\n")
    with pytest.raises(Refused, match="cluster add --remote"):
        with_remote_node().run(f"configure load update {tmp_path}/old.crm")


def test_an_export_gives_connections_which_an_import_turns_into_nodes_again(tmp_path: Path):
    crm = "node n1\nnode n2\nnode far:remote attributes rack=7\nproperty symmetric-cluster=false\n"
    export(tmp_path, "corosync", toml_of(*PAIR, FAR), crm)
    conf, xml = ((tmp_path / "left" / name).read_text() for name in ("corosync.conf", "cib.xml"))
    assert ("far" in conf, "two_node: 1" in conf) == (False, True)
    cib = from_xml(xml, "cib.xml")[0]
    assert connections_in(cib) == {"far": "10.0.0.9"}
    assert "location far-through-n2 far 0: n2" in words_of(cib)
    made = convert(tmp_path / "left", "corosync", conf)
    assert made.toml["nodes"][-1] == {"name": "far", "addresses": ["10.0.0.9"], "remote": True}
    assert made.toml["quorum"] == {"two_node": True}
    assert "systemctl disable --now pacemaker_remote" in made.notices


def test_a_damaged_cib_beside_corosync_conf_is_named(tmp_path: Path):
    (tmp_path / "cib.xml").write_text("<cib")
    assert "its remote nodes are left out" in convert(tmp_path, "corosync", COROSYNC).notices


@pytest.mark.parametrize(
    ("kind", "more", "told"),
    [
        ("heartbeat", "", "heartbeat has no remote nodes"),
        ("keepalived", "", "keepalived has no remote nodes"),
        ("corosync", "primitive far ocf:test:Dummy", "configure rename far NEW"),
    ],
)
def test_what_cannot_be_exported_is_refused(tmp_path: Path, kind: str, more: str, told: str):
    with pytest.raises(Refused, match=told):
        export(tmp_path, kind, toml_of(*PAIR, FAR), f"node n1\nnode n2\nnode far:remote\n{more}")


def test_a_pacemaker_that_may_only_connect_does_not_act():
    cib = cib_of("node far:remote\nprimitive app ocf:test:Dummy meta maintenance=false\nproperty stonith-enabled=false")
    cib = with_connections(cib, {"far": "10.0.0.9"})
    assert (acts(cib), acts(only_connecting(cib))) == (True, False)
    assert only_connecting(cib).find("far") == cib.find("far")


def test_pacemaker_remote_is_stopped_after_the_full_nodes():
    steps = {one.name: one.text for one in steps_of(PACEMAKER_STACK, HASHELLD_STACK, ("n1", "far"), ("far",))}
    assert steps["stop"].endswith("pacemaker corosync; then on far: systemctl disable --now pacemaker_remote")


def test_a_remote_node_is_marked():
    shell = with_remote_node()
    assert [(one.node, one.office) for one in shell.run("status").nodes][::2] == [("node1", "DC"), ("node3", "remote")]
    assert shell.run("node show node3").rows[0][:3] == ("node3", "online", "remote")
    assert shell.run("cluster quorum").data["remote_nodes"] == ["node3"]


def test_the_stop_of_a_remote_node_costs_no_quorum():
    shell = with_remote_node()
    shell.run("cluster stop node3")
    with pytest.raises(Refused, match=r"No full node is left: .* running on node3"):
        shell.run("cluster stop node1 node2")
    assert shell.run("cluster stop --all --yes").data["nodes"] == ["node3", "node1", "node2"]
