"""Show an outcome on a terminal; long output goes through the user's pager."""

from __future__ import annotations

import os
import shlex
import sys
from typing import Final, TextIO

from hashell.outcomes import Message, Outcome
from hashell.views.render import show, theme_of, written


PAGERS: Final = ("less", "more", "most", "pg")


def show_paged(outcome: Outcome, stream: TextIO, *, as_json: bool, pager: str) -> None:
    """Write an outcome. If it does not fit on the screen, use the pager (a command; empty: none)."""
    if pager and not isinstance(outcome, Message):
        text = written(outcome, theme_of(stream, is_tty=True), as_json=as_json)
        if _is_long(text) and _page(text, pager):
            return
    show(outcome, stream, as_json=as_json, is_tty=True)


def show_piped(outcome: Outcome, program: str, *, as_json: bool) -> None:
    """Give an outcome to a shell command, as text without colours. For a pager, it fits the screen."""
    is_pager = program.split()[0].rpartition("/")[2] in PAGERS
    theme = theme_of(sys.stdout, is_tty=is_pager)
    theme.has_colour = False
    _feed(written(outcome, theme, as_json=as_json), ["/bin/sh", "-c", program])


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
        pass  # The user has left the pager.
    _wait(child)
    return True


def _wait(child: int) -> None:
    while True:
        try:
            os.waitpid(child, 0)
        except KeyboardInterrupt:
            continue  # While the pager runs, Ctrl-C is meant for the pager.
        else:
            return
