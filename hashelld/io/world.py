"""Carries out the effects of the core: sockets, agents, disk and log behind one object."""

from __future__ import annotations

import errno
import os
from collections import deque
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from functools import partial
from ipaddress import ip_address
from pathlib import Path

import msgspec
import zmq

from hashelld.config.file import to_settings
from hashelld.config.limits import AGENTS_MAX, FLUSH_MS, TURN_SHARE_MS, handshake_ms
from hashelld.config.marks import mark_of
from hashelld.config.values import DaemonConfig
from hashelld.core.effects import (
    FALL_SILENT,
    Announce,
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
    KeepTokens,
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
    SignIn,
    Stored,
    TellLog,
    Watch,
    WatchNetworks,
)
from hashelld.core.events import Event
from hashelld.core.incidents import Incidents
from hashelld.io.addresses.announce import announce
from hashelld.io.addresses.runs import Addresses
from hashelld.io.agents.journal import Journal
from hashelld.io.agents.open_files import OpenFiles
from hashelld.io.agents.sbd import SbdWatch
from hashelld.io.agents.secrets import Secrets
from hashelld.io.agents.shims import write_shims
from hashelld.io.agents.signs import Signs
from hashelld.io.agents.start_records import inherit_started, is_first_since_boot, keep_started
from hashelld.io.agents.state_folder import (
    SYSTEM,
    inherit_attributes,
    inherit_leases,
    keep_attributes,
    keep_devices,
    keep_leases,
    life_of_machine,
    open_state_folder,
    started_devices,
)
from hashelld.io.calls import Call, Calls, file_wait_ms
from hashelld.io.clients.clients import ClientSocket, SocketTaken
from hashelld.io.clock import Clock
from hashelld.io.disk_watch import Broken, DiskWatch
from hashelld.io.inbox import Inbox
from hashelld.io.logs.logs import MESSAGES, Log
from hashelld.io.networks.watcher import Watcher
from hashelld.io.own_files import OwnFiles
from hashelld.io.peers import keys
from hashelld.io.peers.beats import BeatThread
from hashelld.io.peers.key_changes import KeyChanges, Keys
from hashelld.io.peers.own_addresses import OwnAddresses
from hashelld.io.peers.sockets import Context, Gatekeeper, PeerSockets
from hashelld.io.pinging import Pinger
from hashelld.io.privileges import lock_memory, raise_threads, share_interpreter
from hashelld.io.process import Processes
from hashelld.io.qdisk import QuorumDisk
from hashelld.io.self_check.checker import Checker
from hashelld.io.self_check.files import Files
from hashelld.io.store import Store
from hashelld.io.stored.disk_errors import failure_text, is_disk_error
from hashelld.io.upgrade import note_version
from hashelld.io.watchdog import NO_WATCHDOG, Watchdog
from hashelld.io.writer import Writer
from hashelld.model.ids import Millis, ResourceId
from hashelld.model.incident import DAEMON, Incident
from hashelld.wire.client import LogIs
from hashelld.wire.drops import Dropped
from hashelld.wire.started import StartRecord


Draw = Callable[[int, int], int]
"""Returns a random integer between two others, both included."""


class StartFailed(Exception):
    """The daemon cannot start. The text says why and what to do."""


class World:
    """Everything outside the core: sockets, processes, disk. Takes effects and produces events."""

    _crash: Record | None = None
    """The record of the last daemon's crash, which is written when the store has started."""

    def __init__(self, config: DaemonConfig, clock: Clock, log: Log, watchdog: Watchdog = NO_WATCHDOG) -> None:
        self.config = config
        self.watchdog = watchdog
        self.clock = clock
        self.log = log
        self.exit: Exit | None = None
        self._failed_at_once: list[Event] = []
        self._is_announcing = True
        self._wait_ms = self._left_ms = file_wait_ms(config.deadtime_ms)
        """How long the effects of one step may wait for files, and what is left of that."""
        self._sbd = SbdWatch(self._wait_ms)
        self._unnoted: deque[tuple[str, OSError]] = deque()
        self.new_keys: Call[Keys] | None = None
        """The reading of the key files, until `take_keys` has its result."""
        self._cut_off_until_ms: Millis = 0
        self._files = OpenFiles()
        self._files.raise_limit()
        self._room = self._files.room(sum(len(node.addresses) for node in config.nodes))
        self._unwritten: dict[str, str] = {}
        accepted = keys.load(config.keys)
        with ExitStack() as opened:
            self.inbox = Inbox()
            opened.callback(self.inbox.close)
            self._calls = opened.enter_context(closing(Calls(self.inbox.wake)))
            self.store = Store(config.state, clock)
            opened.callback(self.store.close)
            self.failure = self.store.failure
            """Why a disk keeps this daemon from starting. It then only stops what an earlier one left running."""
            # From here on this daemon holds the store's lock, so the agents in the journal belong to no other daemon.
            self.journal = opened.enter_context(closing(_open_journal(config.state, clock)))
            self._prepare_for_agents()
            self._life = life_of_machine()
            self.stored = self._inherit()
            self._disks = opened.enter_context(closing(DiskWatch(config.state, self._calls, clock)))
            _end_orphans(self.journal)
            self._open_agents(opened)
            self._open_pings(opened)
            self.qdisk = QuorumDisk(config.disk.path) if config.disk is not None else None
            if self.qdisk is not None:
                opened.callback(self.qdisk.close)
            self._open_sockets(opened, accepted)
            self._opened = opened.pop_all()

    def _inherit(self) -> Stored:
        """What the store holds, and what the last daemon has kept beside it."""
        stored, folder = self.store.load(), self._state_folder
        attributes = inherit_attributes(folder, stored.previous_counter, stored.incarnation.counter)
        leases = inherit_leases(folder, stored.previous_counter, stored.incarnation.counter, self._life)
        has_log = stored.checkpoint is not None or bool(stored.entries)
        started = inherit_started(
            folder, stored.previous_counter, stored.incarnation.counter, self._life, has_log=has_log
        )
        counters = stored.previous_counter, stored.incarnation.counter
        is_first = is_first_since_boot(Path(self.config.state), *counters, self._life)
        if not is_first and Path(self.config.socket).is_socket():  # A daemon that is stopped removes its socket.
            stored = self._with_crash(stored)
        note_version(Path(self.config.state))
        stored, devices = msgspec.structs.replace(stored, is_first_since_boot=is_first), started_devices(folder)
        return msgspec.structs.replace(stored, devices=devices, attributes=attributes, leases=leases, started=started)

    def _with_crash(self, stored: Stored) -> Stored:
        """Record that the last daemon did not end in order. Old records go, so a crash loop cannot fill the store."""
        node, now, why = self.config.node, self.clock.wall_ms(), "has restarted hashelld, which was killed or crashed"
        crash = Incident(id=f"daemon.{node}.{now}", kind=DAEMON, at_ms=now, ended_ms=now, node=node, reason=why)
        known = Incidents(stored.incidents)
        self._crash = known.merge((crash,))
        return msgspec.structs.replace(stored, incidents=known.all())

    def _open_agents(self, opened: ExitStack) -> None:
        config = self.config
        self._notes = opened.enter_context(closing(Writer(self.clock, "notes")))
        mark_of(config.state, ResourceId(""))  # The first call reads the disk.
        secrets = Secrets(config.secrets, tuple(one.name for one in config.nodes))
        self.processes = Processes(self.journal, secrets, self._files, self._room, TURN_SHARE_MS, config.initdead_ms)
        opened.callback(self.processes.close)
        self.signs = opened.enter_context(closing(Signs(self._files, config.state, self._tell_unwatched)))
        addresses = Addresses(to_settings(config).own_ocf_root, self.clock, secrets, is_realtime=config.realtime)
        self.addresses = opened.enter_context(closing(addresses))
        checker = Checker(
            self.clock,
            Files(config.secrets),
            self.inbox.wake,
            has_stand_in=bool(config.stand_in),
            is_in_network=not all(ip_address(one).is_loopback for one in config.own.addresses),
            state=config.state,
        )
        self.checker = opened.enter_context(closing(checker))
        for record in self.stored.started:
            self._permit(record.resource, record)
        self._networks = opened.enter_context(closing(Watcher(config, self.clock, self.inbox.put)))

    def _open_pings(self, opened: ExitStack) -> None:
        """A node that may not ping would take itself for cut off, and stop its resources when it loses its peer."""
        self.pings = opened.enter_context(closing(Pinger()))
        if refusal := self.pings.open_all(self.config.ping):
            raise StartFailed(refusal)

    def _prepare_for_agents(self) -> None:
        settings = to_settings(self.config)
        shims, self._state_folder = Path(settings.shims_dir), Path(settings.state_dir or SYSTEM)
        for folder, prepare in (
            (shims, partial(write_shims, shims, self.config.socket, self.config.node)),
            (self._state_folder, partial(open_state_folder, Path(self.config.state), self._state_folder)),
        ):
            try:
                prepare()
            except OSError as failure:
                self._cannot_start(failure_text(folder, failure), failure)

    def _cannot_start(self, reason: str, cause: BaseException | None) -> None:
        """Give up at once, unless the cause is a disk and the log names resources that may be running."""
        stored = self.store.load()
        if not (self.failure or is_disk_error(cause)) or (stored.checkpoint is None and not stored.entries):
            raise StartFailed(reason) from cause
        self.failure = self.failure or reason

    def _open_sockets(self, opened: ExitStack, accepted: tuple[keys.ClusterKey, ...]) -> None:
        config = self.config
        context: Context = zmq.Context()
        opened.callback(context.destroy, linger=0)
        self.gatekeeper = Gatekeeper(context, accepted)
        try:
            self._await_own_address()
            self.peers = PeerSockets(context, config, accepted, self._own.sources, self._files.is_short)
            opened.callback(self.peers.close)
            self.beats = BeatThread(
                config, accepted, self.stored.incarnation, self.clock, self.inbox.put, self._own.sources
            )
            opened.callback(self.beats.close)
        except (OSError, zmq.ZMQError) as failure:
            address = f"{', '.join(config.own.addresses)} port {config.own.port}"
            raise StartFailed(f"cannot listen on {address}: {failure.strerror}") from failure
        try:
            self.clients = ClientSocket(
                context, config.socket, config.node, handshake_ms(config.deadtime_ms), self.inbox.wake
            )
        except SocketTaken as failure:
            if not is_disk_error(failure.__cause__):
                raise
            self._cannot_start(str(failure), failure.__cause__)
            self.clients = ClientSocket(context, "", config.node)
        opened.callback(self.clients.close, FLUSH_MS)
        self._own_files = opened.enter_context(closing(OwnFiles(config, self._calls, self.clients)))
        self.key_changes = KeyChanges(accepted, config.deadtime_ms, self.beats.key_of)

    def _await_own_address(self) -> None:
        """A machine with none of the node's addresses must not act: it may be another one, with a copy of its files."""
        self._own = OwnAddresses(self.config)
        self._missing: frozenset[str] = frozenset()
        self._tell_missing()
        with suppress(KeyboardInterrupt):
            self._own.await_any(self.clock)
        if not self._own.has_any:
            command = f"hashell cluster reconfigure --address {self.config.node}=ADDRESS"
            advice = f"add the address to this machine, or use: {command}"
            raise OSError(errno.EADDRNOTAVAIL, f"{os.strerror(errno.EADDRNOTAVAIL)}: {advice}")

    def follow_addresses(self, now: Millis) -> None:
        """Notice it when one of the node's addresses comes or goes, or the route to a peer changes."""
        if self._own.look_if_due(now):
            self.peers.speak_from(self._own.sources)
            self.beats.speak_from(self._own.sources)
            self._tell_missing()

    def restore_files(self, now: Millis) -> None:
        """Create the socket and the agents' files again if they were deleted."""
        if self.failure:
            return
        for path in self._own_files.restored(now):
            self.note("io.restored", path=path)

    def _tell_missing(self) -> None:
        missing = self._own.sources.missing
        for address in sorted(missing ^ self._missing):
            self.note("io.address-missing" if address in missing else "io.address-present", address=address)
        self._missing = missing

    def start(self) -> None:
        """Start the threads.

        A daemon that only stops resources is silent: its incarnation may not be stored, and if it is restarted again
        and again, its peers must still lose it and take over.
        """
        if self.failure:
            self._do(FALL_SILENT)
        else:
            self.store.start(self.inbox.put)
        if self._crash is not None:
            self.store.keep(self._crash)
        if self.qdisk is not None and not self.failure:
            self.qdisk.start(self.inbox.put)
        share_interpreter(self.config.keepalive_ms)
        if self.config.realtime and not raise_threads():
            self.note("io.no-realtime")
        self.beats.start()  # It takes a higher priority than the others.
        if self._room < AGENTS_MAX:
            self.note("io.few-files", limit=self._files.limit, agents=self._room)
        if self.stored.damaged_file and not self.store.failure:
            reason = self.store.damage or "found at an earlier start"
            self.note("io.store-set-aside", file=self.stored.damaged_file, reason=reason)
        if self.config.realtime and not lock_memory():
            self.note("io.no-memory-lock")
        if self.config.realtime:
            self.processes.oom_score.lower()
        if self.config.watchdog is not None and self.config.watchdog.has_nowayout:
            self.note("io.nowayout")

    def note(self, event: str, **fields: object) -> None:
        """Log an event of hashelld.io itself."""
        level, _ = MESSAGES[event]
        self.log.note(Note(event, fields, level))

    def tell_unwritten(self) -> None:
        """Log it when writes begin to fail that the node can do without."""
        now = {
            "io.journal-unwritten": self.journal.failure,
            "io.incidents-unwritten": self.store.incidents_failure,
            "io.disk-full": self.checker.disk_flaw,
        }
        for event, reason in now.items():
            if reason and reason != self._unwritten.get(event):
                self.note(event, reason=reason)
        self._unwritten = now
        while self._unnoted:
            event, failure = self._unnoted.popleft()
            self.note(event, folder=str(self._state_folder), reason=failure.strerror)

    def disk_silent_ms(self, now: Millis) -> Millis:
        """For how long a write to the state directory has been waiting."""
        return max(self.store.silent_ms(now), self.journal.writer.silent_ms(now))

    def broken_disk(self, now: Millis) -> Broken | None:
        """The disk that returns errors, if there is one. Call it in every turn of the loop."""
        broken = self._disks.broken(now)
        if broken is None and self.journal.has_broken_disk:
            return Broken(self.journal.failure, has_system=False)
        return broken

    def carry_out(self, effects: list[Effect]) -> list[Event]:
        """Carry out effects in order. Returns events for those that failed or ended at once."""
        self._left_ms = self._wait_ms
        for effect in effects:
            if self.exit is not None:
                break
            self._do(effect)
        self.journal.flush()
        failed, self._failed_at_once = self._failed_at_once, []
        return failed

    def _do(self, effect: Effect) -> None:  # noqa: C901, PLR0912, PLR0915 - one case for each effect
        match effect:
            case Send():
                self._send(effect)
            case SetBeat():
                self.beats.set_beat(effect.content)
            case Persist():
                self.store.write(effect)
            case Record() | KeepTokens():
                self.store.keep(effect)
            case KeepStarted() | KeepDevices() | KeepAttributes() | KeepLeases():
                self._keep_for_next(effect)
            case RunAgent():
                self._run_agent(effect)
            case KillAgent():
                self.processes.kill(self.clock.now(), effect.run)
                self.addresses.kill(effect.run)
            case Watch():
                self._watch_sign(effect)
            case DiskRound():
                assert self.qdisk is not None
                self.qdisk.begin(effect)
            case Announce():
                self._announce(effect)
            case CutOff(until_ms=until_ms):
                self._cut_off(until_ms)
            case Ping():
                self.pings.ask(self.clock.now(), effect.addresses)
            case LookAtSbd(disks=disks):
                self._failed_at_once.append(self._sbd.look(disks))
            case CheckMachine():
                self.checker.begin(effect)
            case WatchNetworks():
                self._networks.watch(effect)
            case PeersAccept():
                self.key_changes.accepted = effect.keys
            case Reply():
                self.clients.send(effect.client, effect.ticket, effect.answer)
            case SignIn():
                self.clients.sign_in(effect.client, effect.ticket, effect.answer)
            case TellLog():
                lines = LogIs(self.log.recent(effect.limit))
                self.clients.send(effect.client, effect.ticket, lines)
            case Note():
                self.log.note(effect)
            case Arm():
                self._watched(self.watchdog.arm)
            case SelfFence():
                self.note("io.self-fence", reason=effect.reason)  # Log it first: nothing may run after the end.
                self.log.flush(TURN_SHARE_MS)
                self._watched(self.watchdog.end)
            case Exit():
                self.exit = effect

    def _keep_for_next(self, effect: KeepStarted | KeepDevices | KeepAttributes | KeepLeases) -> None:
        folder, counter = self._state_folder, self.stored.incarnation.counter
        match effect:
            case KeepStarted():
                self._permit(effect.resource, effect.record)
                write = partial(keep_started, folder, effect.resource, effect.record)
                self._keep("io.started-unnoted", write, effect.resource)
            case KeepDevices():
                self._keep("io.devices-unnoted", partial(keep_devices, folder, effect.started))
            case KeepAttributes():
                self._keep("io.attributes-unnoted", partial(keep_attributes, folder, counter, effect.kept))
            case KeepLeases():
                self._keep("io.leases-unnoted", partial(keep_leases, folder, counter, effect.leases, self._life))

    def _permit(self, resource: ResourceId, record: StartRecord | None) -> None:
        """A record exists from before the start until after the stop. So long, systemd may start its units."""
        if self.checker.generator is not None:
            self.checker.generator.permits.note(resource, None if record is None else record.agent)

    def _cut_off(self, until_ms: Millis) -> None:
        if self._cut_off_until_ms != FALL_SILENT.until_ms:
            self._cut_off_until_ms = until_ms
            self.beats.cut_off(until_ms)

    def is_cut_off(self) -> bool:
        """Is this node cut off from its peers, for a crash test or because of its disk?"""
        return self.clock.now() < self._cut_off_until_ms

    def read_keys(self) -> None:
        """Read the key files again, so that keys can be replaced without a restart."""
        self.new_keys = self._calls.begin(partial(keys.load, self.config.keys))
        self.new_keys.wait(self._wait_ms)

    def take_keys(self) -> None:
        """Offer the keys if they have been read. A bad file changes nothing."""
        if self.new_keys is None or not self.new_keys.has_ended:
            return
        read, self.new_keys = self.new_keys, None
        try:
            self.key_changes.offer(self.clock.now(), read.result())
        except (keys.KeyFileError, OSError) as failure:
            self.refuse_keys(str(failure))

    def refuse_keys(self, reason: str) -> None:
        """Keep the keys in use, and log why."""
        self.key_changes.refuse()
        self.note("io.keys-unread", reason=reason)

    def use_keys(self, accepted: Keys) -> None:
        """Switch to these keys. `zmq.ZMQError` if the addresses cannot be bound again."""
        self.gatekeeper.use(accepted)
        self.beats.use(accepted)
        self.peers.use(accepted)
        names = " ".join(key.fingerprint for key in accepted)
        self.note("io.keys-read", accepted=len(accepted), active=accepted[0].curve_public.decode(), fingerprints=names)

    def drops(self) -> tuple[Dropped, ...]:
        """The number of dropped datagrams, messages and connections since the start, by kind."""
        forged, replayed = self.beats.dropped
        counts = {
            "forged_beats": forged,
            "replayed_beats": replayed,
            "unheard_datagrams": self.beats.unheard,
            "strangers": self.gatekeeper.refused,
            "broken_handshakes": self.peers.broken_handshakes,
            "malformed_messages": self.peers.dropped,
            "broken_clients": self.clients.broken,
            "malformed_requests": self.clients.dropped,
            "refused_users": self.clients.refused,
            "unread_answers": self.clients.unread,
        }
        return tuple(Dropped(kind, count) for kind, count in counts.items() if count)

    def close(self) -> None:
        """Stop the threads, give messages and answers a moment to leave, and finish queued writes."""
        self._opened.close()

    def _send(self, effect: Send) -> None:
        receiver = effect.envelope.receiver
        if self.is_cut_off() or not self.peers.is_known(receiver):
            self.peers.unsent += 1  # The electorate may contain a node that is not in hashelld.toml.
            return
        _, sequence = self.beats.newest_from(receiver)
        envelope = msgspec.structs.replace(effect.envelope, beat=sequence)
        links, key = self.beats.links_of(receiver), self.beats.key_of(receiver)
        self.peers.send(envelope, links, key)

    def _watched(self, act: Callable[[], None]) -> None:
        """Use the watchdog. If that fails, exit: the other nodes rely on it, so nothing may run without it."""
        try:
            act()
        except OSError as failure:
            self.exit = Exit(1, f"the watchdog cannot be armed: {failure}")

    def _keep(self, event: str, keep: Callable[[], None], part: str = "") -> None:
        """Write a file for the next daemon: before the next effect, unless its disk stalls. A failure logs `event`."""

        def write() -> None:
            try:
                keep()
            except OSError as failure:
                self._unnoted.append((event, failure))

        self._notes.put(event + part, write)
        began_ms = self.clock.now()
        self._notes.wait(self._left_ms)
        self._left_ms -= self.clock.now() - began_ms

    def _run_agent(self, effect: RunAgent) -> None:
        if self.config.stand_in:
            effect = _stood_in(effect, self.config)
        elif self.addresses.takes(self.clock.now(), effect):
            return
        failed = self.processes.spawn(self.clock.now(), effect)
        if failed is not None:
            self._failed_at_once.append(failed)

    def _watch_sign(self, effect: Watch) -> None:
        try:
            gone = self.signs.watch(effect)
            self.addresses.watch(effect)
        except OSError as failure:
            self._tell_unwatched(effect.resource, failure)
            return
        if gone is not None:
            self._failed_at_once.append(gone)

    def _tell_unwatched(self, resource: ResourceId, failure: OSError) -> None:
        self.note("io.unwatched", resource=resource, reason=failure.strerror)

    def _announce(self, effect: Announce) -> None:
        if self.config.stand_in:
            return  # No agent has added the address, and it may belong to another host.
        for address, interface in effect.addresses:
            try:
                announce(address, interface)
            except OSError as failure:
                if self._is_announcing:
                    self._is_announcing = False
                    self.note("io.no-announce", address=address, reason=str(failure))


def _stood_in(effect: RunAgent, config: DaemonConfig) -> RunAgent:
    """The stand-in runs as the daemon's user. So it gets the event of an alert, but not the alert's own variables."""
    environment = effect.environment
    if effect.is_unprivileged:
        event = {name: value for name, value in environment.items() if name.startswith("CRM_alert_")}
        environment = to_settings(config).environment | event
    argv = ("/bin/sh", config.stand_in, *effect.argv)
    return msgspec.structs.replace(effect, argv=argv, environment=environment, is_unprivileged=False)


def _open_journal(state: str, clock: Clock) -> Journal:
    try:
        return Journal(state, clock)
    except OSError as failure:
        raise StartFailed(f"{failure.filename}: {failure.strerror}") from failure


def _end_orphans(journal: Journal) -> None:
    left = journal.end_orphans()
    if left:
        processes = ", ".join(str(pid) for pid in left)
        raise StartFailed(
            f"cannot end the agents of an earlier daemon (processes {processes}): "
            "wait until they have ended, or reboot this node"
        )
