"""What happens in a day. Each step begins and ends with a settled cluster."""

from __future__ import annotations

import signal
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from random import Random

from hashell.cluster.ssh.at_once import on_each
from tests.databases.database import CLONE, RESOURCE, Database
from tests.databases.day import Day
from tests.databases.judge import Broken
from tests.databases.postgresql.patroni import UnderPatroni
from tests.databases.postgresql.postgresql import Paf
from tests.labs.hosts.netns import FLOATING
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.processes import send_signal


Step = Callable[[Day], None]
LAG_ROWS = 20


def switchover(day: Day) -> None:
    old, new = day.primary, day.successors[0]
    with day.controls.moving_to(new):
        day.wait(lambda: old not in day.addresses.held, f"{old} has given up the address")
        if day.database.stops_former_primary:
            _readmit(day, old)
        day.settle(also=lambda: day.primary == new)
    day.settle()
    _expect_no_failure(day)


def killed_server(day: Day) -> None:
    """The agent's monitor finds it. Each operation that fails counts once, however long the recovery takes."""
    old, pid = day.primary, day.database.pid_of(day.primary)
    send_signal(day.stack[old], pid, signal.SIGKILL)
    if not day.database.failures_of_a_crash:
        day.settle(also=lambda: day.database.pid_of(old) != pid)
        return
    without = old if day.database.stops_former_primary else ""
    day.settle(without=without, also=lambda: bool(day.failures))
    most = day.database.failures_of_a_crash + 1  # A monitor that runs just then gives another error than the next.
    if set(day.failures) != {old} or day.failures[old] > most:
        raise Broken(f"one crash on {old} has left the fail counts {dict(day.failures)}")
    if without:
        day.database.rebuild(old)
    day.hashell("resource", "cleanup", RESOURCE, old)
    day.settle(also=lambda: not day.failures)


def killed_daemon(day: Day) -> None:
    """systemd starts hashelld again, and nothing else happens. Pacemaker fences the node."""
    node = day.primary
    if not isinstance(day.stack, Hashelld):
        _lose(day, day.stack.kill)
        host_returns(day)
        return
    with _undisturbed(day):
        day.stack.kill(node)
        day.stack.start(node)
        day.settle()


def restart_in_maintenance(day: Day) -> None:
    """All daemons end and start again, as for an upgrade."""
    with _undisturbed(day):
        day.hashell("maintenance", "on")
        day.stack.await_idle()
        day.stack.stop(*day.stack.names)
        day.stack.start(*day.stack.names)
        day.stack.await_idle(*day.stack.names)
        day.hashell("maintenance", "off")
        day.settle()


def standby(day: Day) -> None:
    """The primary's node goes into standby, and comes back."""
    old = day.primary
    day.hashell("node", "standby", old)
    day.settle(without=old)
    day.check_rows()
    day.hashell("node", "online", old)
    if day.database.stops_former_primary:
        _readmit(day, old)
    day.settle()
    _expect_no_failure(day)


def power_cut(day: Day) -> None:
    _lose(day, day.stack.cut_power)


def network_cut(day: Day) -> None:
    """The primary loses the other nodes, but the client still reaches it."""
    _lose(day, day.stack.cut)
    day.stack.mend()


def host_returns(day: Day) -> None:
    (node,) = day.may_be_fenced
    day.may_be_fenced.clear()
    day.stack.boot(node, with_daemon=False)
    if isinstance(day.stack, Hashelld):  # It starts at boot.
        day.stack.await_idle(*day.stack.names)
    day.database.rebuild(node)
    day.stack.start(node)
    day.settle()
    if isinstance(day.database, Paf) and day.failures:  # A standby refuses its promotion if another is ahead of it.
        day.hashell("resource", "cleanup", RESOURCE)
        day.settle(also=lambda: not day.failures)


def full_restart(day: Day) -> None:
    """All daemons are asked to end at once, and all hosts boot again."""
    day.stack.stop(*day.stack.names)
    if left := [*day.servers.look(), *day.stack.network.holders()]:
        raise Broken(f"the daemons have ended, but a server or the address is left on {', '.join(left)}")
    day.database.prepare_full_start()
    for node in day.stack.names:
        day.stack.cut_power(node)
    on_each(day.stack.names, partial(day.stack.boot, with_daemon=False))
    day.stack.start(*day.stack.names)
    day.settle()


def stop_and_start_all(day: Day) -> None:
    """Nobody helps, and the primary stays. Where all servers take writes, the address may choose another."""
    old, first = day.primary, day.stack.names[0]
    writers = {node for node, server in day.servers.look().items() if server.writes_with}
    day.stack.shell(first, "--yes", "cluster", "stop", "--all").ok()
    if left := [*day.servers.look(), *day.stack.network.holders()]:
        raise Broken(f"the daemons have ended, but a server or the address is left on {', '.join(left)}")
    day.stack.shell(first, "cluster", "start", "--all").ok()
    day.settle()
    if day.primary not in writers:
        raise Broken(f"the primary was {old}, and is {day.primary}")
    _expect_no_failure(day)


def restart_all(day: Day) -> None:
    with _undisturbed(day):
        day.hashell("--yes", "cluster", "restart", "--all")
        day.settle()


def lagging_favourite(day: Day) -> None:
    """The standby with the best score lacks acknowledged rows when the primary dies. PAF must promote the other."""
    favourite, other = day.successors
    day.database.sh(favourite, f"ip route add blackhole {FLOATING}")

    def lags() -> bool:
        rows = day.servers.rows(favourite)
        return rows is not None and sum(write.row not in rows for write in day.client.writes[:]) > LAG_ROWS

    def cut_power(primary: str) -> None:
        day.stack.cut_power(primary)
        day.database.sh(favourite, f"ip route delete blackhole {FLOATING}")

    day.wait(lags, f"{favourite} lags")
    _lose(day, cut_power)
    if day.primary != other or not day.failures[favourite]:
        raise Broken(f"{favourite} was to refuse its promotion, and {other} to take over; {day.primary} did")


STEPS: dict[str, Step] = {
    "switchover": switchover,
    "killed-server": killed_server,
    "killed-daemon": killed_daemon,
    "maintenance": restart_in_maintenance,
    "standby": standby,
    "power-cut": power_cut,
    "return": host_returns,
    "network-cut": network_cut,
    "full-restart": full_restart,
    "lagging-favourite": lagging_favourite,
}
LOSSES = ("power-cut", "network-cut", "lagging-favourite")
OF_PATRONI = ("switchover", "killed-server", "power-cut")
PERIOD_S = 10.0
"""Patroni's default loop. The interval of the primary's monitor in the recipes divides it."""


def steps_of(kind: type[Database], wanted: Sequence[str] | None = None, rounds: int = 1) -> list[str]:
    """The steps of a day, by default all. A lost host returns before the next step."""
    names = [name for name in wanted or STEPS if _is_possible(kind, name)] * rounds
    steps = [step for name in names for step in ((name, "return") if name in LOSSES else (name,))]
    return steps[:-1] if steps[-1:] == ["return"] else steps


def pauses(steps: Sequence[str], chance: Random) -> list[float]:
    """How long the client writes before each step. The rounds of a step are spread evenly over `PERIOD_S`.

    A cluster settles just after a monitor or a turn of its loop. Without a pause, every accident would come then.
    """
    offsets = {name: chance.random() for name in steps}
    return [
        0.0 if name == "return" else PERIOD_S * (steps[:at].count(name) + offsets[name]) / steps.count(name)
        for at, name in enumerate(steps)
    ]


def _is_possible(kind: type[Database], name: str) -> bool:
    if kind is UnderPatroni:
        return name in OF_PATRONI
    return name != "return" and (name != "lagging-favourite" or kind is Paf)


def _lose(day: Day, accident: Callable[[str], object]) -> None:
    """The primary's node has an accident, and a cluster with fencing must fence it."""
    old, before = day.primary, len(day.stack.fenced)
    day.may_be_fenced.add(old)
    accident(old)
    if day.stack.is_fencing:
        day.wait(lambda: old in day.stack.fenced[before:], f"{old} is fenced")
    day.settle(without=old)


def _readmit(day: Day, node: str) -> None:
    if len(day.stack.names) > 2:  # A pair has no standby now.
        day.settle(without=node)
    day.wait(lambda: f"resource rebuild {CLONE} {node}" in day.controls.describe(), "the status names the rebuild")
    day.database.rebuild(node)


def _expect_no_failure(day: Day) -> None:
    if day.failures:
        raise Broken(f"planned work has left the fail counts {dict(day.failures)}")


@contextmanager
def _undisturbed(day: Day) -> Iterator[None]:
    """Within it, no server may be restarted or change its role, and the address must stay up."""

    def seen() -> dict[str, object]:
        processes = {node: day.database.pid_of(node) for node in day.stack.names}
        return {"primary": day.primary, "processes": processes, "changes of the address": len(day.addresses.changes)}

    before = seen()
    yield
    if (after := seen()) != before:
        raise Broken(f"the database was disturbed: before {before}, after {after}")
    _expect_no_failure(day)
