"""Show an outcome on a terminal, in the user's pager, or give it to a program or a file."""

from __future__ import annotations

import io
import os
import shlex
import signal
import sys
from typing import Final, TextIO

from hashell.caller import owner_of
from hashell.errors import Refused
from hashell.files import Writing, write_file
from hashell.interrupts import raise_if_ending
from hashell.outcomes import Incidents, Message, Outcome, Table
from hashell.views.render import screen_of, show, tell_warnings, theme_of, written


SH: Final = "/bin/sh"
PAGERS: Final = ("less", "more", "most", "pg")
MENU_ROWS: Final = 6
"""The prompt takes so many rows for its line and its menu as soon as something is typed."""


def show_paged(outcome: Outcome, stream: TextIO, *, as_json: bool, pager: str) -> None:
    """Write an outcome. If it does not fit on the screen, use the pager (a command; empty: none)."""
    is_log = isinstance(outcome, Incidents) or (isinstance(outcome, Table) and outcome.is_log)
    if pager and not is_log and not isinstance(outcome, Message):
        text = written(outcome, screen_of(stream, MENU_ROWS - 1), as_json=as_json)
        if _is_long(text) and _page(text, pager):
            tell_warnings(outcome)
            return
    show(outcome, stream, as_json=as_json, is_tty=True, menu_rows=MENU_ROWS - 1)


def show_piped(outcome: Outcome, program: str, *, as_json: bool) -> None:
    """Give an outcome to a shell command, as text without colours. For a pager, it fits the screen."""
    is_pager = program.split()[0].rpartition("/")[2] in PAGERS
    theme = theme_of(sys.stdout, is_tty=is_pager)
    theme.has_colour = False
    _feed(written(outcome, theme, as_json=as_json), [SH, "-c", program])
    tell_warnings(outcome)


def show_in_file(outcome: Outcome | None, path: str, *, as_json: bool, appends: bool) -> None:
    """Write an outcome to a file, as it would go to a pipe. Its warnings stay on standard error."""
    text = io.StringIO()
    if outcome is not None:
        show(outcome, text, as_json=as_json)
    meant = path if owner_of(path) else os.path.expanduser(path)
    write_file(meant, text.getvalue(), Writing.APPEND if appends else Writing.REDIRECT)


def run_program(line: str) -> bool:
    """Run a line of sh on the terminal; False if it fails."""
    try:
        return _wait(os.posix_spawn(SH, [SH, "-c", line], os.environ, setsigdef=(signal.SIGPIPE,))) == 0
    except (OSError, ValueError) as error:
        raise Refused(f"cannot run {SH}: {error}") from error


def _is_long(text: str) -> bool:
    try:
        return text.count("\n") >= os.get_terminal_size(sys.stdout.fileno()).lines
    except OSError:
        return False


def _page(text: str, pager: str) -> bool:
    """Show a text in the pager; False if the pager cannot be started."""
    try:
        return _feed(text, shlex.split(pager))
    except ValueError:
        return False


def _feed(text: str, words: list[str]) -> bool:
    """Run a program with a text as its input; False if it cannot be started."""
    read, write = os.pipe()
    try:
        actions = ((os.POSIX_SPAWN_DUP2, read, 0), (os.POSIX_SPAWN_CLOSE, write))
        child = os.posix_spawnp(words[0], words, os.environ, file_actions=actions)
    except (OSError, ValueError, IndexError):
        os.close(write)
        return False
    finally:
        os.close(read)
    try:
        with os.fdopen(write, "w", encoding="utf-8", errors="replace") as pipe:
            pipe.write(text)
    except (BrokenPipeError, KeyboardInterrupt):
        raise_if_ending()  # Otherwise the user has left the pager.
    _wait(child)
    return True


def _wait(child: int) -> int:
    while True:
        try:
            return os.waitpid(child, 0)[1]
        except KeyboardInterrupt:
            raise_if_ending()  # While a program runs, Ctrl-C is meant for it.
