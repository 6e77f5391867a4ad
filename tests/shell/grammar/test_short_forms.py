"""Commands without their level, and the lines whose meaning that must not change."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

import pytest

from hashell.api.cli.scripts import run_script
from hashell.api.host.needs import Needs, add_call, parsed
from hashell.compat.crmsh.lines import run as run_as_crm
from hashell.grammar.bind import Call, call_of, names_at, resolve
from hashell.grammar.classify import WordRole, classify
from hashell.grammar.completion.complete import complete
from hashell.grammar.lines import first_step
from hashell.grammar.mistake import BadLine
from hashell.grammar.registry import EVERYWHERE, LEVELS, all_commands, summaries
from hashell.grammar.words import split
from hashell.terminal.prompt.history import is_secret
from hashell.web.actions import ShellOnly, preview
from tests.shell.memory import WEB, Shell


CHANGING = {
    *("attribute", "online", "ready", "standby", "status-attr", "backup", "quorum"),
    *("ban", "cleanup", "clear", "demote", "failcount", "manage", "meta", "move", "param", "promote", "secret"),
    *("create", "trace", "unmanage", "untrace"),
}
"""The short forms that change something. Before you add one: does it fence, delete an object, or stop a daemon?"""
PLACES = [level for level in LEVELS if level != EVERYWHERE]


def path_of(line: str, level: str = "") -> str | None:
    try:
        command = resolve(line, split(line), level).command
    except BadLine:
        return None
    return command and command.path


def offered(line: str, level: str = "") -> list[str]:
    shell = Shell()
    shell.enter(level)
    return [one.text for one in complete(line, len(line), shell.session)]


@pytest.mark.parametrize(
    ("short", "long"),
    [
        *((line, f"node {line}") for line in ("standby node1", "online node1")),
        *((line, f"resource {line}") for line in ("why web", "cleanup web", "constraints web", "why --help")),
        ("nodes", "node show"),
        ("resources web", "resource status web"),
        ("help nodes", "help node show"),
    ],
)
def test_a_short_form_does_what_the_long_one_does(run, short: str, long: str):
    assert Shell().run(short) == Shell().run(long)
    assert run(*short.split())[0] == run(*long.split())[0]


def test_the_rule_holds_for_every_command():
    counts = Counter(one.name for one in all_commands() if not LEVELS[one.level].alone)
    for one in all_commands():
        if one.level in ("", EVERYWHERE) or one.name in LEVELS:
            continue
        is_unique = counts[one.name] == 1 and not LEVELS[one.level].alone
        is_short = is_unique and (not one.changes or one.name in CHANGING)
        assert (path_of(one.name) == one.path) == is_short, one.path
        for level in set(PLACES) - {one.level}:
            if not is_short or (one.changes and level == "configure"):
                assert all(path_of(word, level) != one.path for word in (one.name, *one.aliases)), (level, one.path)


@pytest.mark.parametrize("level", PLACES)
def test_no_name_or_abbreviation_of_a_level_turns_into_a_short_form(level: str):
    names = names_at(level)
    own = {None, *(target.command.path for target in names.values() if target.command)}
    for word in {name[:length] for name in names for length in range(1, len(name) + 1)}:
        assert path_of(word, level) in own or word in summaries(""), word


def test_the_commands_of_the_top_work_in_every_level_unless_crmsh_means_something_else():
    refused = [(level, name) for level in PLACES for name in summaries("") if path_of(name, level) is None]
    assert refused == [("configure", "schema")]


def test_a_short_form_works_in_other_levels_but_is_never_abbreviated():
    assert path_of("standby node1", "resource") == "node standby"
    assert path_of("why web", "configure") == "resource why"
    assert path_of("hashell standby node1", "configure") == "node standby"
    assert path_of("resource standby node1") is None
    assert path_of("onlin node1") is None
    with pytest.raises(BadLine, match="did you mean 'standby'"):
        Shell().run("stanby node1")


def test_tab_and_highlighting_know_short_forms():
    assert offered("stan") == offered("stan", "resource") == ["standby"]
    assert offered("wh") == ["why"]
    assert {"standby", "why", "nodes"}.isdisjoint(offered(""))
    assert offered("standby ") == offered("node standby ")
    assert offered("why w") == ["web"]
    assert "fence" not in offered("fen")
    assert "standby" not in offered("stan", "configure")
    assert [one.role for one in classify("why web", "")] == [WordRole.COMMAND, WordRole.ID]


@pytest.mark.parametrize(
    ("typed", "name"), [("con", "configure"), ("res", "resource"), ("no", "node"), ("st", "status")]
)
def test_tab_still_inserts_the_name_of_a_level(typed: str, name: str):
    assert offered(typed) == [name]


def test_a_short_form_can_follow_a_value_but_does_not_end_a_statement():
    assert first_step("param web set port 81; why web", "").rest == "why web"
    assert first_step("primitive p Dummy params a=1; log", "configure").rest == ""


def test_a_secret_after_a_short_form_is_not_stored():
    shell, line = Shell(), "param web set community hunter2 --force"
    shell.run(line)
    assert is_secret(line)
    assert "community ******" in shell.client.entries[-1].author.command


def test_the_web_and_other_hosts_judge_the_real_command():
    with pytest.raises(ShellOnly, match="resource secret is possible only"):
        preview(Shell().client, ["secret web check port"])
    needs = Needs()
    add_call(needs, parsed(["standby"]), is_named=True)
    assert (needs.changes, needs.only_first) == (True, "node standby")


def test_a_script_for_crm_has_no_short_forms(capsys):
    shell = Shell()
    shell.session.options.is_script = True
    before = shell.client.cib
    assert not run_as_crm(shell.session, "standby node1")
    assert shell.client.cib == before
    assert "node standby" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("line", "path"),
    [
        ("node show", "node show"),
        ("node list --json", "node show"),
        ("node standby", "node standby"),
        ("node standby --wait=1min", "node standby"),
        ("node standby for 5min", "node standby"),
        ("node attribute node1 set a b=c", "node attribute"),
        ("node server node1", "node server"),
        ("node server", "configure node"),  # This cluster has such a node.
        ("node stand", "configure node"),
        ("node standby attributes a=1", "configure node"),
        ("node standby --force a=1", "configure node"),
        ("node standby:remote", "configure node"),
        ("configure node standby", "configure node"),
        ("simulate nograph scores", "configure preview"),
        ("simulate --node-fail node1", "simulate"),
        ("hashell schema", "schema"),
    ],
)
def test_what_a_line_means_inside_configure(line: str, path: str):
    shell = Shell(f"{WEB}node server\n")
    shell.enter("configure")
    call = call_of(line, shell.session)
    assert isinstance(call, Call)
    assert call.command.path == path


def test_inside_configure_tab_and_errors_are_those_of_the_commands_of_node():
    assert {"node1", "standby"} < set(offered("node ", "configure"))
    assert "standby" not in offered("configure node ")
    assert offered("node online ", "configure") == offered("node online ")
    shell = Shell()
    shell.enter("configure")
    with pytest.raises(BadLine, match="no node 'node9'"):
        shell.run("node online node9")


@pytest.mark.parametrize("line", ["node standby", "node standby --wait 5s", "load update {file}"])
def test_files_and_scripts_still_define_a_node_that_is_named_like_a_command(tmp_path: Path, line: str):
    file, script = tmp_path / "nodes.crm", tmp_path / "script"
    file.write_text("node standby\n")
    script.write_text(f"configure\n{line.format(file=file)}\ncommit\n")
    shell = Shell()
    run_script(shell.session, str(script))
    assert [node.id for node in shell.client.cib.nodes if not node.attributes] == ["node1", "node2", "node3", "standby"]
