"""A preview begins with the plan, and no answer leaves it to the terminal to break a line."""

from __future__ import annotations

import pytest

from hashell.outcomes import Message, Outcome
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.memory import Shell


def shown(outcome: Outcome) -> list[str]:
    theme = Theme(width=80)
    theme.is_terminal = True
    return render(outcome, theme)


def test_the_plan_comes_first_and_the_diff_has_only_what_changes():
    planned = Shell().run("node standby node1 --dry-run")
    lines = shown(planned)
    assert lines[0] == "The cluster would"
    assert lines[lines.index("Changes") :] == ["Changes", "-node node1", "+node node1 \\", "+\tattributes standby=on"]
    assert "\n node node2\n" in planned.diff, "programs get the whole diff"


def test_a_changed_line_keeps_its_statement_and_is_broken_between_words():
    lines = shown(Shell().run(f"resource meta web set note '{'some words ' * 12}end' --dry-run"))
    changes = lines[lines.index("Changes") + 1 :]
    assert changes[0].startswith(" primitive web ")
    assert all(len(line.expandtabs()) <= 80 for line in changes)


def test_a_command_at_the_end_of_a_sentence_stays_in_one_line():
    text = "web runs on node2. Without its constraint it would go elsewhere, so it stays until: resource clear web"
    assert shown(Message(text=text))[-2:] == ["until:", "  resource clear web"]


def test_a_long_list_of_moves_is_broken_between_words():
    text = "   before: " + ", ".join(f"move service{number} from node1 to node2" for number in range(5))
    lines = shown(Message(text=text))
    assert max(map(len, lines)) <= 80
    assert " ".join(lines).split() == text.split()


@pytest.mark.parametrize(
    "line",
    [
        "  hashell configure location a-long-name-for-a-constraint a-long-name-for-a-service 100: node1",
        f"  hashell cluster join {'x' * 200}",
        "--a-value of a --parameter " * 5,
    ],
)
def test_what_users_copy_stays_whole(line):
    assert shown(Message(text=line)) == [line]


@pytest.mark.parametrize("end", ["end.", "header: end"])
def test_a_value_for_scripts_is_not_broken(end):
    shell, value = Shell(), f"{'some words ' * 12}{end}"
    shell.run(f"resource meta web set note '{value}'")
    assert shown(shell.run("resource meta web show note --value")) == [value]
