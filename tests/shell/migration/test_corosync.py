"""corosync.conf becomes hashelld.toml."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashell.outcomes import Listing
from tests.shell.memory import Shell
from tests.shell.migration.convert import convert


NODES = """
nodelist {
    node {
        name: n1
        nodeid: 2
        ring0_addr: 10.0.0.1
        ring1_addr: 10.1.0.1
    }
    node {
        name: n2
        nodeid: 1
        quorum_votes: 1
        ring0_addr: 10.0.0.2 # the other room
        ring1_addr: 10.1.0.2
    }
}
"""


def quorum(lines: str) -> str:
    return f"totem {{\n  cluster_name: web\n  token: 6000\n}}\n{NODES}\nquorum {{\n{lines}\n}}\n"


def test_nodes_links_votes_and_timers(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("two_node: 1"))
    assert made.toml["cluster"]["name"] == "web"
    assert made.toml["cluster"]["deadtime"] == "6s"
    assert made.toml["nodes"] == [
        {"name": "n1", "addresses": ["10.0.0.1", "10.1.0.1"]},
        {"name": "n2", "addresses": ["10.0.0.2", "10.1.0.2"]},
    ]
    assert made.toml["quorum"] == {"two_node": True}
    assert "old.conf:17: ring0_addr: '# the other room' is taken for a comment" in made.notices
    assert "cibadmin -Q" in made.notices


def test_votes_count_unless_the_nodes_are_a_pair(tmp_path: Path):
    text = quorum("{}").replace("quorum_votes: 1", "quorum_votes: 3")
    made = convert(tmp_path, "corosync", text.replace("{}", "wait_for_all: 1"))
    assert [node.get("votes", 1) for node in made.toml["nodes"]] == [1, 3]
    (tmp_path / "second").mkdir()
    made = convert(tmp_path / "second", "corosync", text.replace("{}", "two_node: 1"))
    assert [node.get("votes", 1) for node in made.toml["nodes"]] == [1, 1]
    assert "the votes are not taken over" in made.notices


def test_the_lowest_node_is_that_with_the_lowest_id(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("auto_tie_breaker: 1"))
    assert made.toml["quorum"] == {"auto_tie_breaker": "n2"}


def test_named_tie_breakers(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("auto_tie_breaker: 1\nauto_tie_breaker_node: 2 1 9"))
    assert made.toml["quorum"] == {"auto_tie_breaker": ["n1", "n2"]}
    assert "no node with the id 9" in made.notices


def test_one_expected_vote_was_meant_as_two_node(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("expected_votes: 1"))
    assert made.toml["quorum"] == {"two_node": True}


@pytest.mark.parametrize(
    ("modes", "votes", "meant"),
    [
        ("", "3", {"two_node": True}),
        ("auto_tie_breaker: 1", "1", {"auto_tie_breaker": "n2"}),
        ("last_man_standing: 1", "1", {"two_node": True}),
    ],
)
def test_expected_votes_never_contradict_other_modes(tmp_path: Path, modes: str, votes: str, meant: dict[str, object]):
    text = quorum(f"expected_votes: 1\n{modes}").replace("quorum_votes: 1", f"quorum_votes: {votes}")
    assert convert(tmp_path, "corosync", text).toml["quorum"] == meant


def test_a_quorum_device_becomes_an_arbiter(tmp_path: Path):
    device = "device {\n model: net\n net {\n  host: 10.0.9.3\n  algorithm: lms\n }\n}"
    made = convert(tmp_path, "corosync", quorum(f"two_node: 1\n{device}"))
    assert made.toml["nodes"][2] == {"name": "arbiter", "addresses": ["10.0.9.3"], "arbiter": True}
    assert "quorum" not in made.toml
    assert "lms" in made.notices


def test_old_files_name_members_without_names(tmp_path: Path):
    text = "totem {\n interface {\n  member {\n   memberaddr: 10.0.0.1\n  }\n  mcastport: 5405\n }\n}\n"
    made = convert(tmp_path, "corosync", text, "n1=10.0.0.1")
    assert [node["name"] for node in made.toml["nodes"]] == ["n1"]
    assert made.toml["cluster"]["port"] == 5405
    with pytest.raises(Refused, match=r"old.conf:3: 10.0.0.1 has no name: add NAME=10.0.0.1"):
        convert(tmp_path, "corosync", text)


def test_a_file_without_nodes_needs_their_names(tmp_path: Path):
    text = "totem {\n interface {\n  mcastaddr: 226.94.1.1\n }\n}\n"
    with pytest.raises(Refused, match="add NAME=ADDRESS for each"):
        convert(tmp_path, "corosync", text)
    assert len(convert(tmp_path, "corosync", text, "n1=10.0.0.1", "n2=10.0.0.2").toml["nodes"]) == 2


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("totem {\n", "old.conf:1: the section totem has no end"),
        ("totem {\n}\n}\n", "old.conf:3: '}' closes no section"),
    ],
)
def test_errors_name_their_line(tmp_path: Path, text: str, message: str):
    with pytest.raises(Refused) as refused:
        convert(tmp_path, "corosync", text)
    assert message in str(refused.value)


def test_a_trial_works_on_any_machine_and_finds_the_kind_itself(tmp_path: Path):
    old = tmp_path / "corosync.conf"
    old.write_text(quorum("two_node: 1").replace("10.0.0.1", "a.invalid"))
    listing = Shell().run(f"cluster import {old} --dry-run")
    assert isinstance(listing, Listing)
    assert "the address of n1 (a.invalid) is not known: add n1=ADDRESS" in listing.text
    assert 'name = "web"' in listing.text
