"""Heartbeats: a separate thread with its own UDP sockets, so that a busy loop never makes a node look dead."""

from __future__ import annotations

import errno
import os
import select
import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Final, NamedTuple

from msgspec.structs import replace

from hashelld.config.limits import (
    BEAT_MARK_BYTES,
    BEAT_TAG_BYTES,
    DATAGRAM_ROOM_BYTES,
    DATAGRAMS_PER_TURN_MAX,
    POLL_MS_HIGHEST,
)
from hashelld.config.values import DaemonConfig, NodeEntry
from hashelld.core.events import BeatsHeard, Event, HeardBeat, PortRefused
from hashelld.core.membership.heartbeats import Heartbeats
from hashelld.core.membership.large_packets import LargePackets
from hashelld.io.agents.pacing import Pacing
from hashelld.io.clock import Clock
from hashelld.io.peers.datagrams import (
    FORMAT,
    arrived,
    dropped,
    hear_marks,
    largest,
    receiver,
    reserve,
    send,
    sender,
    try_connect,
)
from hashelld.io.peers.keys import ClusterKey
from hashelld.io.peers.own_addresses import OwnAddresses, Sources
from hashelld.io.privileges import raise_priority, share_interpreter_finely
from hashelld.model.ids import Incarnation, Millis, NodeId
from hashelld.wire.codec import ProtocolError, decode_beat, encode_beat
from hashelld.wire.peer import Beat, BeatContent
from hashelld.wire.setup import Link


PRIORITY: Final = 2

BEHIND_TOLERATED: Final = 2
"""If a peer has several links, the same beat may be read from one link up to this many beats after another."""
_TAG: Final = len(FORMAT) + BEAT_MARK_BYTES
_PAYLOAD: Final = _TAG + BEAT_TAG_BYTES
BUSY_REST_MS: Final = 5
"""How long the thread rests between reads while more datagrams arrive than the peers can have sent."""
BEATS_AT_ONCE_MAX: Final = 8
"""How many beats one peer may send during one rest. It sends extra ones if their content changes."""
SOON_MS: Final = 10
"""A change is sent after at most this time, so that several changes make one beat."""
APART_MS_PER_PEER: Final = 3
"""A beat that tells of a change follows the last one after so long for each peer, or after `keepalive`.

When many nodes meet or part, each beat changes what its receivers have to tell. Without a pause that grows with the
cluster, these beats would keep all nodes so busy that they lose each other again.
"""
REST_MOST_MS: Final = 100
"""The longest time that beats wait in the socket. With default timings they are read when this node sends its own."""


def pack(beat: Beat, receiver: NodeId, key: ClusterKey) -> bytes:
    """The datagram that carries a beat to one peer."""
    payload = encode_beat(beat)
    return FORMAT + key.mark + key.tag(receiver, payload) + payload


def pack_copy(beat: Beat, receiver: NodeId, key: ClusterKey, size: int) -> bytes:
    """The same, padded to so many bytes."""
    room = size - _PAYLOAD - len(encode_beat(beat)) - 1  # The length of the padding takes one more byte.
    return pack(replace(beat, padding=bytes(max(1, room))), receiver, key)


def unpack(datagram: bytes, receiver: NodeId, keys: tuple[ClusterKey, ...]) -> tuple[Beat, int] | None:
    """The beat and the index of its key; None if it is not authentic or not for this node."""
    if datagram[: len(FORMAT)] != FORMAT or len(datagram) > DATAGRAM_ROOM_BYTES:
        return None
    mark, tag, payload = datagram[len(FORMAT) : _TAG], datagram[_TAG:_PAYLOAD], datagram[_PAYLOAD:]
    for used, key in enumerate(keys):
        if key.mark == mark and key.fits(receiver, payload, tag):
            try:
                return decode_beat(payload), used
            except ProtocolError:
                return None
    return None


class _Sender:
    """Sends to one address of a peer: from the node's own port, unless the source is not the one that it began with."""

    __slots__ = ("_address", "_port", "_shared", "_source", "is_refused", "socket")

    def __init__(self, source: str, address: str, port: int, shared: socket.socket | None) -> None:
        self._source = source
        self._address = address
        self._port = port
        self._shared = shared
        self.socket = shared or sender(source, address, port)
        self.is_refused = False
        """The peer's host has refused a datagram since this was last set to False."""
        try_connect(self.socket, address, port)

    def send(self, source: str, datagram: bytes) -> None:
        """Send from this address."""
        if source != self._source:
            self._reopen(source)
        error = send(self.socket, datagram)
        if error and error != errno.ECONNREFUSED:
            # No route, no source or no buffer. A source that the kernel has chosen changes only with a new socket.
            if source:
                try_connect(self.socket, self._address, self._port)
            else:
                self._reopen(source)
        if error in (errno.ECONNREFUSED, errno.EDESTADDRREQ, errno.EMSGSIZE):
            send(self.socket, datagram)  # The error tells of the past, and the kernel has not sent this datagram.
        self.is_refused = self.is_refused or error == errno.ECONNREFUSED

    def _reopen(self, source: str) -> None:
        with suppress(OSError):  # No handle is free: the next beat tries again.
            old, self.socket = self.socket, sender(source, self._address, self._port)
            self._source = source
            if old is not self._shared:
                old.close()


class _Receiver(NamedTuple):
    """A socket on the node's port."""

    link: int
    socket: socket.socket
    sender: _Sender | None = None


class _Peer:
    """What the thread knows about one peer."""

    __slots__ = (
        "content",
        "entry",
        "heard_ms",
        "incarnation",
        "is_heard",
        "key",
        "large",
        "link_heard_ms",
        "senders",
        "unreported",
    )

    def __init__(self, entry: NodeEntry, senders: list[_Sender], own_links: int) -> None:
        self.entry = entry
        self.large = LargePackets(own_links)
        self.senders = senders
        self.heard_ms: Millis | None = None
        self.link_heard_ms: list[Millis] = [-1] * len(entry.addresses)
        self.is_heard = False
        """Both ways: its newest beat echoed one of ours."""
        self.incarnation: Incarnation | None = None
        self.content: BeatContent | None = None
        self.key = 0
        self.unreported: HeardBeat | None = None


class BeatThread:
    """Sends and receives beats. Its methods may be called from the loop's thread."""

    def __init__(
        self,
        config: DaemonConfig,
        keys: tuple[ClusterKey, ...],
        incarnation: Incarnation,
        clock: Clock,
        report: Callable[[Event], None],
        sources: Sources | None = None,
    ) -> None:
        self._config = config
        self._keys = keys
        self._clock = clock
        self._report = report
        self._lock = threading.Lock()
        self._heartbeats = Heartbeats(config.node, incarnation)
        self._content: BeatContent | None = None
        self.pacing = Pacing(config.deadtime_ms)
        self._progress_ms = clock.now()
        self._send_ms = clock.now()
        self._sent_ms: Millis = 0
        self._received_ms: Millis = 0
        self._is_news = False
        self._has_unreported = False
        self._cut_off_until_ms: Millis = 0
        self._forged = 0
        self._is_stopping = False
        self._is_busy = False
        self._sources = sources or OwnAddresses(config).sources
        self._receivers = [_Receiver(link, self._open(address)) for link, address in enumerate(config.own.addresses)]
        self._peers: dict[NodeId, _Peer] = {}
        for entry in config.peers:
            senders = [self._new_sender(entry, link) for link in range(len(entry.addresses))]
            self._peers[entry.name] = _Peer(entry, senders, len(config.own.addresses))
        for one in self._receivers:
            reserve(one.socket)
        self._wake = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        self._thread = threading.Thread(target=self._run, name="beats", daemon=True)

    def _open(self, address: str) -> socket.socket:
        return receiver(address, self._config.own.port, tuple(key.mark for key in self._keys))

    def _new_sender(self, peer: NodeEntry, link: int) -> _Sender:
        source = self._sources.of_links[peer.name, link]
        shared = self._open(source) if source else None
        made = _Sender(source, peer.addresses[link], peer.port, shared)
        if shared is not None:
            self._receivers.append(_Receiver(self._config.own.addresses.index(source), shared, made))
        return made

    def start(self) -> None:
        """Start receiving. Nothing is sent before `set_beat`."""
        self._thread.start()

    def set_beat(self, content: BeatContent) -> None:
        """Send this content from now on. A change is sent soon, not only at the next keepalive."""
        with self._lock:
            if content == self._content:
                return
            self._content = content
            self._hasten(self._clock.now())
        os.eventfd_write(self._wake, 1)

    def _hasten(self, now: Millis) -> None:
        soon_ms = now + min(SOON_MS, self._config.keepalive_ms // 10)
        self._send_ms = min(self._send_ms, max(soon_ms, self._sent_ms + APART_MS_PER_PEER * len(self._peers)))

    def cut_off(self, until_ms: Millis) -> None:
        """Send and accept nothing until then."""
        self._cut_off_until_ms = until_ms

    def use(self, keys: tuple[ClusterKey, ...]) -> None:
        """Accept these keys from now on. The first one is used for sending."""
        for one in self._receivers:
            hear_marks(one.socket, tuple(key.mark for key in keys))
        with self._lock:
            for peer in self._peers.values():
                known = self._keys[peer.key]
                peer.key = keys.index(known) if known in keys else 0
            self._keys = keys

    def speak_from(self, sources: Sources) -> None:
        """Send the next beats from these addresses."""
        self._sources = sources

    def progress(self, now: Millis) -> None:
        """The loop is running. If it does not call this for `deadtime`, the thread stops sending beats."""
        self._progress_ms = now

    def report_heard(self) -> None:
        """Report the newest beats that have not been reported. The loop calls this before it handles anything.

        So a beat without news need not wake the loop, which is most of what a cluster at rest costs.
        """
        if not self._has_unreported:
            return
        with self._lock:
            self._has_unreported = self._is_news = False
            beats = tuple(peer.unreported for peer in self._peers.values() if peer.unreported is not None)
            for peer in self._peers.values():
                peer.unreported = None
            if beats:
                self._report(BeatsHeard(beats))  # Under the lock, so that the reports of two threads stay in order.

    def newest_from(self, peer: NodeId) -> tuple[Incarnation, int]:
        """The newest beat heard from a peer. Messages to the peer refer to it."""
        with self._lock:
            return self._heartbeats.newest_from(peer)

    def sent_ms(self, sequence: int) -> Millis | None:
        """When this node sent that beat; None if that was too long ago, or never."""
        with self._lock:
            return self._heartbeats.sent_ms(sequence)

    def key_of(self, peer: NodeId) -> int:
        """The index of the peer's active key, according to its newest beat."""
        return self._peers[peer].key

    def links_of(self, peer: NodeId) -> list[int]:
        """The peer's links, most recently heard first. A narrow one comes after those that are heard as well."""
        heard, large = self._peers[peer].link_heard_ms, self._peers[peer].large
        step_ms = self._config.warntime_ms

        def rank(link: int) -> tuple[int, int]:
            penalty = 2 if large.is_narrow(link) else 0
            return penalty - heard[link] // step_ms, link

        return sorted(range(len(heard)), key=rank)

    def links(self, now: Millis) -> tuple[Link, ...]:
        """This node's links. A peer is silent on one if it was heard on another, but not on this one, for deadtime."""
        since_ms = now - self._config.deadtime_ms
        found = []
        for link, address in enumerate(self._config.own.addresses):
            heard = {name: peer.link_heard_ms for name, peer in self._peers.items() if link < len(peer.link_heard_ms)}
            silent = (
                name
                for name, moments in heard.items()
                if max(moments) >= since_ms and moments[link] < max(moments) - self._config.deadtime_ms
            )
            is_missing = address in self._sources.missing
            narrow = tuple(name for name, peer in self._peers.items() if peer.large.is_narrow(link))
            found.append(
                Link(address=address, peers=tuple(heard), silent=tuple(silent), is_missing=is_missing, narrow=narrow)
            )
        return tuple(found)

    @property
    def is_running(self) -> bool:
        """False if the thread has ended, through `close` or an error."""
        return self._thread.is_alive()

    @property
    def dropped(self) -> tuple[int, int]:
        """The numbers of datagrams that were not authentic, and of beats that were replayed or outdated."""
        return self._forged, self._heartbeats.dropped

    @property
    def unheard(self) -> int:
        """The number of datagrams that the kernel dropped: not beats of this cluster, or the buffer was full."""
        return sum(dropped(one.socket) for one in self._receivers)

    def close(self) -> None:
        """Stop the thread and close its sockets."""
        self._is_stopping = True
        os.eventfd_write(self._wake, 1)
        if self._thread.ident is not None:
            self._thread.join()
        senders = [one.socket for peer in self._peers.values() for one in peer.senders]
        for opened in (*senders, *(one.socket for one in self._receivers)):
            opened.close()
        os.close(self._wake)

    def _run(self) -> None:
        # If the system refuses this, it also refuses the loop's thread, which logs it.
        is_realtime = self._config.realtime and raise_priority(PRIORITY)
        if not is_realtime:
            share_interpreter_finely()
        resting, hearing = select.poll(), select.poll()
        rest_most_ms = min(self._config.keepalive_ms, REST_MOST_MS)
        for poll in (resting, hearing):
            poll.register(self._wake, select.POLLIN)
        for one in self._receivers:
            hearing.register(one.socket, select.POLLIN)
        while not self._is_stopping:
            now = self._clock.now()
            rest_ms = min(self._send_ms, self._received_ms + (BUSY_REST_MS if self._is_busy else rest_most_ms)) - now
            poll, timeout_ms = (resting, rest_ms) if rest_ms > 0 else (hearing, max(0, self._send_ms - now))
            if any(handle == self._wake for handle, _ in poll.poll(min(timeout_ms, POLL_MS_HIGHEST))):
                os.eventfd_read(self._wake)
            now = self._clock.now()
            is_time = now >= self._send_ms
            if is_time or poll is hearing:
                self._receive_all(now)
            now = self._clock.now()  # A beat with an old time would make its echo seem late.
            if is_time and not is_realtime:
                self.pacing.on_beat(now, self._send_ms)
            if is_time:
                self._send(now)
            if self._is_news or (is_time and self._is_any_late(now)):
                self.report_heard()

    def _send(self, now: Millis) -> None:
        with self._lock:
            pace_ms = self._heartbeats.pace_ms(now, self._config.keepalive_ms)
            due = self._send_ms + pace_ms
            self._send_ms = due if due > now else now + pace_ms
            is_stuck = now - self._progress_ms > self._config.deadtime_ms
            if self._content is None or is_stuck or now < self._cut_off_until_ms:
                return
            self._sent_ms = now
            beats = self._heartbeats.next_beats(now, self._clock.wall_ms(), self._content, tuple(self._peers))
        for name, beat in beats:
            self._send_to(now, self._peers[name], beat)

    def _send_to(self, now: Millis, peer: _Peer, beat: Beat) -> None:
        beat = replace(beat, copies_missed=tuple(peer.large.missed), has_copy=peer.large.take_turn(now))
        datagram = pack(beat, peer.entry.name, self._keys[0])
        is_refused, sources = False, self._sources
        for link, one in enumerate(peer.senders):
            source = sources.of_links[peer.entry.name, link]
            # IPv6 would send from a missing address. The peer would then choose this link for its messages.
            if source not in sources.missing:
                if beat.has_copy:
                    one.send(source, pack_copy(beat, peer.entry.name, self._keys[0], largest(one.socket)))
                one.send(source, datagram)
            is_refused, one.is_refused = is_refused or one.is_refused, False
        if is_refused:
            self._report(PortRefused(peer.entry.name, now))

    def _receive_all(self, now: Millis) -> None:
        """Read all datagrams that have arrived. Reading them in batches saves wake-ups on an idle machine."""
        self._received_ms = now
        self._is_busy = False
        for link, opened, its_sender in self._receivers:
            datagrams, is_refused = arrived(opened, DATAGRAMS_PER_TURN_MAX)
            if is_refused and its_sender is not None:
                its_sender.is_refused = True
            self._is_busy = self._is_busy or len(datagrams) > BEATS_AT_ONCE_MAX * len(self._peers)
            read_ms = self._clock.now()
            for datagram in datagrams:
                self._on_datagram(read_ms, link, datagram)
        with self._lock:
            if self._heartbeats.is_awaited:
                self._hasten(now)

    def _on_datagram(self, now: Millis, link: int, datagram: bytes) -> None:
        if now < self._cut_off_until_ms:
            return
        keys = self._keys
        unpacked = unpack(datagram, self._config.node, keys)
        peer = self._peers.get(unpacked[0].sender) if unpacked is not None else None
        if unpacked is None or peer is None:
            self._forged += 1
            return
        beat, key = unpacked
        peer.large.on_beat(now, link, beat)
        if beat.padding:
            return
        if link < len(peer.link_heard_ms):
            peer.link_heard_ms[link] = now
        with self._lock:
            is_twin = len(peer.senders) > 1 and self._is_twin(beat)
            heard = None if is_twin else self._heartbeats.on_beat(now, beat)
            if heard is not None and keys is self._keys:
                peer.key = key
            if heard is not None:
                self._note(now, peer, heard)

    def _is_twin(self, beat: Beat) -> bool:
        """Is it a beat that has just come over another link? That is neither a replay nor news."""
        incarnation, newest = self._heartbeats.newest_from(beat.sender)
        return beat.incarnation == incarnation and newest - BEHIND_TOLERATED <= beat.sequence <= newest

    def _note(self, now: Millis, peer: _Peer, heard: HeardBeat) -> None:
        self._is_news = self._is_news or (
            peer.heard_ms is None
            or now - peer.heard_ms >= self._config.warntime_ms
            or heard.incarnation != peer.incarnation
            or heard.content != peer.content
            or (heard.echoed_ms is None) is peer.is_heard
        )
        peer.heard_ms, peer.incarnation, peer.content = now, heard.incarnation, heard.content
        peer.is_heard = heard.echoed_ms is not None
        peer.unreported, self._has_unreported = heard, True

    def _is_any_late(self, now: Millis) -> bool:
        """Does a beat tell of lost ones, or could its echo be too old by the loop's next turn?"""
        since_ms = now - self._config.deadtime_ms // 2
        waiting = [peer.unreported for peer in self._peers.values()]
        return any(beat and (beat.missed or (beat.echoed_ms or 0) < since_ms) for beat in waiting)
