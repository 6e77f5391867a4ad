"""The daemon's loop: passes events to the core one at a time, and carries out the effects that it returns."""

from __future__ import annotations

import signal
from collections.abc import Callable, Iterator, Set
from typing import Literal, Protocol

import zmq

from hashelld.config.file import to_settings
from hashelld.config.limits import (
    DROPS_NOTED_EVERY_MS,
    DROPS_REPORTED_EVERY_MS,
    MEMORY_RETURNED_EVERY_MS,
    POLL_MS_HIGHEST,
    TURN_SHARE_MS,
    WALL_JUMP_MS,
)
from hashelld.config.values import DaemonConfig
from hashelld.core.effects import Effect, Persist, Stored
from hashelld.core.events import (
    ClockSet,
    DropsCounted,
    Event,
    KeysDiffer,
    LinksHeard,
    MessageHeard,
    Persisted,
    StopsOverdue,
    StoreFailed,
    Terminate,
    Woken,
)
from hashelld.core.outbox import Outbox
from hashelld.core.settings import Settings
from hashelld.io.clients.readers import Readers
from hashelld.io.clock import Clock
from hashelld.io.logs.logs import Log
from hashelld.io.peers.sockets import Opened
from hashelld.io.privileges import return_memory, settle_memory, settle_process
from hashelld.io.systemd import notify
from hashelld.io.watchdog import NO_WATCHDOG, Watchdog
from hashelld.io.world import Draw, World
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.drops import ROUTINE, Dropped


Ready = frozenset[Opened | int]
"""Sockets and file descriptors that can be read."""
Source = Literal["agents", "peers", "clients"]
"""Where many events can arrive at once."""


class Machine(Protocol):
    """What the loop drives: `core.node.Node`, or a substitute in tests."""

    def start(self, now: Millis) -> list[Effect]:
        """Start, and return the first effects."""

    def step(self, now: Millis, event: Event) -> list[Effect]:
        """Handle one event. Returns the effects, to be carried out in this order."""

    def deadline(self) -> Millis | None:
        """When the next step is due at the latest."""

    def is_in_maintenance(self) -> bool:
        """Is this node in maintenance, or the whole cluster?"""


MakeMachine = Callable[[Millis, Settings, Stored, Draw], Machine]


class Loop:
    """Handles events one by one. It turns at least three times in `deadtime`, because beats stop if it does not.

    It also turns once in two `keepalive`, so that a pause of the machine looks no longer to it than to its peers.

    Each source gets only a share of a turn, and the rest of its events wait for the next one. Otherwise a DC that is
    busy with the results of its own agents would leave its peers' messages unread, and take those peers for lost.
    """

    def __init__(self, world: World, machine: Machine) -> None:
        self._world = world
        self._machine = machine
        self._clock = world.clock
        self._readers = Readers(self._clock.now)
        self._outbox = Outbox()
        self._backlog: dict[Source, Iterator[Event]] = {}
        self._idle_ms = min(world.config.deadtime_ms // 3, 2 * world.config.keepalive_ms, POLL_MS_HIGHEST)
        self._turned_ms = self._clock.now()
        self._offset_ms = self._clock.offset_ms()
        self._is_store_lost = self._are_stops_overdue = False
        self._disk_lost_ms: Millis | None = None
        self._drops: tuple[Dropped, ...] = ()
        self._foreign: tuple[tuple[NodeId, str], ...] = ()
        self._links: LinksHeard | None = None
        self._drops_reported_ms = self._clock.now()
        self._drops_noted_ms = self._clock.now()
        self._are_drops_noted = False
        self._owes_memory = False
        self._has_new_keys = False
        self._memory_returned_ms = self._clock.now()
        self._agents = world.processes.fileno()
        self._poller = zmq.Poller()
        self._answered: Set[Opened] = frozenset()
        for source in (
            world.inbox.fileno(),
            self._agents,
            world.signs.fileno(),
            world.addresses.fileno(),
            world.pings.fileno(),
            world.gatekeeper.socket,
            world.peers.socket,
            world.peers.monitor,
            world.clients.socket,
            world.clients.monitor,
        ):
            self._poller.register(source, zmq.POLLIN)

    def on_new_keys(self) -> None:
        """Read the key files again in the next turn. Called by a signal handler."""
        self._has_new_keys = True
        self._world.inbox.wake()

    def _change_keys(self, now: Millis) -> None:
        world, changes = self._world, self._world.key_changes
        before = changes.loaded
        if self._has_new_keys:
            self._has_new_keys = False
            world.read_keys()
        world.take_keys()
        if (keys := changes.take()) is not None:
            for source in (world.peers.socket, world.peers.monitor):
                self._poller.unregister(source)
            world.use_keys(keys)
            for source in (world.peers.socket, world.peers.monitor):
                self._poller.register(source, zmq.POLLIN)
        elif reason := changes.overdue(now):
            world.refuse_keys(reason)
        if changes.loaded != before:
            self._step(changes.loaded)

    def run(self) -> int:
        """Run until the machine asks to exit, and return its exit code."""
        self._carry_out(self._machine.start(self._clock.now()))
        self._step(ClockSet(self._offset_ms))
        self._step(self._world.key_changes.loaded)
        if self._world.failure:
            self._on_event(StoreFailed(self._world.failure))
        while self._world.exit is None:
            self._follow_answers()
            self._turn(frozenset(source for source, _ in self._poller.poll(self._timeout())))
        self._world.note("io.exit", code=self._world.exit.code, reason=self._world.exit.reason)
        return self._world.exit.code

    def _follow_answers(self) -> None:
        """Only the connections on which peers send are polled. Each one costs time in every turn."""
        answered = self._world.peers.answered.keys()
        if answered != self._answered:
            for opened in self._answered ^ answered:
                self._poller.register(opened, zmq.POLLIN if opened in answered else 0)
            self._answered = answered

    def _timeout(self) -> int:
        if self._backlog:
            return 0
        now = self._clock.now()
        world = self._world
        dues = (self._machine.deadline(), world.processes.deadline(), world.addresses.deadline(), now + self._idle_ms)
        return max(0, min(due for due in (*dues, self._readers.deadline()) if due is not None) - now)

    def _turn(self, ready: Ready) -> None:
        now = self._clock.now()
        gap_ms, self._turned_ms = now - self._turned_ms, now
        if gap_ms > self._world.config.deadtime_ms:
            self._step(Woken())  # Before the events that arrived in the meantime.
        has_heard = self._hear(now, is_woken=self._world.inbox.fileno() in ready)
        for event in self._events(now, ready):
            self._on_event(event)
            self._hear(self._clock.now())
            if self._world.exit is not None:
                return
        due = self._machine.deadline()
        if not (ready or has_heard) or (due is not None and due <= self._clock.now()):
            self._step(Woken())
        self._look_after(now)

    def _hear(self, now: Millis, *, is_woken: bool = False) -> bool:
        """Handle the events from other threads, so that beats count before any timeout. False if there are none."""
        world = self._world
        world.beats.progress(now)
        world.beats.report_heard()
        has_events = not world.inbox.is_empty
        if has_events or is_woken:
            for event in world.inbox.drain():
                self._on_event(event)
        return has_events

    def _events(self, now: Millis, ready: Ready) -> Iterator[Event]:
        world = self._world
        if world.gatekeeper.socket in ready:
            world.gatekeeper.on_ready()
        if world.signs.fileno() in ready:
            yield from world.signs.on_ready()
        world.addresses.on_time(now)
        if world.addresses.fileno() in ready:
            self._backlog["agents"] = iter([*self._backlog.get("agents", ()), *world.addresses.on_ready(now)])
        world.processes.on_time(now, world.beats.pacing.pause_ms)
        if self._agents in ready:
            # Read now, even behind a backlog: an agent that has ended in time must not run into its timeout.
            self._backlog["agents"] = iter([*self._backlog.get("agents", ()), *world.processes.on_ready(now)])
        yield from self._share_of("agents")
        if world.pings.fileno() in ready:
            yield from world.pings.on_ready()
        if world.peers.socket in ready or not self._answered.isdisjoint(ready):
            self._backlog.setdefault("peers", self._messages())
        yield from self._share_of("peers")
        if world.peers.monitor in ready:
            world.peers.watch(now)
        if world.clients.socket in ready or world.clients.monitor in ready or world.clients.has_news:
            self._backlog.setdefault("clients", self._readers.others(world.clients.receive(now)))
        yield from self._share_of("clients")
        yield from self._readers.due()

    def _messages(self) -> Iterator[MessageHeard]:
        world = self._world
        for envelope in world.peers.receive():
            if not world.is_cut_off():
                yield MessageHeard(envelope, world.beats.sent_ms(envelope.beat))

    def _share_of(self, source: Source) -> Iterator[Event]:
        """The events of a source for this turn: at least one, and more until handling them has taken its share."""
        if source not in self._backlog:
            return
        ends_ms = self._clock.now() + TURN_SHARE_MS
        for event in self._backlog[source]:
            yield event
            if self._clock.now() >= ends_ms:
                return
        del self._backlog[source]

    def _on_event(self, event: Event) -> None:
        if isinstance(event, Persisted | StoreFailed):
            if self._is_store_lost:
                return
            self._is_store_lost = isinstance(event, StoreFailed)
            released = (
                self._outbox.on_persisted(event.token)
                if isinstance(event, Persisted)
                else self._outbox.on_store_failed()
            )
            self._do(released)
        self._step(event)

    def _step(self, event: Event) -> None:
        if self._world.exit is None:
            self._carry_out(self._machine.step(self._clock.now(), event))

    def _carry_out(self, effects: list[Effect]) -> None:
        if effects:
            self._readers.on_effects(effects)
            self._do(self._outbox.feed(effects))

    def _do(self, effects: list[Effect]) -> None:
        if self._is_store_lost:
            effects = [effect for effect in effects if not isinstance(effect, Persist)]
        for event in self._world.carry_out(effects):
            self._step(event)

    def _look_after(self, now: Millis) -> None:
        """The checks of every turn."""
        world = self._world
        if self._has_new_keys or world.new_keys or world.key_changes.is_waiting:
            self._change_keys(now)
        if (checked := world.checker.news(now)) is not None:
            self._step(checked)
        assert world.beats.is_running, "the beat thread has ended"
        world.watchdog.pet(self._clock.now())
        world.tell_unwritten()
        world.follow_addresses(now)
        world.restore_files(now)
        self._judge_disk(now)
        offset_ms = self._clock.offset_ms()
        if abs(offset_ms - self._offset_ms) > WALL_JUMP_MS:
            self._offset_ms = offset_ms
            self._step(ClockSet(offset_ms))
        if now - self._drops_reported_ms >= DROPS_REPORTED_EVERY_MS:
            self._drops_reported_ms = now
            self._report_drops(now)
            self._report_links(now)
        elif self._links is None:
            self._report_links(now)

    def _judge_disk(self, now: Millis) -> None:
        """A node whose disk hangs or returns errors leaves. In maintenance, errors wait for a write of the store."""
        world, config = self._world, self._world.config
        silent_ms, broken = world.disk_silent_ms(now), world.broken_disk(now)
        if silent_ms > config.initdead_ms:
            self._give_up_disk(now, f"the disk has not answered for {silent_ms} ms", config.deadtime_ms)
        if broken is not None and (self._is_store_lost or not self._machine.is_in_maintenance()):
            self._give_up_disk(now, broken.reason, 0 if broken.has_system else config.initdead_ms)

    def _give_up_disk(self, now: Millis, reason: str, stops_ms: Millis) -> None:
        """The node stops its resources. Their stops may need the disk, so they get only this time."""
        self._on_event(StoreFailed(reason))
        if self._disk_lost_ms is None:
            self._disk_lost_ms = now
        if now >= self._disk_lost_ms + stops_ms and not self._are_stops_overdue:
            self._are_stops_overdue = True
            self._step(StopsOverdue())

    def _report_links(self, now: Millis) -> None:
        links = LinksHeard(self._world.beats.links(now), self._world.peers.unconnected(now))
        if links != self._links:
            self._links = links
            self._step(links)

    def _report_drops(self, now: Millis) -> None:
        """Report dropped messages to the machine and, less often, to the log."""
        world = self._world
        world.peers.watch(now)
        foreign = world.peers.foreign_keys()
        if foreign != self._foreign:
            self._foreign = foreign
            self._step(KeysDiffer(foreign))
        drops = world.drops()
        if self._owes_memory and now - self._memory_returned_ms >= MEMORY_RETURNED_EVERY_MS:
            self._memory_returned_ms, self._owes_memory = now, False
            return_memory()
        if drops == self._drops:
            return
        is_routine = all(one.kind in ROUTINE or one in self._drops for one in drops)
        self._drops, self._owes_memory = drops, True
        self._step(DropsCounted(drops))
        if not is_routine and (now - self._drops_noted_ms >= DROPS_NOTED_EVERY_MS or not self._are_drops_noted):
            self._drops_noted_ms, self._are_drops_noted = now, True
            world.note("io.dropped", **{one.kind: one.count for one in drops})


def run(
    config: DaemonConfig,
    make_machine: MakeMachine,
    log: Log | None = None,
    watchdog: Watchdog = NO_WATCHDOG,
    report_to: Callable[[Callable[[Event], None] | None], None] = lambda _: None,
) -> int:
    """Run the daemon until it exits, and return its exit code.

    `report_to` is told where to put the events of work that goes on beside the loop, and None when the loop has ended.
    Raises `StartFailed`, `KeyFileError`, `StoreUnusable` or `SocketTaken` if it cannot start.
    """
    clock = Clock()
    settle_process()
    settle_memory()  # Most of it before peers can connect: their handshakes wait for the loop.
    world = World(config, clock, log if log is not None else Log(clock.wall_ms), watchdog)
    try:
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            signal.signal(number, lambda *_: world.inbox.put(Terminate()))
        report_to(world.inbox.put)
        settle_memory()  # The long collection comes before the machine, which would take it for a pause.
        machine = make_machine(clock.now(), to_settings(config), world.stored, clock.draw)
        loop = Loop(world, machine)
        signal.signal(signal.SIGUSR1, lambda *_: loop.on_new_keys())
        world.start()
        settle_memory()
        if not world.failure:
            notify("READY=1")
        code = loop.run()
        watchdog.disarm()  # Only after a clean exit: otherwise resources may still be running.
    except Exception:
        world.clients.leaves_file = True
        raise
    finally:
        notify("STOPPING=1")
        report_to(None)
        world.close()
    return code
