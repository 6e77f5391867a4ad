"""`cluster import heartbeat` as it is typed: nodes from the command line, aliases, the log file, and the next steps."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

import pytest

from hashell.commands.cluster.imports import _next_steps
from hashell.errors import Refused
from hashell.outcomes import Listing, Message
from tests.shell.memory import Shell
from tests.shell.migration.heartbeat.clusters import SHARED_FOLDER, imported, small


NODES = "node1=10.211.55.45 node2=10.211.55.46"


@pytest.fixture
def old(tmp_path: Path) -> Path:
    """The classic files, whose ha.cf names no nodes."""
    folder = tmp_path / "ha.d"
    folder.mkdir()
    (folder / "ha.cf").write_text("logfile /var/log/ha-log\nmcast eth0 225.0.12.1 694 1 0\nping 10.211.55.1\n")
    (folder / "haresources").write_text(SHARED_FOLDER.haresources)
    (folder / "authkeys").write_text(SHARED_FOLDER.authkeys)
    (folder / "authkeys").chmod(0o600)
    return folder


def written(old: Path, words: str) -> tuple[Message, dict]:
    out = old.parent / "out"
    said = Shell().run(f"cluster import heartbeat {old} {words} --dir {out}")
    assert isinstance(said, Message)
    return said, tomllib.loads((out / "hashelld.toml").read_text())


def test_without_node_lines_the_nodes_come_from_the_command_line(old):
    _, toml = written(old, "node1=10.211.55.45,10.0.0.1 Node2=10.211.55.46,10.0.0.2 --own node2")
    assert toml["node"]["name"] == "node2"
    assert toml["nodes"] == [
        {"name": "node1", "addresses": ["10.211.55.45", "10.0.0.1"]},
        {"name": "node2", "addresses": ["10.211.55.46", "10.0.0.2"]},
    ]


def test_without_any_nodes_the_error_says_where_to_name_them(old):
    with pytest.raises(Refused, match="there is no node line: name the nodes after the directory") as refused:
        written(old, "--own node1")
    assert "Bad nodename" not in str(refused.value)


def test_a_node_that_ha_cf_does_not_have_is_named(old):
    with (old / "ha.cf").open("a") as file:
        file.write("node node1 node2\n")
    said, toml = written(old, f"{NODES} nod3=10.211.55.47 --own node1.example.org")
    assert toml["node"]["name"] == "node1"
    assert [node["name"] for node in toml["nodes"]] == ["node1", "node2"]
    assert any("no node line names nod3" in warning for warning in said.warnings)


def test_a_dry_run_works_on_a_machine_that_is_no_node(old):
    shown = Shell().run(f"cluster import heartbeat {old} {NODES} --dry-run")
    assert isinstance(shown, Listing)
    assert 'name = "node1"  # on the other nodes' in shown.text
    with pytest.raises(Refused, match="say with --own which of node1 and node2 this machine is"):
        written(old, NODES)


def test_the_import_ends_with_the_steps_of_the_manual(old):
    said, _ = written(old, f"{NODES} --own node1")
    assert re.search(r"heartbeat stop.*On node2.*cluster join TOKEN.*start hashelld.*load update", said.text, re.DOTALL)
    assert "copy it" not in "".join((said.text, *said.warnings))
    steps = _next_steps("heartbeat", imported(SHARED_FOLDER).toml, Path("/etc/hashell"), None)
    assert [*steps][-1][1:] == ("hashell cluster enable", "hashell cluster start")


@pytest.mark.parametrize(("disk", "is_dangerous"), [("Filesystem::/dev/sdb1::/srv::ext4", True), ("", False)])
def test_a_dangerous_setting_is_told_before_the_old_cluster_stops_and_is_then_loaded(old, disk, is_dangerous):
    (old / "haresources").write_text(f"node1 10.211.55.9/24/eth0 {disk}\n")
    said, _ = written(old, f"{NODES} --own node1")
    assert any("may both write its data" in one for one in said.warnings) is is_dangerous
    assert ("hashell --force configure load update" in said.text) is is_dangerous


@pytest.mark.parametrize(
    ("words", "labels"),
    [
        ("10.0.0.1/24/eth0 IPaddr::10.0.0.2/24/eth0 10.0.1.1/24/eth1", ["0", "1", "0"]),
        ("10.0.0.1/24/eth0 10.0.0.2 10.0.0.3/24/eth0 10.0.1.1/24/eth1", ["0", "1", "2", "0"]),
        ("IPaddr2::10.0.0.1/24/eth0 10.0.0.2/24/eth0:web IPv6addr::2001:db8:0:0:0:0:0:1/64/eth0", []),
        ("10.0.0.1/24/enx001122334455", []),
    ],
)
def test_an_address_of_ipaddr_is_an_alias_of_its_interface(words, labels):
    found = small(haresources=f"node1 {words}\n")
    assert not found.errors
    assert re.findall(r"iflabel=(\S+)", found.configuration) == labels


@pytest.mark.parametrize("lines", ["logfile /var/log/ha-log\nuse_logd on\n", "logfile ha-log\n"])
def test_a_logfile_that_is_not_imported_is_named(lines):
    found = small(lines)
    assert "log" not in tomllib.loads(found.toml)
    assert any("logfile: not imported, because" in notice for notice in found.notices)


def test_only_what_needs_a_decision_is_a_warning(old):
    said, _ = written(old, f"{NODES} --own node1")
    assert ["UNSAFE" in one for one in said.warnings] == [True]
    assert len(said.data["notices"]) > 5
    assert len(said.notes) == 2
    assert "ping" in said.notes[1]


def test_programs_find_every_notice_among_the_warnings(old):
    said, _ = written(old, f"{NODES} --own node1 --json")
    assert said.warnings == said.data["notices"]
