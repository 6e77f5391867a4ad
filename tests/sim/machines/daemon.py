"""One run of a daemon on a simulated machine: the real node in a simulated environment."""

from __future__ import annotations

import traceback
from functools import partial
from operator import itemgetter
from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.core.effects import (
    FALL_SILENT,
    Arm,
    CheckMachine,
    CutOff,
    DiskRound,
    Effect,
    Exit,
    KeepAttributes,
    KeepDevices,
    KeepLeases,
    KeepStarted,
    KillAgent,
    LookAtSbd,
    Note,
    PeersAccept,
    Persist,
    Ping,
    Record,
    Reply,
    RunAgent,
    SelfFence,
    Send,
    SetBeat,
    Watch,
    WatchNetworks,
)
from hashelld.core.events import (
    AgentEnded,
    BeatsHeard,
    ClientAsked,
    ClockSet,
    DiskFailed,
    DiskRead,
    Event,
    HeardBeat,
    KeysLoaded,
    LinksHeard,
    MachineChecked,
    MessageHeard,
    Persisted,
    PingAnswered,
    PortRefused,
    StopsOverdue,
    StoreFailed,
    Woken,
)
from hashelld.core.membership.heartbeats import Heartbeats
from hashelld.core.membership.large_packets import COPY_EVERY_MS, MISSED_IF_NARROW
from hashelld.core.node import Node
from hashelld.core.outbox import Outbox
from hashelld.core.settings import Settings
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.client import Request
from hashelld.wire.log import Author
from hashelld.wire.peer import Beat, BeatContent, Envelope, Order
from hashelld.wire.setup import Link
from tests.sim.checks.violation import Violation
from tests.sim.machines.network import SELF_CHECKS
from tests.sim.machines.processor import Processor
from tests.sim.machines.work import Worker


if TYPE_CHECKING:
    from tests.sim.machines.host import Host
    from tests.sim.world import SimWorld


WALL_MS: Final = 1_795_000_000_000
SOCKET_BEATS_MAX: Final = 200
"""Datagrams that a socket keeps for a paused process."""
SPINS_MAX: Final = 20
"""More wake-ups in a row, each within a millisecond of the last one, are a busy loop."""
CLIENT: Final = b"client"
Waiting = Event | Envelope
_ARRIVAL: Final = itemgetter(0)
_UNTRACED: Final = (BeatsHeard, Woken, DiskRead, DiskFailed)


class Daemon:
    """One incarnation of hashelld: the real `Node`, with a simulated runtime around it."""

    def __init__(self, host: Host, world: SimWorld, settings: Settings) -> None:
        self._host = host
        self._world = world
        self._settings = settings
        self._timeline = world.timeline
        token = f"{self._timeline.random.getrandbits(32):08x}"
        stored = msgspec.structs.replace(host.disk.load(token), devices=host.agents.devices, attributes=host.kept)
        stored = msgspec.structs.replace(
            stored, leases=host.leases, started=tuple(filter(None, host.agents.records.values()))
        )
        stored = msgspec.structs.replace(stored, is_first_since_boot=not host.agents.has_had_daemon)
        host.agents.has_had_daemon = True
        self.incarnation: Incarnation = stored.incarnation
        self.heartbeats = Heartbeats(settings.node, self.incarnation)
        self.content: BeatContent | None = None
        self._told: BeatContent | None = None
        self.socket: list[tuple[Millis, Beat]] = []
        self.is_gone = False
        self.began_ms = self._timeline.now
        self._named = tuple(peer for peer in world.peers_of(host.name) if peer in settings.names)
        """The nodes that it sends heartbeats to."""
        self._outbox = Outbox()
        self._heard: dict[NodeId, HeardBeat] = {}
        self._waiting: list[Waiting] = []
        self._processor = Processor(self._timeline, partial(getattr, host, "cpu_percent"), self._take_now)
        self._late: list[Waiting] = []
        self._last_turn: Millis = host.local_now
        self._wake_ms: Millis | None = None
        self._woken_ms: Millis = 0
        self._spins = 0
        self.watched_networks = WatchNetworks()
        self.has_store_failed = self.is_silent = False
        self.node = Node(
            host.local_now, settings, stored, self._timeline.between, planning=Worker(world, host, self.take)
        )

    def start(self) -> None:
        """Run the first turn of the loop."""
        self._carry_out(self._guarded_start())
        self.take(ClockSet(self._host.wall_offset_ms))

    # -- the loop

    def take(self, item: Waiting) -> None:
        """Put an item into the loop's queue; a slow machine comes to it later."""
        if (self._host.cpu_percent or self._processor.is_busy) and not _is_of_self_check(item):
            self._processor.put(item)
            return
        if not (self._host.slow_ms or self._late) or _is_of_self_check(item):
            self._take_now(item)
            return
        if not self._late:
            self._timeline.after(self._timeline.between(1, self._host.slow_ms), self._catch_up)
        self._late.append(item)

    def _catch_up(self) -> None:
        late, self._late = self._late, []
        for item in late:
            self._take_now(item)

    def _take_now(self, item: Waiting) -> None:
        """A paused loop leaves the item in its queue."""
        if self.is_gone or (self.is_silent and isinstance(item, Envelope | BeatsHeard)):
            return
        if self._host.is_paused or self._host.is_stuck:
            self._waiting.append(item)
            return
        self._turn(item)

    def resume(self) -> None:
        """The loop runs again, and handles what has queued up."""
        self.report_beats()
        waiting, self._waiting = self._waiting, []
        for item in waiting:
            self._take_now(item)
        self.take(Woken())

    def _turn(self, item: Waiting) -> None:
        now = self._host.local_now
        if _is_of_self_check(item):  # It leaves no trace, so a seed plays the same with and without it.
            heard = MessageHeard(item, None) if isinstance(item, Envelope) else item
            self._perform(self._outbox.feed(self._guarded_step(now, heard)))
            return
        self._last_turn = now
        if isinstance(item, Envelope):
            event: Event = MessageHeard(item, self.heartbeats.sent_ms(item.beat))
            self._timeline.record(self._host.name, f"< {type(item.body).__name__}", item)
        else:
            event = item
            if not isinstance(event, _UNTRACED):
                self._timeline.record(self._host.name, f"< {type(event).__name__}", event)
        if isinstance(event, Persisted):
            self._perform(self._outbox.on_persisted(event.token))
        elif isinstance(event, StoreFailed):
            self._perform(self._outbox.on_store_failed())
        if not self.is_gone:
            effects = self._guarded_step(now, event)
            self._world.pictures.after_step(self.node, item)
            if isinstance(item, Envelope) and isinstance(item.body, Order):
                self._judge_order(item, item.body.action.label, effects)
            self._carry_out(effects)
        self._host.watchdog.pet(self)

    def _judge_order(self, order: Envelope, label: str, effects: list[Effect]) -> None:
        if any(isinstance(effect, RunAgent) and effect.label == label for effect in effects):
            self._world.checkers.obeys(self._host, order)

    def _guarded_start(self) -> list[Effect]:
        try:
            return self.node.start(self._host.local_now)
        except Exception as error:
            raise Violation(0, f"{self._host.name} crashed at its start\n{traceback.format_exc()}") from error

    def _guarded_step(self, now: Millis, event: Event) -> list[Effect]:
        try:
            return self.node.step(now, event)
        except Violation:
            raise
        except Exception as error:
            text = f"{self._host.name} crashed on {event}\n{traceback.format_exc()}"
            raise Violation(0, text) from error

    def _carry_out(self, effects: list[Effect]) -> None:
        for effect in effects:
            if isinstance(effect, Persist):
                if effect.acknowledged is not None:
                    self._world.checkers.copies.on_counted(self._host, effect.acknowledged)
                self._world.promises.on_write(self._host, effect)
        if effects:
            self._processor.charge(effects)
            self._perform(self._outbox.feed(effects))
        if not self.is_gone:
            self._arm()

    def _arm(self) -> None:
        deadline = self.node.deadline()
        if deadline is None:
            self._wake_ms = None
            return
        moment = self._host.virtual(deadline)
        if self._wake_ms is not None and self._timeline.now < self._wake_ms <= moment:
            return  # The wake-up that is already planned asks again.
        self._wake_ms = max(moment, self._timeline.now)
        wake_ms = self._wake_ms
        self._timeline.at(wake_ms, lambda: self._wake(wake_ms))

    def _wake(self, wake_ms: Millis) -> None:
        if self.is_gone or wake_ms != self._wake_ms:
            return
        self._wake_ms = None
        if self._host.is_paused or self._host.is_stuck:
            return
        deadline = self.node.deadline()
        if deadline is not None and self._host.virtual(deadline) > self._timeline.now:
            self._arm()
            return
        self._spins = self._spins + 1 if wake_ms - self._woken_ms <= 1 else 0
        self._woken_ms = wake_ms
        if self._spins > SPINS_MAX:
            raise Violation(0, f"{self._host.name} wakes every millisecond: one of its deadlines stays in the past")
        self.take(Woken())

    # -- effects

    def _perform(self, effects: list[Effect]) -> None:
        for effect in effects:
            if self.is_gone:
                return
            self._perform_one(effect)

    def _perform_one(self, effect: Effect) -> None:  # noqa: C901, PLR0912 - one case an effect
        host, world = self._host, self._world
        match effect:
            case CutOff() if effect == FALL_SILENT:
                self.is_silent = True
            case Send():
                self._send(effect)
            case SetBeat(content=content):
                self.content = content
                world.checkers.on_beat(host, content)
            case Persist():
                self._timeline.record(host.name, "persist", effect)
                host.disk.write(effect, self.persisted, self.store_failed)
                self._timeline.after(self._settings.initdead_ms, lambda: self._judge_disk(effect.token))
            case Record() | KeepStarted() | KeepDevices() | KeepAttributes() | KeepLeases():
                self._keep(effect)
            case DiskRound():
                assert world.qdisk is not None
                world.qdisk.begin(host.name, effect, self.take)
            case RunAgent():
                self._timeline.record(host.name, "agent", f"{effect.label} {effect.argv} {effect.stdin!r}")
                host.agents.run(effect, self.agent_ended)
            case KillAgent(run=run):
                host.agents.kill(run, self.agent_ended)
            case Ping(addresses=addresses):
                self._ping(addresses)
            case LookAtSbd():
                self._timeline.after(0, lambda: self.take(world.sbd_of(host.name)))
            case Reply(ticket=ticket, answer=answer):
                world.answered(host, ticket, answer)
            case Note():
                self._timeline.record(host.name, f"note {effect.event}", effect.fields)
                for listener in world.on_note:
                    listener(host.name, effect)
            case CheckMachine():
                host.equipment.check(effect, self.take)
            case Watch(resource=resource):
                host.agents.signs.watch(effect, self.take, is_running=host.agents.is_running(resource))
            case WatchNetworks():
                self.watched_networks = effect
            case PeersAccept():
                pass
            case Arm():
                host.watchdog.arm(self)
            case SelfFence(reason=reason):
                self._timeline.record(host.name, "ends itself", reason)
                host.watchdog.end(self)
            case Exit():
                self._timeline.record(host.name, "exit", effect)
                host.watchdog.disarm(self)
                host.daemon_exited(effect.code)
            case _:
                self._timeline.record(host.name, type(effect).__name__, effect)

    def _send(self, effect: Send) -> None:
        host, world = self._host, self._world
        if self.is_silent:
            return
        if isinstance(effect.envelope.body, SELF_CHECKS):
            world.network.send_check(effect.envelope)
            return
        _, sequence = self.heartbeats.newest_from(effect.envelope.receiver)
        envelope = msgspec.structs.replace(effect.envelope, beat=sequence)
        self._timeline.record(host.name, f"> {type(envelope.body).__name__}", envelope)
        world.checkers.on_send(host, envelope)
        world.promises.on_send(host, envelope)
        world.network.send(envelope)

    def _keep(self, effect: Effect) -> None:
        host = self._host
        match effect:
            case Record():
                host.disk.content.keep(effect)
            case KeepStarted(resource=resource, record=record):
                host.agents.records[resource] = record
            case KeepDevices(started=started):
                host.agents.devices = started
            case KeepAttributes(kept=kept):
                host.kept = kept
            case KeepLeases(leases=leases):
                host.leases = leases

    def _ping(self, addresses: tuple[str, ...]) -> None:
        """Send requests to ping nodes; requests and answers may be lost."""
        host, world = self._host, self._world
        for address in addresses:
            answer, latency_ms = PingAnswered(address, host.local_now), world.network.round_trip_ms()
            if host.name not in world.gatewayless and latency_ms is not None:
                self._timeline.after(latency_ms, partial(self._on_echo, answer))

    def _on_echo(self, answer: PingAnswered) -> None:
        if self._host.name not in self._world.gatewayless:
            self.take(answer)

    def persisted(self, token: int) -> None:
        """The disk's thread reports a write; after a failure its reports are ignored."""
        if not self.has_store_failed:
            self.take(Persisted(token))

    def store_failed(self, reason: str) -> None:
        """The disk's thread reports that it ends."""
        if not self.has_store_failed:
            self.has_store_failed = True
            self.take(StoreFailed(reason))

    def agent_ended(self, ended: AgentEnded) -> None:
        """The reaper reports an agent that ended."""
        self.take(ended)

    def ask(self, ticket: int, request: Request, author: Author | None = None) -> None:
        """A shell on this machine sends a request. A slow machine takes it at once, too: checks do not wait."""
        self._take_now(ClientAsked(CLIENT, ticket, author or Author(user="sim", uid=0, node=self._host.name), request))

    def _judge_disk(self, token: int) -> None:
        if self.is_gone or self.has_store_failed:
            return
        if self._host.disk.has_pending(token, self.persisted):
            self.store_failed("silent for initdead")
            self._timeline.after(self._settings.deadtime_ms, partial(self._end_patience, token))

    def _end_patience(self, token: int) -> None:
        if self._host.disk.has_pending(token, self.persisted):
            self.take(StopsOverdue())

    def disk_broke(self, *, has_system: bool) -> None:
        """A disk returns errors from now on, and the daemon notices that without a write."""
        if self.is_gone:
            return
        if self.node.is_in_maintenance() and not self.has_store_failed:
            self._timeline.after(1_000, partial(self.disk_broke, has_system=has_system))
            return
        self.store_failed("Input/output error")
        self._timeline.after(0 if has_system else self._settings.initdead_ms, partial(self.take, StopsOverdue()))

    # -- the beat thread

    @property
    def has_news(self) -> bool:
        """Should it send a heartbeat before the next keepalive?"""
        return self.heartbeats.is_awaited or self.content != self._told

    def send_beats(self) -> None:
        """Send heartbeats every keepalive, but not when the loop has been stuck for deadtime."""
        host, world = self._host, self._world
        if host.is_paused or self.is_silent or self.content is None:
            return
        now = host.local_now
        if host.is_stuck and now - self._last_turn > self._settings.deadtime_ms:
            return
        self._told = self.content
        if world.network.narrow or self.node.state.membership.narrow:
            self._report_narrow()
        wall_ms = now + host.wall_offset_ms
        for peer, honest in self.heartbeats.next_beats(now, wall_ms, self.content, self._named):
            beat = honest if world.hostile is None else world.hostile.beat(honest)
            other = world.hosts[peer]
            if other.daemon is not None:
                if len(other.daemon.socket) < SOCKET_BEATS_MAX:
                    world.network.send_beat(peer, beat, other.daemon.socket)
            elif other.is_powered and world.network.is_whole(host.name, peer):
                self.take(PortRefused(peer, host.local_now))

    def _report_narrow(self) -> None:
        """Report the links that lose large packets, as late as the large copies of beats would show them."""
        name, found_ms = self._host.name, COPY_EVERY_MS + MISSED_IF_NARROW * self._settings.keepalive_ms
        ways = self._world.network.narrow.items()
        known = [pair for pair, since_ms in ways if self._timeline.now >= max(since_ms, self.began_ms) + found_ms]
        narrow = tuple(peer for peer in self._named if (name, peer) in known or (peer, name) in known)
        if {*narrow} != self.node.state.membership.narrow:
            self.take(LinksHeard((Link(address=f"{name}.lan", peers=self._named, narrow=narrow),)))

    def report_beats(self) -> None:
        """Read the socket, and pass the newest heartbeat of each peer to the loop."""
        host = self._host
        if host.is_paused or not self.socket:
            return
        now = self._timeline.now
        ready = [item for item in self.socket if item[0] <= now]
        if not ready:
            return
        self.socket = [] if len(ready) == len(self.socket) else [item for item in self.socket if item[0] > now]
        ready.sort(key=_ARRIVAL)
        for moment, beat in ready:
            read_at = now if host.resumed_ms == now else moment
            heard = self.heartbeats.on_beat(host.local(read_at), beat)
            if heard is not None:
                self._heard[heard.sender] = heard
        if self._heard:
            beats, self._heard = tuple(self._heard.values()), {}
            self.take(BeatsHeard(beats))


def _is_of_self_check(item: Waiting) -> bool:
    if isinstance(item, Envelope):
        return isinstance(item.body, SELF_CHECKS)
    return isinstance(item, (MachineChecked, KeysLoaded))
