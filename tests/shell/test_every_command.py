"""Checks of all commands: help, JSON and exit codes. A command that is not listed here fails the test."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pytest

from hashell.client.port import Ended
from hashell.errors import HashellError, Refused, Unreachable, Usage
from hashell.grammar.helptext import is_statement
from hashell.grammar.registry import EVERYWHERE, Command, all_commands
from hashell.outcomes import (
    Checked,
    Dependencies,
    Description,
    FencingHealth,
    Incidents,
    Listing,
    Message,
    Outcome,
    Planned,
    Readiness,
    Simulation,
    StatusReport,
    Table,
    Why,
)
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.as_json import SCHEMA, to_json
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.wire import client as wire
from tests.shell.data.schema import check_schema
from tests.shell.lines import LINES, LOCAL, LOCAL_LEVELS
from tests.shell.memory import Shell as MemoryShell
from tests.shell.memory import TestAgents


TYPES: Final = {
    "said": Message,
    "table": Table,
    "listing": Listing,
    "status": StatusReport,
    "plan": Planned,
    "why": Why,
    "tree": Dependencies,
    "description": Description,
    "check": Checked,
    "readiness": Readiness,
    "incidents": Incidents,
    "fencing": FencingHealth,
}
OPTIONAL: Final = ("data", "exit_code", "objects")
NEEDS_TERMINAL: Final = {"mon": Usage, "configure edit": Refused}
NOT_RUN: Final = {"demo", "web"}
"""They run until they are ended, and have tests of their own."""


REFUSED_HERE: Final = {
    "cluster backup": "No backup was made|Only root",
    "cluster crash-test": "fencing is disabled",
    "cluster rolling": "no command can be run on node1: it lacks setsid",
    "resource rebuild": "not a promotable clone of PostgreSQL",
    "cluster replace": "has to run on a node",
    "cluster reconfigure": "has to run on a node",
    "stonith describe": "There is no agent 'stonith:fence_x'",
    "configure rsctest": "--yes",
    "configure resume": "no draft to resume",
}
"""Commands that are refused here, with a word from the message; other tests check what they do."""


COMMANDS: Final = {one.path: one for one in all_commands()}


class Silence:
    """A client without a cluster."""

    name = "live"
    software = "hashelld"
    has_cluster = True
    socket = ""

    def refusal(self, level: str, command: str) -> str:
        return ""

    def daemon_pid(self) -> int | None:
        return None

    def another(self) -> Silence:
        return self

    def ask(self, request: wire.Request, timeout_ms: int = 10_000) -> wire.Answer:
        raise Unreachable("nobody answers")

    def events(self, timeout_ms: int) -> Iterator[wire.Changed | None]:
        raise Unreachable("nobody answers")

    def close(self) -> None:
        pass


def placed(line: str, tmp_path: Path) -> str:
    return line.replace("{tmp}", str(tmp_path))


def carry_out(shell: MemoryShell, tmp_path: Path, lines: tuple[str, ...]) -> Outcome | None:
    """Run lines, and return the outcome of the last one, which runs with --json."""
    *first, last = (placed(line, tmp_path) for line in lines)
    for line in first:
        found = run_line(shell.session, line).outcome
        if isinstance(found, Message) and "token" in found.data:
            (tmp_path / "token").write_text(str(found.data["token"]))
    ran = run_line(shell.session, f"{last} --json")
    assert ran.as_json
    assert ran.exit_code == (1 if isinstance(ran.outcome, FencingHealth) else 0), "this cluster has no fencing"
    return ran.outcome


def check_json(outcome: Outcome | None) -> None:
    """Check the JSON: one object with its schema, type, and exactly the fields of that type; one per simulated file."""
    assert outcome is not None
    body = json.loads(to_json(outcome))
    check_schema(body)
    if isinstance(outcome, Simulation):
        assert {"file", "placement", "actions", "edges"} <= set(body)
        return
    assert body.pop("schema") == SCHEMA
    kind = TYPES[body.pop("type")]
    for_people = {"headings", "table", "planned_table", "narrow_table", "told", "has_prose", "is_log"}
    unset = {name for name in OPTIONAL if isinstance(outcome, Listing) and not getattr(outcome, name)}
    if isinstance(outcome, Table) and not outcome.is_bad:
        unset.add("is_bad")
    assert set(body) == set(kind.__struct_fields__) - for_people - unset
    if kind is Table:
        assert all(list(row) == body["columns"] for row in body["rows"])
        assert all(isinstance(value, str) for row in body["rows"] for value in row.values())


def check_width(outcome: Outcome | None) -> None:
    """A terminal has to break no line of a message or a plan, but for one long word or a command to copy."""
    if isinstance(outcome, Message | Planned):
        theme = Theme(width=80)
        theme.is_terminal = True
        long = [line.strip() for line in render(outcome, theme) if len(line.expandtabs()) > theme.width]
        assert not [line for line in long if " " in line and not line.startswith("hashell")]


def exit_code(session: Session, line: str) -> int:
    try:
        return run_line(session, line).exit_code
    except HashellError as error:
        return error.exit_code if str(error).strip() else -1


def test_every_command_is_listed() -> None:
    assert set(COMMANDS) == set(LINES) | set(NEEDS_TERMINAL) | NOT_RUN


@pytest.mark.parametrize("command", COMMANDS.values(), ids=COMMANDS)
def test_every_command(command: Command, furnished: MemoryShell, tmp_path: Path) -> None:
    shell = furnished
    if command.path == "cluster rolling":
        shell.programs.answers["check"] = Ended(code=1, err="it lacks setsid")
    check_help(command, shell)
    assert exit_code(shell.session, f"{command.path} --nosuch") == 2
    if command.path in NEEDS_TERMINAL:
        assert exit_code(shell.session, command.path) == NEEDS_TERMINAL[command.path].exit_code
    if command.path not in LINES:
        return
    lines = LINES[command.path]
    if command.path in REFUSED_HERE:
        with pytest.raises(Refused, match=REFUSED_HERE[command.path]):
            carry_out(shell, tmp_path, lines)
    else:
        outcome = carry_out(shell, tmp_path, lines)
        check_json(outcome)
        check_width(outcome)
    check_silence(command, shell, placed(lines[-1], tmp_path))


def check_help(command: Command, shell: MemoryShell) -> None:
    for line in (f"{command.path} --help", f"help {command.path}" if command.level != EVERYWHERE else "help help"):
        found = run_line(shell.session, line).outcome
        assert isinstance(found, Listing)
        check_json(found)
    text = run_line(shell.session, f"{command.path} --help").outcome
    assert isinstance(text, Listing)
    words = " ".join(text.text.split())  # The lines are wrapped.
    assert words.startswith(f"usage: {command.path if is_statement(command) else command.usage}")
    assert command.summary in words
    for option in command.options:
        assert f"--{option.name}" in text.text
    if not any(one.kind.is_rest or one.is_optional for one in command.positionals) and command.positionals:
        assert exit_code(shell.session, command.path) == 2


def check_silence(command: Command, shell: MemoryShell, line: str) -> None:
    """If no cluster answers, commands that need one fail with exit code 3."""
    silent = Session(Silence(), agents=TestAgents(), programs=shell.programs, shadows=shell.session.shadows)
    silent.level = shell.session.level
    code = exit_code(silent, line)
    if command.path in LOCAL or command.level in LOCAL_LEVELS:
        assert code in (0, 1, 2, 3)
    else:
        assert code == (4 if command.name == "wait_for_startup" else 3), line
