"""Random events in a row, on a database that is left alone.

A fenced host boots at once, and starts hashelld. The administrator only ends the cause of an accident, and types the
commands that `status` prints. These promises are checked:

- A primary that serves the client has every acknowledged row. Redis may lose those of a few seconds.
- If `cluster readiness` has said Ready, the client is served again after the next accident, without any help.
- While the service waits, `status` has a critical finding, and the cluster is not Ready.
- There are never two primaries. No node is fenced without need, or again and again.
- After the repair, all servers replicate and have all rows, and the cluster is Ready.
"""

from __future__ import annotations

import shlex
import time
from collections import Counter
from collections.abc import Callable

from tests.databases.accidents import Accident, Damage, Event
from tests.databases.day import Day, Result
from tests.databases.judge import Broken, Write, check_rows, is_whole, longest_wait
from tests.databases.redis.redis import Redis
from tests.labs.waiting import TookTooLong, let_pass, wait_until


LOOK_S = 1.5
LIMIT_S = 300.0
STEADY_S = 3.0
"""The client has to be served for so long: PAF also serves in the middle of a recovery."""
PATIENCE_S = 30.0
"""How long a cluster that has not promised to survive is watched."""
HELP_AFTER_S = 8.0
"""The administrator types a command when `status` has shown it for so long."""
ONLY_EXPLAIN = ("resource why", "cluster quorum", "cluster readiness")
FENCINGS_MAX = 2
"""Of one node in one event, which has up to two accidents."""
REDIS_LOSS_S = 10.0
"""As hashell-databases(7) states it."""


class RandomRun:
    """Takes a settled day through events. What it sees and types is printed, as the log of the run."""

    def __init__(self, day: Day) -> None:
        self.day, self.stack = day, day.stack
        self.lost: set[int] = set()
        """The rows that Redis has lost within its limit."""
        self._causes: list[Damage] = []
        self._may_be_fenced: set[str] = set()
        self._fenced_before = len(self.stack.fenced)
        self._story: list[str] = []
        self._findings: list[dict] = []
        if isinstance(day.database, Redis):
            day.database.confirmation = ()  # Readiness and the limit of the loss are for clients without WAIT.

    def live(self, event: Event) -> tuple[Result, str]:
        """Go through an event and its repair. Also returns what has happened, in words."""
        let_pass(event.pause_s)
        began, self._story = time.monotonic(), []
        try:
            self._suffer(event.accident, event.standby)
            if event.further is not None:
                if event.ends_first:
                    self._end_causes()
                    self._wait(lambda: self.stack.is_idle(*self.stack.names), "all nodes are back")
                self._suffer(event.further, event.standby)
            self._end_causes()
            self._repair()
        except AssertionError as failure:
            status = self.day.controls.describe() if self.stack.running() else ""
            failure.add_note(f"{'; '.join(self._story)}\n{self.day.servers.look()}\n{status}")
            raise
        if fenced := self.stack.fenced[self._fenced_before :]:
            self._note(f"fenced {', '.join(fenced)}")
        self._fenced_before += len(fenced)
        self._may_be_fenced.clear()
        name = event.accident.cause.__name__.replace("_", "-")
        if not event.accident.hits_primary:
            name += "-standby"
        if event.further is not None:
            name += "-and-more"
        wait_s, took_s = longest_wait(self.day.client.writes[:], began), time.monotonic() - began
        result = Result(name, round(wait_s, 2), round(took_s, 1), len(self._writes()), self.day.primary)
        return result, "; ".join(self._story)

    def _suffer(self, accident: Accident, standby: int) -> None:
        is_ready = self._is_ready()
        node = self._victim(accident, standby)
        self._note(f"{'Ready' if is_ready else 'not Ready'}: {accident.cause.__name__} on {node}")
        self._causes.append(damage := accident.cause(self.day, node))
        began = time.monotonic()
        self._may_be_fenced.update(damage.may_be_fenced)

        def has_survived() -> bool:
            return self._is_served(began) and bool(damage.has_played_out()) and self._check_primary()

        try:
            self._wait(has_survived, "the service has survived", LIMIT_S if is_ready else PATIENCE_S)
        except TookTooLong:
            if is_ready:
                raise
            self._wait(lambda: self._is_served(began) or self._admits_outage(), "status says why the service waits")

    def _victim(self, accident: Accident, standby: int) -> str:
        others = [node for node in self.stack.names if node != self.day.primary and self.stack[node].pid]
        return self.day.primary if accident.hits_primary else others[standby % len(others)]

    def _admits_outage(self) -> bool:
        labels = {one["label"] for one in self._look_at_status() if one["state"] == "critical"}
        if not labels or self._is_ready():
            return False
        self._note(f"waits with {', '.join(sorted(labels))}")
        return True

    def _end_causes(self) -> None:
        while self._causes:
            self._causes.pop().end()
        self._note("cause ended")

    def _repair(self) -> None:
        shown_since: dict[str, float] = {}
        began = time.monotonic()

        def is_repaired() -> bool:
            nonlocal shown_since
            is_served = self._is_served(began - STEADY_S) and self._check_primary()
            now, findings = time.monotonic(), self._look_at_status()
            commands = [command for one in findings if one["state"] != "ok" and (command := one.get("command"))]
            commands = [command for command in commands if not command.startswith(ONLY_EXPLAIN)]
            shown_since = {command: shown_since.get(command, now) for command in commands}
            if not self.stack.is_idle(*self.stack.names):
                return False
            is_well = is_served and is_whole(self.day.servers.look(), self.stack.names)
            if commands:
                command = min(commands, key=shown_since.__getitem__)
                if is_well or now > shown_since[command] + HELP_AFTER_S:
                    self._type(command)
                    del shown_since[command]
                return False
            return is_well and self._is_ready()

        self._wait(is_repaired, "the commands of status have repaired the database")
        wanted = {write.row for write in self._writes()}
        for node in self.stack.names:
            self._wait(lambda node=node: wanted <= (self.day.servers.rows(node) or set()), f"{node} has all rows")

    def _type(self, command: str) -> None:
        ran = self.stack.shell(self.day.primary, "--yes", *shlex.split(command))
        failure = f" (exit code {ran.code})" if ran.code else ""
        self._note(f"typed '{command}'{failure}")
        print(ran.out, ran.err, flush=True)

    def _wait(self, condition: Callable[[], object], what: str, limit_s: float = LIMIT_S) -> None:
        wait_until(lambda: self._tend() or condition(), limit_s, what, LOOK_S)

    def _tend(self) -> None:
        """Check what must hold at all times, and boot the hosts that have power."""
        if self.day.servers.rivals or self.day.addresses.most_at_once() > 1:
            raise Broken(f"there were two primaries, or two hosts with the address: {self.day.servers.rivals}")
        for node, count in Counter(self.stack.fenced[self._fenced_before :]).items():
            allowed = FENCINGS_MAX if node in self._may_be_fenced else 0
            if count > allowed:
                raise Broken(f"{node} was fenced {'without need' if count == 1 else f'{count} times'}")
        for node in self.stack.names:
            if not self.stack[node].pid and not any(node in cause.unpowered for cause in self._causes):
                self.stack[node].boot()

    def _is_served(self, since: float) -> bool:
        start, client = time.monotonic() - STEADY_S, self.day.client
        return start > since and client.is_served() and longest_wait(client.writes[-200:], start) < STEADY_S / 2

    def _check_primary(self) -> bool:
        """The server with the address must have all acknowledged rows. False if there is none that answers."""
        writes, holders = self._writes(), list(self.day.addresses.held)
        if not holders or (rows := self.day.servers.rows(holders[0])) is None:
            return False
        self.day.primary = holders[0]
        if isinstance(self.day.database, Redis):
            missing = [write for write in writes if write.row not in rows]
            if missing and (span_s := missing[-1].at - missing[0].at) <= REDIS_LOSS_S:
                self._note(f"lost {len(missing)} rows of {span_s:.1f} s")
                self.lost |= {write.row for write in missing}
        check_rows(writes, rows | self.lost, self.day.primary)
        return True

    def _writes(self) -> list[Write]:
        return [write for write in self.day.client.writes[:] if write.row not in self.lost]

    def _is_ready(self) -> bool:
        answer = self._ask("cluster readiness")
        _log(f"readiness: {answer.get('summary')}")
        return bool(answer.get("is_ready"))

    def _look_at_status(self) -> list[dict]:
        before, self._findings = self._findings, self._ask("status").get("findings", [])
        for one in (one for one in self._findings if one not in before):
            _log(f"status: {one}")
        return self._findings

    def _ask(self, line: str) -> dict:
        """Ask the primary's node if it runs: another one may be cut off."""
        nodes = sorted(self.stack.running(), key=lambda node: node != self.day.primary)
        return self.stack[nodes[0]].answer(line) if nodes else {}

    def _note(self, text: str) -> None:
        self._story.append(text)
        _log(text)


def _log(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)
