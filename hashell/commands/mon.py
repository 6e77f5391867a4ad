"""The command that follows the cluster on a full screen."""

from __future__ import annotations

import os
import sys

from hashell.errors import Usage
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.settings import read
from hashell.terminal.repeat import watch


@command("mon", examples=("mon",))
def mon(session: Session) -> Outcome:
    """Watch and control the cluster in a full-screen view.

    The arrow keys select a node or a resource, and Enter shows its details. `/` filters the list, `:` runs any command,
    and `?` lists all keys. The latest events appear below the list. A list that does not fit is folded as in `status`;
    the selected service unfolds, and `p` shows all findings.

    `s` toggles standby for a node. `u` starts a resource, `x` stops it, `r` restarts it, `m` moves it, `f` moves it
    back home, and `c` cleans it up. Each of these keys shows the command and its effect, and asks for confirmation.

    On a dumb terminal, the status is printed again whenever it changes.
    """
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        raise Usage("mon needs a terminal; see status --watch and events --follow")
    settings = read(os.environ)
    if settings.is_plain:
        watch(session, "status", is_plain=True)
    else:
        from hashell.terminal.mon.screen import monitor

        monitor(session, settings)
    return Message(text="")
