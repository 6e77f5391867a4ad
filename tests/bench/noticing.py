"""Measures how soon a failure is noticed: `python -m tests.bench.noticing [--runs N]`, as root.

A cluster of one node in namespaces runs a resource that is monitored once an hour. Its process is killed. The
times run from then until the lines in the daemon's log: the daemon has noticed, and the monitor that it then runs has
failed. Of a real server, the process in its pid file is killed.
"""

from __future__ import annotations

import argparse
import os
import re
import signal
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import datetime
from functools import partial
from pathlib import Path

import msgspec

from tests.bench.killed_servers import SERVERS, Server
from tests.bench.running import FAILED, can_run, count_in, median_of, print_table, say, some_of, workplace
from tests.bench.usage import family_of
from tests.labs.hosts.netns import Host, Network
from tests.labs.hosts.systemd import SystemdHost, cgroups
from tests.labs.waiting import TookTooLong, let_pass, wait_until


LIMIT_S = 60.0
REST_S = 0.3
LOG = "/run/hashelld.log"
PROGRAM = ("/bin/sleep", "86400")
UNIT = f"[Service]\nExecStart={' '.join(PROGRAM)}\n"
EVENTS = ("watch.noticed", "agent.failed")
Machine = Host | SystemdHost


class Case(msgspec.Struct, frozen=True):
    """A resource whose process is killed."""

    label: str
    resource: str
    server: Server | None = None

    @property
    def promotable(self) -> str:
        return "" if self.server is None else self.server.promotable


CASES = {
    "process": Case("Process is killed", f"ocf:hashell:Process params command='{' '.join(PROGRAM)}'"),
    "systemd": Case("systemd unit is killed", "systemd:sleeper"),
    **{name: Case(f"{one.label} is killed", one.resource, server=one) for name, one in SERVERS.items()},
}


class Bench:
    """A host with a running daemon."""

    def __init__(self, host: Machine) -> None:
        self._host = host
        self._log = Path(f"/proc/{host.pid}/root{LOG}")
        host.shell("cluster", "init", "--name", "bench", "node1=127.0.0.1").ok()
        host.run("sh", "-c", f'setsid "{sys.executable}" -m hashelld run </dev/null >{LOG} 2>&1 &').ok()
        host.shell("cluster", "wait_for_startup").ok()
        host.shell("configure", "property", "stonith-enabled=false").ok()
        host.shell("configure", "op_defaults", "timeout=60s").ok()

    def measure(self, name: str, runs: int) -> list[tuple[float, ...]]:
        """The milliseconds until each of the `EVENTS`, in each run. The first run that fails is the last."""
        case, found = CASES[name], []
        line = f"primitive {name} {case.resource} op monitor interval=1h"
        if case.promotable:
            line += f" op monitor interval=59m role=Promoted\nclone {name}-ha {name} meta {case.promotable}"
        if case.server is not None:
            self._host.run("sh", "-ec", case.server.setup).ok()
        mark = self._log.stat().st_size
        self._host.shell("--force", "configure", "load", "update", "-", text=f"{line}\n").ok()
        for number in range(1, runs + 1):
            wait_until(partial(self._is_watched, name, mark), LIMIT_S, f"{name} runs, and is monitored", 0.1)
            self._host.shell("--wait", "resource", "cleanup", name).ok()  # Failures in a row would bring pauses.
            let_pass(REST_S)
            mark = self._log.stat().st_size
            victims, began = self._victims(case), time.time()  # The search does not count.
            kill(*victims)
            let_pass(REST_S)  # Looking would take a core from the daemon.
            found.append(tuple(self._ms_until(event, name, mark, began) for event in EVENTS))
            say(f"{case.label}, run {number} of {runs}: {' and '.join(map(words, found[-1]))} ms")
            if FAILED in found[-1]:
                break
        self._host.shell("--wait", "resource", "stop", name).ok()
        self._host.shell("configure", "delete", "--cascade", name).ok()
        return found

    def _victims(self, case: Case) -> tuple[int, ...]:
        if case.server is None:
            return (self._process(),)
        pid = self._host.run("head", "-n", "1", case.server.pid_file).ok().out.strip()
        server = self._process_known_as(pid)
        workers = set(family_of(server)) - {server} if case.server.leaves_workers else ()
        return (server, *workers)

    def _process(self) -> int:
        for pid in family_of(self._host.pid):
            with suppress(OSError):
                if tuple(Path(f"/proc/{pid}/cmdline").read_text().split("\0")[:-1]) == PROGRAM:
                    return pid
        raise AssertionError("the resource's process does not run")

    def _process_known_as(self, inner: str) -> int:
        for pid in family_of(self._host.pid):
            with suppress(OSError):
                if re.search(rf"(?m)^NSpid:.*\t{inner}$", Path(f"/proc/{pid}/status").read_text()):
                    return pid
        raise AssertionError("the process of the pid file does not run")

    def _told(self, mark: int) -> str:
        return self._log.read_bytes()[mark:].decode(errors="replace")

    def _is_watched(self, resource: str, mark: int) -> bool:
        """Has the resource been started, and has that transition ended with its first monitor?"""
        operation = "promote" if CASES[resource].promotable else "start"
        pattern = rf"(?s)event=agent\.done action={resource}_{operation}_0@.*event=plan\.done"
        return bool(re.search(pattern, self._told(mark)))

    def _ms_until(self, event: str, resource: str, mark: int, began: float) -> float:
        def told() -> str:
            wanted = {f"event={event}", f"resource={resource}"}
            return next((line for line in self._told(mark).splitlines() if wanted <= {*line.split()}), "")

        try:
            moment = wait_until(told, LIMIT_S, event, 0.1).split()[0].removeprefix("time=")
        except TookTooLong:
            return FAILED
        return (datetime.fromisoformat(moment).timestamp() - began) * 1000 + 0.5  # The log rounds down.


@contextmanager
def machine(folder: Path, *, has_systemd: bool) -> Iterator[Machine]:
    """A host that is on."""
    if has_systemd:
        with SystemdHost(folder) as host:
            host.boot()
            host.write("/etc/systemd/system/sleeper.service", UNIT)
            yield host
    else:
        with Network(folder, ("node1",)) as network:
            network["node1"].boot()
            yield network["node1"]


def kill(*pids: int) -> None:
    for pid in pids:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)


def words(milliseconds: float) -> str:
    return "never" if milliseconds == FAILED else f"{milliseconds:.0f}"


def can_have_systemd() -> bool:
    if cgroups() is None:
        say("systemd and the servers are left out: they need a cgroup2 file system that can be changed")
    return cgroups() is not None and can_run("systemd", "systemctl")


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.bench.noticing", description=__doc__)
    parser.add_argument("--runs", type=count_in, default=3)
    parser.add_argument("--cases", type=some_of(CASES), default=tuple(CASES), help=f"some of {','.join(CASES)}")
    options = parser.parse_args(argv)
    if not can_run("everything", "root", "ip"):
        return 1
    with_systemd = {"systemd", *SERVERS}  # Only that host has a disk of its own for all that a server writes.
    has_systemd = not with_systemd.isdisjoint(options.cases) and can_have_systemd()
    names = [name for name in options.cases if has_systemd or name not in with_systemd]
    names = [name for name in names if name not in SERVERS or can_run(name, *SERVERS[name].needs)]
    with workplace() as folder, machine(folder, has_systemd=has_systemd) as host:
        bench = Bench(host)
        try:
            found = {name: bench.measure(name, options.runs) for name in names}
        finally:
            print(host.run("tail", "-n", "40", LOG).out)  # It is shown after an error.
    rows = [["milliseconds", "noticed", "at most", "monitor failed", "at most"]]
    for name, runs in found.items():
        cells = [words(summary(times)) for times in zip(*runs, strict=True) for summary in (median_of, max)]
        rows.append([CASES[name].label, *cells])
    print_table(rows)
    print(f"Medians and the longest of {options.runs} runs.")
    return 1 if any(FAILED in run for runs in found.values() for run in runs) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
