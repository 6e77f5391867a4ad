"""Help wherever it is asked for, and commands that are searched at the wrong place."""

from __future__ import annotations

import re

import pytest

from hashell.errors import Usage
from hashell.grammar.elsewhere import _OTHER_SHELLS
from hashell.grammar.registry import EVERYWHERE, LEVELS, commands_of
from hashell.grammar.syntax import SYNTAX, syntax_of, words_of
from hashell.language.parse import KEYWORDS, parse_text
from hashell.outcomes import Listing
from hashell.run import run_line
from tests.shell.grammar.scene import session_of


def help_of(line: str, level: str = "", width: int = 80) -> str:
    session = session_of(level=level)
    session.options.width = width
    outcome = run_line(session, line).outcome
    assert isinstance(outcome, Listing)
    return outcome.text


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("--help", "help topics"),
        ("-h", "help topics"),
        ("configure --help", "configure: edit"),
        ("crm resource -h", "resource: add"),
        ("status --help", "usage: status"),
        ("resource start -h", "usage: resource start"),
        ("configure primitive -h", "usage: configure primitive ID AGENT"),
        ("configure primitive web ocf:hashell:Dummy --help", "usage: configure primitive ID AGENT"),
        ("help erase", "usage: configure erase"),
        ("help resource create", "usage: resource create"),
        ("help commit", "help cib commit"),
        ("help collocation", "usage: configure colocation"),
    ],
)
def test_help_is_found_everywhere(line, told):
    assert told in help_of(line)


@pytest.mark.parametrize(
    ("line", "hint"),
    [
        ("fence node1", "node fence"),
        ("crm_mon", "'mon'"),
        ("journalctl web", "events"),
        ("get resources", "see: status"),
        ("drain node1", "node standby"),
        ("disable web", "resource stop"),
        ("reset-failed web", "resource cleanup"),
        ("resource describe web", "see: describe"),
        ("status ful", "did you mean 'full'"),
        ("stonith add", "stonith create"),
        ("patching", "help patching"),
    ],
)
def test_commands_of_other_levels_and_shells_are_named(line, hint):
    with pytest.raises(Usage, match=hint):
        run_line(session_of(), line)


def test_the_suggested_commands_exist():
    for line in (line for lines in _OTHER_SHELLS.values() for line in lines):
        assert "usage: " in help_of(f"{line} --help")


def test_every_statement_has_a_syntax_and_two_examples():
    names = {keyword for keyword in KEYWORDS if keyword in commands_of("configure")}
    assert names <= set(SYNTAX)
    for name in names:
        command = commands_of("configure")[name]
        assert len(command.examples) >= 2, name
        assert syntax_of(name)
        for one in command.examples:
            _, wrong = parse_text(one.removeprefix("configure "))
            assert not wrong or one == f"configure {name}", one


def test_the_examples_of_words_are_right():
    for rule in ("rule #uname eq node1", "rule date gt 2030-01-01"):
        assert rule in dict(words_of("location"))["RULE"]
        assert parse_text(f"location l web {rule}")[1] == []


@pytest.mark.parametrize("width", [60, 80])
def test_help_fits(width):
    for line in ("help", "help primitive", "help location", "help resource move", "configure --help"):
        assert max(map(len, help_of(line, width=width).split("\n"))) <= width


@pytest.mark.parametrize("level", sorted(LEVELS.keys() - {"", EVERYWHERE}))
def test_the_help_of_a_level_names_it_once(level):
    first = help_of(f"help {level}").partition("\n")[0]
    assert len(re.findall(rf"\b{level}", first)) == 1
    assert first.count(":") == 1
