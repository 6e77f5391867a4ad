"""The line on a terminal that says what a command waits for. It is erased when the wait ends.

The cursor is never hidden, so that even a process that is killed or suspended leaves a usable terminal.
"""

from __future__ import annotations

import locale
import os
import termios
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Final, TextIO

from hashell.views.layout import one_line
from hashell.views.render import theme_of


DELAY_S: Final = 0.5
"""A shorter wait is not shown: the line would only flicker, and rich would be loaded for nothing."""
FRAME_S: Final = 0.1
MARGIN: Final = 3
"""Free columns at the right. The terminal echoes ^C there; a line that has wrapped could not be erased."""
ERASE: Final = "\r\x1b[2K"
_LOCAL_MODES: Final = 3
"""The index of the flags with ECHO in what `termios.tcgetattr` returns."""


class Spinner:
    """Draws a spinner, a text and the elapsed time from a thread, so that it also turns while the command blocks."""

    __slots__ = ("_begun_s", "_ended", "_is_drawn", "_lock", "_stream", "_thread", "text")

    def __init__(self, stream: TextIO, text: str) -> None:
        self.text = text
        """What is waited for; the next frame shows a change."""
        self._stream = stream
        self._begun_s = time.monotonic()
        self._is_drawn = False
        self._lock = threading.Lock()
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._turn, name="hashell-spinner", daemon=True)

    def start(self) -> None:
        """Begin to draw after `DELAY_S`."""
        self._thread.start()

    def stop(self) -> None:
        """Erase the line. Nothing is drawn after this."""
        self._ended.set()
        with self._lock:
            self._erase()

    def write_above(self, stream: TextIO, text: str) -> None:
        """Write whole lines to a stream on the same terminal. The next frame appears below them."""
        with self._lock:
            self._erase()
            stream.write(text)
            stream.flush()

    def _erase(self) -> None:
        if self._is_drawn:
            self._is_drawn = False
            with suppress(OSError):  # The terminal may have hung up; the command's own result matters more.
                self._stream.write(ERASE)
                self._stream.flush()

    def _turn(self) -> None:
        if self._ended.wait(DELAY_S):
            return
        frame = _frames(self._stream)
        with suppress(OSError):
            while True:
                with self._lock:
                    if self._ended.is_set():
                        return
                    if _may_draw(self._stream):
                        self._is_drawn = True
                        self._stream.write(ERASE + frame(self.text, time.monotonic() - self._begun_s))
                        self._stream.flush()
                self._ended.wait(FRAME_S)


def _may_draw(stream: TextIO) -> bool:
    """Not while a program asks for a password (echo is off), and not from a job in the background."""
    try:
        has_echo = termios.tcgetattr(stream)[_LOCAL_MODES] & termios.ECHO
        return bool(has_echo) and os.tcgetpgrp(stream.fileno()) == os.getpgrp()
    except (OSError, termios.error):
        return False


def _frames(stream: TextIO) -> Callable[[str, float], str]:
    """A function that makes the line from a text and the elapsed seconds."""
    from rich.console import Console
    from rich.spinner import Spinner as Wheel
    from rich.text import Text

    theme = theme_of(stream, is_tty=True)
    # Python writes UTF-8 even in the locale C, so the stream's encoding alone does not tell what the terminal shows.
    has_unicode = theme.has_unicode and locale.getencoding().lower().replace("-", "") == "utf8"
    console = Console(file=stream, force_terminal=True, color_system="standard" if theme.has_colour else None)
    wheel = Wheel("dots" if has_unicode else "line", style="bold")

    def frame(text: str, elapsed_s: float) -> str:
        width = max(theme_of(stream, is_tty=True).width - MARGIN, 1)
        mark, elapsed = wheel.render(elapsed_s), f" {_elapsed(elapsed_s)} "
        assert isinstance(mark, Text), "a spinner without a text of its own is one character"
        what = Text(one_line(text))  # A Text is never read as markup.
        what.truncate(max(width - len(elapsed) - 2, 1), overflow="ellipsis" if has_unicode else "crop")
        with console.capture() as captured:
            line = Text.assemble(mark, " ", what, (elapsed, "dim"))
            line.truncate(width, overflow="crop")
            console.print(line, end="", soft_wrap=True)
        return captured.get()

    return frame


def _elapsed(elapsed_s: float) -> str:
    minutes, seconds = divmod(int(elapsed_s), 60)
    return f"{minutes}:{seconds:02}"
