"""The progress of long commands: in a pipe, and on a pseudo terminal."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from io import StringIO
from pathlib import Path

import pexpect
import pytest

from hashell.session.session import Session
from hashell.views.progress import Progress
from tests.shell.memory import MemoryClient
from tests.shell.terminal.screen import LIMIT_S, Terminal, environment


BEGIN = """\
import sys
from hashell.views.progress import progress_here
progress = progress_here(as_json=False, shows_waits=True)
"""
UNTIL_ENTER = f"{BEGIN}with progress.waiting(sys.argv[1]): input()"
WAIT = ("-m", "hashell", "--socket", "none", "cluster", "wait")
"""A command that waits until its time is over, because no daemon answers."""


@pytest.fixture
def terminal() -> Iterator[Terminal]:
    terminal = Terminal(None, (60, 12), "xterm-256color")
    yield terminal
    terminal.close()


def written_by(folder: Path, *words: str, enter_at: str = "", kind: str = "xterm-256color", **more: str) -> str:
    """All that Python with these arguments writes to a terminal. Enter is pressed when `enter_at` has appeared."""
    variables = environment(folder, kind, **more)
    child = pexpect.spawn(sys.executable, list(words), cwd=folder, env=variables, timeout=LIMIT_S, encoding="utf-8")
    child.logfile_read = written = StringIO()
    with child:
        if enter_at:
            child.expect_exact(enter_at)
            child.send("\r")
        child.expect(pexpect.EOF)
    return written.getvalue()


def test_a_pipe_gets_the_steps_and_nothing_of_the_waits():
    stream = StringIO()
    progress = Progress(stream)
    progress.heading("Start")
    with progress.waiting("waiting"):
        progress.update("still waiting")
        progress.event("node1 runs", "12 ms")
    assert re.fullmatch(r"\nStart\n +\d+\.\d\d s  node1 runs: 12 ms\n", stream.getvalue())


def test_without_a_spinner_a_plain_line_is_erased_even_after_an_error():
    terminal = StringIO()
    progress = Progress(StringIO(), terminal)

    def fail() -> None:
        with progress.waiting("waiting"):
            progress.update("start\x1b[2J web")
            progress.update("idle")
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        fail()
    assert terminal.getvalue() == "\rstart web\ridle     \r    \r"


def test_a_session_shows_no_waits_unless_its_caller_says_so():
    assert not Session(MemoryClient()).shows_waits


def test_a_quick_wait_draws_nothing_and_does_not_load_rich(tmp_path):
    code = f"{BEGIN}with progress.waiting('waiting'): pass\nprint('rich' in sys.modules)"
    assert written_by(tmp_path, "-c", code) == "False\r\n"


@pytest.mark.slow
def test_a_command_shows_its_wait_and_ctrl_c_erases_it(terminal, tmp_path):
    terminal.run([sys.executable, *WAIT], tmp_path)
    terminal.await_text(" waiting for hashelld, quorum and a DC 0:01")
    terminal.send("\x03")
    assert terminal.end() == 130
    assert terminal.text() == ""


@pytest.mark.slow
def test_an_error_takes_the_place_of_the_spinner(terminal, tmp_path):
    terminal.run([sys.executable, *WAIT, "2s"], tmp_path)
    assert terminal.end() == 4
    assert terminal.text().startswith("|error: Not up within 2 s")


@pytest.mark.slow
def test_finished_steps_stay_above_the_spinner(terminal, tmp_path):
    code = f"""{BEGIN}
import signal
signal.signal(signal.SIGQUIT, lambda *_: progress.text("second"))
progress.text("first")
with progress.waiting("outer"), progress.waiting("inner"):
    try:
        while True: signal.pause()
    except KeyboardInterrupt: pass
"""
    terminal.run([sys.executable, "-c", code], tmp_path)
    terminal.await_text(" inner 0:")
    terminal.send("\x1c")
    terminal.await_text("|first\n|second\n|", " inner 0:")
    terminal.send("\x03")
    assert terminal.end() == 0
    assert terminal.text() == "|first\n|second\n"


@pytest.mark.slow
def test_a_text_is_not_markup_and_stays_in_one_line(terminal, tmp_path):
    terminal.run([sys.executable, "-c", UNTIL_ENTER, "[/bold] :smile:\x1b[2J\n" + "語" * 80], tmp_path)
    terminal.await_text(" [/bold] :smile: 語", "… 0:01")
    assert terminal.text().count("\n") == 1


@pytest.mark.slow
def test_a_password_prompt_is_not_drawn_over(tmp_path):
    code = f"""{BEGIN}
import termios, threading
from hashell.views.spinner import DELAY_S
modes = termios.tcgetattr(0)
modes[3] &= ~termios.ECHO
termios.tcsetattr(0, termios.TCSANOW, modes)
with progress.waiting("waiting"):
    print("Password: ", end="", flush=True)
    threading.Event().wait(4 * DELAY_S)
"""
    assert written_by(tmp_path, "-c", code) == "Password: "


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variables", "is_styled", "is_ascii"),
    [({}, True, False), ({"NO_COLOR": "1"}, False, False), ({"LC_ALL": "C"}, True, True)],
)
def test_the_spinner_follows_the_environment(tmp_path, variables, is_styled, is_ascii):
    written = written_by(tmp_path, "-c", UNTIL_ENTER, "waiting " * 20, enter_at="waiting", **variables)
    assert bool(re.search(r"\x1b\[[\d;]*m", written)) == is_styled
    assert written.isascii() == is_ascii
    assert "\x1b[?25l" not in written, "the cursor stays visible"


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "more", "start"), [("dumb", (), "error: "), ("xterm", ("--json",), '{"schema"')])
def test_a_dumb_terminal_and_json_get_no_spinner(tmp_path, kind, more, start):
    written = written_by(tmp_path, *WAIT, "2s", *more, kind=kind)
    assert written.startswith(start)
    assert "\x1b" not in written


@pytest.mark.slow
def test_actions_are_drawn_live_and_erased_at_the_end(terminal, tmp_path):
    code = f"""{BEGIN}
import signal
from hashell.views.steps import Step, StepState
progress.text("first")
with progress.waiting("waiting"):
    done = Step("stopped slow on node1", StepState.DONE, 300)
    progress.steps("waiting", [done, Step("starting slow on node3", elapsed_ms=12_000, limit_ms=60_000)])
    try:
        while True: signal.pause()
    except KeyboardInterrupt: pass
"""
    terminal.run([sys.executable, "-c", code], tmp_path)
    terminal.await_text("|first\n|✓ stopped slow on node1 (0.3 s)\n|▸ starting slow on node3 (12 of 60 s)\n", " 0:01")
    terminal.send("an impatient Enter leaves no old line behind\r")
    terminal.await_text(" 0:03")
    terminal.send("\x03")
    assert terminal.end() == 0
    assert terminal.text() == "|first\n"
