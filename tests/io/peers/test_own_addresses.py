"""Whether the machine has the node's addresses, and from which ones its sockets speak."""

from __future__ import annotations

import socket
from contextlib import closing
from pathlib import Path

import pytest
import zmq
from msgspec.structs import replace

from hashelld.config.values import DaemonConfig
from hashelld.io.logs.logs import Log
from hashelld.io.peers.beats import BeatThread
from hashelld.io.peers.own_addresses import OwnAddresses, is_missing
from hashelld.io.peers.sockets import PeerSockets
from hashelld.io.world import StartFailed, World
from hashelld.model.ids import Incarnation, NodeId
from tests.io.build import CLOCK, KEYS, WITHIN_MS, configs, content, until
from tests.io.network import in_own_network, ip


as_root = pytest.mark.needs("root", "ip")


def config_with(folder: Path, own: str, peer: str) -> DaemonConfig:
    """The configuration of node a, whose peer is b."""
    config = configs(folder, ("a", "b"))[0]
    entries = zip(config.nodes, (own, peer), strict=True)
    return replace(config, nodes=tuple(replace(entry, addresses=tuple(text.split())) for entry, text in entries))


def plug(name: str) -> None:
    ip(f"link add {name} up type veth peer {name}-end")
    ip(f"link set {name}-end up")


def next_source(listener: socket.socket) -> str:
    listener.settimeout(WITHIN_MS / 1000)
    connection, (source, _) = listener.accept()
    connection.close()
    return source


def test_beats_come_from_the_address_of_their_link(tmp_path: Path) -> None:
    config = config_with(tmp_path, "127.0.0.5 127.0.1.5", "127.0.0.1 127.0.1.1")
    with closing(BeatThread(config, KEYS, Incarnation(1, "a"), CLOCK, lambda _: None)) as thread:
        thread.start()
        thread.set_beat(content())
        for source, address in zip(config.own.addresses, config.peers[0].addresses, strict=True):
            with socket.socket(type=socket.SOCK_DGRAM) as peer:
                peer.bind((address, config.peers[0].port))
                peer.settimeout(WITHIN_MS / 1000)
                thread.progress(CLOCK.now() + WITHIN_MS)
                assert peer.recvfrom(1)[1][0] == source


def test_connections_come_from_the_own_address_unless_handles_are_short(tmp_path: Path) -> None:
    config, is_short = config_with(tmp_path, "127.0.0.5", "127.0.0.1"), False
    with (
        socket.create_server(("127.0.0.1", config.peers[0].port)) as peer,
        zmq.Context() as context,
        closing(PeerSockets(context, config, KEYS, lacks_handles=lambda: is_short)) as sockets,
    ):
        assert next_source(peer) == "127.0.0.5"
        is_short = True
        until(lambda: sockets.watch(CLOCK.now()) or next_source(peer) == "127.0.0.1")
        is_short = False
        until(lambda: sockets.watch(CLOCK.now()) or next_source(peer) == "127.0.0.5")


@as_root
def test_a_connection_is_made_again_if_the_kernel_begins_to_choose_another_source(tmp_path: Path) -> None:
    def check() -> None:
        config = config_with(tmp_path, "127.0.0.1", "127.0.0.2")
        with (
            socket.create_server(("127.0.0.2", config.peers[0].port)) as peer,
            zmq.Context() as context,
            closing(PeerSockets(context, config, KEYS)) as sockets,
        ):
            ip("route add local 127.0.0.2 dev lo src 127.0.0.24 table local")
            until(lambda: next_source(peer) == "127.0.0.24")
            until(lambda: sockets.watch(CLOCK.now()) or next_source(peer) == "127.0.0.1")

    in_own_network(check)


@as_root
@pytest.mark.parametrize("nonlocal_bind", ["0", "1"])
@pytest.mark.parametrize("address", ["10.9.0.1", "fd09::1"])
def test_an_address_is_missing_until_it_is_added(address: str, nonlocal_bind: str) -> None:
    def check() -> None:
        family, added = ("ipv6", f"{address}/64 nodad") if ":" in address else ("ipv4", f"{address}/24")
        Path(f"/proc/sys/net/{family}/ip_nonlocal_bind").write_text(nonlocal_bind)
        plug("eth0")
        assert is_missing(address)
        ip("address add fd09::7/64 dev eth0 nodad")
        ip("address add 10.9.0.7/24 dev eth0")
        assert is_missing(address)
        ip(f"address add {added} dev eth0")
        until(lambda: not is_missing(address))
        ip(f"address delete {added.split()[0]} dev eth0")
        assert is_missing(address)
        ip(f"route add local {address} dev lo")
        assert is_missing(address) == (family == "ipv6" and nonlocal_bind == "0"), "unless it can be bound"
        assert not any(map(is_missing, ("0.0.0.0", "::", "::ffff:10.9.0.7")))

    in_own_network(check)


@as_root
def test_a_peer_with_one_address_is_spoken_to_from_the_network_that_reaches_it(tmp_path: Path) -> None:
    def check() -> None:
        plug("eth1")
        for address in ("192.168.1.24", "192.168.1.1"):
            ip(f"address add {address}/24 dev eth1")
        own = OwnAddresses(config_with(tmp_path, "10.0.0.1 192.168.1.1", "10.9.0.5"))
        ip("route add default via 192.168.1.254")
        assert own.look_if_due(CLOCK.now())
        assert (own.sources.of_links, own.sources.missing) == ({(NodeId("b"), 0): "192.168.1.1"}, {"10.0.0.1"})

    in_own_network(check)


@as_root
def test_a_machine_with_none_of_the_addresses_does_not_become_the_node(tmp_path: Path) -> None:
    def check() -> None:
        config = replace(config_with(tmp_path, "10.9.0.1 fd09::1", "10.9.0.2 fd09::2"), initdead_ms=200)
        with pytest.raises(StartFailed, match=r"cannot listen on 10\.9\.0\.1, fd09::1 .*add the address"):
            World(config, CLOCK, Log(CLOCK.wall_ms))

    in_own_network(check)
