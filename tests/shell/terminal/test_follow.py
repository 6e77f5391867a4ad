"""Following the cluster's events line by line."""

from __future__ import annotations

import io

from hashell.session.session import Session
from hashell.terminal.follow import follow
from hashelld.wire import client as wire
from tests.shell.memory import MemoryClient


class Scripted(MemoryClient):
    """Something changes between two requests; then the user presses Ctrl-C."""

    def __init__(self, *happenings):
        super().__init__()
        self.happenings = happenings

    def events(self, timeout_ms):
        yield None
        for happening in self.happenings:
            happening(self)
            yield wire.Changed("status")
        raise KeyboardInterrupt


def without_quorum(client):
    quorum = wire.QuorumStatus(has_quorum=False, votes=1, total=3, reason="1 of 3 votes")
    client.status = wire.StatusIs(
        **{**{f: getattr(client.status, f) for f in client.status.__struct_fields__}, "quorum": quorum}
    )


def test_every_event_is_one_line():
    written = io.StringIO()
    follow(Session(Scripted(without_quorum)), written)
    (line,) = written.getvalue().splitlines()
    assert line.endswith("quorum    NO QUORUM: 1 of 3 votes")


def test_with_json_every_event_is_an_object():
    written = io.StringIO()
    follow(Session(Scripted(without_quorum)), written, as_json=True)
    (line,) = written.getvalue().splitlines()
    assert '"what":"quorum"' in line
    assert '"is_bad":true' in line


def test_without_events_nothing_is_printed():
    written = io.StringIO()
    follow(Session(Scripted(lambda _client: None)), written)
    assert written.getvalue() == ""
