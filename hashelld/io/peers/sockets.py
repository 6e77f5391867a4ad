"""ZeroMQ sockets between nodes: one ROUTER that receives from all peers, one DEALER for each link, all with CURVE.

A node that cannot connect to a peer, as when that has a firewall, sends over the connections that the peer has made.
"""

from __future__ import annotations

import errno
import select
import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Final

import zmq
from zmq.utils import z85

from hashelld.config.limits import (
    FLUSH_MS,
    HANDSHAKE_MS,
    HEARTBEAT_TTL_MS_HIGHEST,
    MESSAGES_PER_TURN_MAX,
    PEER_RECEIVE_QUEUE_MAX,
    PEER_SEND_QUEUE_MAX,
    REBIND_TRIES,
    REBIND_WAIT_MS,
    RECONNECT_MS,
    connect_ms,
    handshake_ms,
)
from hashelld.config.values import DaemonConfig, NodeEntry
from hashelld.core.settings import pace_factor
from hashelld.io.peers.handshakes import HUNG_UP, MONITORED, Handshakes, next_event
from hashelld.io.peers.keys import ClusterKey
from hashelld.io.peers.own_addresses import OwnAddresses, Sources, is_same, source_to
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.codec import FRAME_BYTES, FRAMES, ProtocolError, decode_envelope, encode_envelope
from hashelld.wire.peer import Envelope


ZAP_DOMAIN: Final = b"hashell"
_ZAP_ENDPOINT: Final = "inproc://zeromq.zap.01"
_CURVE_ROOM_BYTES: Final = 256
"""A generous limit for what encryption adds to a frame."""
_TCP_THIN_LINEAR_TIMEOUTS: Final = 16
"""A constant of Linux that Python does not define: the first six retransmissions come evenly, about 200 ms apart."""
_TCP_RTO_MAX_MS: Final = 44
"""Another one, since Linux 6.15: the longest time between later retransmissions."""
_REPEATED_AFTER_MS: Final = 1_000
"""The least value that Linux takes for that option. A retransmission voids nothing."""
_LINK_MARK: Final = b"/"
"""Separates node name and link number in a routing id. Node names cannot contain it."""

Context = zmq.Context[zmq.Socket[bytes]]
Opened = zmq.Socket[bytes]


class Gatekeeper:
    """Decides for libzmq (through ZAP) who may connect: only those who have an accepted cluster key."""

    def __init__(self, context: Context, keys: tuple[ClusterKey, ...]) -> None:
        self.use(keys)
        self.socket = context.socket(zmq.REP)
        self.socket.linger = 0
        self.socket.bind(_ZAP_ENDPOINT)
        self.refused = 0

    def use(self, keys: tuple[ClusterKey, ...]) -> None:
        """From now on accept connections that use one of these keys."""
        self._accepted = frozenset(z85.decode(key.curve_public) for key in keys)

    def on_ready(self) -> None:
        """Answer the requests that have arrived."""
        while True:
            try:
                frames = self.socket.recv_multipart(zmq.NOBLOCK)
            except zmq.Again:
                return
            request = frames[1] if len(frames) > 1 else b""
            is_known = len(frames) == 7 and frames[5] == b"CURVE" and frames[6] in self._accepted
            is_ours = is_known and frames[0] == b"1.0" and frames[2] == ZAP_DOMAIN
            self.refused += not is_ours
            verdict = (b"200", b"OK", b"cluster") if is_ours else (b"400", b"not a key of this cluster", b"")
            self.socket.send_multipart((b"1.0", request, *verdict, b""), zmq.NOBLOCK)

    def close(self) -> None:
        """Accept no more connections."""
        self.socket.close()


@contextmanager
def borrowed(handle: int) -> Iterator[socket.socket]:
    """The connection with this handle, which stays open. Raises OSError if it is not a connection (any more)."""
    opened = socket.socket(fileno=handle)
    try:
        yield opened
    finally:
        opened.detach()


def persist(handle: int) -> None:
    """Have TCP retransmit at even intervals instead of ever longer ones. Ignores a handle that is already closed.

    Linux only does this with a congestion control that has a separate slow start, such as Reno.
    """
    with suppress(OSError), borrowed(handle) as opened:
        opened.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"reno")
        opened.setsockopt(socket.IPPROTO_TCP, _TCP_THIN_LINEAR_TIMEOUTS, 1)
        opened.setsockopt(socket.IPPROTO_TCP, _TCP_RTO_MAX_MS, _REPEATED_AFTER_MS)


def _source_of(handle: int) -> str:
    """The local address of a connection; empty if it is already closed."""
    with suppress(OSError), borrowed(handle) as opened:
        if opened.family in (socket.AF_INET, socket.AF_INET6):
            return str(opened.getsockname()[0])
    return ""


_LINK_EVENTS: Final = (
    zmq.EVENT_CONNECTED | zmq.EVENT_DISCONNECTED | zmq.EVENT_HANDSHAKE_SUCCEEDED | zmq.EVENT_HANDSHAKE_FAILED_NO_DETAIL
)
_PROBED_AFTER_S, _PROBES_UNANSWERED = 1, 127
"""TCP's keepalive: as often and as patient as Linux allows."""
_REJECTIONS: Final = 3
"""One can happen to a peer that is just ending."""


class _Link:
    """The connection to one address of one peer, made with the key that the peer's ROUTER uses now.

    libzmq is told the source only if the kernel would choose another one. With a source, each try to connect reads all
    addresses of the machine. That can wait for a lock in the kernel, and libzmq aborts if it gets no handle for it.
    """

    def __init__(
        self,
        context: Context,
        config: DaemonConfig,
        peer: NodeEntry,
        link: int,
        keys: tuple[ClusterKey, ...],
        source: str,
    ) -> None:
        self._context = context
        self._config = config
        self._peer = peer
        self._link = link
        self._keys = keys
        self._key = 0
        self._destination = peer.addresses[link]
        self.source = source
        """The address from which it should connect; empty for any."""
        self._used = ""
        """The address from which it is connected; empty while it is not."""
        self._bound = source if self._needs_bind() else ""
        self._socket, self._monitor = self._connect()
        self.rejected = 0
        """How many times in a row the peer has closed the connection during the handshake."""
        self.answered: Opened | None = None
        """The socket, once the peer has sent on it."""

    @property
    def is_connected(self) -> bool:
        """As of the last `watch`."""
        return bool(self._used)

    def send(self, frames: list[bytes], key: int) -> bool:
        """Send the frames. Returns False if there is no established connection."""
        if key != self._key:
            self._reconnect(key)
        try:
            self._socket.send_multipart(frames, zmq.NOBLOCK)
        except zmq.Again:
            return False
        return True

    def use(self, keys: tuple[ClusterKey, ...]) -> None:
        """Connect again, with the first of these keys as this node's own."""
        self._keys = keys
        self._reconnect(0)

    def _reconnect(self, key: int) -> None:
        self.close(0)
        self._key, self._used, self.answered = key, "", None
        self._socket, self._monitor = self._connect()

    def close(self, linger_ms: int) -> None:
        """Close the connection. Queued messages may still be sent for this long."""
        _close(self._socket, self._monitor, linger_ms)

    def watch(self, lacks_handles: Callable[[], bool]) -> None:
        """Read what has happened to the connection, and make a new one if its source is wrong."""
        self._read_events()
        if self._used and int(self._socket.get(zmq.EVENTS)) & zmq.POLLIN:
            self.answered = self._socket
        if self._used and is_same(self._used, self.source):
            return
        bound = self.source if self._bound == self.source or self._needs_bind() else ""
        if bound and lacks_handles():
            bound = ""
        if bound != self._bound:
            self._bound = bound
            self._reconnect(self._key)

    def _needs_bind(self) -> bool:
        """Does the kernel choose another source, although the right one would work?"""
        if not self.source or is_same(self._used or source_to(self._destination), self.source):
            return False
        return bool(source_to(self._destination, self.source))

    def _read_events(self) -> None:
        """Set the TCP options of new connections, and count those that the peer does not accept."""
        while True:
            try:
                event, value = next_event(self._monitor)
            except zmq.Again:
                return
            match event:
                case zmq.EVENT_CONNECTED:
                    persist(value)
                    self._used = _source_of(value)
                case zmq.EVENT_DISCONNECTED:
                    self._used = ""
                case zmq.EVENT_HANDSHAKE_SUCCEEDED:
                    self.rejected = 0
                case _:
                    self.rejected += value in HUNG_UP

    def _connect(self) -> tuple[Opened, Opened]:
        """A socket and its monitor. The monitor comes first, or it would miss a connection that is made at once."""
        opened = self._context.socket(zmq.DEALER)
        opened.set(zmq.ROUTING_ID, _routing_id(self._config.node, self._link))
        _harden(opened, self._config)
        opened.set(zmq.SNDHWM, PEER_SEND_QUEUE_MAX)
        opened.set(zmq.RCVHWM, PEER_RECEIVE_QUEUE_MAX)
        opened.set(zmq.IMMEDIATE, 1)
        opened.set(zmq.RECONNECT_IVL, _paced(RECONNECT_MS, self._config))
        opened.set(zmq.CONNECT_TIMEOUT, connect_ms(self._config.warntime_ms))
        # Drop a connection early if a partition broke it: TCP itself would wait for seconds before it tries again.
        # Do not drop a connection that only loses some frames, because setting up a new one would lose more. The
        # peer drops the connection if it gets no ping for HEARTBEAT_TTL.
        ping_ms = min(self._config.deadtime_ms, HEARTBEAT_TTL_MS_HIGHEST // 9)
        opened.set(zmq.HEARTBEAT_IVL, ping_ms)
        opened.set(zmq.HEARTBEAT_TIMEOUT, 8 * ping_ms)
        opened.set(zmq.HEARTBEAT_TTL, 9 * ping_ms)
        opened.curve_secretkey = self._keys[0].curve_secret
        opened.curve_publickey = self._keys[0].curve_public
        opened.curve_serverkey = self._keys[self._key].curve_public
        monitor = opened.get_monitor_socket(_LINK_EVENTS)
        opened.connect(_endpoint(self._destination, self._peer.port, self._bound))
        return opened, monitor


class PeerSockets:
    """Messages to and from the other nodes. One that cannot be sent now is dropped, so that no peer gets stale ones."""

    def __init__(
        self,
        context: Context,
        config: DaemonConfig,
        keys: tuple[ClusterKey, ...],
        sources: Sources | None = None,
        lacks_handles: Callable[[], bool] = lambda: False,
    ) -> None:
        self.dropped = 0
        """The number of messages that were malformed or had a false sender."""
        self.unsent = 0
        self._context = context
        self._config = config
        self._links: dict[NodeId, list[_Link]] = {}
        self._answering: dict[NodeId, Millis | None] = {}
        """The peers whose own connections were needed, and since when that is known."""
        self._broken = 0
        self._lacks_handles = lacks_handles
        self._sources = sources or OwnAddresses(config).sources
        self._unbound: set[str] = set()
        """The addresses on which the ROUTER does not listen yet, because they were missing."""
        self._listen(keys, tries=1)
        for peer in config.peers:
            self._links[peer.name] = [
                _Link(context, config, peer, link, keys, self._sources.of_links[peer.name, link])
                for link in range(len(peer.addresses))
            ]

    def _listen(self, keys: tuple[ClusterKey, ...], *, tries: int) -> None:
        router = self._context.socket(zmq.ROUTER)
        _harden(router, self._config)
        router.set(zmq.RCVHWM, PEER_RECEIVE_QUEUE_MAX)
        router.set(zmq.SNDHWM, PEER_SEND_QUEUE_MAX)
        router.set(zmq.ROUTER_MANDATORY, 1)
        # Only the peer sends on these connections. A stateful firewall that is switched on here knows nothing of them,
        # and rejects the peer's packets until it has seen one leave. The kernel's probes are such packets.
        router.set(zmq.TCP_KEEPALIVE, 1)
        router.set(zmq.TCP_KEEPALIVE_IDLE, _PROBED_AFTER_S)
        router.set(zmq.TCP_KEEPALIVE_INTVL, _PROBED_AFTER_S)
        router.set(zmq.TCP_KEEPALIVE_CNT, _PROBES_UNANSWERED)
        # A returning peer replaces its old connection, which may still look alive for a while.
        router.set(zmq.ROUTER_HANDOVER, 1)
        router.set(zmq.ZAP_DOMAIN, ZAP_DOMAIN)
        router.set(zmq.ZAP_ENFORCE_DOMAIN, 1)
        router.curve_server = True
        router.curve_secretkey = keys[0].curve_secret
        monitor = router.get_monitor_socket(MONITORED)  # Before the first peer can connect.
        try:
            own = self._config.own
            self._unbound = {one for one in own.addresses if not _bind(router, _endpoint(one, own.port), tries)}
        except zmq.ZMQError:
            _close(router, monitor)
            raise
        self._router = router
        self._monitor = monitor
        self._handshakes = Handshakes(monitor, span_ms=_handshake_ms(self._config))

    def speak_from(self, sources: Sources) -> None:
        """Connect from these addresses, and listen on those that have appeared. Call this now and then."""
        for address in self._unbound - sources.missing:
            with suppress(zmq.ZMQError):  # The next call tries again.
                self._router.bind(_endpoint(address, self._config.own.port))
                self._unbound.remove(address)
        if sources != self._sources:
            self._sources = sources
            for (peer, number), source in sources.of_links.items():
                link = self._links[peer][number]
                link.source = source
                link.watch(self._lacks_handles)

    def use(self, keys: tuple[ClusterKey, ...]) -> None:
        """Switch to these keys. All connections close; peers with one of these keys reconnect at once.

        `socket` and `monitor` are new objects afterwards. `zmq.ZMQError` if the addresses cannot be bound again.
        """
        for address in set(self._config.own.addresses) - self._unbound:
            self._router.unbind(_endpoint(address, self._config.own.port))
        self._broken += self._handshakes.broken
        _close(self._router, self._monitor)
        self._listen(keys, tries=REBIND_TRIES)
        for links in self._links.values():
            for link in links:
                link.use(keys)

    @property
    def socket(self) -> Opened:
        """For the poller."""
        return self._router

    @property
    def monitor(self) -> Opened:
        """For the poller: readable when a connection was opened or closed."""
        return self._monitor

    @property
    def broken_handshakes(self) -> int:
        """The number of connections that sent nothing, or did not speak encrypted ZeroMQ."""
        return self._broken + self._handshakes.broken

    def foreign_keys(self) -> tuple[tuple[NodeId, str], ...]:
        """The peers that use another cluster key, with their addresses.

        They reject what this node encrypts, and what they encrypt is unreadable here.
        """
        if not self._handshakes.foreign:
            return ()
        return tuple(
            (peer.name, address)
            for peer in self._config.peers
            for address, link in zip(peer.addresses, self._links[peer.name], strict=True)
            if link.rejected >= _REJECTIONS
        )

    def watch(self, now: Millis) -> None:
        """Handle opened and closed connections. Call this when `monitor` is readable, and now and then."""
        for handle, has_begun in self._handshakes.read(now):
            if has_begun:
                persist(handle)
        for links in self._links.values():
            for link in links:
                link.watch(self._lacks_handles)

    def is_known(self, peer: NodeId) -> bool:
        """Is this node in hashelld.toml?"""
        return peer in self._links

    def send(self, envelope: Envelope, links: list[int], key: int) -> None:
        """Send the message over the first of these links that is up. `key` is the index of the peer's active key.

        The peer's own connections are the last resort.
        """
        try:
            frames = _cut(encode_envelope(envelope))
        except ProtocolError:
            self.unsent += 1
            return
        ways = self._links[envelope.receiver]
        missing = self._sources.missing
        if any(ways[link].source not in missing and ways[link].send(frames, key) for link in links):
            return
        back = dict.fromkeys((*links, *range(len(self._config.own.addresses))))
        if any(self._answer(_routing_id(envelope.receiver, link), frames) for link in back):
            self._answering.setdefault(envelope.receiver, None)
        else:
            self.unsent += 1

    def unconnected(self, now: Millis) -> tuple[NodeId, ...]:
        """The peers that this node has reached only over their own connections for a while. Call this now and then."""
        self._answering = {
            peer: now if since_ms is None else since_ms
            for peer, since_ms in self._answering.items()
            if not any(link.is_connected for link in self._links[peer])
        }
        patience_ms = _handshake_ms(self._config)
        return tuple(peer for peer, since_ms in self._answering.items() if now - (since_ms or 0) > patience_ms)

    def _answer(self, routing_id: bytes, frames: list[bytes]) -> bool:
        try:
            self._router.send_multipart([routing_id, *frames], zmq.NOBLOCK)
        except zmq.ZMQError:  # There is no such connection, or its queue is full.
            return False
        return True

    @property
    def answered(self) -> dict[Opened, NodeId]:
        """For the poller: the connections of this node on which peers send. `watch` finds them."""
        return {link.answered: peer for peer, links in self._links.items() for link in links if link.answered}

    def receive(self) -> Iterator[Envelope]:
        """Yield the authentic messages that have arrived, a limited number at a time."""
        yield from self._receive(self._router, [])
        for opened, peer in self.answered.items():
            yield from self._receive(opened, [_routing_id(peer, 0)])

    def _receive(self, opened: Opened, sender: list[bytes]) -> Iterator[Envelope]:
        for _ in range(MESSAGES_PER_TURN_MAX):
            if opened.closed:
                return
            try:
                frames = opened.recv_multipart(zmq.NOBLOCK)
            except zmq.Again:
                return
            envelope = _joined([*sender, *frames])
            if envelope is None:
                self.dropped += 1
            else:
                yield envelope

    def close(self) -> None:
        """Give queued messages a moment to leave, then close everything."""
        _close(self._router, self._monitor)
        for links in self._links.values():
            for link in links:
                link.close(FLUSH_MS)


def _bind(opened: Opened, endpoint: str, tries: int) -> bool:
    """Bind, with several tries: libzmq closes a listener in the background, so its address is not free at once.

    Returns False if the machine does not have the address.
    """
    for left in range(tries - 1, -1, -1):
        try:
            opened.bind(endpoint)
        except zmq.ZMQError as failure:
            if failure.errno == errno.EADDRNOTAVAIL:
                return False
            if not left:
                raise
            select.poll().poll(REBIND_WAIT_MS)
        else:
            break
    return True


def _close(opened: Opened, monitor: Opened, linger_ms: int = 0) -> None:
    opened.disable_monitor()
    monitor.close()
    opened.close(linger=linger_ms)


def _routing_id(node: NodeId, link: int) -> bytes:
    return node.encode() + _LINK_MARK + str(link).encode()


def _cut(data: bytes) -> list[bytes]:
    return [data[at : at + FRAME_BYTES] for at in range(0, len(data), FRAME_BYTES)]


def _joined(frames: list[bytes]) -> Envelope | None:
    """Join the frames and decode the message; None if it is malformed or has a false sender."""
    if not 2 <= len(frames) <= FRAMES:
        return None
    try:
        envelope = decode_envelope(b"".join(frames[1:]))
        is_own = frames[0].rpartition(_LINK_MARK)[0].decode() == envelope.sender
    except (ProtocolError, UnicodeDecodeError):
        return None
    return envelope if is_own else None


def _paced(span_ms: Millis, config: DaemonConfig) -> Millis:
    """Longer in a large cluster.

    When all nodes start at once, each makes two handshakes with every other. One that times out is begun again, so on
    slow machines they would keep each other from ever ending.
    """
    return span_ms * pace_factor(len(config.nodes))


def _handshake_ms(config: DaemonConfig) -> Millis:
    return max(_paced(HANDSHAKE_MS, config), handshake_ms(config.deadtime_ms))


def _harden(opened: Opened, config: DaemonConfig) -> None:
    opened.set(zmq.LINGER, 0)
    opened.set(zmq.MAXMSGSIZE, FRAME_BYTES + _CURVE_ROOM_BYTES)
    opened.set(zmq.HANDSHAKE_IVL, _handshake_ms(config))
    opened.set(zmq.IPV6, any(":" in address for entry in config.nodes for address in entry.addresses))


def _endpoint(address: str, port: int, source: str = "") -> str:
    ends = ((source, 0), (address, port)) if source else ((address, port),)
    return "tcp://" + ";".join(f"[{host}]:{at}" if ":" in host else f"{host}:{at}" for host, at in ends)
