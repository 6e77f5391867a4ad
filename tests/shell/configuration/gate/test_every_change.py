"""Walks all commands: the dry run, the question, the sentence afterwards, and options in the place of names."""

from __future__ import annotations

from contextlib import chdir, suppress
from pathlib import Path
from typing import Final

import msgspec
import pytest

from hashell.client.shadow import FileShadows
from hashell.errors import HashellError, Refused, Usage
from hashell.grammar.completion.complete import complete
from hashell.grammar.registry import all_commands
from hashell.grammar.words import split
from hashell.outcomes import Planned
from hashell.run import run_line
from tests.shell.configuration.gate.lines import CHANGING, LOSING, MOVING, READING
from tests.shell.configuration.gate.steps import foreseen, prepared, said, shown, state
from tests.shell.lines import LINES
from tests.shell.memory import Shell


COMMANDS: Final = {one.path: one for one in all_commands()}
CHANGES: Final = [path for path, one in COMMANDS.items() if one.changes]
ELSEWHERE: Final = {
    "configure edit": "edit needs a terminal",
    "configure resume": "no draft to resume",
    "cluster backup": "No backup was made|Only root",
    "resource rebuild": "not a promotable clone of PostgreSQL",
    "cluster replace": "has to run on a node",
    "cluster reconfigure": "has to run on a node",
    "cluster sbd": "has to run on a node",
}
"""Commands that the cluster in memory refuses, with words of the message. They have dry runs in other tests."""
NOT_FOR_REAL: Final = {"demo", "web", "cluster crash-test"}
"""They need more than a cluster in memory."""
ASK_PROGRAMS: Final = {"cluster diff", "configure validate-all", "ra validate", "stonith describe"}
"""They run programs that only read."""
NO_CHANGE_HERE: Final = {"configure merge", "acknowledge"}
"""Nobody else has changed anything, and nothing has gone wrong."""


def test_every_command_says_whether_it_changes_something() -> None:
    """A new command is registered with `changes`, or else belongs into `READING`."""
    assert set(COMMANDS) - set(CHANGES) == READING


@pytest.mark.parametrize("path", sorted(READING & set(LINES) - ASK_PROGRAMS))
def test_a_command_that_reads_changes_nothing(path: str, furnished: Shell, tmp_path: Path) -> None:
    line = prepared(furnished, LINES[path], tmp_path)
    before = state(furnished, tmp_path)
    run_line(furnished.session, line)
    assert state(furnished, tmp_path) == before
    with pytest.raises(Usage, match="has no option --dry-run"):
        run_line(furnished.session, f"{line} --dry-run")


@pytest.mark.parametrize("path", CHANGES)
def test_dry_run_is_in_usage_help_and_completion(path: str) -> None:
    shell = Shell()
    usage, _, rest = shown(shell.run(f"help {path}")).partition("\n\n")
    assert "[--dry-run]" in usage
    assert "\n  --dry-run " in rest
    line = f"{path} --dr"
    assert [one.text for one in complete(line, len(line), shell.session)] == ["--dry-run"]


@pytest.mark.parametrize("path", CHANGES)
def test_a_dry_run_changes_nothing_and_tells_what_it_would(path: str, furnished: Shell, tmp_path: Path) -> None:
    line = prepared(furnished, CHANGING.get(path, (path,)), tmp_path)
    before = state(furnished, tmp_path)
    tried = f"{line.replace(' --yes', '')} --dry-run"
    if path in ELSEWHERE:
        with pytest.raises(Refused, match=ELSEWHERE[path]):
            furnished.run(tried)
        assert state(furnished, tmp_path) == before
        return
    outcome = furnished.run(tried)
    assert state(furnished, tmp_path) == before
    if path in NO_CHANGE_HERE:
        return
    if not COMMANDS[path].has_own_dry_run:
        assert isinstance(outcome, Planned)
        assert outcome.diff or outcome.deeds or outcome.changes
    assert shown(outcome).strip()
    if path not in NOT_FOR_REAL:
        furnished.run(line)
        assert state(furnished, tmp_path) != before, "this line changes nothing, so its dry run shows nothing"


@pytest.mark.parametrize("path", sorted(set(CHANGES) - NOT_FOR_REAL - {"configure edit"}))
def test_no_command_stores_an_option_as_a_name(path: str, furnished: Shell, tmp_path: Path) -> None:
    """An option in the place of each word, and after it: plain, with a value, in quotes, and in a path."""
    line = prepared(furnished, CHANGING[path], tmp_path)
    for word in split(line)[len(path.split()) :]:
        head, tail = line[: word.start], line[word.end :]
        typed = line[word.start : word.end]
        if typed.startswith("--"):
            continue  # --dir stays, so that nothing is written outside the folder.
        for wrong in ("--odd", "--odd=1", "'--odd'", "'--odd'=1", '"--odd=1"', "web.--odd", "web.meta.--odd"):
            for tried in (f"{head}{wrong}{tail}", f"{head}{typed} {wrong}{tail}"):
                with suppress(HashellError), chdir(tmp_path):
                    run_line(furnished.session, f"{tried} --force")
                stored = msgspec.json.encode((furnished.session.cib(), furnished.client.views))
                assert not any(mark in stored for mark in _AS_NAMES), tried


_AS_NAMES: Final = tuple(f'{before}"--odd'.encode() for before in ('"name":', '"id":', '"ticket":', "[", ",", "{"))


def terminal(folder: Path, *, answer: bool) -> Shell:
    return Shell(answers=answer, shadows=FileShadows(folder / "shadows"))


@pytest.mark.parametrize("path", LOSING)
def test_a_terminal_is_asked_before_a_service_runs_nowhere(path: str, tmp_path: Path) -> None:
    lines, lost = LOSING[path]
    shell = terminal(tmp_path, answer=False)
    line = prepared(shell, lines, tmp_path)
    before = state(shell, tmp_path)
    assert "These would run nowhere" in shown(foreseen(shell, f"{line} --dry-run"))
    assert shell.questions == []
    with pytest.raises(Refused, match="Nothing was done"):
        shell.run(line)
    (question,) = shell.questions
    asked = "is running. Stop and delete it?" if path.endswith(" delete") else "would run nowhere. "
    assert question.startswith(f"{lost} {asked}")
    assert state(shell, tmp_path) == before

    done = said(shell, f"{line} --yes")
    assert shell.questions == [question]
    assert done.effect.startswith("The cluster's plan was: " if path == "cluster stop" else "The cluster will now: ")
    assert f"Then {lost} run" in done.effect


@pytest.mark.parametrize("path", sorted(set(LOSING) - {"node fence", "stonith fence"}))
@pytest.mark.parametrize("has_terminal", [False, True])
def test_a_script_is_never_asked(path: str, has_terminal: bool, tmp_path: Path) -> None:
    lines, lost = LOSING[path]
    shell = Shell(answers=False if has_terminal else None, shadows=FileShadows(tmp_path / "shadows"))
    shell.session.options.is_script = has_terminal
    done = said(shell, prepared(shell, lines, tmp_path))
    assert shell.questions == []
    assert done.data["nowhere"] == lost.replace("apps", "cache, queue").replace(" and", ",").split(", ")


@pytest.mark.parametrize("path", MOVING)
def test_a_command_says_what_the_cluster_does(path: str, tmp_path: Path) -> None:
    lines, does = MOVING[path]
    shell = terminal(tmp_path, answer=False)
    done = said(shell, prepared(shell, lines, tmp_path))
    assert shell.questions == []
    openings = ("The cluster's plan was",) if path == "cluster stop" else ("The cluster will now", "The cluster did")
    assert done.effect.startswith(tuple(f"{opening}: {does}" for opening in openings))
    assert done.data["actions"]


def test_every_command_that_interrupts_a_service_is_among_these() -> None:
    own_words = {"failback", "cluster crash-test", "cluster restart", "node power", "node clearstate"}
    own_words |= {"cluster rolling", "stonith confirm"}
    no_service = {"node delete", "cluster remove", "cib reset", "cib delete", "tools remove", "cluster restore"}
    no_service |= {"resource rebuild", "resource release", "cluster replace", "stonith delete", "stonith disable"}
    interrupting = {path for path, one in COMMANDS.items() if one.is_exact}
    assert interrupting - set(LOSING) - set(MOVING) == own_words | no_service
