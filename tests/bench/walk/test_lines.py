"""The walk leaves out no command by accident."""

from __future__ import annotations

from hashell.api.cli.options import parse
from hashell.grammar.bind import resolve
from hashell.grammar.registry import all_commands
from hashell.grammar.words import split
from tests.bench.walk.lines import LEFT_OUT, LINES


def commands_in(script: str) -> set[str]:
    found, level = set(), ""
    for line in script.splitlines():
        text = " ".join(parse(line.split()).words)
        if text:
            target = resolve(text, split(text), level)
            if target.command is None:
                level = target.level
            else:
                found.add(target.command.path)
    return found


def test_every_command_has_either_a_line_or_a_reason() -> None:
    walked = {path for line in LINES for path in commands_in(line)}
    left_out = {path for paths in LEFT_OUT.values() for path in paths}
    assert {command.path for command in all_commands()} - walked == left_out
