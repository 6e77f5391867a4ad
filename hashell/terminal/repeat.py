"""Repeat a command whenever the cluster changes, until Ctrl-C."""

from __future__ import annotations

import sys
from contextlib import nullcontext
from typing import TextIO

from hashell.client.follow import ANSWER_MS, RETRY_S, Follower
from hashell.client.port import Client
from hashell.errors import TimedOut, Unreachable
from hashell.interrupts import raise_if_ending
from hashell.outcomes import Outcome, StatusReport
from hashell.run import run_line
from hashell.session.session import Session
from hashell.views.layout import paragraph
from hashell.views.redaction.streams import complain_in_json, safe
from hashell.views.render import screen_of, theme_of, written
from hashell.views.theme import Style
from hashell.views.times import TIME_OF_DAY, local_time, not_current
from hashelld.wire.client import Changed, GetStatus, StatusIs


HOME_AND_CLEAR = "\x1b[H\x1b[2J"
REFRESH_MS = 2_000


def watch(session: Session, line: str, *, stream: TextIO | None = None, is_plain: bool = False) -> None:
    """Run the line and show its result, again after every event; returns at Ctrl-C."""
    stream = stream or sys.stdout
    try:
        _Repeater(session, line, stream, is_screen=stream.isatty() and not is_plain).run()
    except KeyboardInterrupt:
        raise_if_ending()
        stream.write("\n")


class _Repeater(Follower):
    """Waits for a daemon that has answered once. Any other error ends the command."""

    def __init__(self, session: Session, line: str, stream: TextIO, *, is_screen: bool) -> None:
        super().__init__("hashell-watch", lambda: nullcontext(session.client), silence_ms=REFRESH_MS, retry_s=RETRY_S)
        self._session, self._line, self._stream, self._is_screen = session, line, stream, is_screen
        self._outcome: Outcome | None = None
        self._at_ms = 0

    def on_event(self, client: Client, event: Changed | None) -> None:
        status = self._session.expect(GetStatus(), StatusIs, ANSWER_MS)
        self._outcome, self._at_ms = run_line(self._session, self._line, status).outcome, status.wall_ms
        has_clock = isinstance(self._outcome, StatusReport) and self._at_ms and not self._session.options.json
        self._draw(self._outcome, f"As of {local_time(self._at_ms, TIME_OF_DAY)}" if has_clock else "", Style.DIM)

    def on_lost(self, error: Exception) -> None:
        if self._outcome is None or not isinstance(error, Unreachable | TimedOut):
            raise error
        if self._session.options.json:  # Not the old status with a new field, which a program may not know.
            complain_in_json(error, self._stream)
        else:
            note = not_current(self._at_ms) + safe(str(error))
            self._draw(self._outcome if self._is_screen else None, note, Style.BAD)

    def _draw(self, outcome: Outcome | None, note: str, style: Style) -> None:
        """The note comes last, where a long status cannot push it off the screen."""
        theme = screen_of(self._stream) if self._is_screen else theme_of(self._stream, is_tty=False)
        notes = [f"{theme.paint(line, style)}\n" for line in paragraph(theme, note) if line]
        theme.height = theme.height and max(theme.height + 1 - len(notes), 1)
        text = "" if outcome is None else written(outcome, theme, as_json=self._session.options.json)
        # Written in one piece, so that a slow terminal never shows half a screen.
        self._stream.write((HOME_AND_CLEAR if self._is_screen else "") + text + "".join(notes))
        self._stream.flush()
