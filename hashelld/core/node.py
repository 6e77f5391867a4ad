"""One node: `step(now, event)` takes an event, asks each part in turn, and returns what the world has to do.

An event changes what the node knows; then `_settle` draws all conclusions, in a fixed order: presence, the DC role,
joining, elections, the work of the DC, leaving, and the content of the beats. That is left out for the events
of a cluster at rest, such as a beat or a monitor that says the same as the last one. It is still done every
`again_ms`, and twice in a deadtime if anything has happened or is awaited.
"""

from __future__ import annotations

from typing import Final

from hashelld.agents.kinds import Read, read_nothing
from hashelld.core import clean_stops
from hashelld.core.consensus.first_entries import first_entries, founding_by
from hashelld.core.dc.dc import Dc
from hashelld.core.dc.summary import last_summary
from hashelld.core.effects import Announce, Effect, Level, Stored
from hashelld.core.events import (
    AgentEnded,
    BeatsHeard,
    ClientAsked,
    ClientGone,
    ClockSet,
    DiskFailed,
    DiskRead,
    DropsCounted,
    Event,
    HeardBeat,
    KeysDiffer,
    KeysLoaded,
    LinkBack,
    LinksHeard,
    MachineChecked,
    MessageHeard,
    NetworksSeen,
    Persisted,
    PingAnswered,
    PortRefused,
    SbdSeen,
    SignFound,
    SignGone,
    StopsOverdue,
    StoreFailed,
    Terminate,
    Woken,
    WorkEnded,
)
from hashelld.core.fencing.requests import FencingDone
from hashelld.core.lrm.member import Goodbye
from hashelld.core.lrm.queues import OrderDone, StatusChanged
from hashelld.core.machines import Machines
from hashelld.core.membership.presence import MESSAGES_STILL_FACTOR, Presence, PresenceChanged
from hashelld.core.messages import Messages
from hashelld.core.own_beat import OwnBeat
from hashelld.core.planning import UNBOUNDED, Planning
from hashelld.core.requests.records import record_failed_claims, record_output
from hashelld.core.requests.shells import Requests
from hashelld.core.requests.status import addresses_of
from hashelld.core.settings import Settings
from hashelld.core.shutdown.awaited_stops import limit_stops
from hashelld.core.shutdown.leave import Leave
from hashelld.core.shutdown.no_quorum import NoQuorum
from hashelld.core.shutdown.self_fence import SelfFencing
from hashelld.core.state import Draw
from hashelld.model.ids import NO_EPOCH, Epoch, Millis, NodeId
from hashelld.wire.fencing import BACK, LOST_QUORUM
from hashelld.wire.peer import OrderResult, Report


PULSE_FACTOR: Final = 2
"""A pulse is sent every so many deadtimes; one may be lost before a peer counts as not heard."""
assert PULSE_FACTOR < MESSAGES_STILL_FACTOR
BURST_MS: Final = 10
"""While the results of a transition pour in, the DC draws all conclusions once in this time."""

_PRESENCE_NOTES: Final = {
    Presence.ALIVE: "peer.alive",
    Presence.SUSPECT: "peer.suspect",
    Presence.SILENT: "peer.silent",
    Presence.LOST: "peer.lost",
}


class Node:
    """A cluster node without any IO. Give it `Stored`, events and the time; carry out its effects in order."""

    def __init__(
        self,
        now: Millis,
        settings: Settings,
        stored: Stored,
        draw: Draw,
        read: Read = read_nothing,
        *,
        planning: Planning = UNBOUNDED,
    ) -> None:
        self.machines = machines = Machines(now, settings, stored, draw, read, planning)
        self.state = machines.state
        self.role = machines.role
        self.requests = Requests(machines)
        self.messages = Messages(machines, self.requests)
        self.no_quorum = NoQuorum(machines)
        self.self_fencing = SelfFencing(machines, self.no_quorum)
        self.leaving = Leave(machines, self.self_fencing)
        self._own_beat = OwnBeat(machines, self.no_quorum, self.self_fencing)
        self._turn_ms = self._pulse_ms = self._due_ms = now
        self._settle_ms = now
        """When all conclusions are drawn again at the latest."""
        self._presence_ms = now
        """The same, or sooner if a peer may fall silent before."""
        self._burst_ms = now
        """`BURST_MS` after the last conclusions."""
        self._has_lrm_news = False

    # -- interface for the world

    def start(self, now: Millis) -> list[Effect]:
        """The first effects."""
        state = self.state
        state.note("node.started", incarnation=str(state.incarnation), version=str(state.log.version))
        self.machines.arbiter.check()
        self._conclude(now)
        return state.take()

    def step(self, now: Millis, event: Event) -> list[Effect]:
        """Take one event."""
        if self.machines.member.goodbye is Goodbye.GRANTED:
            return []
        if self.machines.checks.takes(now, event):
            self.machines.networks.ask()
            return self.state.take()
        if now - self._turn_ms > self.state.settings.deadtime_ms:
            self._on_gap(now)
        self._turn_ms = now
        self.state.ping_nodes.set_time(now)
        is_routine = now < self._settle_ms and self._is_routine(now, event)
        self._take(now, event)
        if not (self._go_on_quietly(now) if is_routine else self._go_on_with_plan(now, event)):
            self._conclude(now, is_calm=isinstance(event, Woken) and self._is_at_rest())
        if self.state.is_writing:
            self.state.write_times.on_writing(now)
        return [*self.requests.service_logs.give_way(), *self.state.take()]

    def is_in_maintenance(self) -> bool:
        """Is this node in maintenance, or the whole cluster?"""
        return self.leaving.is_in_maintenance

    def deadline(self) -> Millis | None:
        """When `Woken` is due at the latest. The loop turns at least twice in a deadtime, or it counts as blocked."""
        return None if self.machines.member.goodbye is Goodbye.GRANTED else self._due_ms

    def _is_routine(self, now: Millis, event: Event) -> bool:
        """Is it an event of a cluster at rest, from which nothing follows unless it brings news?

        Stale messages count, too. A DC that has fallen behind must drop them faster than its members repeat them.
        Otherwise it never reaches a fresh one, and takes the members for lost.
        """
        machines = self.machines
        match event:
            case BeatsHeard():
                return True
            case MessageHeard(envelope=envelope):
                return machines.message_checks.is_stale(now, event) or self.messages.is_routine(envelope)
            case AgentEnded(run=run):
                return machines.lrm.owns(run)
            case PortRefused(peer=peer):
                return not self.state.membership.is_heard(peer)
            case Woken():
                return now >= self._due_ms
            case _:
                return False

    def _go_on_quietly(self, now: Millis) -> bool:
        """After a routine event, begin the monitors that are due. False if there are conclusions to draw after all."""
        lrm, membership = self.machines.lrm, self.state.membership
        if membership.has_news or self._has_lrm_news:
            return False
        if now + 3 * self.state.settings.keepalive_ms // 2 >= self._presence_ms:  # Before the next beats, perhaps.
            self._presence_ms = _earliest(self._settle_ms, membership.deadline())
        if now >= self._presence_ms:
            return False
        if now >= _earliest(self._settle_ms, lrm.deadline()):
            self._on_lrm(now, lrm.on_deadline(now, now + self.state.wall_offset_ms))
        self._set_alarm(now)
        return not self._has_lrm_news

    def _go_on_with_plan(self, now: Millis, event: Event) -> bool:
        """Just after its conclusions, a DC only orders what a result has made ready. False if there is more to do.

        The conclusions look at every node, and with many nodes the results come many times in `BURST_MS`. They are
        drawn at the end of that time.
        """
        dc, until_ms = self.role.dc, min(self._burst_ms, self._presence_ms)
        is_result = isinstance(event, MessageHeard) and isinstance(event.envelope.body, (Report, OrderResult))
        if dc is None or not is_result or now >= until_ms or self.state.membership.has_news or not dc.go_on(now):
            return False
        self._settle_ms = self._presence_ms = until_ms
        self._set_alarm(now)
        return True

    def _is_at_rest(self) -> bool:
        """Is there a DC, and nothing for which this node waits: no write, no peer in doubt, no departure?"""
        state, membership = self.state, self.state.membership
        is_waiting = state.is_writing or state.is_leaving or membership.still or membership.near != membership.heard
        return self.role.heard is not None and self.machines.member.dc is not None and not is_waiting

    def _conclude(self, now: Millis, *, is_calm: bool = False) -> None:
        self._settle(now)
        self._has_lrm_news, self._burst_ms = False, now + BURST_MS
        settings = self.state.settings
        latest_ms = settings.again_ms if is_calm else min(settings.again_ms, settings.deadtime_ms // 2)
        self._settle_ms = self._next_due_ms(now, latest_ms)
        self._presence_ms = max(now + 1, _earliest(self._settle_ms, self.state.membership.deadline()))
        self._set_alarm(now)

    def _set_alarm(self, now: Millis) -> None:
        turn_ms = min(self._presence_ms, now + self.state.settings.deadtime_ms // 2)
        self._due_ms = max(now + 1, _earliest(turn_ms, self.machines.lrm.deadline()))

    def _next_due_ms(self, now: Millis, latest_ms: Millis) -> Millis:
        machines, state = self.machines, self.state
        moments = [
            now + latest_ms,
            machines.lrm.transient.deadline(),
            machines.fencer.deadline(),
            machines.attributes.questions.deadline(),
            machines.member.deadline(),
            self.no_quorum.deadline(now),
            self.self_fencing.deadline(now),
            state.ping_nodes.deadline(),
            state.leases.deadline(now),
            None if machines.pills.is_awaited else machines.disk.deadline(),
            machines.pills.deadline(),
            machines.held.deadline(),
        ]
        if self.role.dc is not None:
            moments.append(self.role.dc.deadline(now))
        elif not machines.pills.is_awaited:
            moments += [machines.election.deadline(now), machines.claim.deadline(now)]
        return max(min(moment for moment in moments if moment is not None), now + 1)

    # -- events

    def _take(self, now: Millis, event: Event) -> None:  # noqa: C901, PLR0912, PLR0915 - a case for each event
        machines, state = self.machines, self.state
        match event:
            case BeatsHeard() | MessageHeard() if machines.pills.is_awaited:
                pass
            case SbdSeen():
                machines.pills.on_seen(now, event)
            case BeatsHeard(beats=beats):
                for beat in beats:
                    self._on_beat(now, beat)
            case PortRefused(peer=peer):
                state.membership.on_refused(now, peer, has_left=state.off_nodes.has_left(peer))
            case MessageHeard():
                joined = machines.member.joined
                self.messages.on_message(now, event)
                if machines.member.joined not in (NO_EPOCH, joined):
                    self._on_joined(now)
            case Persisted(token=token):
                state.on_persisted(token)
                state.write_times.on_written(now)
                machines.election.on_stored(now)
            case StoreFailed(reason=reason):
                self.leaving.on_store_failed(now, reason)
            case StopsOverdue():
                self.leaving.are_stops_overdue = True
            case DiskRead() | DiskFailed():
                machines.election.on_disk(now, event)
            case AgentEnded() | SignGone() | SignFound() | LinkBack():
                self._on_agent(now, event)
            case PingAnswered():
                state.ping_nodes.on_answered(event.address, event.sent_ms)
            case ClientAsked():
                self.requests.on_asked(now, event)
            case ClientGone(client=client):
                machines.clients.on_gone(client)
                machines.tokens.on_gone(client)
            case DropsCounted(drops=drops):
                machines.message_checks.drops = drops
            case KeysDiffer(peers=peers):
                state.membership.key_addresses = dict(peers)
                for peer, address in state.membership.foreign_keys().items():
                    state.note("peer.foreign-key", peer=peer, address=address)
            case LinksHeard():
                state.membership.on_links(event.links, event.unconnected)
            case NetworksSeen():
                machines.networks.on_seen(event)
            case ClockSet(offset_ms=offset_ms):
                state.wall_offset_ms = offset_ms
            case Terminate():
                self.leaving.on_terminate(now)
            case WorkEnded():
                machines.stop_all.on_work_ended(now)
            case Woken() | MachineChecked() | KeysLoaded():
                pass

    def _on_beat(self, now: Millis, beat: HeardBeat) -> None:
        state = self.state
        may_begin_leaving = beat.content.is_leaving and beat.sender not in state.membership.leaving
        if changes := state.membership.on_beat(now, beat, state.cluster):
            self._on_presence(now, changes)
        if state.off_nodes.on_beat(beat) and self.role.dc is not None and not state.membership.is_heard(beat.sender):
            state.membership.has_news = True  # Its presence stays as it is, because it does not hear this node.
            self.role.dc.on_sign_of_life(now, beat.sender)
        if may_begin_leaving and beat.sender in state.membership.leaving and not state.off_nodes.has_left(beat.sender):
            state.note("peer.leaving", peer=beat.sender)

    def _on_presence(self, now: Millis, changes: list[PresenceChanged]) -> None:
        state = self.state
        state.membership.has_news = state.membership.has_news or bool(changes)
        for change in changes:
            self.machines.alerts.on_presence(now, change)
            self._note_presence(change)
            if change.is_new_incarnation:
                state.on_new_incarnation(change.peer)
                if state.has_other_timings(change.peer):
                    state.note("peer.differs", peer=change.peer)
                if state.needs_upgrade(change.peer):
                    state.note("peer.too-old", peer=change.peer)
                if change.before is not Presence.NEVER:
                    state.note("peer.restarted", peer=change.peer)
            if self.role.dc is not None:
                self.role.dc.on_presence(now, change)
        moved = [c for c in changes if {c.before, c.after} & {Presence.LOST, Presence.SILENT, Presence.NEVER}]
        if moved:
            self._announce()

    def _note_presence(self, change: PresenceChanged) -> None:
        state, peer = self.state, change.peer
        clean_stops.on_presence(state, change, self.role.picture)
        name = _PRESENCE_NOTES.get(change.after)
        is_new = change.before is Presence.NEVER or change.is_new_incarnation
        if name is None or change.after is change.before:
            return
        has_stopped = change.after is not Presence.ALIVE and clean_stops.has_stopped(state, peer)
        if peer in state.membership.foreign:
            state.note("peer.foreign", peer=peer)
        elif change.after is Presence.LOST and (has_stopped or state.off_nodes.has_left(peer)):
            state.note(name, Level.INFO if has_stopped else None, peer=peer, is_off=True)
        elif not (is_new and change.after is Presence.SILENT):
            state.note(name, Level.DEBUG if has_stopped else None, peer=peer)

    def _announce(self) -> None:
        """If an address moved without an announcement, clients cannot reach the service: announce all of them again."""
        addresses = addresses_of(self.state.log.cib, self.machines.lrm.active())
        if addresses:
            self.state.emit(Announce(addresses))

    def _on_agent(self, now: Millis, event: AgentEnded | SignGone | SignFound | LinkBack) -> None:
        machines, wall_ms = self.machines, now + self.state.wall_offset_ms
        if isinstance(event, SignGone):
            self._on_lrm(now, machines.lrm.on_sign_gone(now, wall_ms, event))
        elif isinstance(event, SignFound):
            machines.lrm.watches.on_found(event)
        elif isinstance(event, LinkBack):
            # Otherwise the restart of a switch would ban the address from one node after the other, for good.
            self.state.note("watch.link-back", resource=event.resource, interface=event.interface)
            self._on_lrm(now, machines.lrm.cleanup(event.resource))
        else:
            self._on_agent_ended(now, wall_ms, event)

    def _on_agent_ended(self, now: Millis, wall_ms: int, event: AgentEnded) -> None:
        machines = self.machines
        if machines.lrm.owns(event.run):
            self._on_lrm(now, machines.lrm.on_agent_ended(now, wall_ms, event))
        elif machines.lrm.advice.owns(event.run):
            machines.lrm.advice.on_agent_ended(now, event)
        elif machines.lrm.disks.owns(event.run):
            self._on_lrm(now, [*machines.lrm.disks.on_agent_ended(now, event)])
        elif machines.lrm.journals.owns(event.run):
            self._on_lrm(now, [*machines.lrm.journals.on_agent_ended(event)])
        elif self.requests.service_logs.owns(event.run):
            self.requests.service_logs.on_agent_ended(event)
        elif machines.held.owns(event.run):
            machines.held.on_agent_ended(now, event)
        elif machines.fencer.owns(event.run):
            self._on_stonith(now, machines.fencer.on_agent_ended(now, event, self._objection))
        elif machines.delegated_calls.owns(event.run):
            machines.delegated_calls.on_agent_ended(event)
        elif machines.alerts.owns(event.run):
            machines.alerts.on_agent_ended(event)
        record_output(machines, now)

    def _on_lrm(self, now: Millis, outcomes: list[Effect | OrderDone | StatusChanged]) -> None:
        if self.machines.lrm.news or any(isinstance(outcome, (OrderDone, StatusChanged)) for outcome in outcomes):
            self._has_lrm_news = True
        if self.role.dc is None:
            self.machines.member.on_outcomes(now, outcomes)
            return
        for outcome in outcomes:
            if isinstance(outcome, OrderDone):
                self.machines.stop_all.on_done(now, outcome)
        self.role.dc.controller.on_own(now, outcomes)

    def _on_stonith(self, now: Millis, outcomes: list[Effect | FencingDone]) -> None:
        wall_ms = now + self.state.wall_offset_ms
        for outcome in outcomes:
            if not isinstance(outcome, FencingDone):
                self.state.emit(outcome)
            elif self.role.dc is not None:
                self.role.dc.controller.dc_fencing.on_fenced(now, wall_ms, outcome)
            elif outcome.path is None:  # If only its access is cut off, no node may continue alone.
                self.machines.claim.on_fenced(now, outcome)

    def _objection(self, target: NodeId) -> str:
        if self.role.dc is not None:
            return self.role.dc.controller.dc_fencing.objection(self._turn_ms, target)
        claim = self.machines.claim
        if claim.may_fence():
            return ""
        return BACK if claim.is_possible and not claim.is_wanted() else LOST_QUORUM

    def _on_gap(self, now: Millis) -> None:
        """This node was not running: everything that it held for a limited time is void, before anything else."""
        machines, state = self.machines, self.state
        state.note("node.gap", gap_ms=now - self._turn_ms)
        self.role.on_gap(now)
        machines.force.rest("the daemon was blocked")
        machines.lrm.drop_queued()
        machines.stop_all.on_dropped()
        machines.member.joined = NO_EPOCH
        machines.disk.on_gap()
        self._on_presence(now, state.membership.on_gap(now))
        state.ping_nodes.on_gap()

    def _on_joined(self, now: Millis) -> None:
        """A DC let this node join: a quorum elected it, even if the beat that says so has not arrived yet."""
        record_failed_claims(self.machines, now)
        if self.role.heard is None:
            self.role.missed_ms = now
            self.no_quorum.end()
            self.machines.election.on_joined(now)

    # -- conclusions

    def _settle(self, now: Millis) -> None:
        machines, state = self.machines, self.state
        self._on_presence(now, state.membership.on_time(now))
        state.membership.has_news = False
        machines.disk.on_time(now)
        wall_ms = now + state.wall_offset_ms
        self._on_lrm(now, machines.lrm.on_configuration(state.log.cib, wall_ms))
        self._on_lrm(now, machines.lrm.on_deadline(now, wall_ms))
        state.emit(*machines.fencer.agents.look(state.log.cib))
        machines.pills.on_time(now)
        if state.watchdog_promises.read_beats():
            state.await_disk()
        self._on_stonith(now, machines.fencer.on_deadline(now, self._objection))
        self.role.judge(now)
        self._listen(now)
        machines.delegated_calls.on_time()
        if self.role.dc is None:
            self._without_office(now)
        if machines.election.is_elected:
            self._take_office(now)
        machines.attributes.on_time(now)
        machines.networks.publish(now)
        self.role.work(now)
        machines.member.on_time(now)
        self.requests.pass_on()
        self.requests.answer_held(now)
        self.leaving.react(now)
        self.leaving.go_on(now)
        limit_stops(machines, now)
        self.self_fencing.on_time(now)
        state.emit(*state.ping_nodes.on_time(now))
        if not machines.pills.is_awaited:
            machines.disk.go_on(now)
        machines.attributes.keep(is_serving=machines.stop_all.is_serving)
        machines.slowness.on_time(now)
        self._tell(now)

    def _tell(self, now: Millis) -> None:
        """Look at the machine, and let peers, alerts and shells know what is new."""
        machines, state = self.machines, self.state
        machines.held.on_time(now)
        machines.checks.on_time(now)
        machines.networks.ask()
        self._alert(now)
        self._own_beat.renew()
        seen = (self.role.summary, machines.tokens.revoked, state.incidents.digest, machines.checks.changes)
        machines.clients.tell(now, (seen, state.leases.planned(now)), state.log.newest_news)

    def _alert(self, now: Millis) -> None:
        machines = self.machines
        machines.alerts.on_results(now, machines.lrm.news)
        machines.lrm.news.clear()
        machines.alerts.on_attributes(now, machines.lrm.table.attributes.items)
        machines.alerts.on_summary(now, self.role.summary)
        machines.alerts.go_on()

    def _listen(self, now: Millis) -> None:
        """Which DC is heard, and whose messages are expected?"""
        state, role = self.state, self.role
        if role.listen(now):
            self._announce()
        if role.heard is not None:
            self.no_quorum.end()
        too_old = state.membership.too_old
        expected = frozenset({role.heard}) - too_old if role.heard is not None else frozenset()
        if role.dc is not None:
            expected = role.dc.nodes.answering
        state.membership.expect_messages(now, expected, is_dc=role.dc is not None)
        if now - self._pulse_ms >= PULSE_FACTOR * state.settings.deadtime_ms:
            self._pulse_ms = now
            # Every node that hears a DC expects its messages, even before it has joined.
            expecting = expected if role.dc is None else state.membership.heard
            waiting = expecting if state.is_writing or state.is_store_broken else frozenset()
            for peer in sorted(waiting | state.membership.still | (too_old & state.membership.heard)):
                self.machines.message_checks.ask(now, peer)
        election = self.machines.election
        election.seen_all = election.seen_all or not state.unseen

    def _without_office(self, now: Millis) -> None:
        machines = self.machines
        if self.role.heard is not None:
            machines.election.on_dc(self.role.heard)
            machines.force.rest(f"{self.role.heard} has a quorum")
            machines.claim.on_time(now)
            return
        machines.claim.on_time(now)
        if machines.pills.is_awaited or machines.force.go_on(now):
            pass
        elif machines.claim.confirmed is None:
            if machines.election.is_alone:
                machines.election.rest()
            machines.election.on_time(now)
        elif not machines.election.is_alone:
            machines.election.stand_alone(now)
        self.no_quorum.on_time(now)

    # -- the DC role

    def _take_office(self, now: Millis) -> None:
        machines, state = self.machines, self.state
        alone = machines.claim.confirmed if machines.election.is_alone else None
        forced = machines.force.take()
        machines.force.rest(f"{state.node} has a quorum")
        machines.election.end()
        machines.claim.rest()
        machines.stop_all.end()
        state.accept(Epoch(state.promised, state.node))
        machines.disk.on_office(state.epoch)
        dc = Dc(state, machines.disk, machines.lrm, machines.fencer, machines.moves, self.role.offers, now)
        dc.controller.rest_until(machines.arbiter.plans_after_ms(now))
        machines.fencer.history.adopt(last_summary(self.role.summary).fenced)
        dc.controller.down.adopt(last_summary(self.role.summary).new)
        machines.member.on_own_office(dc.nodes.replication.epoch)
        wall_ms = now + state.wall_offset_ms
        founding = founding_by(state, machines.disk) if state.log.is_empty else None
        change, confirmed = first_entries(state, forced, alone)
        if founding is not None:
            state.may_vote = True
            state.note("log.founded", cluster=founding.cluster)
        state.note("dc.elected", epoch=str(state.epoch), alone=change is not None)
        if forced is not None:
            state.may_vote = True  # The administrator has accepted what its store may have lost.
            dc.quorum_changes.expect(state.log.version.serial + 1, forced.origin, forced.told)
        dc.recorder.remember(now, self.role.picture, self.role.memory, self.role.told_until_ms(now))
        dc.nodes.remember(self.role.picture, self.role.told_until_ms(now))
        dc.nodes.reprobes.merge(last_summary(self.role.summary).unmanaged)
        lost = (
            one for one in self.role.picture if one.online and one.node not in {state.node, *state.membership.heard}
        )
        dc.controller.recoveries = last_summary(self.role.summary).recoveries.for_next_dc(lost)
        dc.controller.notifications.remember(self.role.picture)
        dc.begin(wall_ms, founding=founding, alone=change, confirmed=confirmed)
        self.role.begin(dc)


def _earliest(moment: Millis, other: Millis | None) -> Millis:
    return moment if other is None or moment < other else other
