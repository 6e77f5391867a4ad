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


@pytest.mark.parametrize("opening", [": {", ":{", " : {", "::\t{"])
def test_a_colon_may_follow_the_name_of_a_section(tmp_path: Path, opening: str):
    text = quorum("two_node: 1").replace("token: 6000", "token: 6000\ninterface {\nbindnetaddr: 10.0.0.0\n}")
    made = convert(tmp_path, "corosync", text.replace(" {", opening))
    assert (made.toml["cluster"]["deadtime"], made.toml["quorum"]) == ("13600ms", {"two_node": True})
    assert [node["name"] for node in made.toml["nodes"]] == ["n1", "n2"]


def test_nodes_links_votes_and_timers(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("two_node: 1"))
    assert made.toml["cluster"]["name"] == "web"
    assert made.toml["cluster"]["deadtime"] == "13600ms"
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
    assert "the votes are not imported" in made.notices


def test_the_lowest_node_is_that_with_the_lowest_id(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("auto_tie_breaker: 1"))
    assert made.toml["quorum"] == {"auto_tie_breaker": "n2"}


def test_a_tie_breaker_switches_two_node_off_as_in_corosync(tmp_path: Path):
    made = convert(tmp_path, "corosync", quorum("two_node: 1\nauto_tie_breaker: 1"))
    assert made.toml["quorum"] == {"auto_tie_breaker": "n2"}
    assert "two_node is left out" in made.notices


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


def nodes(count: int, more: str = "") -> str:
    node = "node {{\nname: n{0}\nnodeid: {0}\nring0_addr: 10.0.0.{0}\n" + more + "}}\n"
    return f"nodelist {{\n{''.join(node.format(at) for at in range(1, count + 1))}}}\n"


def test_without_token_the_default_of_corosync_is_kept_and_told(tmp_path: Path):
    made = convert(tmp_path, "corosync", f"totem {{\nversion: 2\n}}\n{nodes(4)}")
    assert made.toml["cluster"]["deadtime"] == "9860ms"
    assert "old.conf:1: token and consensus: the old cluster waited up to 9460 ms" in made.notices


def test_a_pair_gets_two_node_and_is_told_so(tmp_path: Path):
    made = convert(tmp_path, "corosync", nodes(2))
    assert made.toml["quorum"] == {"two_node": True}
    assert "two_node is set, although the file does not have it" in made.notices


def test_a_stray_line_is_only_a_notice(tmp_path: Path):
    made = convert(tmp_path, "corosync", f"written by hand\nc2VjcmV0+a2V5==\n{nodes(3)}")
    assert "old.conf:1: written: this line is neither KEY: VALUE" in made.notices
    assert "c2VjcmV0" not in made.notices


@pytest.mark.parametrize(
    ("lines", "modes", "told"),
    [
        ("two_node: 1", {}, "two_node is left out"),
        ("expected_votes: 2", {}, "expected_votes: 2 made a part of the cluster quorate"),
        ("expected_votes: 5", {}, "expected_votes: 5 is more than the nodes have"),
        ("allow_downscale: 1", {}, "allow_downscale: votes of nodes that leave are kept"),
        ("expected_votes_tracking: 1", {}, "expected_votes_tracking: the votes are those"),
        ("wait_for_all: 1", {"wait_for_all": True}, ""),
        ("auto_tie_breaker: 1\nauto_tie_breaker_node: highest", {"auto_tie_breaker": "highest"}, ""),
        (
            "last_man_standing: 1\nlast_man_standing_window: 20000\ndevice {\nmodel: net\nnet {\nhost: 10.0.9.3\n}\n}",
            {"last_man_standing": True, "last_man_standing_window": "20s"},
            "device: the quorum device is left out",
        ),
    ],
)
def test_the_quorum_of_three_nodes(tmp_path: Path, lines: str, modes: dict[str, object], told: str):
    made = convert(tmp_path, "corosync", f"{nodes(3)}quorum {{\n{lines}\n}}\n")
    assert (made.toml.get("quorum", {}), len(made.toml["nodes"])) == (modes, 3)
    assert told in made.notices


@pytest.mark.parametrize("line", ["wait_for_all: 0", "last_man_standing: 1"])
def test_what_contradicts_two_node_is_told(tmp_path: Path, line: str):
    made = convert(tmp_path, "corosync", quorum(f"two_node: 1\n{line}"))
    assert made.toml["quorum"] == {"two_node": True}
    assert f"old.conf:24: {line.partition(':')[0]}" in made.notices


def test_heuristics_that_ping_become_ping_nodes(tmp_path: Path):
    heuristics = "heuristics {\nmode: sync\nexec_a: /bin/ping -c 1 10.0.0.254\nexec_b: /bin/true\n}"
    device = f"device {{\nmodel: net\nnet {{\nhost: 10.0.9.3\ntie_breaker: lowest\n}}\n{heuristics}\n}}"
    made = convert(tmp_path, "corosync", quorum(device))
    assert made.toml["quorum"] == {"ping": {"addresses": ["10.0.0.254"]}}
    assert "exec_b: of the heuristics, only a ping" in made.notices
    assert "tie_breaker: the arbiter prefers no node" in made.notices


@pytest.mark.parametrize(
    ("lines", "told"),
    [
        ("totem {\nlink_mode: passive\n}", "old.conf:2: link_mode: all links"),
        ("totem {\ninterface {\nknet_link_priority: 5\n}\n}", "old.conf:3: knet_link_priority: all links"),
        ("totem {\ninterface {\nmcastport: 7\n}\ninterface {\nmcastport: 9\n}\n}", "6: mcastport: all links use"),
        ("totem {\nsecauth: off\n}", "messages were not encrypted"),
        ("totem {\nconfig_version: 4\n}", "Proxmox VE"),
        ("totem {\ntoken: soon\nversion: 2\n}", "old.conf:2: token (in totem) is not carried over"),
        ("uidgid {\nuid: 7\n}", "old.conf:1: uidgid: "),
        ("nozzle {\nname: n\n}", "old.conf:1: nozzle: "),
        ("service {\nname: other\n}", "old.conf:1: service is not carried over"),
    ],
)
def test_what_has_no_counterpart_is_named(tmp_path: Path, lines: str, told: str):
    assert told in convert(tmp_path, "corosync", f"{lines}\n{nodes(3)}").notices


def test_equal_ids_and_too_many_links_are_notices(tmp_path: Path):
    rings = "".join(f"ring{ring}_addr: 10.{ring}.0.{{0}}\n" for ring in range(1, 5))
    made = convert(tmp_path, "corosync", nodes(3, f"{rings}nodeid: 1\n").replace("\n", "\r\n"))
    assert len(made.toml["nodes"][0]["addresses"]) == 4
    assert "ring4_addr: a node has at most 4 links" in made.notices
    assert "nodeid: n1 has the same id as n2" in made.notices


def test_what_hashelld_would_refuse_is_not_written(tmp_path: Path):
    with pytest.raises(Refused, match="hashelld would refuse this"):
        convert(tmp_path, "corosync", f"totem {{\ninterface {{\nmcastport: 70000\n}}\n}}\n{nodes(3)}")


def test_another_file_is_not_taken_for_one_without_nodes(tmp_path: Path):
    with pytest.raises(Refused, match=r"this is not a corosync\.conf"):
        convert(tmp_path, "corosync", "", "n1=10.0.0.1")
