"""Begin a rolling run, go on with it, follow it, or give it up."""

from __future__ import annotations

import hashlib
from contextlib import suppress
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.caller import go_on_with
from hashell.cluster.procedures.processes import pid_of
from hashell.cluster.rolling.hosts import AFTER_BOOT, Hosts, Silence
from hashell.cluster.rolling.order import Turn, rehearse
from hashell.cluster.rolling.outages import incidents_of, outages_of, past_of, places_of, with_gaps
from hashell.cluster.rolling.record import SET, RollingRecord, Stage, record_in
from hashell.cluster.rolling.record_store import Displaced, RecordStore
from hashell.cluster.rolling.snapshot import STANDBY, Kind, Obstacle, RollingSnapshot, has_lasting_standby
from hashell.cluster.rolling.summary import BY_INCIDENTS, BY_OPERATIONS, Summary, advice_of, message_of, position_of
from hashell.cluster.rolling.turn import Rebooting, Turns, counting
from hashell.configuration.failback import fail_back
from hashell.errors import Failed, HashellError, Refused, TimedOut, Usage
from hashell.outcomes import Message
from hashell.planning.disturbance import keeps_failing
from hashell.session.retry import Clock, NotYet
from hashell.session.session import Session
from hashell.status.findings.facts import DAY_MS, some
from hashell.views.layout import one_line
from hashell.views.times import local_time
from hashelld.cib.edit import Delete
from hashelld.model.duration import format_duration
from hashelld.model.ids import without_number
from hashelld.model.wording import listed, stated
from hashelld.wire.client import GetHistory, HistoryIs
from hashelld.wire.undecodable import UNDECODABLE


LOOK_S: Final = 0.5
BUSY_MS: Final = 30_000
"""So long a run waits for a busy cluster before it begins."""
RELEASE_MS: Final = 5_000
ALIVE_S: Final = 10.0
"""So often a shell that follows another one asks whether that still runs."""
FAILURE_LENGTH: Final = 500


class RollingRequest(msgspec.Struct, frozen=True, kw_only=True):
    """What the user has asked for."""

    line: str = ""
    nodes: tuple[str, ...] = ()
    reboots: bool = False
    fails_back: bool = False
    only_goes_on: bool = False
    within_ms: int

    @property
    def digest(self) -> str:
        """It tells this command from another. It is short, so that it cannot confirm a guessed password."""
        return hashlib.sha256(self.line.encode(errors="surrogateescape")).hexdigest()[:4]


class RollingPlan(msgspec.Struct, frozen=True, kw_only=True):
    """A run that has passed its checks."""

    record: RollingRecord
    turns: tuple[Turn, ...]
    excused: frozenset[Obstacle]
    warnings: tuple[str, ...]
    before: RollingSnapshot
    after: RollingSnapshot


class Run:
    """One call of the command."""

    def __init__(self, session: Session, hosts: Hosts, request: RollingRequest, clock: Clock) -> None:
        self._session = session
        self._hosts = hosts
        self._request = request
        self._store = RecordStore(session, clock, request.within_ms)
        session.options.tells_effects = session.options.wait = False  # It tells each step, and waits for it.
        session.options.wait_ms = request.within_ms

    # Before anything changes.

    def plan(self) -> RollingPlan:
        """Check everything that can be known now. Raises `Refused`."""
        store = self._store
        snapshot = store.snapshot()
        if snapshot.status.is_restricted or not snapshot.status.may_change:
            raise Refused("A rolling run needs the right to read and change the whole configuration.")
        store.stored = begun = record_in(snapshot.cib)
        if begun is not None and (busy := self._taken(begun, snapshot)):
            raise Refused(f"{busy} {position_of(begun)}\nTo follow it: cluster rolling --continue")
        record = self._new(snapshot) if begun is None else self._resumed(begun)
        if record.stage is Stage.COMMAND:
            store.disturb(record)
            try:
                snapshot = store.wait_idle("waiting for the cluster", lambda _: "", min(BUSY_MS, store.within_ms))
            except TimedOut as late:
                raise Refused(f"Nothing was done, {late}. See: status") from None
        turns, excused, after = self._checked(record, snapshot)
        warnings = self._warnings(record, snapshot, begun, excused)
        return RollingPlan(record=record, turns=turns, excused=excused, warnings=warnings, before=snapshot, after=after)

    def _taken(self, record: RollingRecord, snapshot: RollingSnapshot) -> str:
        """Who carries the run out, as a sentence; empty if nobody does."""
        node = record.runner
        insists = self._session.options.force and not self._request.only_goes_on
        if not node:
            return ""
        if not record.process:
            is_due = node != self._hosts.own and snapshot.status.wall_ms < record.changed_ms + self._request.within_ms
            if is_due and not insists:
                return f"{node} reboots, and then continues a rolling run."
            return ""
        is_alive = record.process != self._hosts.process() and self._hosts.is_alive(node, record.process)
        if not isinstance(is_alive, Silence):
            return f"A rolling run is under way on {node} (process {pid_of(record.process)})." if is_alive else ""
        if node not in snapshot.members or insists:
            return ""
        return f"A rolling run may be under way on {node} ({is_alive.reason}). If you know that it is not, add --force."

    def _new(self, snapshot: RollingSnapshot) -> RollingRecord:
        request = self._request
        if request.only_goes_on:
            raise Refused("There is no rolling run to continue.")
        if others := [name for name in request.nodes if name not in snapshot.nodes]:
            raise Refused(f"{stated(others, 'is not a full member')} of the cluster. Use cluster run for such nodes.")
        has_record = self._session.expect(GetHistory(1, with_incidents=True), HistoryIs).incidents is not None
        has_next_dc = len(snapshot.members - {*snapshot.status.quorum.remotes}) > 1
        return RollingRecord(
            began_ms=snapshot.status.wall_ms,
            nodes=tuple(name for name in snapshot.nodes if name in (request.nodes or snapshot.nodes)),
            command=request.digest,
            reboots=request.reboots,
            fails_back=request.fails_back,
            failing=tuple(sorted(keeps_failing(snapshot.view))),
            homes={} if has_record and has_next_dc else places_of(snapshot),
        )

    def _resumed(self, begun: RollingRecord) -> RollingRecord:
        request = self._request
        record = replace(begun, fails_back=begun.fails_back or request.fails_back, failure="")
        if self._session.options.force and not request.only_goes_on:
            record = replace(record, instances={})  # The user accepts the cluster as it is.
        if request.nodes and set(request.nodes) != set(begun.nodes):
            raise Refused(f"A rolling run over {listed(begun.nodes)} has not ended.\n{self._advice(begun)}")
        if request.only_goes_on:
            if begun.unpatched and (not request.line or request.digest != begun.command):
                why = f"It has stopped: {begun.failure}." if begun.failure else "It was interrupted."
                raise Refused(f"The rolling run needs its command. {why}\n{self._advice(begun)}")
            return record
        if request.reboots != begun.reboots and set(begun.unpatched) != set(begun.nodes):
            how = "with" if begun.reboots else "without"
            raise Refused(f"A rolling run {how} --reboot has not ended: continue {how} it.\n{self._advice(begun)}")
        return replace(record, command=request.digest, reboots=request.reboots)

    def _checked(
        self, record: RollingRecord, snapshot: RollingSnapshot
    ) -> tuple[tuple[Turn, ...], frozenset[Obstacle], RollingSnapshot]:
        """The turns, the accepted damage, and the cluster at the end. A node on its way back is never held up."""
        is_forced, own = self._session.options.force, self._hosts.own
        found = list(snapshot.troubles(record.failing, record.node))
        damage = (one for one in snapshot.troubles(record.failing) if one.kind is Kind.DAMAGE)
        excused = frozenset(one for one in damage if is_forced or _is_past(one, record))
        turns, end = [], snapshot
        with self._session.progress.waiting("planning the turn of each node"):
            for turn, obstacles, after in rehearse(record, snapshot, own):
                turns.append(turn)
                end = after
                found += obstacles
        for node in (turn.node for turn in turns if turn.node in record.unpatched):
            with self._session.progress.waiting(f"trying ssh to {node}"):
                if why := self._hosts.unfit(node, reboots=record.reboots):
                    found.append(Obstacle(Kind.FINAL, f"no command can be run on {node}: {why}"))
        left = list(dict.fromkeys(counting(found, excused, is_forced=is_forced)))
        if left and record.stage is Stage.COMMAND:
            lines = ["Nothing was done, because:", *(one.text for one in left)]
            if all(one.kind in (Kind.DAMAGE, Kind.LOSS) for one in left):
                lines.append("Use --force to do it anyway.")
            raise Refused("\n  ".join(lines))
        return tuple(turns), excused | {one for one in found if one.kind is Kind.LOSS and is_forced}, end

    def _warnings(
        self,
        record: RollingRecord,
        snapshot: RollingSnapshot,
        begun: RollingRecord | None,
        excused: frozenset[Obstacle],
    ) -> tuple[str, ...]:
        found = sorted(one.text for one in excused)
        if record.failing:
            found.append(f"the run does not wait for {some(record.failing)}, which failures kept down before it")
        if begun is not None and begun.done and begun.command != record.command:
            found.append(f"{stated(begun.done, 'was')} patched with another command, which is not repeated")
        arbiter = snapshot.status.quorum.arbiter
        others = [
            *(one.node for one in snapshot.view.nodes if one.node not in snapshot.nodes),
            *filter(None, [arbiter]),
        ]
        if others and not self._request.nodes:
            found.append(
                f"{stated(dict.fromkeys(others), 'is left out')}: arbiters and Pacemaker's remote nodes are skipped"
            )
        return tuple(found)

    # Carrying it out.

    def carry_out(self) -> Message:
        """Begin a run, or go on with it."""
        with self._session.in_procedure():
            return self._lead_or_follow()

    def _lead_or_follow(self) -> Message:
        if not self._request.only_goes_on:
            return self._lead(self.plan())
        while True:
            if (ended := self._follow()) is not None:
                return ended
            stored = self._store.stored
            try:
                return self._lead(self.plan())
            except (Displaced, Refused):
                if self._is_leading() or record_in(self._store.snapshot().cib) == stored:
                    raise  # Otherwise, another shell was faster.

    def _is_leading(self) -> bool:
        stored = self._store.stored
        return stored is not None and stored.process == self._hosts.process()

    def _lead(self, plan: RollingPlan) -> Message:
        session, store = self._session, self._store
        for warning in plan.warnings:
            session.progress.warn(warning)
        session.intend(deed_of(plan), question=self._question(plan))
        if store.stored is not None:
            session.progress.paragraph(f"The rolling run of {local_time(plan.record.began_ms)} continues.")
        try:
            store.save(replace(plan.record, runner=self._hosts.own, process=self._hosts.process()))
            try:
                Turns(store, self._hosts, self._request.line, plan.excused).take_all()
            except Rebooting:
                return self._reboot_here()
            return self._finish()
        except Displaced:
            raise
        except HashellError as error:
            where = f" at {store.stored.node}" if store.stored and store.stored.node else ""
            why = str(error).removesuffix(".")
            kind = TimedOut if isinstance(error, TimedOut) else Failed
            raise kind(f"The rolling run has stopped{where}: {why}.\n{self._release(why)}") from None
        except BaseException as end:
            advice = self._release("")
            if isinstance(end, KeyboardInterrupt):
                session.progress.warn(
                    f"The rolling run is interrupted. Any command that it started on a node keeps running.\n{advice}"
                )
            raise

    def _question(self, plan: RollingPlan) -> str:
        """The question before the run, or empty. A script is asked only if a forgotten run might skip nodes."""
        session, record = self._session, plan.record
        if self._request.only_goes_on:
            return ""
        if record.done and session.status().wall_ms - record.changed_ms > DAY_MS:
            return (
                f"A rolling run has been idle since {local_time(record.changed_ms)}; cluster rolling --abort ends it. "
                f"Continue it without {listed(record.done)}?"
            )
        if session.is_interactive and not session.options.is_script:
            return f"This will {deed_of(plan)}. Continue?"
        return ""

    def _release(self, failure: str) -> str:
        """Let another shell go on, and return the advice for the user. A run that has done nothing leaves no record."""
        record = self._store.stored
        if record is None:
            return "No node was patched."
        is_empty = not record.node and not record.done
        if record.runner == self._hosts.own:
            told = one_line(self._session.known_secrets().masked(failure))[:FAILURE_LENGTH].strip()
            with suppress(HashellError):  # The next shell then finds that this one has ended.
                released = replace(record, runner="", process="", failure=told)
                self._store.save(None if is_empty else released, limit_ms=RELEASE_MS)
        return "No node was patched." if is_empty else self._advice(record)

    def _advice(self, record: RollingRecord) -> str:
        """Somebody may have ended the standby with --force."""
        is_in_standby = True
        with suppress(HashellError):
            is_in_standby = has_lasting_standby(self._session.applied().cib, record.node)
        return advice_of(record, is_in_standby=is_in_standby)

    def _reboot_here(self) -> Message:
        """Reboot this node, which ends the shell. A service continues the run after the boot."""
        store, hosts, request = self._store, self._hosts, self._request
        record = store.record
        words: tuple[str, ...] = ("cluster", "rolling", "--continue", "--within", format_duration(request.within_ms))
        if self._session.options.force:
            words += ("--force",)
        if record.waiting:
            words += (request.line,)
        unarranged = hosts.after_boot(words)
        store.save(replace(record, runner="" if unarranged else hosts.own, process=""))
        if why := hosts.reboot(hosts.own, str(store.record.changed_ms), record.boot):
            raise Failed(f"it could not be rebooted: {why}")
        if go_on_with(words):
            rest = "The run continues after the boot."
        elif unarranged:
            rest = f"It cannot continue by itself ({unarranged}). After the boot, run: cluster rolling --continue"
        else:
            rest = (
                f"After the boot it continues by itself, as {AFTER_BOOT}. For the summary: cluster rolling --continue"
            )
        data: dict[str, object] = {"state": "rebooting", "changed": True, "done": record.done, "node": hosts.own}
        return Message(text=f"\n{hosts.own} reboots now, so this shell ends before the run.\n{rest}", data=data)

    def _finish(self) -> Message:
        store = self._store
        told, is_home = self._fail_back() if store.record.fails_back else ("", None)
        summary = replace(self._summary(store.record, store.snapshot()), failback=told, is_home=is_home)
        unkept = self._hosts.keep(msgspec.json.encode(summary))  # Before the record goes: others then look for it.
        store.save(None)
        said = message_of(summary)
        warnings = (f"The summary was not stored: {unkept}",) if unkept else ()
        return replace(said, text=f"\n{said.text}", warnings=warnings)

    def _fail_back(self) -> tuple[str, bool]:
        """What the failback says, and whether all is at home. Its failure does not undo the run."""
        store = self._store
        snapshot = store.snapshot()
        store.save(replace(with_gaps(store.record, snapshot), moved_ms=snapshot.status.wall_ms))
        self._session.progress.heading("Back home")
        try:
            said = fail_back(self._session, (), (), past_of(store.record, snapshot))
        except (Refused, Failed) as error:
            return str(error), False
        return said.text, not said.is_bad

    def _summary(self, record: RollingRecord, snapshot: RollingSnapshot) -> Summary:
        incidents = tuple(incidents_of(with_gaps(record, snapshot)))
        if not record.homes:
            incidents += self._session.expect(GetHistory(1, with_incidents=True), HistoryIs).incidents or ()
        incidents = tuple(one for one in incidents if without_number(one.resource) not in record.failing)
        fenced = (one for one in snapshot.status.fenced if one.ok and one.operation != "on")
        since_ms = record.began_ms - 1000 if record.homes else record.began_ms
        return Summary(
            began_ms=record.began_ms,
            ended_ms=snapshot.status.wall_ms,
            done=record.done,
            rebooted=record.reboots,
            left_out=tuple(name for name in record.nodes if name not in record.done),
            in_standby=tuple(name for name in record.nodes if snapshot.has_flag(name, STANDBY)),
            fenced=tuple(dict.fromkeys(one.target for one in fenced if one.ended_ms >= record.began_ms)),
            outages=outages_of(incidents, snapshot, since_ms),
            measured_by=BY_OPERATIONS if record.homes else BY_INCIDENTS,
        )

    # The run of another shell.

    def _follow(self) -> Message | None:
        """Wait while another shell carries the run out. Returns its summary; None if nobody does."""
        store, clock = self._store, self._store.clock
        seen: RollingRecord | None = None
        asked_s = clock.now()
        with self._session.progress.waiting("waiting for the shell that carries the run out"):
            while True:
                snapshot = store.wait("waiting for the cluster", self._joined, store.within_ms)
                store.stored = record = record_in(snapshot.cib)
                if record is None:
                    return self._last_summary(snapshot, seen)
                if seen is not None and record.failure and not record.runner:
                    raise Failed(f"The rolling run has stopped: {record.failure}.\n{self._advice(record)}")
                if seen is None or not record.runner or clock.now() >= asked_s + ALIVE_S:
                    if not self._taken(record, snapshot):
                        return None
                    asked_s = clock.now()
                if seen is None or position_of(seen) != position_of(record):
                    self._session.progress.event(position_of(record) or "The run is about to end.")
                seen = record
                clock.rest()

    def _joined(self) -> RollingSnapshot | NotYet:
        """After a boot, the configuration of this node is out of date until it has joined."""
        try:
            snapshot = self._store.snapshot()
        except Refused as starting:
            return NotYet(str(starting))
        own = snapshot.status.node
        has_joined = (
            snapshot.status.dc
            and snapshot.status.quorum.has_quorum
            and (own in snapshot.members or own not in snapshot.nodes)
        )
        return snapshot if has_joined else NotYet("this node has not joined it")

    def _last_summary(self, snapshot: RollingSnapshot, seen: RollingRecord | None) -> Message:
        """The summary of the run that was `seen`, or the newest. It is on the node on which that ended."""
        found, unread = [], []
        for node in dict.fromkeys((self._hosts.own, *snapshot.nodes)):
            kept = self._hosts.kept(node)
            if isinstance(kept, Silence):
                unread.append(f"{node} was not asked for its summary: {kept.reason}")
            elif kept:
                with suppress(*UNDECODABLE):
                    found.append(msgspec.json.decode(kept, type=Summary))
        found = [one for one in found if seen is None or one.began_ms == seen.began_ms]
        if not found:
            raise Refused("\n  ".join(("No rolling run is under way, and no summary of one was found.", *unread)))
        summary = max(found, key=lambda one: one.ended_ms)
        said = message_of(summary)
        return replace(
            said,
            data={**said.data, "changed": False},
            is_bad=said.is_bad or summary.state != "finished",
            warnings=tuple(unread) if seen is None else (),
        )

    def abort(self) -> Message:
        """Delete the record. A shell that carries the run out notices that before its next step."""
        with self._session.in_procedure():
            return self._abort()

    def _abort(self) -> Message:
        session = self._session
        snapshot = self._store.snapshot()
        if snapshot.cib.find(SET) is None:
            return Message(text="No rolling run has begun, so there is nothing to abort.", data={"changed": False})
        try:
            record = record_in(snapshot.cib)
        except Refused:
            record = None
        session.intend("abort the rolling run", edits=(Delete(SET),))
        summary = None if record is None else replace(self._summary(record, snapshot), state="aborted")
        if summary is not None:
            self._hosts.keep(msgspec.json.encode(summary))
        session.commit((Delete(SET),))
        if record is None or summary is None:
            return Message(text="The record of the rolling run is deleted.", data={"changed": True, "state": "aborted"})
        said = message_of(summary)
        if record.node in summary.in_standby and not record.keeps_standby:
            return replace(said, text=f"{said.text}\n\nWhen {record.node} is ready: node online {record.node}")
        return said


def _is_past(damage: Obstacle, record: RollingRecord) -> bool:
    """Is it a crash from before the run, which was not repeated?"""
    return 0 < damage.last_ms < record.began_ms and not damage.is_repeated


def deed_of(plan: RollingPlan) -> str:
    """What the run does, to follow "will"."""
    names = [turn.node for turn in plan.turns]
    deed = f"run the command on {listed(names)}"
    if plan.record.reboots:
        deed += ", and reboot each"
    return f"{deed}, one after the other" if names else "end the rolling run"


def check_request(request: RollingRequest, *, aborts: bool) -> None:
    """Raise `Usage` for words that do not go together."""
    if aborts and (request.line or request.reboots or request.fails_back or request.only_goes_on):
        raise Usage("--abort takes no command and no other option of cluster rolling.")
    if request.only_goes_on and request.reboots:
        raise Usage("--continue uses the original options of the run: leave out --reboot.")
    if not (aborts or request.only_goes_on or request.line.strip()):
        raise Usage("cluster rolling needs a command, in quotes. To only reboot: cluster rolling --reboot true")
    if "\0" in request.line:
        raise Usage("The command contains a null byte, which no shell can run.")
    if request.within_ms <= 0:
        raise Usage("--within needs a time such as 30min.")
