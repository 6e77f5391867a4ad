"""The events of a random run. Each only does its damage; `random_run` judges what follows."""

from __future__ import annotations

import os
import re
import signal
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from random import Random

import msgspec

from tests.databases.day import Day
from tests.databases.galera.galera import Galera
from tests.labs.hosts.netns import ip_lines


STALL_S = 20.0
"""A standby hangs for so long. A primary hangs until the cluster ends it."""
GALERA_PORT = 4567


class Damage(msgspec.Struct, frozen=True, kw_only=True):
    """What an accident has done."""

    has_played_out: Callable[[], object] = lambda: True
    """Until then, it proves nothing that the client is served."""
    end: Callable[[], object] = lambda: None
    """Ends the cause, but repairs nothing."""
    unpowered: tuple[str, ...] = ()
    """Once these hosts are off, they stay off until the cause ends."""
    may_be_fenced: tuple[str, ...] = ()


def power_cut(day: Day, node: str) -> Damage:
    is_fenced = _is_fenced_from_now(day, node)
    day.stack.cut_power(node)
    return Damage(has_played_out=is_fenced, unpowered=(node,), may_be_fenced=(node,))


def network_cut(day: Day, node: str) -> Damage:
    is_fenced = _is_fenced_from_now(day, node)
    day.stack.cut(node)
    return Damage(has_played_out=is_fenced, end=day.stack.mend, may_be_fenced=(node,))


def blackout(day: Day, _node: str) -> Damage:
    """The power returns at once."""
    for name in day.stack.names:
        if pid := day.stack[name].pid:
            os.kill(pid, signal.SIGKILL)  # All at the same moment: `cut_power` waits for each host.
    for name in day.stack.names:
        day.stack.cut_power(name)
    return Damage()


def killed_server(day: Day, node: str) -> Damage:
    """PAF cannot stop a crashed server that it does not restart, so its node may be fenced."""
    day.stack.run(node, "sh", "-c", f"kill -KILL {day.database.pid_of(node)}").ok()
    return Damage(has_played_out=day.stack.is_idle, may_be_fenced=(node,))


def killed_daemon(day: Day, node: str) -> Damage:
    day.stack.kill(node)
    return Damage(has_played_out=lambda: day.stack.is_idle(*day.stack.names))


def hang(day: Day, node: str) -> Damage:
    host, is_primary, until = day.stack[node], node in day.addresses.held, time.monotonic() + STALL_S
    program = Path(f"/proc/{host.pid}/root/proc/{day.database.pid_of(node)}/comm").read_text().strip()

    def send(number: int) -> None:
        with suppress(FileNotFoundError):  # The host is off.
            for pid in host.pids_of(program):
                with suppress(ProcessLookupError):
                    os.kill(pid, number)

    send(signal.SIGSTOP)
    return Damage(
        has_played_out=lambda: is_primary or time.monotonic() > until,
        end=lambda: send(signal.SIGCONT),
        unpowered=(node,),
        may_be_fenced=(node,),
    )


def broken_replication(day: Day, node: str) -> Damage:
    """The server's packets to the other servers vanish. `status` has to name its node."""
    is_galera = isinstance(day.database, Galera)
    ports = (f"dport {GALERA_PORT}", f"sport {GALERA_PORT}") if is_galera else (f"dport {day.database.port}",)

    def change(verb: str) -> None:
        """From outside, because the host's network outlasts a power cut."""
        ip_lines(day.stack[node].namespace, *(f"rule {verb} iif lo {port} blackhole" for port in ports))

    def reports() -> set[str]:
        findings = day.stack[node].status().get("findings", ())
        return {one["text"] for one in findings if one["state"] in ("warning", "critical") and node in one["text"]}

    earlier = reports()  # Such as the warning about repeated crashes.
    change("add")
    return Damage(has_played_out=lambda: bool(reports() - earlier), end=lambda: change("del"))


def rolling(day: Day, node: str) -> Damage:
    """With an agent that cannot restart a former primary, the run stops there, and `status` has to say how to go on."""
    words = ("--yes", "cluster", "rolling", "true", "--within", "3min")
    ran = day.stack.shell(node, *words, limit_s=900)
    # It does not begin before earlier failures have expired. To clean them up only saves that wait.
    if "Nothing was done" in ran.err and (cleanups := set(re.findall(r"resource cleanup \S+", ran.err))):
        for command in cleanups:
            day.hashell("--wait", *command.split())
        ran = day.stack.shell(node, *words, limit_s=900)
    assert "Nothing was done" not in ran.err, ran.err
    print(ran.out, ran.err, flush=True)
    if not day.database.stops_former_primary:
        ran.ok()
    return Damage()


class Accident(msgspec.Struct, frozen=True):
    """Something that happens to the node with the address, or to another one."""

    cause: Callable[[Day, str], Damage]
    hits_primary: bool = True


class Event(msgspec.Struct, frozen=True, kw_only=True):
    """All that chance decides about one event."""

    accident: Accident
    pause_s: float
    """Before it, so that accidents are not in step with the monitors."""
    standby: int
    """Which of the other nodes is meant."""
    further: Accident | None
    """Follows before anybody has repaired anything."""
    ends_first: bool
    """The first cause ends before the further accident. For example, a lost primary has booted."""


_ON_ANY_NODE = (power_cut, killed_server, hang)
ACCIDENTS = (
    *map(Accident, (*_ON_ANY_NODE, network_cut, blackout, killed_daemon, rolling)),
    *(Accident(cause, hits_primary=False) for cause in (*_ON_ANY_NODE, broken_replication)),
)
FURTHER = (*map(Accident, (power_cut, power_cut, killed_server, blackout)), Accident(power_cut, hits_primary=False))


def events(seed: int, count: int) -> list[Event]:
    """Each accident comes once before any comes again, and is followed by a further one every second time."""
    chance, found = Random(seed), list[Event]()
    followed = {accident for accident in ACCIDENTS if chance.random() < 0.5}
    while len(found) < count:
        followed ^= set(ACCIDENTS)
        for accident in chance.sample(ACCIDENTS, len(ACCIDENTS)):
            leaves_damage = accident.cause not in (blackout, killed_daemon, rolling)
            event = Event(
                accident=accident,
                pause_s=chance.uniform(0, 5),
                standby=chance.randrange(2),
                further=chance.choice(FURTHER) if leaves_damage and accident in followed else None,
                ends_first=accident.cause is not broken_replication and chance.random() < 0.7,
            )
            found.append(event)
    return found[:count]


def _is_fenced_from_now(day: Day, node: str) -> Callable[[], bool]:
    before = len(day.stack.fenced)
    return lambda: node in day.stack.fenced[before:]
