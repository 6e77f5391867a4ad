"""A replica of Redis that has stopped replicating is not promoted, although a constraint prefers it."""

from __future__ import annotations

import signal
import time
from pathlib import Path

import pytest

from tests.databases.controls import hashell
from tests.databases.day import Day, morning
from tests.databases.redis.redis import CLIENT, Redis
from tests.labs.stacks.processes import send_signal
from tests.labs.stacks.servers import HashelldLab


BOUND_S = 10
"""As hashell-databases(7) states it."""


@pytest.mark.release
@pytest.mark.needs(*HashelldLab.needs, *Redis.needs)
def test_a_replica_that_is_behind_is_not_promoted(tmp_path: Path) -> None:
    with morning(Redis, HashelldLab, tmp_path, deadtime_s=6) as day:
        for harm, accident in ((_lock_out, _power_cut), (_lock_out, _kill), (_freeze, _blackout)):
            primary, behind = day.primary, day.successors[0]
            harm(day, behind)
            _await_write(day, BOUND_S)
            day.hashell("configure", "location", "prefer", "db-ha", "role=Promoted", "5000:", behind)
            accident(day, primary)
            _await_write(day, 1)
            day.hashell("configure", "delete", "prefer")
            if harm is _lock_out:
                _follow_advice(day, behind)
            day.settle()
            day.check_rows()


def _await_write(day: Day, after_s: float) -> None:
    since = time.monotonic() + after_s
    day.wait(lambda: day.client.was_served(since), "the client is served")


def _follow_advice(day: Day, node: str) -> None:
    command = f"resource restart db-ha {node}"
    day.wait(lambda: command in hashell(day.stack, "--json", "status").out, "the status names the way out")
    day.hashell(*command.split())


def _lock_out(day: Day, node: str) -> None:
    for command in ("config set masterauth wrong", "client kill type master"):
        day.stack.run(node, *CLIENT, *command.split()).ok()


def _freeze(day: Day, node: str) -> None:
    send_signal(day.stack[node], day.database.pid_of(node), signal.SIGSTOP)


def _kill(day: Day, node: str) -> None:
    send_signal(day.stack[node], day.database.pid_of(node), signal.SIGKILL)


def _power_cut(day: Day, node: str) -> None:
    day.may_be_fenced.add(node)
    day.stack.cut_power(node)
    day.wait(lambda: set(day.addresses.held) - {node}, "another node has the address")
    day.stack.boot(node)


def _blackout(day: Day, _primary: str) -> None:
    for node in day.stack.names:
        day.stack.cut_power(node)
    for node in day.stack.names:
        day.stack.boot(node)
