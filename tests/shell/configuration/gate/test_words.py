"""What commands say about a change, a draft or a wrong line, and which words they never store."""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from hashell.errors import Refused, Usage
from hashell.grammar.registry import all_commands
from hashell.language.lower import read_cib
from hashell.main import main
from hashell.terminal.prompt.mistakes import remarks
from tests.shell.commands.steps import text
from tests.shell.configuration.gate.lines import PROMOTABLE
from tests.shell.configuration.gate.steps import foreseen, prepared, said, shown
from tests.shell.memory import WEB, Shell


def drafting(*lines: str) -> Shell:
    shell = Shell(answers=True)
    prepared(shell, ("configure", *lines, ""), Path())
    return shell


@pytest.mark.parametrize(
    ("lines", "told"),
    [
        (("resource stop web",), "web is stopped."),
        (("resource stop web apps",), "web and apps are stopped."),
        (("resource stop web", "resource stop web"), "web is stopped."),
        (("resource stop web", "resource start web"), "web is running on node1."),
        (("resource stop apps", "resource start cache"), "cache is running on node2. It is part of apps"),
        ((*PROMOTABLE, "resource demote db-clone"), "db-clone is demoted."),
        ((*PROMOTABLE, "resource demote db-clone", "resource promote db-clone"), "db-clone is promoted on node2."),
        (("resource move web node3 --keep",), "web runs on node3 and stays there until: resource clear web"),
    ],
)
def test_after_a_wait_the_message_tells_the_state(lines: tuple[str, ...], told: str) -> None:
    shell = Shell()
    done = said(shell, f"{prepared(shell, lines, Path())} --wait")
    assert done.text.startswith(told)
    assert "will now" not in done.effect


@pytest.mark.parametrize("line", ["node status-attr node1 set standby on", "configure location l web 200: node2"])
def test_after_a_wait_the_effect_is_in_the_past(line: str) -> None:
    assert said(Shell(), f"{line} --wait").effect == "The cluster did: move web from node1 to node2."


def test_options_wait_holds_for_the_next_command(furnished: Shell) -> None:
    furnished.run("options wait on")
    assert os.environ["HASHELL_WAIT"] == "on"
    assert said(furnished, "resource stop web").text == "web is stopped."


@pytest.mark.parametrize(
    ("line", "told"),
    [
        ("property stonith-enabled=true", "stonith-enabled: false → true (in the draft)"),
        ("property no-quorum-policy=freeze", "no-quorum-policy: stop → freeze (in the draft)"),
        ("property stonith-enabled=false", "Nothing to change."),
        ("property no-quorum-policy=stop", "no-quorum-policy: stop, as before (in the draft)"),
        (
            "rsc_defaults resource-stickiness=1 own=2 --force",
            "resource-stickiness: 10 → 1 (in the draft)\nown: ",
        ),
        ("property password=hidden --force", "password: not set → ******"),
    ],
)
def test_a_property_shows_its_old_and_new_value(line: str, told: str) -> None:
    assert said(drafting(), line).text.startswith(told)


def test_undo_and_redo_say_what() -> None:
    shell = drafting("set web.port 81", "primitive x Dummy params password=hidden")
    assert said(shell, "undo").text.startswith("Undone: primitive x Dummy params password=***")
    assert said(shell, "undo").text == "Undone: set web.port 81\nThe draft changes nothing."
    assert said(shell, "redo").text.startswith("Done again: set web.port 81\nThe draft differs")


def test_discard_ends_the_draft() -> None:
    shell = drafting("set web.port 81")
    assert "port=81" in text(shell, "diff")
    shell.run("discard")
    assert not shell.session.is_dirty


def test_tree_leaves_trace_its_abbreviation() -> None:
    assert text(Shell(), "resource tr --help") == text(Shell(), "resource trace --help")


def test_a_statement_replaces_what_is_not_committed_yet() -> None:
    shell = drafting("primitive db ocf:test:Dummy", "group g db")
    line = "primitive db ocf:test:Dummy op monitor interval=10s timeout=20s"
    assert remarks(f"{line} ", len(line) + 1, shell.session) == ()
    assert said(shell, line).text == "primitive db is replaced in the draft."
    assert (
        text(shell, "show db g")
        == "primitive db ocf:test:Dummy \\\n\top monitor interval=10s timeout=20s\ngroup g db\n"
    )


@pytest.mark.parametrize(
    ("line", "is_script"),
    [("primitive web ocf:test:Dummy", False), ("primitive db ocf:test:Dummy meta priority=1", True)],
)
def test_what_is_committed_or_defined_twice_in_a_script_needs_update(line: str, is_script: bool) -> None:
    shell = drafting("primitive db ocf:test:Dummy")
    shell.session.options.is_script = is_script
    with pytest.raises(Refused, match="write update before the statement"):
        shell.run(line)


@pytest.mark.parametrize("option", ["--wait", "--force", "--dry-run", "--wait 5s --yes"])
def test_an_option_after_a_statement_is_no_mistake(option: str) -> None:
    line = f"primitive db ocf:test:Dummy meta priority=1 {option} "
    assert remarks(line, len(line), drafting().session) == ()


def test_a_preview_begins_with_the_errors_of_the_draft() -> None:
    shell = drafting("location l nosuch 5: node1", "primitive x ocf:test:Web")
    before, _, after = shown(foreseen(shell, "preview")).partition("The draft cannot be committed")
    assert re.findall(r"^error: \[([\w-]+)", before, re.MULTILINE) == ["unknown-resource", "missing-parameter"]
    assert "The cluster would" in after


def test_a_plan_has_a_heading_for_its_steps() -> None:
    lines = shown(foreseen(Shell(), "node standby node1 --dry-run")).splitlines()
    assert lines[lines.index("The cluster would") + 1].split() == ["step", "action", "resource", "where", "why"]


def test_what_has_no_node_left_is_said_to_run_nowhere() -> None:
    told = shown(foreseen(Shell(), "node standby node1 node2 node3 --dry-run"))
    assert "These would run nowhere\n  web, cache " in told
    assert "It cannot" not in told


@pytest.mark.parametrize("line", ["verify", "commit", "resource stop nosuch other"])
def test_each_error_has_its_label(line: str) -> None:
    shell = drafting("location l nosuch 5: node1", "location m other 5: node1")
    with pytest.raises((Refused, Usage)) as refusal:
        shell.run(line)
    assert [one[:7] for one in f"error: {refusal.value}".splitlines() if one[0] != " "] == ["error: "] * 2


def test_a_command_without_its_arguments_says_in_english_what_it_needs() -> None:
    told = {}
    for command in all_commands():
        if command.positionals and not command.positionals[0].is_optional:
            with pytest.raises(Usage) as wrong:
                Shell().run(command.path)
            told[command.path] = str(wrong.value).partition("\n")[0].removeprefix(f"{command.path} needs ")
    assert told["resource stop"] == "the name of a resource"
    assert {path: one for path, one in told.items() if not re.match(r"(an?|the|what) |.* or ", one)} == {}


@pytest.mark.parametrize(
    "line",
    [
        "resource meta web set priority",
        "resource failcount web set",
        "resource secret web stash",
        "node attribute node1 delete",
        "configure modgroup apps add before cache",
        "cluster quorum votes node1",
        "cluster ticket grant",
        "cluster join",
        "ra validate Web port",
        "script run service id",
        "web revoke",
    ],
)
def test_a_line_that_lacks_something_says_what_and_then_the_usage(line: str) -> None:
    with pytest.raises(Usage, match=r"^[a-z ]+ needs .*\.\n  usage: "):
        Shell().run(line)


@pytest.mark.parametrize("line", ["configure verify", "verify", "status", "configure preview", "configure save a.crm"])
def test_a_cib_file_that_does_not_exist_is_an_error(
    line: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    missing = tmp_path / "missing.xml"
    assert main(["--cib", str(missing), *line.replace("a.crm", str(tmp_path / "a.crm")).split()]) == 2
    assert capsys.readouterr() == ("", f"error: {missing}: No such file or directory\n")
    assert list(tmp_path.iterdir()) == []


def test_a_cib_file_that_does_not_exist_is_created_by_a_change(tmp_path: Path) -> None:
    (tmp_path / "script").write_text("configure\nshow\ndiff\nnode n1\nshow\ncommit\n")
    assert main(["--cib", str(tmp_path / "one.xml"), "configure", "show"]) == 0
    assert main(["--cib", str(tmp_path / "one.xml"), "configure", "node", "n1"]) == 0
    assert main(["--cib", str(tmp_path / "two.xml"), "-f", str(tmp_path / "script")]) == 0
    assert (tmp_path / "one.xml").read_text() == (tmp_path / "two.xml").read_text()


@pytest.mark.parametrize(
    "line",
    [
        "configure primitive t Dummy meta --odd=1",
        "configure primitive t Dummy params '--odd'=1",
        "configure set web.meta.--odd 1",
        'configure xml \'<node id="4" uname="--odd"/>\'',
        "cluster init node1=127.0.0.1 --name --dry-run --own node1 --dir {tmp}",
        "cluster qdisk create {tmp}/disk --cluster=--odd",
    ],
)
def test_an_option_is_not_a_name(line: str, tmp_path: Path) -> None:
    shell = Shell()
    with pytest.raises((Refused, Usage), match=r"no option|is an option|needs a value"):
        shell.run(f"{line.replace('{tmp}', str(tmp_path))} --force")
    assert (shell.client.serial, list(tmp_path.iterdir())) == (1, [])


def test_a_value_can_begin_with_two_hyphens() -> None:
    shell = Shell()
    shell.run("configure primitive t Dummy params options=--quiet more='--a --b' --force")
    assert "--quiet" in text(shell, "configure show t")


def test_a_stored_configuration_with_such_a_name_opens_and_can_be_mended(tmp_path: Path) -> None:
    stored = WEB + "primitive t ocf:test:Dummy meta --dry-run=yes\n"
    shell = Shell(stored)
    shell.run("resource stop t")
    shell.run("configure unset t.meta.--dry-run")
    assert "dry-run" not in text(shell)
    (tmp_path / "old.crm").write_text(stored)
    with pytest.raises(Refused, match="--force"):
        shell.run(f"configure load replace {tmp_path}/old.crm")
    shell.run(f"configure load replace {tmp_path}/old.crm --force")
    assert shell.client.cib.find("t") == read_cib(stored)[0].find("t")
