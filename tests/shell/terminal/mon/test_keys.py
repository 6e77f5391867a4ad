"""The keys of `mon` and its `:` line: what they show, ask and run."""

from __future__ import annotations

import re

import pytest
from msgspec.structs import replace

from hashell.grammar.bind import ENDLESS
from hashell.grammar.registry import all_commands
from hashell.terminal.mon.jobs import Asks, Lost, Said, Waits
from hashell.terminal.mon.keys import CHANGES
from hashell.terminal.mon.lines import REFUSED
from hashelld.model.ids import NodeId
from hashelld.model.incident import FAILURE, Incident
from tests.shell.memory import NOON_MS, WEB
from tests.shell.terminal.mon.desk import Desk, many


@pytest.mark.gate
@pytest.mark.parametrize(
    ("name", "key", "line"),
    [
        ("node1", "s", "node standby node1"),
        ("web", "x", "resource stop web"),
        ("apps", "u", "resource start apps"),
        ("web", "r", "resource restart web"),
        ("web", "m", "resource move web node2"),
        ("web", "M", "resource clear web"),
        ("web", "f", "failback web"),
        ("node1", "f", "failback --node node1"),
        ("node2", "F", "failback"),
        ("cache", "c", "resource cleanup cache"),
    ],
)
def test_a_key_shows_its_command_and_preview_and_runs_it_only_after_yes(name, key, line):
    desk = Desk(WEB.replace("stickiness=10", "stickiness=200"))
    if key in "fFM":
        desk.command("resource move web node3 --keep" if key == "M" else "resource move web node3")
        desk.press("escape")
    desk.select(name)
    desk.ran.clear()
    before = desk.shell.client.cib
    shown = desk.press(key)
    assert f"─ {line} --dry-run ─" in shown
    assert shown.endswith("y/n")
    desk.press("n", key, "escape", key, "enter", "x", "n")
    assert (desk.ran, desk.shell.client.cib) == ([], before)
    shown = desk.press(key, "y")
    assert desk.ran == [line]
    assert f"─ {line} ─" in shown
    assert "error" not in shown


def test_the_standby_key_also_ends_a_standby():
    desk = Desk()
    assert "move web node1 → node2" in " ".join(desk.press("s").split())
    assert "s online" in desk.press("y")
    desk.press("s", "y")
    assert desk.ran == ["node standby node1", "node online node1"]


def test_the_arrows_choose_where_a_resource_moves_to():
    desk = Desk()
    desk.select("web")
    assert desk.press("m").endswith("Move web to [node2]  node3   ←→ y/n")
    assert "node1 → node3" in desk.press("right")
    desk.press("y")
    assert desk.marked().startswith("● web Started node3")


def test_a_key_for_another_kind_of_item_says_what_to_select():
    desk = Desk()
    assert "First select a resource" in desk.press("m")
    assert "First select" not in desk.press("down")


def last_node() -> Desk:
    desk = Desk()
    desk.shell.run("node standby node2 node3")
    desk.look()
    return desk


def test_services_that_would_stop_are_named_at_the_question_which_is_asked_once():
    desk = last_node()
    desk.size = (80, 10)
    *_above, lost, question = desk.press("s").split("\n")
    assert "would run nowhere" in lost
    assert question == "Put node1 in standby?  y/n"
    desk.press("y")
    assert (desk.ran, desk.questions) == (["node standby node1"], [])


def test_who_agrees_before_the_preview_is_asked_by_the_command():
    desk = last_node()
    desk.press("s", "y", works=False)
    desk.work()
    assert "would run nowhere" in desk.questions[0]
    assert "Nothing was done." in desk.text()


def test_an_open_preview_follows_the_cluster():
    desk = Desk()
    assert "nowhere" not in desk.press("s")
    desk.shell.run("node standby node2 node3")
    desk.look()
    desk.work()
    assert "would run nowhere" in desk.text()


def test_what_the_preview_refuses_cannot_be_agreed_to():
    desk = Desk()
    desk.select("web")
    desk.press("x", "y")
    assert "error: web is stopped" in desk.press("r")
    assert desk.press("y").endswith("The command refuses this.  Esc")
    assert desk.ran == ["resource stop web"]


def test_a_key_with_nothing_to_do_says_so_and_does_not_ask():
    desk = Desk()
    assert desk.press("F", "y").endswith("There is nothing to do.  Esc")
    assert desk.ran == []


def test_without_a_cluster_no_key_changes_anything():
    desk = Desk()
    desk.monitor.take(Lost("No hashelld answers."))
    assert "does not answer" in desk.press("s", "y")
    assert desk.ran == []


def test_the_help_has_every_key_and_fits_the_usual_screen():
    shown = Desk().press("?")
    assert " of " not in shown.split("\n")[1]
    for change in CHANGES:
        assert change.line.format(change.sort.name if change.sort else "") in shown


def test_enter_describes_a_resource_with_the_last_words_of_its_agent():
    desk = Desk(size=(100, 70))
    failed = Incident(
        id="1", kind=FAILURE, at_ms=NOON_MS, resource="queue", node=NodeId("node2"), operation="monitor", rc=1
    )
    failed = replace(failed, reason="the spool \x1b[2Jis [full]")
    desk.shell.client.incidents = (failed,)
    desk.shell.client.status = replace(desk.shell.client.status, incidents=(failed,))
    desk.look()
    desk.select("queue")
    desk.press("enter")
    for expected in (
        "queue has failed on node2",
        "Last output of the agent monitor of queue on node2",
        "the spool is [full]",
        "Why resource why queue queue runs on node2",
        "Failures history failures queue",
        "queue runs with cache and starts after it",
        "Operations resource operations queue",
        "primitive queue ocf:test:Dummy",
    ):
        assert expected in desk.words()
    assert "Resources" in desk.press("escape")


def test_tab_goes_to_what_has_a_problem():
    desk = Desk()
    assert "has a problem" in desk.press("tab")
    desk.shell.run("resource meta queue set migration-threshold 1")
    desk.shell.client.fail("queue", "node3")
    desk.look()
    desk.press("tab")
    assert desk.monitor.selected.name in ("queue", "apps")


def test_the_description_of_a_node_says_what_its_loss_would_mean():
    desk = Desk(size=(100, 70))
    desk.press("enter")
    assert "● web Started node1" in desk.words()
    assert "If it were lost simulate --node-fail node1" in desk.words()
    desk.shell.client.lose("node1")
    desk.look()
    desk.work()
    assert "If it were lost" not in desk.text()


def test_a_description_follows_the_cluster_and_keys_act_on_it():
    desk = Desk()
    desk.select("web")
    desk.press("enter")
    desk.shell.run("node standby node1")
    desk.look()
    desk.work()
    assert "web runs on node2" in desk.text()
    assert desk.press("down", "down", "x").endswith("Stop web?  y/n")


def test_on_a_wide_screen_the_description_stands_beside_the_list_and_follows_the_selection():
    desk = Desk(size=(160, 50))
    desk.press("enter", "down", "down", "down", works=False)
    assert len(desk.jobs) == 1, "quick keys do not pile up jobs"
    desk.work()
    assert "Resources" in desk.text()
    assert "web runs on node1" in desk.text()


def test_a_typed_command_runs_at_once_and_long_output_scrolls():
    desk = Desk()
    assert "─ resource locate web ─" in desk.command("resource locate web")
    assert "Nodes" in desk.text()
    assert "1-21 of" in desk.command("help all")
    assert "3-23 of" in desk.press("down", "down")
    assert "In every level" in desk.press("G")
    assert '"type":"table"' in desk.command("resource locate web --json")
    assert "error: " in desk.command("resource stpo web")


def test_a_typed_command_asks_its_own_question():
    desk = last_node()
    desk.command("node standby node1")
    assert len(desk.questions) == 1


def test_the_question_of_a_command_waits_for_an_open_one():
    desk, answers = Desk(), []
    desk.monitor.command("node fence node2")
    desk.press("s", works=False)
    desk.monitor.take(Asks(desk.jobs[0].ticket, "Fence node2?", answers.append))
    assert desk.text().endswith("Put node1 in standby?  y/n")
    assert desk.press("n", works=False).endswith("node fence node2: Fence node2?  y/n")
    desk.press("x", "y", works=False)
    assert answers == [True]


def test_a_running_command_shows_its_progress():
    desk = Desk()
    desk.monitor.command("resource restart web")
    (job,) = desk.jobs
    desk.monitor.take(Said(job.ticket, "first step\n"))
    desk.monitor.take(Waits(job.ticket, "starting web on node1 (12 of 60 s)"))
    assert "first step\nstarting web on node1 (12 of 60 s)…" in desk.text()


def test_a_result_is_not_lost_behind_another_pane():
    desk = Desk()
    desk.monitor.command("resource stop nosuch")
    assert "1 running" in desk.press("?", works=False)
    desk.work()
    assert "Esc 1 more result" in desk.text()
    assert "nosuch" in desk.press("escape")


def test_a_secret_is_not_shown():
    assert "hunter2" not in Desk().command("resource param web set password hunter2 --force")


def test_a_long_preview_scrolls_and_the_selection_stays():
    desk = Desk(many(90))
    assert re.search(r"─ 1-\d+ of \d+, PgUp PgDn ─", desk.press("s"))
    assert "resources stay as they are" in desk.press("pagedown", "pagedown")
    assert desk.monitor.selected.name == "node1"


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("configure edit", "needs the terminal"),
        ("status --watch", "needs the terminal"),
        ("events --follow", "needs the terminal"),
        ("metrics --listen 127.0.0.1:0", "needs the terminal"),
        ("cluster import pacemaker", "needs the terminal"),
        ("demo", "needs the terminal"),
        ("mon", "already"),
        ("status | grep web", "| works at the prompt"),
        ("resource stop web; status", "; works at the prompt"),
        ("!ls", "! works at the prompt"),
        ("configure", "no levels"),
        ("configure commit", "no draft"),
        ("cib new trial", "at the prompt"),
        ("configure load update -", "no standard input"),
    ],
)
def test_commands_that_need_the_terminal_or_the_prompt_are_refused(line, reason):
    desk = Desk()
    desk.command(line)
    assert reason in desk.words()


def test_what_is_refused_exists():
    assert REFUSED.keys() <= {one.path for one in all_commands()}
    assert set(ENDLESS) <= {option.variable for one in all_commands() for option in one.options}


@pytest.mark.parametrize("line", ["q", "quit"])
def test_a_typed_quit_leaves(line):
    desk = Desk()
    desk.command(line)
    assert desk.monitor.is_finished
