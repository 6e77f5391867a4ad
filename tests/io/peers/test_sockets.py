"""Messages over real CURVE connections: who may send them, long ones, restarts, several keys and links."""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator
from contextlib import closing, suppress
from functools import partial
from pathlib import Path

import pytest
import zmq

from hashelld.config.limits import HANDSHAKE_MS
from hashelld.config.values import DaemonConfig
from hashelld.io.peers.keys import ClusterKey
from hashelld.io.peers.sockets import Context, Gatekeeper, PeerSockets, borrowed, persist
from hashelld.wire.codec import FRAME_BYTES, FRAMES, encode_envelope
from hashelld.wire.peer import Envelope, Picture
from tests.io.build import CLOCK, KEY, KEYS, OTHER_KEY, configs, envelope, until


class Node:
    """One node's sockets, with their own ZeroMQ context as in a separate process."""

    def __init__(self, config: DaemonConfig, keys: tuple[ClusterKey, ...] = KEYS) -> None:
        self.context: Context = zmq.Context()
        self.gatekeeper = Gatekeeper(self.context, keys)
        self.sockets = PeerSockets(self.context, config, keys)
        self.heard: list[Envelope] = []

    def look(self) -> list[Envelope]:
        self.gatekeeper.on_ready()
        self.heard.extend(self.sockets.receive())
        return self.heard

    def close(self) -> None:
        self.sockets.close()
        self.gatekeeper.close()
        self.context.term()


def exchange(one: Node, two: Node, sent: Envelope, *, links: int = 1, key: int = 0) -> None:
    """Send until the message arrives, because nothing can be sent before the handshake is complete."""

    def arrived() -> bool:
        one.sockets.send(sent, list(range(links)), key)
        one.look()
        return sent in two.look()

    until(arrived)


@pytest.fixture
def pair(tmp_path: Path) -> Iterator[tuple[Node, Node, DaemonConfig]]:
    one_config, two_config = configs(tmp_path, ("a", "b"))
    one, two = Node(one_config), Node(two_config)
    yield one, two, two_config
    one.close()
    two.close()


def stranger(config: DaemonConfig, name: bytes, key: ClusterKey | None) -> tuple[Context, zmq.Socket[bytes]]:
    """A connection to a node's ROUTER from outside, with or without a key."""
    context: Context = zmq.Context()
    opened = context.socket(zmq.DEALER)
    opened.linger = 0
    opened.set(zmq.ROUTING_ID, name)
    if key is not None:
        opened.curve_secretkey, opened.curve_publickey = key.curve_secret, key.curve_public
        opened.curve_serverkey = KEY.curve_public
    opened.connect(f"tcp://127.0.0.1:{config.own.port}")
    return context, opened


def test_messages_arrive(pair: tuple[Node, Node, DaemonConfig]) -> None:
    one, two, _ = pair
    exchange(one, two, envelope("a", "b"))
    exchange(two, one, envelope("b", "a"))
    assert (one.gatekeeper.refused, one.sockets.dropped) == (0, 0)
    assert one.sockets.is_known(envelope("b", "b").receiver)
    assert not one.sockets.is_known(envelope("b", "c").receiver)


def test_a_handshake_waits_for_a_loop_that_is_as_late_as_the_timers_allow(tmp_path: Path) -> None:
    one_config, two_config = configs(tmp_path, ("a", "b"), 'timers = "cloud"\n')
    with closing(Node(one_config)) as one, closing(Node(two_config)) as two:
        late_ms = CLOCK.now() + HANDSHAKE_MS * 5 // 4
        until(lambda: CLOCK.now() >= late_ms)  # Meanwhile nobody decides whether the keys are accepted.
        exchange(one, two, envelope("a", "b"))
        two.sockets.watch(0)
        two.sockets.watch(2 * two_config.deadtime_ms)  # A handshake is counted when its time is up.
        assert two.sockets.broken_handshakes == 0


def test_long_messages_are_split_and_joined(pair: tuple[Node, Node, DaemonConfig]) -> None:
    one, two, _ = pair
    exchange(one, two, envelope("a", "b", body=Picture(bytes(range(256)) * 12_000, b"plan")))
    unsent = one.sockets.unsent
    one.sockets.send(envelope("a", "b", body=Picture(bytes(FRAME_BYTES * FRAMES), b"")), [0], 0)
    assert one.sockets.unsent == unsent + 1


def test_without_a_connection_nothing_is_queued(tmp_path: Path) -> None:
    one_config, two_config = configs(tmp_path, ("a", "b"))
    one = Node(one_config)
    for sequence in range(10):
        one.sockets.send(envelope("a", "b", sequence), [0], 0)
    assert one.sockets.unsent == 10
    two = Node(two_config)
    exchange(one, two, envelope("a", "b", 99))
    assert {heard.sequence for heard in two.heard} == {99}
    one.close()
    two.close()


def test_a_restarted_peer_is_reached_again(pair: tuple[Node, Node, DaemonConfig]) -> None:
    one, two, config = pair
    exchange(one, two, envelope("a", "b", 1))
    two.close()
    again = Node(config)
    exchange(one, again, envelope("a", "b", 2))
    exchange(again, one, envelope("b", "a", 3))
    again.close()
    two.context = zmq.Context()
    two.gatekeeper = Gatekeeper(two.context, KEYS)
    two.sockets = PeerSockets(two.context, config, KEYS)


@pytest.mark.parametrize("key", [OTHER_KEY, None])
def test_messages_without_a_cluster_key_are_not_accepted(
    pair: tuple[Node, Node, DaemonConfig], key: ClusterKey | None
) -> None:
    one, two, config = pair
    context, opened = stranger(config, b"a/0", key)
    opened.send(encode_envelope(envelope("a", "b", 666)))
    exchange(one, two, envelope("a", "b", 1))
    if key is not None:
        until(lambda: two.look() and two.gatekeeper.refused > 0)
    assert 666 not in {heard.sequence for heard in two.heard}
    context.destroy(linger=0)


@pytest.mark.parametrize(
    ("name", "frames"),
    [
        (b"c/0", [encode_envelope(envelope("a", "b", 666))]),
        (b"a", [encode_envelope(envelope("a", "b", 666))]),
        (b"\xff/0", [encode_envelope(envelope("a", "b", 666))]),
        (b"c/0", [b"garbage"]),
        (b"c/0", [b""] * FRAMES),
        (b"c/0", []),
    ],
)
def test_a_node_can_only_send_under_its_own_name(
    pair: tuple[Node, Node, DaemonConfig], name: bytes, frames: list[bytes]
) -> None:
    _, two, config = pair
    context, opened = stranger(config, name, KEY)
    opened.send_multipart(frames or [b""])
    until(lambda: two.look() or two.sockets.dropped == 1)
    assert two.heard == []
    context.destroy(linger=0)


def test_keys_can_be_replaced_one_node_at_a_time(tmp_path: Path) -> None:
    one_config, two_config = configs(tmp_path, ("a", "b"))
    one, two = Node(one_config, (KEY, OTHER_KEY)), Node(two_config, (OTHER_KEY, KEY))
    exchange(one, two, envelope("a", "b"), key=1)
    exchange(two, one, envelope("b", "a"), key=1)
    one.close()
    two.close()


def test_a_second_link_takes_over(tmp_path: Path) -> None:
    one_config, two_config = configs(tmp_path, ("a", "b"), links=2)
    one, two = Node(one_config), Node(two_config)
    exchange(one, two, envelope("a", "b", 1), links=2)
    one.sockets.send(envelope("a", "b", 2), [1, 0], 0)
    until(lambda: any(one.sequence == 2 for one in two.look()))  # A repeat of the first may come later, on link 0.
    one.close()
    two.close()


def test_junk_on_the_port_does_no_harm(pair: tuple[Node, Node, DaemonConfig]) -> None:
    one, two, config = pair
    opened = []
    for rubbish in (b"", b"GET / HTTP/1.0\r\n\r\n", b"\xff" * 64, b"\xff\0\0\0\0\0\0\0\x01\x7f" + b"\xff" * 100):
        raw = socket.create_connection(("127.0.0.1", config.own.port))
        raw.sendall(rubbish)
        opened.append(raw)
    exchange(one, two, envelope("a", "b"))
    for raw in opened:
        raw.close()


TCP_THIN_LINEAR_TIMEOUTS = 16


def persistent() -> int:
    """The number of connections of this process that retransmit at even intervals."""
    found = 0
    for entry in Path("/proc/self/fd").iterdir():
        with suppress(OSError), borrowed(int(entry.name)) as opened:
            control = opened.getsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, 16).rstrip(b"\0")
            found += control == b"reno" and opened.getsockopt(socket.IPPROTO_TCP, TCP_THIN_LINEAR_TIMEOUTS) == 1
    return found


@pytest.fixture
def one_core() -> Iterator[None]:
    """On one core, the thread of libzmq often makes a connection before the call that asked for it has returned."""
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(cores)})
    yield
    os.sched_setaffinity(0, cores)


@pytest.mark.usefixtures("one_core")
def test_every_connection_retransmits_at_even_intervals(tmp_path: Path) -> None:
    for _ in range(20):
        one_config, two_config = configs(tmp_path, ("a", "b"))
        with closing(Node(one_config)) as one, closing(Node(two_config)) as two:
            exchange(one, two, envelope("a", "b"))
            exchange(two, one, envelope("b", "a"))
            until(partial(are_all_ends_persistent, one, two))


def are_all_ends_persistent(one: Node, two: Node) -> bool:
    for node in (one, two):
        node.sockets.watch(0)
    return persistent() == 4


def test_persist_ignores_handles_that_are_not_connections() -> None:
    """A handle may belong to a file by now, because its connection was closed. No copy of it stays open."""
    reader, writer = os.pipe()
    persist(reader)
    os.close(reader)
    with pytest.raises(BrokenPipeError):
        os.write(writer, b"nobody can read this")
    os.close(writer)
    persist(reader)
