"""The commands that follow the cluster: a full screen, and a line for everything that happens."""

from __future__ import annotations

import os
import sys
from typing import Annotated

from hashell.errors import Usage
from hashell.grammar.kinds import Limit, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table
from hashell.session import Session
from hashell.settings import read
from hashell.views.times import local_time
from hashelld.wire.client import GetHistory, HistoryIs


Follow = Annotated[bool, flag("print new events as they happen, until Ctrl-C")]


@command("mon", examples=("mon",))
def mon(session: Session) -> Outcome:
    """Show the cluster on a full screen that follows it, with keys to act.

    The arrow keys select a node or a resource. s puts a node into standby (or ends it), m moves a resource, c cleans it
    up, w explains why it is where it is, n sorts by node, q quits. Before a change, you see what would happen and are
    asked. On a dumb terminal the status is printed again whenever it changes.
    """
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        raise Usage("mon needs a terminal; see status --watch and events --follow")
    settings = read(os.environ)
    if settings.is_plain:
        from hashell.terminal.repeat import watch

        watch(session, "status", is_plain=True)
    else:
        from hashell.terminal.mon.screen import monitor

        monitor(session, settings)
    return Message(text="")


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
