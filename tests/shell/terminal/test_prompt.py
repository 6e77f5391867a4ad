"""The whole prompt on a pseudo terminal."""

from __future__ import annotations

import os
import sys
from pathlib import Path

import pexpect
import pytest

from hashell.terminal.prompt.prompt import READING_S
from tests.labs.waiting import let_pass


ROOT = Path(__file__).resolve().parents[3]

pytestmark = pytest.mark.slow


@pytest.fixture
def terminal(tmp_path):
    """Starts a prompt for a file; the terminal is closed at the end."""
    started = []

    def start(kind: str, width: int = 80) -> pexpect.spawn:
        environment = {
            **os.environ,
            "TERM": kind,
            "PYTHONPATH": str(ROOT),
            "XDG_STATE_HOME": str(tmp_path),
            "PROMPT_TOOLKIT_NO_CPR": "1",
        }
        words = ["-m", "hashell", "--cib", str(tmp_path / "web.crm")]
        child = pexpect.spawn(
            sys.executable, words, dimensions=(24, width), env=environment, encoding="utf-8", timeout=15
        )
        started.append(child)
        child.expect(r"web\.crm\)?# ")
        return child

    yield start
    for child in started:
        child.close(force=True)


@pytest.mark.parametrize(("kind", "width"), [("dumb", 40), ("dumb", 80), ("xterm-256color", 100)])
def test_leaving_with_a_draft_asks_first(terminal, tmp_path, kind, width):
    child = terminal(kind, width)
    child.send("configure\r")
    child.expect("configure")
    child.send("node n1\r")
    child.expect(r"in the\s+draft")
    child.expect(r"\*")
    child.send("up\r")
    child.expect(r"\(s\)tay")
    child.send("s\r")
    child.expect("configure")
    child.send("\x04")
    child.expect(r"\(s\)tay")
    child.send("c\r")
    child.expect("Committed")
    child.send("quit\r")
    child.expect(pexpect.EOF)
    child.close()
    assert child.exitstatus == 0
    assert (tmp_path / "web.crm").read_text() == "node n1\n"


def test_control_c_discards_the_line_and_control_d_leaves(terminal, tmp_path):
    child = terminal("dumb")
    child.send("nosuch")
    child.send("\x03")
    child.expect("web")
    child.send("nosuch\r")
    child.expect("no command 'nosuch'")
    child.send("\x04")
    child.expect(pexpect.EOF)
    child.close()
    assert child.exitstatus == 0
    assert "nosuch" in (tmp_path / "hashell" / "history").read_text()


SHORT = "configure primitive a ocf:hashell:Dummy op monitor interval=1s timeout=1s"


def answer_to(child: pexpect.spawn, line: str) -> str:
    """All that the prompt prints for a line; it then ends."""
    child.send(f"{line}\r")
    child.expect(r"\n[^\n]*web\.crm\)?# ")
    printed = str(child.before)
    child.send("quit\r")
    child.expect(pexpect.EOF)
    return printed


@pytest.mark.parametrize("more", ["", " --dry-run", " | cat", " --dry-run | cat"])
def test_a_warning_is_printed_once(terminal, more):
    printed = answer_to(terminal("dumb", 200), SHORT + more)
    assert printed.count("is shorter than the recommended") == printed.count("[short-timeout]") == 1


@pytest.mark.parametrize(
    "line",
    [
        "resource logs a -f | cat",
        "events --follow > /dev/null",
        "status --watch | cat",
        "metrics --listen nonsense | cat",
    ],
)
def test_what_goes_on_until_control_c_is_not_printed_past_a_pipe(terminal, line):
    assert "cannot pass its output on" in answer_to(terminal("dumb", 200), f"{SHORT}; {line}")


def test_a_preview_has_its_errors_before_its_warnings(terminal):
    line = f"configure; {SHORT.removeprefix('configure ')}; primitive b ocf:hashell:Dumy; preview; discard --yes; up"
    printed = answer_to(terminal("dumb", 200), line)
    assert printed.index("error: [unknown-agent]") < printed.index("warning: [short-timeout]")


def test_a_corrected_line_waits_for_one_more_enter(terminal, tmp_path):
    file = tmp_path / "web.crm"
    file.write_text("node n1\nproperty stonith-enabled=false\nprimitive web ocf:hashell:Dummy\n")
    child = terminal("xterm-256color")
    child.send("resource disable web\r\r")  # The second Enter is on its way before the user has seen anything.
    child.expect("Try: resource stop web")
    child.send("version\r")
    child.expect(r"hashell +\d")
    assert "Stopped" not in file.read_text()
    child.send("resource disable web\r")
    child.expect("Try: resource stop web")
    child.expect("stop")
    let_pass(READING_S)
    child.send("\r")
    child.expect("Stopping web")
    assert "Stopped" in file.read_text()


@pytest.mark.timed
def test_a_double_enter_does_not_run_a_corrected_line(terminal, tmp_path):
    file = tmp_path / "web.crm"
    file.write_text("node n1\nproperty stonith-enabled=false\nprimitive web ocf:hashell:Dummy\n")
    child = terminal("xterm-256color")
    for keys in ("\x03", "\r\x03"):  # The first round loads the modules.
        child.send("resource disable web\r")
        child.expect("Try: resource stop web")
        child.expect("stop")
        child.send(f"{keys}version\r")
        child.expect(r"hashell +\d")
    assert "Stopped" not in file.read_text()
