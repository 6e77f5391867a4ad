"""A day in the life of a database: planned work and accidents, and after each of them the same checks."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import msgspec

from tests.databases.client import Client
from tests.databases.controls import controls_of, hashell
from tests.databases.database import RESOURCE, Database
from tests.databases.judge import Broken, check_rows, is_whole, longest_wait
from tests.databases.servers import Servers
from tests.databases.timeline import timeline
from tests.labs.hosts.client import Watch
from tests.labs.hosts.fenced import THREE
from tests.labs.stacks.servers import PacemakerLab
from tests.labs.stacks.stack import Setup, Stack
from tests.labs.waiting import TookTooLong, wait_until


LIMIT_S = 240.0
LOOK_S = 0.5


class Result(msgspec.Struct, frozen=True):
    """A step that has passed."""

    step: str
    wait_s: float
    """The longest time for which the client got no acknowledgement."""
    took_s: float
    rows: int
    """How many rows have been acknowledged since the morning. Every server has all of them."""
    primary: str

    def __str__(self) -> str:
        found = f"the client waited {self.wait_s:.1f} s, {self.rows} rows, the primary is {self.primary}"
        return f"{self.step} took {self.took_s:.0f} s; {found}"


class Day:
    """A database that runs in a cluster, with its client. See `morning`."""

    def __init__(self, database: Database, client: Client, servers: Servers, addresses: Watch) -> None:
        self.database = database
        self.stack = database.stack
        self.controls = controls_of(database)
        self.client = client
        self.servers = servers
        self.addresses = addresses
        self.primary = ""
        """The node that had the floating address when the cluster last settled."""
        self.successors: list[str] = []
        self.failures: Counter[str] = Counter()
        """The fail counts of each node at that time."""
        self.may_be_fenced: set[str] = set()
        self._began = 0.0
        self._fencings_seen = 0
        self._waiting_for = ""

    def live(self, name: str, step: Callable[[Day], None]) -> Result:
        """Take a step, which ends with a settled cluster. Then no acknowledged row may be missing on any server."""
        began = self._began = time.monotonic()
        try:
            step(self)
            self._check_safety()
            rows = self.check_rows()
        except AssertionError as failure:
            failure.add_note(f"in the step '{name}' of {self.database.name} on {self.stack.name}")
            raise
        wait_s = longest_wait(self.client.writes[:], began)
        return Result(name, round(wait_s, 2), round(time.monotonic() - began, 1), rows, self.primary)

    def timeline(self) -> str:
        """What happened when in the last step."""
        logs = {node: self.stack.log(node).read_text(errors="replace") for node in self.stack.names}
        return timeline(logs, self.client.writes[:], self._began, self._began + time.time() - time.monotonic())

    def hashell(self, *words: str) -> str:
        """Run the shell as an administrator would. It must succeed."""
        return hashell(self.stack, *words).ok().out

    def settle(self, *, without: str = "", also: Callable[[], bool] = lambda: True) -> None:
        """Wait until the client is served, all servers but one replicate, and agent and cluster know that."""
        nodes = [node for node in self.stack.names if node != without]
        since = time.monotonic()
        self.wait(lambda: self._is_settled(nodes, since) and also(), "the database has settled")

    def wait(self, condition: Callable[[], object], what: str) -> None:
        """Wait for a state, but not when a promise has been broken meanwhile."""
        self._waiting_for = what
        try:
            wait_until(lambda: self._check_safety() or condition(), LIMIT_S, what, LOOK_S)
        except TookTooLong as failure:
            failure.add_note(self._describe())
            raise

    def await_readiness(self) -> None:
        """On a busy machine, a late monitor may make the cluster not ready for a moment."""
        self.wait(lambda: hashell(self.stack, "cluster", "readiness").code == 0, "the cluster is ready")

    def check_rows(self) -> int:
        """The primary has every acknowledged row at once, and the others soon. Returns how many there are."""
        writes = self.client.writes[:]
        check_rows(writes, self._rows(self.primary), self.primary)
        wanted = {write.row for write in writes}
        for node in self.servers.look():
            self.wait(lambda node=node: wanted <= self._rows(node), f"{node} has all acknowledged rows")
        return len(writes)

    def _rows(self, node: str) -> set[int]:
        return wait_until(lambda: self.servers.rows(node), LIMIT_S, f"{node} tells its rows", LOOK_S)

    def _check_safety(self) -> None:
        if self.servers.rivals:
            raise Broken(f"{' and '.join(self.servers.rivals[0])} were primaries at the same time")
        # Patroni calls no callback for a crashed server until it has started it again, so its address stays too long.
        if self.stack.is_fencing and self.addresses.most_at_once() > 1:
            raise Broken("two hosts had the floating address at the same time")
        fenced = self.stack.fenced[self._fencings_seen :]
        self._fencings_seen += len(fenced)
        if healthy := set(fenced) - self.may_be_fenced:
            raise Broken(f"{', '.join(sorted(healthy))} was fenced without need")

    def _is_settled(self, nodes: list[str], since: float) -> bool:
        """The cheap questions come first, and none while the client waits: they would slow the recovery down.

        PAF serves in the middle of a recovery, so the last ones are repeated.
        """
        self._waiting_for = "the client is served"
        if not self.client.was_served(since) or not self.client.is_served():
            return False
        servers, holders = self.servers.look(), list(self.addresses.held)
        writers = {node for node, server in servers.items() if server.writes_with}
        self._waiting_for = "all servers replicate, and a primary has the address"
        if self.database.bans_newer_standby and (stopped := set(nodes) - set(servers)) and self.stack.is_idle():
            self._readmit_banned(stopped)
        if not is_whole(servers, nodes) or len(holders) != 1 or holders[0] not in writers:
            return False
        self._waiting_for, looked = "the cluster is idle", time.monotonic()
        if not self.stack.is_idle():
            return False
        self._waiting_for = "the agent knows the standbys"
        self.primary = holders[0]
        self.successors = self.database.successors(self.primary, [node for node in nodes if node != self.primary])
        if not self.successors:
            return False
        self._waiting_for = "the status says what the servers say"
        roles, self.failures = self.controls.status()
        if roles != {node: "Promoted" if node in writers else "Unpromoted" for node in nodes}:
            return False
        is_unchanged = self.servers.look() == servers and self.stack.network.holders() == holders
        return is_unchanged and self.stack.is_idle() and self.client.was_served(looked)

    def _readmit_banned(self, stopped: set[str]) -> None:
        configuration = self.hashell("configure", "show")
        for node in stopped:
            if f"cli-ban-{RESOURCE}-on-{node}" in configuration:
                self.database.rebuild(node)

    def _describe(self) -> str:
        status = self.controls.describe() if self.stack.running() else "no daemon runs"
        lines = [f"waiting until {self._waiting_for}", *(f"{node}: {it}" for node, it in self.servers.look().items())]
        return "\n".join([*lines, f"the client's last refusal: {self.client.last_refusal}", status])


@contextmanager
def morning(
    kind: type[Database],
    software: type[Stack],
    folder: Path,
    deadtime_s: int,
    names: tuple[str, ...] = THREE,
    timers: str = "",
    at_boot: str = "",
) -> Iterator[Day]:
    """Hosts with the database, set up as the manual prints it. The client has begun to write."""
    prepare = partial(kind.prepare, software)
    setup = Setup(
        names=names,
        own=kind.own,
        prepare=prepare,
        at_boot=at_boot + kind.at_boot,
        deadtime_s=deadtime_s,
        timers=timers,
        restart_grace_s=60,
    )
    with software(folder, setup) as stack:
        database = kind(stack)
        if isinstance(stack, PacemakerLab):  # It cannot hold a lost primary.
            for node in stack.names:
                database.sh(node, "systemctl disable corosync pacemaker")
        database.install()
        database.set_up()
        with Client(database) as client, Servers(database) as servers, Watch(stack.network) as addresses:
            day = Day(database, client, servers, addresses)
            day.settle()
            yield day
