"""The programs on a CIB file: the prompt of `crm` on a terminal, and a lifetime for `crm_resource`."""

from __future__ import annotations

import bz2
import sys
from contextlib import closing
from pathlib import Path

import pytest

from hashell.compat.pacemaker.cib_file import CibFile
from hashell.compat.pacemaker.run import answered
from tests.shell.memory import Shell
from tests.shell.terminal.screen import Terminal


@pytest.fixture
def cib(tmp_path: Path) -> Path:
    Shell().run(f"configure save xml {tmp_path / 'cib.bz2'}")
    return tmp_path / "cib.bz2"


@pytest.mark.gate
def test_the_prompt_translates_and_takes_y_for_a_commit(cib: Path):
    with closing(Terminal(None, (100, 40), "dumb")) as terminal:
        terminal.run([sys.executable, "-m", "hashell.compat", "crm", "conf"], cib.parent, CIB_file=str(cib))
        terminal.await_text("configure#")
        terminal.send("delete -f gone web\n")  # hashell refuses what does not exist.
        terminal.await_text("configure*#")
        assert "error" not in terminal.text()
        terminal.send("bye\n")
        terminal.await_text("Not committed")
        terminal.send("y\n")
        assert terminal.end() == 0
    stored = bz2.decompress(cib.read_bytes())
    assert (b'id="web"' in stored, b'id="cache"' in stored) == (False, True)


def test_a_lifetime_may_name_years_and_months(cib: Path):
    words = ("--ban", "-r", "web", "-N", "node1", "--lifetime=P0Y0M0DT0H2M")
    assert answered(CibFile(str(cib)), "crm_resource", words).code == 0
    assert b"date_expression" in bz2.decompress(cib.read_bytes())
