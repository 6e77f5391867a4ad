"""The lines on a terminal that say what a command waits for. They are erased when the wait ends.

The cursor is never hidden, so that even a process that is killed or suspended leaves a usable terminal.
"""

from __future__ import annotations

import fcntl
import os
import sys
import termios
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Final, TextIO

from hashell.views.layout import one_line, width_of
from hashell.views.render import WIDTH_DEFAULT, theme_of
from hashell.views.steps import Step, StepState, fitting
from hashell.views.theme import Style, Theme


if TYPE_CHECKING:
    from rich.text import Text


DELAY_S: Final = 0.5
"""A shorter wait is not shown: the line would only flicker, and rich would be loaded for nothing."""
FRAME_S: Final = 0.1
MARGIN: Final = 3
"""Free columns at the right. The terminal echoes ^C there; a line that has wrapped could not be erased."""
ERASE: Final = "\r\x1b[2K"
UP_AND_ERASE: Final = "\x1b[A\x1b[2K"
STEPS_MAX: Final = 10
BAR_COLUMNS: Final = 20
_LOCAL_MODES: Final = 3
"""The index of the flags with ECHO in what `termios.tcgetattr` returns."""


class Spinner:
    """Draws a spinner, a text and the elapsed time from a thread, so that it also turns while the command blocks."""

    def __init__(self, stream: TextIO, text: str) -> None:
        self.text = text
        """What is waited for; the next frame shows a change."""
        self.steps: Sequence[Step] = ()
        """The actions that are shown above it."""
        self._stream = stream
        self._begun_s = time.monotonic()
        self._drawn = 0
        """The number of lines on the screen. The cursor is in the last one."""
        self._unread = 0
        self._lock = threading.Lock()
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._turn, name="hashell-spinner", daemon=True)

    def start(self) -> None:
        """Begin to draw after `DELAY_S`."""
        self._thread.start()

    def stop(self) -> None:
        """Erase the lines. Nothing is drawn after this."""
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
        if self._drawn:
            eraser, self._drawn = self._eraser(), 0
            with suppress(OSError):  # The terminal may have hung up; the command's own result matters more.
                self._stream.write(eraser)
                self._stream.flush()

    def _eraser(self) -> str:
        """What erases the lines. If the user has pressed Enter since, its echo has moved the cursor down by one."""
        before, self._unread = self._unread, _unread(self._stream)
        if not self._drawn:
            return ERASE
        lines_up = self._drawn if self._unread > before else self._drawn - 1
        return ERASE + UP_AND_ERASE * lines_up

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
                        lines = frame(self.text, self.steps, time.monotonic() - self._begun_s)
                        eraser, self._drawn = self._eraser(), len(lines)
                        self._stream.write(eraser + "\n".join(lines))
                        self._stream.flush()
                self._ended.wait(FRAME_S)


def _unread(stream: TextIO) -> int:
    """The number of bytes in the complete lines that were typed ahead."""
    try:
        return int.from_bytes(fcntl.ioctl(stream, termios.FIONREAD, bytes(4)), sys.byteorder)
    except OSError:
        return 0


def _may_draw(stream: TextIO) -> bool:
    """Not while a program asks for a password (echo is off), and not from a job in the background."""
    try:
        has_echo = termios.tcgetattr(stream)[_LOCAL_MODES] & termios.ECHO
        return bool(has_echo) and os.tcgetpgrp(stream.fileno()) == os.getpgrp()
    except (OSError, termios.error):
        return False


def _frames(stream: TextIO) -> Callable[[str, Sequence[Step], float], list[str]]:
    """A function that makes the lines from a text, steps, and the elapsed seconds."""
    from rich.spinner import Spinner as Wheel
    from rich.text import Text

    from hashell.views.rich_text import drawn_line, styled

    theme = theme_of(stream, is_tty=True)
    wheel = Wheel("dots" if theme.has_unicode else "line")

    def frame(text: str, steps: Sequence[Step], elapsed_s: float) -> list[str]:
        columns, rows = os.get_terminal_size(stream.fileno())
        width = max((columns or WIDTH_DEFAULT) - MARGIN, 1)
        mark, elapsed = wheel.render(elapsed_s), f" {_elapsed(elapsed_s)} "
        assert isinstance(mark, Text), "a spinner without a text of its own is one character"
        what = styled(theme, one_line(text))
        what.truncate(max(width - len(elapsed) - 2, 1), overflow="ellipsis" if theme.has_unicode else "crop")
        # Lines that have scrolled off the screen could not be erased.
        lines = _step_lines(fitting(steps, min(STEPS_MAX, rows - 1) if rows else STEPS_MAX), theme, width)
        lines.append(Text.assemble(styled(theme, mark.plain, Style.NAME), " ", what, styled(theme, elapsed, Style.DIM)))
        for line in lines:
            line.truncate(width, overflow="crop")
        return [drawn_line(theme, line) for line in lines]

    return frame


def _step_lines(steps: Sequence[Step], theme: Theme, width: int) -> list[Text]:
    """A line for each step. Where there is room, a bar shows how much of its time a running one has used."""
    from rich.text import Text

    from hashell.views.rich_text import styled

    column = max((width_of(step.told) for step in steps), default=0) + 4
    full, empty = "━─" if theme.has_unicode else "=."
    lines = []
    for step in steps:
        words = styled(theme, step.told, Style.DIM if step.state is StepState.DONE else step.style)
        line = Text.assemble(styled(theme, step.mark(theme), step.style), " ", words)
        if step.limit_ms and step.elapsed_ms is not None and column + BAR_COLUMNS <= width:
            used = min(max(BAR_COLUMNS * step.elapsed_ms // step.limit_ms, 0), BAR_COLUMNS)
            line.align("left", column)
            line += styled(theme, full * used, step.style) + styled(theme, empty * (BAR_COLUMNS - used), Style.DIM)
        lines.append(line)
    return lines


def _elapsed(elapsed_s: float) -> str:
    minutes, seconds = divmod(int(elapsed_s), 60)
    return f"{minutes}:{seconds:02}"
