"""The commands of the level `resource`, against a cluster in memory."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.client.offline import OfflineClient
from hashell.errors import Refused, Usage
from hashell.outcomes import Message, Planned, Table, Why
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.wire import client as wire
from tests.shell.memory import WEB, Shell, TestAgents


def places(shell: Shell) -> dict[str, str]:
    table = shell.run("resource locate")
    assert isinstance(table, Table)
    return {row[0]: row[1] for row in table.rows}


def locations(shell: Shell) -> list[str]:
    return [c.id for c in shell.client.cib.constraints]


def test_stop_and_start() -> None:
    shell = Shell()
    said = shell.run("resource stop web cache")
    assert isinstance(said, Message)
    assert said.text == "Stopping web and cache."
    assert places(shell) == {"web": "nowhere", "cache": "nowhere", "queue": "nowhere"}
    shell.run("resource start web cache")
    assert places(shell)["web"] == "node1"


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("resource stop web", "Stopping web."),
        ("resource unmanage web cache queue", "web, cache and queue are not managed."),
        ("maintenance on web cache", "web and cache are in maintenance."),
        ("node standby node1 node2", "node1 and node2 are in standby."),
    ],
)
def test_the_verb_of_a_message_fits_the_number_of_names(line: str, text: str) -> None:
    message = Shell().run(line)
    assert isinstance(message, Message)
    assert message.text == text


def test_starting_a_group_starts_members_that_were_stopped_separately() -> None:
    shell = Shell()
    shell.run("resource stop queue")
    shell.run("resource stop apps")
    shell.run("resource start apps")
    assert places(shell)["queue"] == places(shell)["cache"] != "nowhere"


def test_starting_a_member_of_a_stopped_group_names_the_group() -> None:
    shell = Shell()
    shell.run("resource stop apps")
    said = shell.run("resource start queue")
    assert isinstance(said, Message)
    assert said.text.startswith("queue cannot start.\n  apps is stopped")
    assert "resource start apps" in said.text


def test_a_second_stop_changes_nothing() -> None:
    shell = Shell()
    shell.run("resource stop web")
    version = shell.client.version
    said = shell.run("resource stop web")
    assert isinstance(said, Message)
    assert said.data == {"changed": False}
    assert shell.client.version == version


def test_restart_restores_the_target_role() -> None:
    shell = Shell()
    before = shell.client.cib
    said = shell.run("resource restart web")
    assert isinstance(said, Message)
    assert "node1" in said.text
    assert shell.client.cib == before
    assert places(shell)["web"] == "node1"


def test_a_stopped_resource_is_not_restarted() -> None:
    shell = Shell()
    shell.run("resource stop web")
    with pytest.raises(Refused, match="resource start web"):
        shell.run("resource restart web")


def test_move_to_a_node_and_clear() -> None:
    shell = Shell()
    shell.run("resource move web node3")
    assert places(shell)["web"] == "node3"
    assert "cli-prefer-web" in locations(shell)
    shell.run("resource clear web")
    assert locations(shell) == ["web-prefers-node1"]
    assert places(shell)["web"] == "node1"


def test_a_move_in_a_file_does_not_wait_and_keeps_its_constraint(tmp_path: Path) -> None:
    path = tmp_path / "cib.crm"
    path.write_text(WEB)
    session = Session(OfflineClient(str(path)), agents=TestAgents())
    said = run_line(session, "resource move web node2 --wait").outcome
    assert isinstance(said, Message)
    assert said.text == "web moves to node2 and stays there until: resource clear web"
    assert "location cli-prefer-web web inf: node2" in path.read_text()
    with pytest.raises(Refused, match=r"cib\.crm is not a cluster"):
        run_line(session, "resource restart web")
    assert "target-role" not in path.read_text()


def test_move_without_a_node_bans_the_node_where_it_runs() -> None:
    shell = Shell()
    shell.run("resource move web")
    assert "cli-ban-web-on-node1" in locations(shell)
    assert places(shell)["web"] != "node1"


def test_a_move_to_a_banned_node_removes_the_ban() -> None:
    shell = Shell()
    shell.run("resource ban web node2")
    shell.run("resource move web node2")
    assert places(shell)["web"] == "node2"
    assert "cli-ban-web-on-node2" not in locations(shell)


def test_a_move_to_the_same_node_is_refused() -> None:
    with pytest.raises(Refused, match="already runs on node1"):
        Shell().run("resource move web node1")


def test_a_ban_of_a_stopped_resource_needs_a_node() -> None:
    shell = Shell()
    shell.run("resource stop web")
    with pytest.raises(Refused, match="runs nowhere: name the node"):
        shell.run("resource ban web")


def test_clear_with_a_node_keeps_the_bans_from_others() -> None:
    shell = Shell()
    shell.run("resource ban web node1")
    shell.run("resource ban web node2")
    shell.run("resource clear web node1")
    assert "cli-ban-web-on-node1" not in locations(shell)
    assert "cli-ban-web-on-node2" in locations(shell)


def test_clear_without_constraints_changes_nothing() -> None:
    said = Shell().run("resource clear web")
    assert isinstance(said, Message)
    assert said.data == {"changed": False}


@pytest.mark.parametrize("line", ["resource start wbe", "resource move web node9", "resource stop", "resource why"])
def test_unknown_and_missing_names_are_usage_errors(line: str) -> None:
    with pytest.raises(Usage):
        Shell().run(line)


def test_meta_set_show_and_delete() -> None:
    shell = Shell()
    shell.run("resource meta web set priority 5")
    table = shell.run("resource meta web show")
    assert isinstance(table, Table)
    assert table.rows == (("priority", "5"),)
    shell.run("resource meta web delete priority")
    table = shell.run("resource meta web show")
    assert isinstance(table, Table)
    assert table.rows == ()


def test_a_meta_attribute_with_a_bad_value_is_refused() -> None:
    shell = Shell()
    before = shell.client.cib
    with pytest.raises(Refused, match="priority"):
        shell.run("resource meta web set priority high")
    assert shell.client.cib == before


def test_an_unknown_meta_attribute_is_a_warning() -> None:
    said = Shell().run("resource meta web set prioritty 5")
    assert isinstance(said, Message)
    assert "prioritty" in said.warnings[0]


@pytest.mark.parametrize(
    "line", ["resource meta web set priority", "resource meta web delete", "resource param web set"]
)
def test_meta_and_param_with_missing_arguments_are_usage_errors(line: str) -> None:
    with pytest.raises(Usage):
        Shell().run(line)


@pytest.mark.parametrize("line", ["resource meta web delete priority", "resource param web show nothing"])
def test_attributes_that_are_not_set_are_refused(line: str) -> None:
    with pytest.raises(Refused):
        Shell().run(line)


def test_a_changed_parameter() -> None:
    shell = Shell()
    shell.run("resource param web set port 81")
    table = shell.run("resource param web show port")
    assert isinstance(table, Table)
    assert table.rows == (("port", "81"),)


def test_an_unknown_parameter_is_refused_unless_forced() -> None:
    shell = Shell()
    with pytest.raises(Refused, match="did you mean 'port'"):
        shell.run("resource param web set prt 81")
    said = shell.run("resource param web set prt 81 --force")
    assert isinstance(said, Message)
    assert said.data["changed"] is True
    assert "prt" in said.warnings[0]


def test_a_fail_count_is_set() -> None:
    shell = Shell()

    def asked() -> list[tuple[str, str | None]]:
        return [(one.name, one.value) for one in shell.client.asked if isinstance(one, wire.SetAttribute)]

    said = shell.run("resource failcount web set node1 3")
    assert isinstance(said, Message)
    assert said.text == "monitor of web counts as failed 3 times on node1."
    shell.run("resource failcount web set node1 inf start")
    shell.run("resource failcount web delete node1 monitor 20s")
    assert asked() == [
        ("fail-count-web#monitor_10000", "3"),
        ("fail-count-web#start_0", "inf"),
        ("fail-count-web#monitor_20000", None),
    ]


@pytest.mark.parametrize("words", ["set node1", "set node1 often", "set node1 -1", "set node1 1 a 1s b", "set"])
def test_invalid_fail_counts_are_usage_errors(words: str) -> None:
    with pytest.raises(Usage):
        Shell().run(f"resource failcount web {words}")


def test_a_group_has_no_fail_count() -> None:
    with pytest.raises(Refused, match="not a primitive"):
        Shell().run("resource failcount apps set node1 1")


def test_failcount_and_cleanup() -> None:
    shell = Shell()
    shell.client.fail("web", "node1", 3)
    table = shell.run("resource failcount web show")
    assert isinstance(table, Table)
    assert table.rows == (("web", "node1", "monitor", "3"),)
    shell.run("resource cleanup web node2")
    table = shell.run("resource failcount web show node1")
    assert isinstance(table, Table)
    assert table.rows
    shell.run("resource failcount web delete node1")
    table = shell.run("resource failcount web show")
    assert isinstance(table, Table)
    assert table.rows == ()


def test_why() -> None:
    shell = Shell()
    why = shell.run("resource why web")
    assert isinstance(why, Why)
    assert why.explanation.running_on == ("node1",)
    assert {score.node for score in why.explanation.scores} == {"node1", "node2", "node3"}


@pytest.mark.parametrize(
    ("before", "expected"),
    [
        ("version", "not on node2: node1 has a higher score (110 > 0)"),
        ("resource ban web node2", "not on node2: location cli-ban-web-on-node2"),
        ("node standby node2", "not on node2: node2 in standby"),
        ("configure delete web-prefers-node1", "not on node2: node1 has a higher score (10 > 0)"),
        ("resource stop web", "is stopped: target-role is Stopped"),
    ],
)
def test_why_not_on_a_node(before: str, expected: str) -> None:
    shell = Shell()
    shell.run(before)
    why = shell.run("resource why web node2")
    assert isinstance(why, Why)
    assert expected in why.explanation.summary


PROMOTABLE = """
node node1
node node2
property stonith-enabled=false
primitive db ocf:test:Dummy op monitor interval=10s role=Promoted
clone dbs db meta promotable=true
location best dbs rule $role=Promoted 10: #uname eq node2
"""


def test_only_promotable_clones_are_promoted() -> None:
    for line in ("resource promote web", "resource demote apps"):
        with pytest.raises(Refused, match="not a promotable clone"):
            Shell().run(line)
    for line in ("resource demote dbs", "resource promote db"):
        assert isinstance(Shell(PROMOTABLE).run(line), Message)


def test_why_of_a_promotable_clone() -> None:
    why = Shell(PROMOTABLE).run("resource why dbs")
    assert isinstance(why, Why)
    found = why.explanation
    assert found.summary == "3 of 3 instances run, promoted on node2"
    assert {(part.resource, part.node, part.role) for part in found.parts} == {
        ("db", "node1", "Unpromoted"),
        ("db", "node2", "Promoted"),
        ("db", "node3", "Unpromoted"),
    }
    assert [(score.node, score.total) for score in found.promotion] == [("node2", 9), ("node1", -1), ("node3", -1)]
    assert [part.source for part in found.promotion[0].contributions] == [
        "no promotion score set by the agent",
        "location best for the role",
    ]


def test_why_of_a_promotable_clone_on_one_node() -> None:
    why = Shell(PROMOTABLE).run("resource why db node1")
    assert isinstance(why, Why)
    assert why.explanation.summary == "stays unpromoted on node1: it has no promotion score"
    assert [score.node for score in why.explanation.promotion] == ["node1"]


@pytest.mark.parametrize(
    ("line", "changes"),
    [
        ("resource stop web", [("stop", "web", ("node1",), None)]),
        ("resource move web node2", [("move", "web", ("node1",), "node2")]),
        ("resource ban web", [("move", "web", ("node1",), "node2")]),
        ("resource promote apps --force", []),
    ],
)
def test_a_dry_run_shows_the_changes_and_makes_none(line: str, changes: list[object]) -> None:
    shell = Shell()
    before = shell.client.cib
    planned = shell.run(f"{line} --dry-run")
    assert isinstance(planned, Planned)
    assert planned.diff.startswith("--- applied\n+++ with this")
    assert [(change.verb, change.resource, change.nodes, change.to) for change in planned.changes] == changes
    assert shell.client.cib == before


def test_constraints_of_a_member_include_those_of_its_group() -> None:
    shell = Shell()
    shell.run("configure location apps-home apps 50: node2")
    shell.run("configure order first-cache cache web")
    table = shell.run("resource constraints queue")
    assert isinstance(table, Table)
    assert [row[0] for row in table.rows] == ["apps-home"]
    table = shell.run("resource constraints cache")
    assert isinstance(table, Table)
    assert [row[0] for row in table.rows] == ["apps-home", "first-cache"]


@pytest.mark.parametrize(
    ("line", "option", "value"),
    [
        ("resource unmanage web", "is-managed", "false"),
        ("resource maintenance web", "maintenance", "true"),
        ("resource maintenance web on", "maintenance", "true"),
        ("resource demote web --force", "target-role", "Unpromoted"),
    ],
)
def test_other_meta_attributes(line: str, option: str, value: str) -> None:
    shell = Shell()
    shell.run(line)
    table = shell.run(f"resource meta web show {option}")
    assert isinstance(table, Table)
    assert table.rows == ((option, value),)


@pytest.mark.parametrize(
    ("first", "then"),
    [("resource unmanage web", "resource manage web"), ("resource maintenance web on", "resource maintenance web off")],
)
def test_manage_restores_the_configuration(first: str, then: str) -> None:
    shell = Shell()
    before = shell.client.cib
    shell.run(first)
    shell.run(then)
    assert shell.client.cib == before


def test_operations_are_listed() -> None:
    table = Shell().run("resource operations web node1")
    assert isinstance(table, Table)
    assert {"start", "monitor every 10000 ms"} <= {row[2] for row in table.rows}
    assert {"start", "monitor every 10s"} <= {row[2] for row in table.told}


def test_status_of_a_group_shows_its_members() -> None:
    table = Shell().run("resource status apps")
    assert isinstance(table, Table)
    assert [row[0] for row in table.rows] == ["cache", "queue"]
