"""The command that lists what happens in the cluster."""

from __future__ import annotations

import sys
from typing import Annotated

from hashell.errors import Usage
from hashell.grammar.kinds import Limit, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table
from hashell.session import Session
from hashell.views.times import local_time
from hashelld.wire.client import GetHistory, HistoryIs


Follow = Annotated[bool, flag("print new events as they happen, until Ctrl-C")]


@command("events", examples=("events", "events --limit 5", "events --follow", "events --follow --json"))
def events(session: Session, *, follow: Follow = False, limit: Limit = 20) -> Outcome:
    """Show the latest events: commits, changes of the voters, nodes that left; newest last.

    With --follow, new events are printed as they happen, until Ctrl-C, including quorum, nodes, resources, failures and
    actions. With --json, each line is an object.
    """
    from hashell.views.events import from_log

    if follow:
        from hashell.terminal.follow import follow as follow_events

        follow_events(session, sys.stdout, as_json=session.options.json)
        return Message(text="")
    if limit < 1:
        raise Usage("--limit needs a number of at least 1")
    found = from_log(session.expect(GetHistory(limit), HistoryIs).entries)
    rows = tuple((local_time(one.at_ms), one.what, one.about, one.text) for one in found)
    return Table(columns=("when", "what", "about", "event"), rows=rows, note="" if rows else "No entries.")
