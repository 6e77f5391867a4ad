"""The stories still fit the product, as far as that shows without machines."""

from __future__ import annotations

import ast
import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from hashell.views.as_json import to_json
from tests.labs.loopback import run_program
from tests.machines import stories
from tests.machines.stories import drbd, steps
from tests.machines.stories.table import SETTINGS, chosen, names
from tests.shell.memory import Shell


def commands() -> Iterator[tuple[str, ...]]:
    """The calls of hashell in the stories, up to their first argument."""
    for file in sorted(Path(stories.__file__).parent.glob("*.py")):
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                for words in re.findall(r"(?:^|; |\n +)hashell (?:--\w+ )*([a-z_]+(?: [a-z_]+\b)?)", node.value):
                    yield tuple(shlex.split(words))


@pytest.mark.gate
def test_the_help_lists_every_story():
    listed = run_program("tests.machines", "--help").ok().out
    assert {name for name in names() if "/" in name} == set(re.findall(r"^  (\S+/\S+) +\S", listed, re.MULTILINE))


@pytest.mark.gate
def test_a_story_is_chosen_by_its_name_or_by_its_setting():
    assert chosen(drbd.SETTING, ["drbd/split", "sbd"]) == [drbd.split]
    assert chosen(drbd.SETTING, ["drbd"]) == chosen(drbd.SETTING, []) == list(drbd.SETTING.stories)
    assert [each.name for each in SETTINGS if chosen(each, ["guide"])] == ["guide"]
    assert "no story 'nothing'" in run_program("tests.machines", "nothing").err


def test_the_manual_has_the_blocks_that_set_drbd_up():
    assert "drbdadm create-md" in "".join(drbd.BLOCKS)
    assert "script run drbd" in drbd.BLOCKS[-1]


@pytest.mark.gate
@pytest.mark.parametrize("words", sorted(set(commands())), ids=" ".join)
def test_the_commands_exist(words: tuple[str, ...]):
    run_program("hashell", "help", *words).ok()


@pytest.mark.gate
def test_the_configuration_of_the_service_is_accepted(tmp_path: Path):
    cib = str(tmp_path / "cib.xml")
    run_program("hashell", "--cib", cib, "--force", "configure", "load", "replace", "-", text=steps.SERVICE).ok()
    assert "group store data vip app" in run_program("hashell", "--cib", cib, "configure", "show").out


def test_the_node_of_the_service_is_read_from_a_status():
    shell = Shell("primitive app systemd:app\nlocation home app 10: node2\nproperty stonith-enabled=false\n")
    assert steps.started_on(json.loads(to_json(shell.run("status")))) == ["node2"]
    shell.run("resource stop app")
    assert steps.started_on(json.loads(to_json(shell.run("status")))) == []
