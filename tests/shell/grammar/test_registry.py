"""Checks of all commands."""

from __future__ import annotations

import pytest

from hashell.grammar.bind import names_at
from hashell.grammar.completion.statements import STATEMENTS
from hashell.grammar.helptext import WIDTH, command_help, continued, level_help, usage_help
from hashell.grammar.registry import LEVELS, all_commands, commands_of
from hashell.grammar.words import glue, split


EVERY = list(all_commands())


@pytest.mark.parametrize("one", EVERY, ids=lambda one: one.path)
def test_every_command_has_help(one):
    assert one.summary.endswith("."), "the first line of a docstring is a sentence"
    assert one.examples
    assert command_help(one)


@pytest.mark.parametrize("one", EVERY, ids=lambda one: one.path)
def test_examples_begin_with_their_command(one):
    for example in one.examples:
        words = [word.text for word in split(example)]
        known = (
            names_at(one.level) if len(words) == 1 else {**names_at(one.level), **names_at(one.level, is_below=True)}
        )
        name = words[1] if words[0] == one.level else words[0]
        assert name in known, example


def test_help_fits_a_terminal_of_80_columns():
    texts = [*map(command_help, EVERY), *map(level_help, LEVELS), usage_help()]
    assert [line for page in texts for line in page.text.splitlines() if len(line) > WIDTH] == []


def test_a_continued_example_is_still_the_same_command():
    for example in (example for one in EVERY for example in one.examples):
        assert glue(continued(example, 40)) == example


def test_help_shows_literal_words_as_they_are_typed():
    (demo,) = (one for one in EVERY if one.path == "demo")
    assert command_help(demo).text.startswith("usage: demo [kill|cut|revive|fencing|use] [NODE] [--script failover]")


@pytest.mark.parametrize("level", LEVELS)
def test_names_and_aliases_are_used_once(level):
    names = [name for one in commands_of(level).values() if one.level == level for name in (one.name, *one.aliases)]
    assert len(names) == len(set(names))


def test_no_parameter_follows_the_rest_of_a_line():
    for one in EVERY:
        assert not any(word.kind.is_rest or word.is_repeated for word in one.positionals[:-1]), one.path


def test_every_completed_statement_is_a_command():
    assert set(STATEMENTS) - set(commands_of("configure")) <= {"fencing_topology", "tag"}
