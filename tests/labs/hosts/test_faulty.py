"""Each fault of the network stops what it should and nothing else, and its repair ends it."""

from __future__ import annotations

import socket
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress

import pytest

from tests.labs.hosts.faulty import FaultyNetwork, Repair, Wiring
from tests.labs.hosts.frameswitch import in_network
from tests.labs.hosts.netns import GATEWAY, ip
from tests.labs.waiting import wait_until


pytestmark = pytest.mark.needs("root", "ip", "nft")
PORT = 7000
LIMIT_S = 20.0
IN, OUT, GATE = {"in"}, {"out"}, {"to gateway"}
ADMIN_IN, ADMIN_OUT = {"admin in"}, {"admin out"}
FAULTS: dict[str, tuple[Callable[[FaultyNetwork], Repair], set[str]]] = {
    "deaf": (lambda net: net.deafen("node1"), IN),
    "deaf everywhere": (lambda net: net.deafen("node1", everywhere=True), IN | ADMIN_IN),
    "mute": (lambda net: net.mute("node1"), OUT | GATE),
    "input": (lambda net: net.drop_input("node1"), IN),
    "output everywhere": (lambda net: net.drop_output("node1", everywhere=True), OUT | GATE | ADMIN_OUT),
    "firewall": (lambda net: net.switch_on_firewall("node1"), IN | ADMIN_IN),
    "vlan": (lambda net: net.put_in_wrong_vlan("node1"), IN | OUT | GATE),
    "loss": (lambda net: net.lose_frames("node1", 99), IN | OUT | GATE),
    "dead gateway": (lambda net: net.kill_gateway(), GATE),
    "hidden gateway": (lambda net: net.hide_gateway("node1"), GATE),
    "gateway hidden from the peer": (lambda net: net.hide_gateway("node2"), set()),
    "cable": (lambda net: net.pull_cable("node1"), IN | OUT | GATE),
    "loose cable": (lambda net: net.loosen_cable("node1", keeps_carrier=True), IN | OUT | GATE),
    "switch": (lambda net: net.restart_switch(), IN | OUT | GATE),
}


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FaultyNetwork]:
    with FaultyNetwork(tmp_path_factory.mktemp("net"), wiring=Wiring(networks=2)) as made:
        for host in made.hosts.values():
            host.boot()
        yield made


def blocked(network: FaultyNetwork) -> set[str]:
    """The ways from and to node1 on which a datagram does not arrive."""
    one, two = network.hosts.values()
    ways = {
        "in": (two.namespace, one.namespace, one.service_address),
        "out": (one.namespace, two.namespace, two.service_address),
        "admin in": (two.namespace, one.namespace, one.address),
        "admin out": (one.namespace, two.namespace, two.address),
        "to gateway": (one.namespace, network.gateway, GATEWAY),
    }
    return {name for name, way in ways.items() if not arrives(*way)}


def arrives(source: str, target: str, address: str) -> bool:
    with ExitStack() as exits:
        with in_network(source):
            sender = exits.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        with in_network(target):
            receiver = exits.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        receiver.bind((address, PORT))
        receiver.settimeout(0.03)
        with suppress(OSError):
            sender.sendto(b"x", (address, PORT))
            return bool(receiver.recv(1))
    return False


@pytest.mark.parametrize("name", FAULTS)
def test_a_fault_blocks_its_ways_until_it_is_repaired(network: FaultyNetwork, name: str) -> None:
    fault, ways = FAULTS[name]
    wait_until(lambda: not blocked(network), LIMIT_S, "all ways are open")
    repair = fault(network)
    wait_until(lambda: blocked(network) == ways, LIMIT_S, f"only {ways} are blocked")
    assert ("LOWER_UP" in ip(network["node1"].namespace, "link show eth1")) == (name not in ("cable", "switch"))
    repair()
    wait_until(lambda: not blocked(network), LIMIT_S, "all ways are open again")


def test_a_switch_that_restarts_returns_by_itself(network: FaultyNetwork) -> None:
    network.restart_switch(dark_s=0.1, silent_s=0.1, everywhere=True)
    wait_until(lambda: not blocked(network), LIMIT_S, "all ways are open again")
