"""No command or program reads without a limit; see `endless.py`."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.limits.endless import COMMANDS, HUGE, OF_PROGRAMS, as_program, check, in_shell


pytestmark = pytest.mark.gate


def test_the_tables_give_the_usual_lines():
    assert ("configure", "load", "update", "-") in COMMANDS["configure load"]
    assert ("--replace", "--xml-file", HUGE) in OF_PROGRAMS["cibadmin"]
    assert ("cluster", "cib-push", HUGE) in OF_PROGRAMS["pcs"]


@pytest.mark.parametrize("name", COMMANDS)
def test_a_command_of_the_shell(name: str, tmp_path: Path):
    check(in_shell, COMMANDS[name], tmp_path)


@pytest.mark.parametrize("name", OF_PROGRAMS)
def test_a_program(name: str, tmp_path: Path):
    check(as_program, [(name, *line) for line in OF_PROGRAMS[name]], tmp_path)
