"""The prompt and its toolbar show the state of the cluster and of the draft."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.outcomes import CRITICAL, Finding
from hashell.settings import THEMES
from hashell.status.overview import report_of
from hashell.terminal.prompt.mistakes import Remark
from hashell.terminal.prompt.toolbar import prompt_state, toolbar
from hashell.terminal.style import STYLES
from hashell.views.layout import width_of
from hashelld.wire.client import QuorumStatus
from tests.shell.memory import Shell


ALONE = QuorumStatus(has_quorum=False, votes=1, total=3, reason="1 of 3 votes", unsafe=("no fencing",))


def shown(shell=None, **changes):
    shell = shell or Shell()
    shell.session.forget()
    return report_of(replace(shell.session.status(), **changes), shell.client.cib)


def text(report, *, trouble="", is_dirty=False, width=200):
    return "".join(piece for _style, piece in toolbar(report, trouble=trouble, is_dirty=is_dirty, width=width))


def test_a_healthy_cluster():
    assert text(shown()) == " quorum · 3/3 nodes · DC node1 · 3 running"


def test_problems_are_shown():
    assert text(shown(quorum=ALONE, dc=None, unknown=()), is_dirty=True) == (
        " draft not committed · NO QUORUM: 1 of 3 votes · no DC · 3/3 nodes · UNSAFE · 3 running"
    )


def test_a_stopped_resource_does_not_run():
    shell = Shell()
    shell.run("resource stop apps")
    assert text(shown(shell)).endswith("1 running")


def test_nodes_in_standby_are_not_counted_as_ready():
    shell = Shell()
    shell.run("node standby node1 node2 node3")
    assert text(shown(shell)) == (
        " STANDBY all nodes are in standby. Down: web and apps"
        " · quorum · 0/3 nodes · 3 in standby · DC node1 · 0 running"
    )


def test_actions_under_way_are_counted_in_english():
    assert text(shown(in_flight=("a",), pending=2)).endswith("· 3 actions under way")
    assert text(shown(in_flight=("a",))).endswith("· 1 action under way")


def test_no_cluster():
    assert text(None, trouble="No hashelld answers at x (it does not exist): start it") == (
        " No hashelld answers at x (it does not exist)"
    )
    assert text(None) == " asking the cluster…"


def test_a_narrow_terminal_shows_only_complete_parts():
    status = shown()
    assert text(status, width=20) == " quorum · 3/3 nodes"
    assert text(status, width=3) == ""


def test_the_prompt_shows_its_state_without_colours_too():
    shell = Shell()
    assert prompt_state(shown(shell), trouble="") == ("class:prompt", "")
    shell.client.lose("node2")
    assert prompt_state(shown(shell), trouble="") == ("class:prompt-trouble", "!")
    assert prompt_state(shown(quorum=ALONE), trouble="") == ("class:prompt-bad", "!")
    assert prompt_state(None, trouble="No hashelld answers") == ("class:prompt-bad", "?")
    assert prompt_state(None, trouble="") == ("class:prompt", "")


def test_a_mistake_in_the_line_comes_first():
    remark = Remark("no id 'nosuch'", start=7, end=13, hint="did you mean 'web'?")
    pieces = toolbar(shown(), trouble="", is_dirty=True, width=60, remark=remark)
    assert "".join(piece for _style, piece in pieces) == " no id 'nosuch'; did you mean 'web'? · draft not committed"
    narrow = toolbar(None, trouble="", is_dirty=False, width=12, remark=remark)
    assert "".join(piece for _style, piece in narrow) == " no id 'no…"


def test_every_theme_has_every_colour():
    classes = {name: {rule for rule, _colours in style.style_rules} for name, style in STYLES.items()}
    assert set(classes) == set(THEMES)
    assert len(set(map(frozenset, classes.values()))) == 1


def test_a_cause_in_wide_characters_leaves_room_for_the_quorum():
    report = replace(shown(), findings=(Finding(CRITICAL, "stopped", "DOWN", "設定" * 40),))
    assert "… · quorum" in text(report, width=80)
    assert width_of(text(report, width=80)) <= 80
