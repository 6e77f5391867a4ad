"""Command lines for other machines. `hashell.api.host` is large, and is loaded only for them."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING

from hashell.api.cli.options import TAB_LIMIT_S, Arguments, parse
from hashell.api.cli.sessions import back_end_of
from hashell.caller import CALLER
from hashell.settings import HOST, SERVE, prefer
from hashell.views.redaction.streams import say


if TYPE_CHECKING:
    from hashell.api.host.command import Hosts


def hosts_of(arguments: Arguments, environment: Mapping[str, str] = os.environ) -> Hosts | None:
    """The other machines that the line is for; None if it is for this one, or has come from another one."""
    if CALLER.get() is not None or not ("host" in arguments.values or environment.get(HOST)):
        return None
    from hashell.api.host.command import hosts_for

    return hosts_for(arguments.values, environment)


def run_on_host(hosts: Hosts, argv: list[str], arguments: Arguments) -> int | None:
    """The exit code of the line on another machine; None if it needs no cluster, and so stays here."""
    from hashell.api.host.command import run_there
    from hashell.api.host.tab import answer_from

    if "complete" in arguments.values:
        if not arguments.wants_names:  # Without names, bash asks with --tab.
            say(answer_from(hosts, argv, TAB_LIMIT_S) or "")
        return 0
    return run_there(hosts, argv, arguments.words, arguments.values)


def answer_other_host(option: str, main: Callable[[list[str]], int]) -> int:
    """Serve a hashell that has logged in over ssh: run its command with `main`, or check this node."""
    if option == SERVE:
        from hashell.api.host.server import serve

        prefer(os.environ)
        return serve(main, lambda line: back_end_of(parse(line)))
    from hashell.cluster.deep_check.on_node import answer_request

    say(answer_request(), is_exact=True)
    return 0
