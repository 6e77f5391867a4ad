"""The command that lists what happens in the cluster."""

from __future__ import annotations

import sys
from typing import Annotated

from hashell.commands.history import All, Moment, latest_events
from hashell.errors import Usage
from hashell.grammar.kinds import Limit, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.terminal.follow import follow as follow_events


Follow = Annotated[bool, flag("print new events as they happen, until Ctrl-C")]
Announce = Annotated[bool, flag("with --follow: begin with an event `following`, after which none is missed")]


@command("events", examples=("events", "events --since 10min", "events --follow", "events --follow --json"))
def events(
    session: Session,
    *,
    follow: Follow = False,
    limit: Limit = 20,
    since: Moment | None = None,
    all_: All = False,
    announce: Announce = False,
) -> Outcome:
    """Show the latest events, newest last.

    Events are commits, node changes, failures, outages, moves, starts and stops, as in `history events`. --follow also
    reports quorum changes and actions; with --json, it prints one object per line.
    """
    if announce and not follow:
        raise Usage("--announce reports when --follow has begun: give both.")
    if not follow:
        return latest_events(session, "events", set(), limit, since, wants_routine=all_)
    if since is not None:
        raise Usage("--follow shows only new events. To see earlier ones, use --since without it.")
    follow_events(session, sys.stdout, as_json=session.options.json, wants_routine=all_, announces=announce)
    return Message(text="")
