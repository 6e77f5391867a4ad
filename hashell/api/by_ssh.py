"""The way to the cluster of another host: hashell runs there, by ssh."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from contextlib import closing, suppress

import msgspec

from hashell.api.host.calls import EndedBadly, lines_from, run_on
from hashell.api.host.command import hosts_for
from hashell.api.ways import TICK_MS, Order, error_of
from hashell.client.port import Ended
from hashell.client.variables import shadow_named
from hashell.errors import HashellError, TimedOut, Unreachable
from hashell.problems import Problem
from hashell.settings import AUTO
from hashelld.wire.undecodable import UNDECODABLE


class _Error(msgspec.Struct, frozen=True):
    """An error as --json prints it."""

    kind: str
    text: str
    problems: tuple[Problem, ...] = ()


def by_ssh(named: Mapping[str, str], environment: Mapping[str, str]) -> BySsh | None:
    """The way to the hosts that options or variables choose, as in the shell; None if they choose this machine."""
    hosts = hosts_for(named, environment)
    if hosts is None:
        return None
    options = {name: value for name, value in named.items() if name != "host"}
    for variable, value in hosts.variables.items():
        option = variable.removeprefix("HASHELL_").lower()
        options = options or ({} if value == AUTO else {option: value})
    if shadow := shadow_named(environment):  # Only one host has it.
        return BySsh(hosts.names[0], {**options, "shadow": shadow})
    return BySsh(",".join(hosts.names), options)


class BySsh:
    """Hosts, of which the first that answers counts. Each command is a call of ssh."""

    def __init__(self, hosts: str, named: Mapping[str, str]) -> None:
        self._hosts = hosts
        self._options = ("--json", *(f"--{name}={value}" for name, value in named.items()))

    def run(self, order: Order) -> str:
        """What the command prints with --json. One that finds a problem has an answer, whatever its exit code."""
        wait = (f"--wait={order.wait_ms}ms",) if order.wait_ms else ("--wait",) if order.wait else ()
        ended = run_on(self._hosts, order.words, options=(*self._options, *wait), text=order.stdin)
        if ended.code != 0 and not ended.out.startswith("{"):
            raise self._error(ended)
        return ended.out

    def events(self) -> Generator[str | None, None, None]:
        """The lines of `events --follow --json`."""
        words = ("events", "--follow", "--announce")
        lines = lines_from(self._hosts, words, options=self._options, tick_s=TICK_MS / 1000)
        try:
            with closing(lines):
                next(filter(None, lines), None)  # From the announcement on, no event is missed.
                yield None
                yield from lines
        except EndedBadly as failure:
            raise self._error(failure.ended) from None

    def close(self) -> None:
        """Nothing is kept open."""

    def _error(self, ended: Ended) -> HashellError:
        last = ended.err.strip().rpartition("\n")[2]
        with suppress(*UNDECODABLE):
            found = msgspec.json.decode(last, type=_Error)
            return error_of(found.kind, found.text, found.problems)
        if ended.code == Unreachable.exit_code:  # `check` tells its errors to monitoring systems.
            return Unreachable(ended.out.strip() or last)
        return TimedOut(f"hashell on {self._hosts} ended without an answer, so its result is not known: {last}")
