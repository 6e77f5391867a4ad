"""The way to a hashelld, a Pacemaker or a file of this machine: the shell's session, in this process."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from contextlib import closing
from io import TextIOBase
from typing import TextIO, cast

import msgspec

from hashell.api.ways import TICK_MS, Order
from hashell.client.connect import FILE, BackEnd, connect
from hashell.client.port import Client
from hashell.client.shadow import shadows_of
from hashell.files import given_input
from hashell.grammar.words import join
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashell.views.as_json import to_json
from hashell.views.progress import Progress


class Local:
    """One connection. Each command has a session of its own, as on the command line."""

    def __init__(self, back_end: BackEnd, environment: Mapping[str, str], shadow: str = "") -> None:
        self._back_end = back_end
        self._shadows = shadows_of(environment, back_end.identity)
        self._shadow = shadow
        self._client = connect(back_end)

    def run(self, order: Order) -> str:
        """What the command prints with --json."""
        options = Options(json=True, wait=order.wait, names_source=True)
        options.wait_ms = order.wait_ms or options.wait_ms
        with given_input(order.stdin.encode()):
            outcome = run_line(self._session(self._client, options), join(list(order.words))).outcome
        return "" if outcome is None else to_json(outcome).decode()

    def events(self) -> Generator[str | None, None, None]:
        """The lines of `events --follow --json`, on a connection of their own."""
        from hashell.terminal.follow import News

        with closing(self._client.another()) as client:
            session = self._session(client, Options(json=True))
            news = News(session, wants_routine=True)
            yield None
            for found in news.follow(session, TICK_MS):
                yield from (msgspec.json.encode(event).decode() for event in found)
                yield None

    def close(self) -> None:
        """End the connection."""
        self._client.close()

    def _session(self, client: Client, options: Options) -> Session:
        session = Session(client, options, shadows=self._shadows, make_progress=_Silent)
        session.file = self._back_end.path if self._back_end.kind == FILE else ""
        if self._shadow:
            session.use_shadow(self._shadow)
        return session


class _Nowhere(TextIOBase):
    def write(self, text: str) -> int:
        return len(text)


class _Silent(Progress):
    """Progress that nobody sees."""

    def __init__(self) -> None:
        super().__init__(cast("TextIO", _Nowhere()))

    def warn(self, text: str) -> None:
        """A warning would go to standard error, which belongs to the user's program."""
