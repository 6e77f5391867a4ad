"""The progress of a long command: finished steps stay as lines, and a transient line says what it waits for.

On a terminal, a wait of more than half a second shows a spinner on standard error, with the reason and the elapsed
time. There is none with --json, with TERM=dumb, with redirected output, or in a background job.
"""

from __future__ import annotations

import os
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Final, TextIO

from hashell.outcomes import Outcome
from hashell.views.layout import one_line, pad, paragraph
from hashell.views.redaction.streams import complain, safe
from hashell.views.redaction.typed import without_controls
from hashell.views.render import render, theme_of
from hashell.views.spinner import Spinner
from hashell.views.steps import Step, StepState
from hashell.views.theme import Style
from hashelld.model.secrecy.values import masked


COLUMN: Final = 9
PLAIN_LENGTH_MAX: Final = 70
LOGGED_AFTER_MS: Final = 1_000
"""Without a terminal, an action gets lines only if it takes this long: quick commands stay quiet in scripts."""
LOGGED_EVERY_MS: Final = 10_000


def progress_here(*, as_json: bool, shows_waits: bool, logs_steps: bool = False) -> Progress:
    """The progress on this program's streams. With --json, standard output is kept free for the result.

    Waits are shown only if standard error is a terminal. With --json, before a pipe (whose reader may be a pager) and
    on a dumb terminal, they get no spinner. With `logs_steps`, a file or pipe gets a line for each slow action.
    """
    terminal = sys.stderr if shows_waits and sys.stderr.isatty() else None
    spins = not as_json and sys.stdout.isatty() and os.environ.get("TERM", "") not in ("", "dumb", "unknown")
    log = sys.stderr if logs_steps and shows_waits and not as_json and not (terminal and spins) else None
    return Progress(sys.stderr if as_json else sys.stdout, terminal, spins=spins, log=log)


class Progress:
    """Writes steps and events to `stream`, with the time since the first line. Shows waits on `terminal`, if any."""

    def __init__(
        self, stream: TextIO, terminal: TextIO | None = None, *, spins: bool = False, log: TextIO | None = None
    ) -> None:
        self._log = log
        self._logged: dict[tuple[str, StepState], int] = {}
        """For each step in the log, in which period of `LOGGED_EVERY_MS` it was written last."""
        self._stream = stream
        self._theme = theme_of(stream, is_tty=stream.isatty())
        self._terminal = terminal
        self._spins = spins
        self._spinner: Spinner | None = None
        self._plain_width = 0
        self._begun_s: float | None = None

    @contextmanager
    def waiting(self, text: str) -> Iterator[None]:
        """Show a spinner with this text while the block runs. The block must not ask the user anything.

        A wait inside another one replaces the text for its duration, and the elapsed time runs on.
        """
        text = safe(text)
        if self._terminal is None or not self._spins:
            try:
                yield
            finally:
                self._erase_plain()
        elif (spinner := self._spinner) is not None:
            outer, spinner.text = spinner.text, text
            try:
                yield
            finally:
                spinner.text, spinner.steps = outer, ()
        else:
            spinner = self._spinner = Spinner(self._terminal, text)
            try:
                spinner.start()
                yield
            finally:
                self._spinner = None
                spinner.stop()

    def update(self, text: str) -> None:
        """Inside `waiting`, say what holds the command up. A terminal without a spinner gets it as a plain line."""
        text = safe(text)
        if self._spinner is not None:
            self._spinner.text = text
        elif self._terminal is not None:
            line = one_line(text)[:PLAIN_LENGTH_MAX]
            _show(self._terminal, f"\r{line:<{self._plain_width}}")
            self._plain_width = len(line)

    def steps(self, text: str, steps: Sequence[Step]) -> None:
        """Inside `waiting`, show the actions that run and those that have ended. `text` says what is waited for."""
        text, steps = safe(text), without_controls(masked(tuple(steps)))
        if self._spinner is not None:
            self._spinner.text, self._spinner.steps = text, steps
        elif self._log is not None:
            _show(self._log, "".join(f"{step.told}\n" for step in steps if self._is_due(step)))
        else:
            self.update(", ".join(step.told for step in steps if step.state is StepState.RUNNING) or text)

    def _is_due(self, step: Step) -> bool:
        """Does the log get a line for this step now?"""
        key, elapsed_ms = (step.text, step.state), step.elapsed_ms or 0
        if elapsed_ms < LOGGED_AFTER_MS or self._logged.get(key) == elapsed_ms // LOGGED_EVERY_MS:
            return False
        self._logged[key] = elapsed_ms // LOGGED_EVERY_MS
        return True

    def heading(self, text: str) -> None:
        """The title of the next step, after an empty line."""
        self._write("")
        for line in paragraph(self._theme, safe(text)):
            self._write(self._theme.paint(line, Style.HEADING))

    def event(self, text: str, measured: str = "") -> None:
        """An event that has just happened; `measured` is its duration."""
        stamp = f"{self._elapsed_s():6.2f} s"
        lines = paragraph(
            self._theme, f"{safe(text)}{': ' if measured else ''}{measured}", indent=" " * (COLUMN + 1), first=""
        )
        first = lines[0]
        if measured and first.endswith(measured):
            first = first.removesuffix(measured) + self._theme.paint(measured, Style.GOOD)
        self._write(f"{self._theme.paint(pad(stamp, COLUMN), Style.DIM)} {first}")
        for line in lines[1:]:
            self._write(line)

    def text(self, text: str, indent: str = "") -> None:
        """Text without times."""
        for line in safe(text).split("\n"):
            self._write(indent + line)

    def warn(self, text: str) -> None:
        """A warning on standard error, also during a wait."""
        if self._spinner is not None:
            self._spinner.write_above(sys.stderr, f"warning: {safe(text)}\n")
        else:
            self._erase_plain()
            complain(f"warning: {text}\n")

    def paragraph(self, text: str) -> None:
        """A sentence, wrapped at the width of the screen."""
        for line in paragraph(self._theme, safe(text), indent="  ", first=""):
            self._write(line)

    def outcome(self, outcome: Outcome) -> None:
        """The outcome of a command, as the command would show it."""
        for line in render(masked(outcome), self._theme):
            self._write(line)

    def _elapsed_s(self) -> float:
        return 0.0 if self._begun_s is None else time.monotonic() - self._begun_s

    def _write(self, line: str) -> None:
        if self._begun_s is None:
            self._begun_s = time.monotonic()
        if self._spinner is not None:
            self._spinner.write_above(self._stream, line + "\n")
            return
        self._erase_plain()
        self._stream.write(line + "\n")
        self._stream.flush()

    def _erase_plain(self) -> None:
        if self._terminal is not None and self._plain_width:
            _show(self._terminal, f"\r{'':<{self._plain_width}}\r")
            self._plain_width = 0


def _show(stream: TextIO, text: str) -> None:
    """Show the state of a wait. If nobody reads it any more, the wait goes on: it may be part of a cleanup."""
    with suppress(OSError):
        stream.write(text)
        stream.flush()
