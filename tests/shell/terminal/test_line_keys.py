"""What a shell's user expects of a prompt: `;`, `>`, `!`, `clear`, Up, long lines and hints."""

from __future__ import annotations

import sys
from contextlib import closing

import pytest

from tests.shell.terminal.screen import Terminal


pytestmark = pytest.mark.slow
UP = "\x1b[A"


@pytest.fixture
def terminal(tmp_path):
    (tmp_path / "x.crm").write_text("node n1\nprimitive web ocf:hashell:Dummy\nproperty stonith-enabled=false\n")
    started = Terminal(None, (60, 40), "xterm")
    started.start(tmp_path, "--cib", "x.crm")
    started.await_text("x.crm)#")
    yield started
    started.close()


def test_semicolons_files_programs_and_clear(terminal, tmp_path):
    terminal.send("configure show n1 > out; configure; show web >> out; up; !tr a-z A-Z < out\r")
    terminal.await_text("NODE N1", "PRIMITIVE WEB")
    terminal.send("configure show nosuch > out; resource stop web\r")
    terminal.await_text("Not run: resource stop web")
    assert (tmp_path / "out").read_text().startswith("node n1\nprimitive web")
    terminal.send("configure; primitive p ocf:hashell:Nope; verify; !echo no\r")
    terminal.await_text("Not run: !echo no")
    terminal.send("refresh --yes; resource; clear; !echo cle''ared\r")
    terminal.await_text("cleared", "resource#")
    assert "NODE N1" not in terminal.text()


def test_up_finds_the_last_line_that_begins_so(terminal):
    terminal.send("resource ban web n1; !echo o''ne\r")
    terminal.await_text("one")
    terminal.send("clear; !echo t''wo\r")
    terminal.await_text("two")
    terminal.send("resource b")
    terminal.await_text("Keep a resource away")
    terminal.send(f"{UP}\x05^")
    terminal.await_text("resource ban web n1; !echo o''ne^")


def test_a_long_line_has_no_prompt_in_the_middle_and_free_text_has_a_hint(terminal):
    terminal.send("configure primitive ")
    terminal.await_text("ID: a name for the new resource")
    terminal.send(f"{'a' * 40}z \\\rDummy")
    terminal.await_text("az \\", "   > Dummy")
    assert terminal.text().count("   >") == 1


def test_ctrl_z_suspends_and_fg_draws_the_line_again(tmp_path):
    (tmp_path / "x.crm").write_text("node n1\n")
    with closing(Terminal(None, (80, 40), "xterm")) as bash:
        bash.run(["/bin/bash", "--norc"], tmp_path)
        bash.send(f"{sys.executable} -m hashell --cib x.crm\r")
        bash.await_text("x.crm)#")
        bash.send("configure show n1\x1a")
        bash.await_text("Stopped")
        bash.send("printf '\\033[H\\033[2J%s\\n' ba''ck; fg\r")
        bash.await_text("|back", "x.crm)# configure show n1")
        bash.send("\r")
        bash.await_text("|node n1")
