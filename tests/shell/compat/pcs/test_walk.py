"""Every command of pcs with every option: it is refused, or harmless, or makes a difference."""

from __future__ import annotations

import json
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.compat.pcs.job import Job
from hashell.compat.pcs.options import HARMLESS, harmless
from hashell.compat.pcs.table import Row, find, rows
from hashell.errors import Refused
from tests.shell.compat.pcs.walk import EXAMPLES, OPTIONS, Agents, Example, listed, name_of, unread
from tests.shell.memory import Shell


ROWS = pytest.mark.parametrize("row", [row for row in rows() if row.function], ids=lambda row: row.path)
OF_PCS = """
import json
from pcs.cli.common.parse_args import PCS_LONG_OPTIONS
print(json.dumps(PCS_LONG_OPTIONS))
"""
BY_ROW: dict[Row, list[Example]] = {}
for _example in EXAMPLES:
    BY_ROW.setdefault(_example.row, []).append(_example)


@pytest.fixture(autouse=True)
def editor() -> Iterator[None]:
    os.environ["EDITOR"] = "sed -i s/port=80/port=81/"
    yield
    del os.environ["EDITOR"]


@pytest.mark.gate
def test_what_is_not_declared_is_refused_before_the_cluster_is_asked():
    shell = Shell()
    for row, examples in BY_ROW.items():
        for option in OPTIONS:
            is_keyword = row.path == "resource create" and option in ("--clone", "--master")
            if not is_keyword and name_of(option) not in row.carried_out | harmless(row):
                with pytest.raises(Refused, match=f"'{name_of(option)}' is not supported in this command"):
                    shell.run(f"pcs {examples[0].line(option)}")
    assert not shell.client.asked


@pytest.mark.gate
@ROWS
def test_what_is_declared_makes_a_difference(row: Row, tmp_path: Path):
    assert row in BY_ROW, "tests/cases/pcs/walk/lines.txt needs a line for this command"
    assert not list(unread(row, BY_ROW[row], tmp_path))


def test_each_harmless_option_has_one_reason():
    assert {name for row in rows() for name in harmless(row)} == HARMLESS.keys()


@pytest.mark.gate
@ROWS
def test_harmless_options_change_nothing_and_no_word_is_dropped(row: Row, tmp_path: Path):
    example = BY_ROW[row][0]
    plain = example.run(tmp_path)
    assert example.run(tmp_path, " ".join(one for one in OPTIONS if name_of(one) in harmless(row))) == plain
    for word in ("surplus", "surplus=1"):
        assert example.run(tmp_path, word) != plain, word


def test_the_walk_finds_an_option_that_is_declared_but_not_read(tmp_path: Path):
    """`resource enable` does not read --force."""
    example = Example("resource enable idle [--force]")
    careless = replace(example.row, options="--force")
    assert not example.run(tmp_path, "--force").error
    assert list(unread(careless, [example], tmp_path)) == [f"--force makes no difference in: {example.text}"]
    assert list(unread(careless, [Example("resource enable idle")], tmp_path)) == ["no line tries --force"]


def test_a_command_cannot_read_an_option_that_it_has_not_declared():
    with pytest.raises(AssertionError, match="does not declare --off"):
        Job(agents=Agents(), declared=frozenset({"--force"})).has("--off")


def test_no_command_of_pcs_is_taken_for_a_shorter_one():
    """`stonith history cleanup` is not the history of a node with the name cleanup."""
    found = {line: find(tuple(line.split())) for line in listed("commands.txt")}
    assert not [line for line, one in found.items() if one is not None and one[0].function and one[1]]


@pytest.mark.needs("pcs")
def test_the_walk_has_all_options_of_the_installed_pcs():
    ran = subprocess.run(["/usr/bin/python3", "-I", "-c", OF_PCS], capture_output=True, text=True, check=True)
    theirs = {f"--{name.rstrip('=')}" for name in json.loads(ran.stdout)}
    assert theirs - {name_of(one) for one in OPTIONS} == {"--fullhelp", "--help", "--version"}
