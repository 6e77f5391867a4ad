"""Tab in bash, zsh and fish. Other command lines do not load the grammar of completion."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import TYPE_CHECKING, cast

from hashell.api.cli.hosts import hosts_of
from hashell.api.cli.options import TAB, TAB_LIMIT_S, parse
from hashell.api.cli.sessions import back_end_of, open_session
from hashell.errors import HashellError, TimedOut
from hashell.grammar.kinds import resource_candidates
from hashell.grammar.scope import Scope
from hashell.session.session import Session
from hashell.settings import prefer
from hashell.views.redaction.streams import say


if TYPE_CHECKING:
    from hashell.api.host.command import Hosts


def print_completions(session: Session, line: str, *, wants_names: bool) -> int:
    """Print the completions for a line, one on each line, with a tab before its description."""
    from hashell.grammar.completion.complete import complete, matching

    if wants_names:  # This asks only for the configuration.
        *before, partial = line.split(" ")
        found = []
        with suppress(HashellError), _time_limit():
            found = matching(resource_candidates(session, tuple(before[2:])), partial)
    else:
        found = complete(line, len(line), session)
    say("".join(f"{one.text}\t{one.description}\n" for one in found))
    return 0


def answer_tab(shell: str, line: str, details: list[str]) -> int:
    """Print what fits at the end of a command line of another shell."""
    from hashell.grammar.completion.shells import answer, program_choice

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

    prefer(os.environ)
    with ExitStack() as stack, _time_limit():
        choice = program_choice(line, scope_of)
    told = None
    if wanted:
        from hashell.api.host.tab import answer_from

        told = answer_from(wanted[0], [TAB, shell, line, *details], TAB_LIMIT_S)
    say(told or "".join(f"{one}\n" for one in answer(shell, choice, line, details)))
    return 0


@contextmanager
def _time_limit() -> Iterator[None]:
    def give_up(_signal: int, _frame: object) -> None:
        raise TimedOut("Tab waits no longer.")

    before = signal.signal(signal.SIGALRM, give_up)
    signal.setitimer(signal.ITIMER_REAL, TAB_LIMIT_S, 1.0)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)
