"""The turn of one node. Each stage can be repeated: it first looks at what has been done."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from hashell.cluster.rolling.hosts import COMMAND, PIECE_BYTES, REBOOT, Hosts, Job, Silence
from hashell.cluster.rolling.order import next_node, with_turn
from hashell.cluster.rolling.outages import with_gaps
from hashell.cluster.rolling.record import Stage
from hashell.cluster.rolling.record_store import Displaced, RecordStore
from hashell.cluster.rolling.snapshot import (
    STANDBY,
    Kind,
    Obstacle,
    RollingSnapshot,
    has_lasting_standby,
    standby_edits,
)
from hashell.errors import Failed, Refused, TimedOut
from hashell.planning.waiting.work import begun
from hashell.session.retry import NotYet
from hashell.status.findings.facts import some
from hashelld.model.ids import NodeId, without_number
from hashelld.wire.client import Done, SetAttribute


SELF_START_S: Final = 10.0
"""A daemon that has not joined after this time is started: it may not be enabled, or the command has stopped it."""
LINE_BYTES: Final = 4096
"""Output without an end of line is shown in pieces of this length."""
_KILLED: Final = 128
"""Higher exit codes tell of a signal. A machine that goes down ends the job that asked for it."""


class Rebooting(Exception):
    """The next step is to reboot the machine on which this shell runs."""


class Turns:
    """Takes the nodes through their stages. A failure raises `Failed` or `TimedOut`."""

    def __init__(self, store: RecordStore, hosts: Hosts, line: str, excused: Iterable[Obstacle]) -> None:
        self._store = store
        self._hosts = hosts
        self._line = line
        self._excused = frozenset(excused)
        """The damage that was accepted at the beginning."""
        self._is_forced = store.session.options.force
        self._progress = store.session.progress

    def take_all(self) -> None:
        """Go on until no node that is online is left. Raises `Rebooting`."""
        stages = {
            Stage.COMMAND: self._patch,
            Stage.REBOOT: self._reboot,
            Stage.JOIN: self._join,
            Stage.SETTLE: self._settle,
        }
        if node := self._store.record.node:
            self._announce(node)
            self._resume(node)
        while self._store.record.node or (self._store.record.waiting and self._take_out()):
            stages[self._store.record.stage](self._store.record.node)

    def _announce(self, node: str) -> None:
        record = self._store.record
        self._progress.heading(f"{node} ({len(record.done) + 1} of {len(record.nodes)})")

    def _resume(self, node: str) -> None:
        """Any service that worked before the turn may still be on its way from the node."""
        store = self._store
        parts = store.snapshot().running.service_of.items()
        worked = {without_number(name) for name, service in parts if service not in store.record.down}
        store.disturb(store.record, (node,), worked)

    # Before anything is done to a node.

    def _await_turn(self) -> tuple[str, RollingSnapshot]:
        """The node whose turn it is, once the cluster can spare it. During the wait, another may become the next."""
        store = self._store
        node = store.record.node or next_node(store.record, store.snapshot(), self._hosts.own)
        while True:
            if not store.record.node:
                store.disturb(store.record, (node,) if node else ())
            store.wait_idle("waiting for the resources of the next node", lambda _: "", store.within_ms)
            snapshot = store.wait_idle("waiting until the cluster can spare a node", self._against, store.patience_ms)
            awaited, node = node, next_node(store.record, snapshot, self._hosts.own)
            if node == awaited:
                return node, snapshot

    def _take_out(self) -> bool:
        """Make sure that the cluster can do without the node whose turn it is, and that nothing runs there.

        This comes before the command, and again before the reboot: much may have happened in between. Returns False if
        no node is left.
        """
        store = self._store
        node, snapshot = self._await_turn()
        record = with_gaps(store.record, snapshot)
        if not node:
            return False
        is_new, leaving = not record.node, snapshot.services_on(node)
        if is_new:
            self._announce(node)
            record = with_turn(record, snapshot, node)
        if not (is_new or leaving) and has_lasting_standby(snapshot.cib, node):
            self._await_services(node)
            return True
        store.save(replace(record, moved_ms=snapshot.status.wall_ms), lambda cib: standby_edits(cib, node, is_on=True))
        try:
            store.wait_idle(f"moving the services away from {node}", self._undrained, store.within_ms)
            self._await_services(node)
        except (Failed, TimedOut) as failure:
            if is_new and not isinstance(failure, Displaced) and (missed := self._take_back(node)):
                raise type(failure)(
                    f"{failure}. {missed} did not work without {node}, so its standby is ended"
                ) from None
            raise
        moved = f", and {some(leaving)} left it" if leaving else ""
        self._progress.event(f"{node} is in standby{moved}")
        return True

    def _await_services(self, node: str) -> None:
        """An idle cluster may still lack a promoted instance, until an agent has set its score."""
        store = self._store
        snapshot = store.wait_idle(
            f"waiting for the services to work without {node}",
            lambda now: "" if self._is_forced else _down(now, store.record.down),
            store.patience_ms,
        )
        if (record := with_gaps(store.record, snapshot)) != store.record:
            store.save(record)

    def _take_back(self, node: str) -> str:
        """If services have not come up elsewhere, let them return to the node, which is untouched. Returns them."""
        record, snapshot = self._store.record, self._store.snapshot()
        missed = [name for name in snapshot.down if name not in record.down]
        if not missed or record.keeps_standby:
            return ""
        self._store.save(with_gaps(record, snapshot).without_turn(), lambda cib: standby_edits(cib, node, is_on=False))
        return some(missed)

    def _against(self, snapshot: RollingSnapshot) -> str:
        record = self._store.record
        found = list(snapshot.troubles(record.failing, record.node))
        if node := next_node(record, snapshot, self._hosts.own):
            found += snapshot.obstacles_to(node, snapshot.with_standby(node, is_on=True), record.failing)
        return self._judged(found)

    def _undrained(self, snapshot: RollingSnapshot) -> str:
        record = self._store.record
        if missing := self._judged(snapshot.troubles(record.failing, record.node)):
            return missing
        if work := sorted(one for one in begun(snapshot.view) if one.node == record.node):
            return f"the {work[0].operation} of {work[0].resource} has not ended there"
        staying = snapshot.services_on(record.node)
        return f"{some(staying)} should have left it: see resource why {staying[0]}" if staying else ""

    def _judged(self, obstacles: Iterable[Obstacle]) -> str:
        """What to wait for. Raises `Failed` for what does not pass by itself."""
        found = counting(obstacles, self._excused, is_forced=self._is_forced)
        if lasting := [one.text for one in found if one.kind in (Kind.DAMAGE, Kind.FINAL)]:
            raise Failed("; ".join(lasting))
        return "; ".join(one.text for one in found)

    # The command.

    def _patch(self, node: str) -> None:
        store = self._store
        name = f"{store.record.began_ms}.{store.record.command}"
        job = self._job(node, COMMAND)
        is_watched = job.pid is not None
        if is_watched:
            self._progress.event(f"the command that was started earlier still runs on {node}")
            job = self._follow(node)
        if job.name != name or (job.code != 0 and not is_watched):
            self._take_out()
            if why := self._hosts.start(node, name, self._line, self._job(node, COMMAND).boot):
                raise Failed(f"the command could not be started: {why}")
            self._progress.event(f"the command runs on {node}")
            job = self._follow(node)
        if job.name != name or job.code is None:
            raise Failed(f"the command was killed, or the machine went down. Its output is in {job.path} there")
        if job.code:
            raise Failed(f"the command ended with exit code {job.code}. Its output is in {job.path} there")
        self._progress.event(f"the command has succeeded on {node}")
        if node == self._hosts.own:
            self._await_member(node)  # The record can be changed only through its daemon.
        elif not store.record.reboots:
            # The open connection outlives a broken sshd, so the command could shut the user out of all nodes.
            self._hosts.log_out(node)
            self._job(node, COMMAND)
        store.save(replace(store.record, stage=Stage.REBOOT if store.record.reboots else Stage.JOIN, boot=job.began))
        if store.wait(
            "waiting for the cluster", lambda: not store.snapshot().has_flag(node, STANDBY), store.patience_ms
        ):
            raise Failed("somebody ended its standby while the command ran: check the services that have started there")

    def _job(self, node: str, kind: str, offset: int | None = None) -> Job:
        """A look at a machine. It is waited for, because an update may restart sshd or the network."""

        def look() -> Job | NotYet:
            found = self._hosts.look(node, kind, offset)
            return NotYet(found.reason) if isinstance(found, Silence) else found

        doing = f"asking {node} by ssh" if offset is None else f"running the command on {node}"
        return self._store.wait(doing, look, self._store.within_ms)

    def _follow(self, node: str) -> Job:
        """Show the output of the command until it has ended. It may take any time."""
        offset, rest = 0, b""
        with self._progress.waiting(f"running the command on {node}"):
            while True:
                job = self._job(node, COMMAND, offset)
                offset += len(job.output)
                has_more = len(job.output) == PIECE_BYTES
                has_ended = job.pid is None and not has_more
                *lines, rest = (rest + job.output).split(b"\n")
                if rest and (has_ended or len(rest) > LINE_BYTES):
                    lines, rest = [*lines, rest], b""
                self._show(node, lines)
                if has_ended:
                    return job
                if not has_more:
                    self._store.clock.rest()

    def _show(self, node: str, lines: list[bytes]) -> None:
        """Of a line that was written several times, as progress bars do, only the last text is shown."""
        session = self._store.session
        known = session.known_secrets()
        for line in lines:
            text = line.decode(errors="replace").rstrip("\r").rpartition("\r")[2]
            self._progress.text(known.masked(text), f"  {node}: ")

    # The reboot.

    def _reboot(self, node: str) -> None:
        store = self._store
        name = unconfirmed = ""

        def look() -> NotYet | None:
            nonlocal name, unconfirmed
            job = self._hosts.look(node, REBOOT)
            if isinstance(job, Silence):
                return NotYet(job.reason)
            if job.boot != store.record.boot:
                return None
            if not name and job.pid is None:
                name, unconfirmed = self._order_reboot(node)
            elif unconfirmed and job.name != name:
                raise Failed(f"it could not be rebooted: {unconfirmed}")
            elif job.name == name and 0 < (job.code or 0) <= _KILLED:
                said = self._job(node, REBOOT, 0).output.decode(errors="replace").strip().rpartition("\n")[2]
                raise Failed(f"it could not be rebooted: {said.removesuffix('.') or f'exit code {job.code}'}")
            return NotYet("it has not gone down yet")

        store.wait(f"waiting for {node} to reboot", look, store.within_ms)
        self._progress.event(f"{node} has rebooted")
        if node == self._hosts.own:
            self._await_member(node)
        store.save(replace(store.record, stage=Stage.JOIN))

    def _order_reboot(self, node: str) -> tuple[str, str]:
        """Returns the name of the job, and why the order was not confirmed: the machine may have gone down first."""
        self._take_out()
        if node == self._hosts.own:
            raise Rebooting
        record = self._store.record
        name = str(record.changed_ms)
        self._progress.event(f"rebooting {node}")
        return name, self._hosts.reboot(node, name, record.boot)

    # Back into the cluster.

    def _await_member(self, node: str) -> None:
        store = self._store
        start_s = store.clock.now() + SELF_START_S
        failure: str | None = None

        def look() -> NotYet | None:
            nonlocal failure
            if failure is None and store.clock.now() >= start_s:
                failure = self._hosts.start_service(node)
            if failure and store.clock.now() >= start_s + store.patience_ms / 1000:
                raise Failed(f"its daemon does not start: {failure}")
            try:
                snapshot = store.snapshot()
            except Refused as starting:
                return NotYet(str(starting))
            return (
                None
                if node in snapshot.members and snapshot.status.dc
                else NotYet(failure or "it is not in the cluster")
            )

        store.wait(f"waiting for {node} to join", look, store.within_ms)

    def _join(self, node: str) -> None:
        store = self._store

        def unready(snapshot: RollingSnapshot) -> str:
            """What is wrong elsewhere is no reason to keep this node from helping."""
            self._judged(one for one in snapshot.troubles(store.record.failing) if one.node == node)
            return "" if node in snapshot.members else "it is not in the cluster"

        self._await_member(node)
        snapshot = store.wait_idle(f"waiting for the probes on {node}", unready, store.within_ms)
        record = with_gaps(store.record, snapshot)
        if not snapshot.has_flag(node, STANDBY):
            self._progress.warn(f"Somebody has ended the standby of {node} before the end of its turn.")
        if record.passing_standby and STANDBY not in snapshot.transient(node):
            store.session.expect(SetAttribute(node=NodeId(node), name=STANDBY, value="on"), Done)
            store.wait_idle(
                f"keeping {node} in standby",
                lambda now: "" if STANDBY in now.transient(node) else "its attribute is not set",
                store.patience_ms,
            )
        store.save(
            replace(record, stage=Stage.SETTLE, moved_ms=snapshot.status.wall_ms),
            lambda cib: () if record.keeps_standby else standby_edits(cib, node, is_on=False),
        )

    def _settle(self, node: str) -> None:
        store = self._store

        def unsettled(snapshot: RollingSnapshot) -> str:
            found = counting(snapshot.troubles(store.record.failing), self._excused, is_forced=self._is_forced)
            if any(one.node == node for one in found):
                self._put_back(node, snapshot)
            missing = self._judged(found) or _down(snapshot, store.record.down)
            return missing or "; ".join(snapshot.lacking(store.record.instances, store.record.failing))

        snapshot = store.wait_idle(f"waiting for the instances on {node}", unsettled, store.within_ms)
        store.save(with_gaps(store.record, snapshot).after_turn())
        self._progress.event(
            f"{node} is {'back, and stays in standby' if snapshot.has_flag(node, STANDBY) else 'online'}"
        )

    def _put_back(self, node: str, snapshot: RollingSnapshot) -> None:
        """A resource fails on the patched node: that goes back into standby, unless a service needs it."""
        if not any(snapshot.obstacles_to(node, snapshot.with_standby(node, is_on=True), self._store.record.failing)):
            record = replace(
                with_gaps(self._store.record, snapshot), stage=Stage.JOIN, moved_ms=snapshot.status.wall_ms
            )
            self._store.save(record, lambda cib: standby_edits(cib, node, is_on=True))


def counting(obstacles: Iterable[Obstacle], excused: frozenset[Obstacle], *, is_forced: bool) -> list[Obstacle]:
    """The obstacles that are not accepted."""
    return [one for one in obstacles if one not in excused and not (is_forced and one.kind is Kind.LOSS)]


def _down(snapshot: RollingSnapshot, before: tuple[str, ...]) -> str:
    names = [name for name in snapshot.down if name not in before]
    return f"{some(names)} should work by now: see resource why {names[0]}" if names else ""
