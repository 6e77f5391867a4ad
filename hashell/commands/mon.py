"""The command that follows the cluster on a full screen."""

from __future__ import annotations

import os
import sys

from hashell.errors import Usage
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session import Session
from hashell.settings import read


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
