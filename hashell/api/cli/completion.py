"""Tab in bash, zsh and fish."""

from __future__ import annotations

import os
import signal
from contextlib import ExitStack
from typing import TYPE_CHECKING, cast

from hashell.api.cli.hosts import hosts_of
from hashell.api.cli.options import TAB, TAB_LIMIT_S, parse
from hashell.api.cli.sessions import back_end_of, open_session
from hashell.errors import TimedOut
from hashell.grammar.complete import complete
from hashell.grammar.scope import Scope
from hashell.grammar.shells import answer, program_choice
from hashell.session.session import Session
from hashell.settings import prefer
from hashell.views.redaction.streams import say


if TYPE_CHECKING:
    from hashell.api.host.command import Hosts


def print_completions(session: Session, line: str) -> int:
    """Print the completions for a line, one on each line, with a tab before its description."""
    say("".join(f"{one.text}\t{one.description}\n" for one in complete(line, len(line), session)))
    return 0


def answer_tab(shell: str, line: str, details: list[str]) -> int:
    """Print what fits at the end of a command line of another shell."""
    environment = dict(os.environ)
    wanted: list[Hosts] = []

    def scope_of(options: list[str]) -> Scope:
        arguments = parse([*options, "--complete", line])
        if (hosts := hosts_of(arguments, environment)) is not None:
            from hashell.api.host.tab import Elsewhere

            return cast("Scope", Elsewhere(lambda: wanted.append(hosts)))
        session = open_session(arguments, back_end_of(arguments))
        stack.callback(session.client.close)
        return session

    def give_up(_signal: int, _frame: object) -> None:
        raise TimedOut("Tab waits no longer.")

    prefer(os.environ)
    with ExitStack() as stack:
        stack.callback(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, give_up))
        signal.setitimer(signal.ITIMER_REAL, TAB_LIMIT_S, 1.0)
        try:
            choice = program_choice(line, scope_of)
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
    told = None
    if wanted:
        from hashell.api.host.tab import answer_from

        told = answer_from(wanted[0], [TAB, shell, line, *details], TAB_LIMIT_S)
    say(told or "".join(f"{one}\n" for one in answer(shell, choice, line, details)))
    return 0
