"""What Tab offers in particular places, in which order, and with which description."""

from __future__ import annotations

import pytest

from hashell.errors import Unreachable
from hashell.grammar.completion.complete import choice_on_line, complete
from hashell.status.overview import node_lines
from hashelld.model.agents.unsupported import TABLE
from tests.shell.grammar.places import full_session
from tests.shell.grammar.scene import session_of


def offered(line: str, level: str = "configure") -> dict[str, str]:
    return {one.text: one.description for one in complete(line, len(line), full_session(level))}


def first(line: str, count: int = 1, level: str = "configure") -> list[str]:
    return list(offered(line, level))[:count]


def test_a_command_that_takes_files_offers_its_options():
    assert {"--node-fail", "--graph", "--json"} <= offered("simulate --").keys()


def test_names_and_values_are_offered_as_words_of_their_own():
    assert offered("resource param vip set ", "") == {"ip": "now 192.0.2.9", "nic": "Interface"}
    assert list(offered("resource param vip delete ", "")) == ["ip"]
    assert first("resource meta web set ", level="") == ["target-role"]
    assert first("resource meta web set target-role ", 2, "") == ["Started", "Stopped"]
    assert first("node attribute node3 set ", 3, "") == ["rack", "pingd", "standby"]
    assert offered("set vip.meta.priority ")["5"] == "the value now"


def test_host_lists_and_maps_offer_nodes():
    line = "primitive f stonith:fence_apc pcmk_host_"
    assert first(f"{line}list=", 4)[::3] == ["pcmk_host_list=node1", "pcmk_host_list='node1 node2 node3'"]
    assert list(offered(f"{line}list='node2 ")) == ["pcmk_host_list='node2 node1'", "pcmk_host_list='node2 node3'"]
    assert list(offered(f"{line}map=node1:4;node3:5;")) == ["pcmk_host_map=node1:4;node3:5;node2:"]


def test_interfaces_are_offered_with_the_loopback_last():
    assert list(offered("primitive x IPaddr2 nic="))[-1] == "nic=lo"


@pytest.mark.parametrize("line", ["primitive x Filesystem directory=", "alert a ", "cluster import ", "show > "])
def test_paths_are_offered(line, tmp_path):
    (tmp_path / "var").mkdir()
    (tmp_path / "value").touch()
    (tmp_path / ".hidden").touch()
    found = [text.rpartition(f"{tmp_path}/")[2] for text in offered(f"{line}{tmp_path}/")]
    assert found == ["value", "var/"]


def test_paths_for_a_node_begin_at_the_root():
    assert "/etc/" in offered("alert a ")


@pytest.mark.parametrize("command", ["revert", "rollback"])
def test_versions_are_offered_with_what_they_changed(command):
    assert [(text, about.strip()) for text, about in offered(f"{command} ").items()] == [
        ("8", "resource stop web"),
        ("7", "commit of vip"),
    ]
    assert list(offered(f"{command} -")) == ["-1", "-2"]


def test_common_agents_come_first_with_what_they_are_for():
    assert first("primitive vip IPa", 3) == ["ocf:heartbeat:IPaddr2", "ocf:heartbeat:IPaddr", "heartbeat:IPaddr"]
    assert next(iter(offered("primitive vip ").items())) == ("ocf:heartbeat:IPaddr2", "Manages IPaddr2")
    assert next(iter(offered("primitive f stonith:").items())) == ("stonith:fence_ipmilan", "IPMI")


def test_a_fencing_device_begins_with_how_to_reach_it():
    found = offered("primitive f stonith:fence_ipmilan ")
    assert list(found)[:4] == ["ip=", "username=", "password=", "pcmk_host_list="]
    assert "required" not in found["action="]


def test_nodes_have_their_states_and_those_that_make_sense_come_first():
    moving = offered("resource move apps ", "")
    assert list(moving.items())[:3] == [("node3", "online"), ("node1", "online, runs apps"), ("node2", "standby")]
    assert first("node online ", level="") == ["node2"]


def test_the_states_of_nodes_are_those_of_the_status():
    states = {one.node: one.state for one in node_lines(full_session())}
    assert offered("node show ", "") == {**states, "node1": f"{states['node1']}, runs apps"}


def test_resources_have_their_states_and_those_that_make_sense_come_first():
    assert first("resource stop ", 3, "") == ["cache", "vip", "apps"]
    assert offered("resource stop ", "")["apps"] == "on node1: group of cache vip"
    assert next(iter(offered("resource cleanup ", "").items())) == ("web", "stopped, has failed: ocf:heartbeat:Dummy")


def test_a_rule_begins_with_a_condition():
    assert first("location l web ru", 2) == ["rule"]
    assert first("location l web rule 100: ", 5) == ["#uname", "defined", "not_defined", "date", "rack"]
    assert first("location l web rule 100: #uname eq ", 3) == ["node1", "node2", "node3"]


def test_a_constraint_is_offered_groups_before_their_members():
    found = list(offered("colocation c inf: web "))
    assert found.index("apps") < found.index("ipmi") < found.index("cache")


@pytest.mark.parametrize(
    "line", ["set ipmi.", "set ipmi.password ", "resource param ipmi set ", "resource param ipmi set password "]
)
def test_a_password_is_never_shown(line):
    found = offered(line, "configure" if line.startswith("set") else "")
    assert found
    assert "hunter2" not in str(found)


def test_free_text_has_a_hint_and_is_not_replaced_by_a_guess():
    assert str(choice_on_line("primitive ", full_session("configure")).hint) == "ID: a name for the new resource"
    assert not offered("primitive x IPaddr2 meta priority=nf")


def test_a_command_after_a_semicolon_is_completed():
    assert first("status; node onl", level="") == ["online"]
    assert first("status > x; node onl", level="") == ["online"]
    assert first("configure; primi", level="") == ["primitive"]
    assert first("up; node onl") == ["online"]
    assert first("clea", level="configure") == ["clear"]
    assert first("clear", level="") == ["clear"]


@pytest.mark.parametrize("line", ["configure primitive x IPa", "cluster import /et", "resource stop --w"])
def test_what_needs_no_cluster_is_offered_without_one(line):
    session = session_of()
    session.client.answers = [Unreachable("nobody")] * 9
    assert complete(line, len(line), session)


def test_lines_of_pcs_are_offered_names_and_values():
    assert first("pcs resource create vip IPaddr2 ", 2, "") == ["ip=", "nic="]
    assert first("pcs resource meta web target-role=Sto", level="") == ["target-role=Stopped"]
    assert first("pcs property set no-quorum-policy=fr", level="") == ["no-quorum-policy=freeze"]


def test_a_constraint_is_offered_with_its_meaning():
    assert offered("constraint delete ", "")["apps-home"] == "apps prefers node1 (100)"
    assert "apps-home" not in offered("constraint delete apps-home ", "")


def test_nodes_are_the_last_objects_to_delete():
    assert list(offered("delete "))[-3:] == ["node1", "node2", "node3"]


def test_no_value_is_offered_that_hashelld_cannot_run():
    refused = [one for one in TABLE if one.parameter == "fstype"]
    found = list(offered("primitive x Filesystem fstype="))
    assert refused
    assert "fstype=ext4" in found
    assert [value for one in refused for value in one.values if f"fstype={value}" in found] == []


def test_each_policy_without_quorum_is_explained():
    found = offered("property no-quorum-policy=")
    assert len(found) == 6
    assert [text for text, about in found.items() if about in ("", "default")] == []
