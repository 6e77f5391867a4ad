"""The daily commands and the usual ways come first, in help and at Tab."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

import pytest

from hashell.generate.bash import bash_completion
from hashell.grammar.bind import call_at, resolve
from hashell.grammar.completion.complete import complete
from hashell.grammar.daily import FIRST_SCREEN, SYNONYMS, WAYS, daily_words
from hashell.grammar.helptext import command_help, usage_help
from hashell.grammar.registry import EVERYWHERE, LEVELS, all_commands, summaries
from hashell.grammar.words import split
from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.grammar.scene import session_of
from tests.shell.memory import Shell


ROWS = 22
"""Of 24, the prompt and the toolbar take two."""
REAL_LEVELS = sorted(LEVELS.keys() - {EVERYWHERE})


def first_lines() -> Iterator[str]:
    """The lines that the first screen shows, with each of the words that `|` parts."""
    for _task, name, text in FIRST_SCREEN:
        for line in (name or text).partition(" (")[0].split("; "):
            yield from map(" ".join, product(*(word.split("|") for word in line.split())))


def path_of(line: str) -> str:
    target = resolve(line, split(line), "")
    return target.command.path if target.command else f"{target.level} {LEVELS[target.level].alone}"


DAILY = [*map(path_of, first_lines())]


def offered(line: str, level: str = "") -> list[str]:
    return [one.text for one in complete(line, len(line), session_of(level=level))]


def test_every_summary_fits_a_menu():
    texts = [*(one.summary for one in all_commands()), *(f"level: {one.help}" for one in LEVELS.values())]
    assert [text for text in texts if len(text) > 55 or "`" in text] == []


@pytest.mark.parametrize("has_colour", [False, True])
@pytest.mark.parametrize("level", REAL_LEVELS)
def test_the_help_of_a_level_fits_one_screen(level, has_colour):
    page = Shell().run(f"help {level}")
    assert len(render(page, Theme(width=80, has_colour=has_colour))) <= ROWS
    assert max(map(len, page.text.splitlines())) <= 80
    assert not level or set(summaries(level)) <= set(page.text.replace(",", " ").split())


def test_the_first_screen_has_the_daily_commands_by_task():
    first, *lines = Shell().run("help").text.splitlines()
    assert "man 7 hashell" in first
    assert [line[:8].strip() for line in lines if line[0] != " "] == ["Look", "Act", "Add", "Change", "More"]
    assert {f"resource {verb}" for verb in ("create", "update", "delete", "logs")} <= set(DAILY)
    assert {"stonith create", "stonith update", "stonith delete", "constraint delete"} <= set(DAILY)
    assert DAILY[0] == "status"
    assert [line for line in lines[:-1] if line[8:] not in usage_help().text] == []


def test_the_examples_of_the_first_screen_work():
    shell = Shell("primitive db ocf:test:Dummy\nnode node1\nproperty stonith-enabled=false")
    examples = [line for line in first_lines() if line.startswith(("resource create", "constraint ", "stonith create"))]
    for line in (line for line in examples if "NAME" not in line):
        shell.run(f"{line.removesuffix(' …')} --force")
    assert len(shell.client.cib.constraints) == 3
    assert shell.client.cib.find("web").members == ("vip", "nginx")


@pytest.mark.parametrize("level", ["node", "resource", "constraint", "stonith"])
def test_the_four_subjects_read_alike(level):
    tasks = [line.split()[0] for line in Shell().run(f"help {level}").text.splitlines()[2:] if line[:1].isalpha()]
    assert [task for task in tasks if task != "Act"][:3] == ["Look", "Add", "Change"]
    assert tasks.count("Aliases") == 1


def test_help_all_has_every_command():
    text = " ".join(Shell().run("help all").text.split())
    assert [one.path for one in all_commands() if f"{one.name} {one.summary}" not in text] == []
    assert len(Shell().run("help node all").text.splitlines()) == 1 + len(summaries("node"))


@pytest.mark.parametrize("level", REAL_LEVELS)
def test_tab_offers_the_daily_commands_first_and_all_others_after_them(level):
    daily = list(daily_words(level))
    assert daily
    for found in (offered("", level), offered(f"{level} ")):
        assert found[: len(daily)] == daily
        assert {f"{level} {name}".lstrip() for name in summaries(level) if name not in found} <= SYNONYMS


@pytest.mark.parametrize("path", sorted(SYNONYMS))
def test_tab_offers_a_synonym_only_when_nothing_else_fits(path):
    level, blank, name = path.rpartition(" ")
    assert name not in offered(level + blank)
    assert name not in offered("", level)
    assert name in offered(path[:-1])
    table = next(line for line in bash_completion().splitlines() if (f'["{level}"]=' if level else "_top=") in line)
    assert name not in table.strip("'").split("\\n")


@pytest.mark.parametrize(
    "path", ["resource param", "resource unmanage", "node delete", "node clearstate", "configure ms", "cluster join"]
)
def test_the_words_of_crmsh_are_no_synonyms(path):
    level, name = path.split()
    assert name in offered(f"{level} ")


def test_help_and_tab_agree_on_what_is_daily():
    assert {path.split()[0] for path in DAILY} | {"help"} == set(daily_words(""))
    assert [path for path in DAILY if path.rpartition(" ")[2] not in daily_words(path.rpartition(" ")[0])] == []


def test_the_smallest_menu_has_what_is_needed_most():
    assert {"status", "mon", "failback"} <= set(offered("")[:5])
    assert {"start", "stop", "why"} <= set(offered("resource ")[:5])


@pytest.mark.parametrize("job", WAYS)
def test_the_usual_way_leads_and_the_others_name_it(job):
    usual, *others = WAYS[job]
    leader = call_at(f"{usual} --help", "", None).command
    assert leader.name in daily_words(leader.level)
    assert next((path for path in DAILY if path in WAYS[job]), usual) == usual
    for other in others:
        found = call_at(f"{other} --help", "", None).command
        assert f"is `{usual}`." in command_help(found, 1000).text
        assert f"`{other}`" in command_help(leader, 1000).text
        names = offered(f"{found.level} ")
        assert found.level != leader.level or names.index(leader.name) < names.index(found.name)


@pytest.mark.parametrize(
    ("line", "level", "path"),
    [
        ("dem", "", "demo"),
        ("desc web", "", "describe"),
        ("describe web", "node", "describe"),
        ("describe service", "script", "script show"),
        ("de service", "script", "script show"),
        ("und", "configure", "configure undo"),
    ],
)
def test_a_short_name_means_the_command_of_its_own_level_first(line, level, path):
    assert call_at(line, level, None).command.path == path


@pytest.mark.parametrize(
    ("line", "level", "path"),
    [
        ("con show", "", "configure show"),
        ("con show", "node", "configure show"),
        ("st", "", "status"),
        ("constraints web", "", "resource constraints"),
        ("resource constraint web", "", "resource constraints"),
        ("constraint web", "resource", "resource constraints"),
        ("constraint order vip then db", "resource", "constraint order"),
        ("constraint show", "resource", "constraint list"),
        ("cleanup", "", "resource cleanup"),
        ("sto", "", "stonith status"),
        ("cons --json", "", "constraint list"),
    ],
)
def test_newer_levels_take_no_line_from_older_commands(line, level, path):
    assert call_at(line, level, session_of(level=level)).command.path == path
