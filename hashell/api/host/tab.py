"""Tab in bash, zsh or fish, on a line for another host. The host is asked only for what a cluster knows."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import Final, NoReturn

from hashell.api.host.calls import gathered
from hashell.api.host.command import Hosts
from hashell.api.host.frames import Screen
from hashell.api.host.link import Manner, begun, request_for
from hashell.api.host.needs import Needs
from hashell.errors import HashellError, Unreachable


_CONNECT_S: Final = 2


class Elsewhere:
    """A `Scope` that knows nothing, and tells when it is asked."""

    level = ""

    def __init__(self, on_question: Callable[[], None]) -> None:
        self._on_question = on_question

    def shadow_names(self) -> tuple[str, ...]:
        """None. Unlike the other questions, this one may not fail."""
        self._on_question()
        return ()

    def __getattr__(self, name: str) -> NoReturn:
        self._on_question()
        raise Unreachable("The cluster is on another host.")


def answer_from(hosts: Hosts, argv: Sequence[str], limit_s: float) -> str | None:
    """What the same call prints on the host; None if it does not answer in time. ssh never asks the user."""
    needs = Needs()
    manner = Manner(connect_s=_CONNECT_S, last_connect_s=_CONNECT_S, limit_s=limit_s, may_pause=False)
    try:
        link = begun(hosts.names, request_for(argv, needs, Screen(), hosts.variables), needs, manner)
        ended = gathered(link, needs, ends=time.monotonic() + limit_s)
    except HashellError:
        return None
    return None if ended.code else ended.out
