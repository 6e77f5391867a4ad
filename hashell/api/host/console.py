"""The caller's side of a command that a person or a script has started: standard streams, terminal and Ctrl-C.

The terminal stays as it is, and input is read only when the command reads it. So a loop of the shell keeps its input,
and Ctrl-C and Ctrl-Z work as usual. Only for the prompt and the like is the terminal raw, and each key is sent.
"""

from __future__ import annotations

import os
import signal
import sys
import termios
import tty
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from typing import Final

from hashell.api.host import own_files
from hashell.api.host.frames import (
    ERR,
    OUT,
    PIECE_BYTES,
    Answer,
    AskFile,
    AskInput,
    Closed,
    Exit,
    Frame,
    GoOn,
    Interrupt,
    Keys,
    Output,
    Resize,
    Screen,
    readable,
    write_all,
)
from hashell.api.host.link import Link
from hashell.api.host.needs import Needs
from hashell.errors import TimedOut
from hashell.interrupts import handled


_IN: Final = 0
_INTERRUPTS_PASSED: Final = 2
"""The next Ctrl-C gives the host up: the connection may be dead."""
_BY_SIGNAL: Final = 128


def is_at_terminal() -> bool:
    """Would hashell start its prompt here?"""
    return os.isatty(_IN) and os.isatty(OUT)


def screen_here(needs: Needs) -> Screen:
    """What the standard streams of this process are."""
    terminals = tuple(one for one in (_IN, OUT, ERR) if os.isatty(one))
    is_joined = is_foreground = False
    with suppress(OSError):
        is_joined = os.path.sameopenfile(OUT, ERR)
    with suppress(OSError, IndexError):
        is_foreground = os.tcgetpgrp(terminals[-1]) == os.getpgrp()
    return Screen(
        terminals=terminals,
        is_joined=is_joined,
        is_foreground=is_foreground,
        sends_keys=needs.takes_keys and is_at_terminal(),
        size=_size(),
        encoding=sys.stdout.encoding,
    )


def _size() -> tuple[int, int]:
    for descriptor in (OUT, ERR):
        with suppress(OSError):
            columns, rows = os.get_terminal_size(descriptor)
            return rows, columns
    return 0, 0


class Console:
    """Serves one command that has begun."""

    def __init__(self, link: Link, needs: Needs, screen: Screen, *, as_json: bool) -> None:
        self._as_json = as_json
        self._link = link
        self._needs = needs
        self._sends_keys = screen.sends_keys
        self._asked: AskInput | None = None
        self._interrupts = 0
        self.goes_on: tuple[str, ...] = ()
        """The command that is to run when the host has rebooted, if it does so."""

    def run(self) -> int:
        """Return the exit code when the command has ended, and close the link."""
        with closing(self._link):
            try:
                with _signals() as signals, _raw() if self._sends_keys else ExitStack():
                    code = self._until_exit(signals)
            except Closed:
                if not self.goes_on:
                    raise self._link.lost(self._needs) from None
                return 0
        if code > 0 or self._interrupts:  # The command has failed by itself; the shutdown would end it by a signal.
            self.goes_on = ()
        return code if code >= 0 else _BY_SIGNAL - code

    def _until_exit(self, signals: int) -> int:
        channel = self._link.channel
        while True:
            frame = channel.receive(0)
            if isinstance(frame, Exit):
                return frame.code
            if frame is not None:
                self._take(frame)
            watched = [channel.source, signals, *([_IN] if self._sends_keys or self._asked else [])]
            ready = readable(watched, None if frame is None else 0)
            with suppress(Closed):  # What the host has sent before its end is still to be read.
                if readable([signals], 0):  # A signal that came before a key may be noted only after the wait.
                    self._pass_signals(os.read(signals, PIECE_BYTES))
                if _IN in ready:
                    self._pass_input()

    def _take(self, frame: Frame) -> None:
        if isinstance(frame, Output):
            if not (self._as_json and self.goes_on and frame.stream == OUT):  # A program reads one answer: the last.
                write_all(frame.stream, frame.data)
        elif isinstance(frame, AskInput):
            self._asked = frame
        elif isinstance(frame, AskFile):
            self._link.channel.send(own_files.answer(self._needs, frame))
        elif isinstance(frame, GoOn):
            self.goes_on = frame.words

    def _pass_signals(self, numbers: bytes) -> None:
        if signal.SIGWINCH in numbers:
            self._link.channel.send(Resize(_size()))
        for _ in range(numbers.count(signal.SIGINT)):
            self._interrupts += 1
            if self._interrupts > _INTERRUPTS_PASSED:
                raise TimedOut(f"The command on {self._link.host} has not ended after Ctrl-C: its result is unknown.")
            self._link.channel.send(Interrupt())

    def _pass_input(self) -> None:
        asked, self._asked = self._asked, None
        try:
            data = os.read(_IN, min(max(asked.size, 1), PIECE_BYTES) if asked else PIECE_BYTES)
        except OSError as error:
            if asked:
                self._link.channel.send(Answer(asked.number, refusal=f"standard input: {error.strerror}".encode()))
                return
            data = b""
        self._sends_keys &= bool(data)
        self._link.channel.send(Answer(asked.number, data) if asked else Keys(data))


@contextmanager
def _signals() -> Iterator[int]:
    """A descriptor with the numbers of the signals that came. An exception could cut a frame in two."""
    source, sink = os.pipe()
    os.set_blocking(sink, False)
    with ExitStack() as stack:
        stack.callback(os.close, source)
        stack.callback(os.close, sink)
        stack.callback(signal.set_wakeup_fd, signal.set_wakeup_fd(sink, warn_on_full_buffer=False))
        stack.enter_context(handled((signal.SIGINT, signal.SIGWINCH), lambda _number: None))
        yield source


@contextmanager
def _raw() -> Iterator[None]:
    before = termios.tcgetattr(_IN)
    tty.setraw(_IN, termios.TCSADRAIN)
    try:
        yield
    except Closed:
        # The program on the host could not do it: leave the other screen, show the cursor, end bracketed paste.
        if os.environ.get("TERM", "dumb") != "dumb":
            write_all(OUT, b"\x1b[0m\x1b[?1047l\x1b[?25h\x1b[?2004l\r\n\x1b[J")
        raise
    finally:
        with suppress(termios.error):
            termios.tcsetattr(_IN, termios.TCSADRAIN, before)
