"""Gratuitous ARP: the bytes of the frame, and interfaces and addresses that cannot be announced."""

from __future__ import annotations

import os
import socket
import subprocess
import sys

import pytest

from hashelld.io.addresses.announce import advertisement, announce, frame
from tests.io.build import until


HARDWARE, ADDRESS = bytes.fromhex("020000000001"), socket.inet_aton("10.0.0.9")


def test_the_frame_contains_hardware_and_ip_address() -> None:
    request = frame(HARDWARE, ADDRESS, 1)
    assert request.hex() == ("ffffffffffff020000000001080600010800060400010200000000010a0000090000000000000a000009")
    assert frame(HARDWARE, ADDRESS, 2)[-10:-4] == b"\xff" * 6


@pytest.mark.parametrize(
    ("address", "interface"),
    [
        ("fd00::1", ""),
        ("fd00::nonsense", ""),
        ("no address", ""),
        ("203.0.113.77", ""),
        ("127.0.0.1", ""),
        ("127.0.0.1", "lo"),
        ("10.0.0.9", "no-such-if"),
        ("10.0.0.9", "../lo"),
        ("10.0.0.9", ".."),
    ],
)
def test_addresses_without_an_ethernet_interface_are_not_announced(address: str, interface: str) -> None:
    if os.geteuid() == 0 or address != "127.0.0.1":
        assert announce(address, interface) is False


def test_an_ipv6_address_is_advertised_with_a_valid_checksum() -> None:
    address = socket.inet_pton(socket.AF_INET6, "fd00::9")
    sent = advertisement(HARDWARE, address)
    assert sent[:14] == bytes.fromhex("333300000001") + HARDWARE + b"\x86\xdd"
    packet, message = sent[14:54], sent[54:]
    assert packet[7] == 255, "neighbours drop what a router has forwarded"
    assert message[8:24] == address
    assert message.endswith(HARDWARE)
    words = packet[8:40] + len(message).to_bytes(4) + bytes((0, 0, 0, 58)) + message
    total = sum(int.from_bytes(words[at : at + 2]) for at in range(0, len(words), 2))
    assert (total & 0xFFFF) + (total >> 16) == 0xFFFF


@pytest.mark.needs("root", "ip")
def test_neighbours_learn_the_new_place_of_an_ipv6_address() -> None:
    """Two hosts on one cable; the neighbour knows a wrong hardware address before."""
    near, far = (f"hashell-{os.getpid()}-{side}" for side in ("near", "far"))

    def run(*words: str) -> str:
        return subprocess.run(words, check=True, capture_output=True, text=True).stdout

    try:
        for name in (near, far):
            run("ip", "netns", "add", name)
        run("ip", "-n", near, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", far)
        for name, address in ((near, "fd00::9/64"), (far, "fd00::1/64")):
            run("ip", "-n", name, "address", "add", address, "dev", "eth0", "nodad")
            run("ip", "-n", name, "link", "set", "eth0", "up")
        old = ("fd00::9", "lladdr", "02:00:00:00:00:99", "dev", "eth0", "nud", "stale")
        run("ip", "-n", far, "neighbour", "replace", *old)
        program = "from hashelld.io.addresses.announce import announce; assert announce('fd00::9', '')"
        hardware = run("ip", "netns", "exec", near, "cat", "/sys/class/net/eth0/address").strip()

        def is_learned() -> bool:
            run("ip", "netns", "exec", near, sys.executable, "-c", program)
            return hardware in run("ip", "-n", far, "neighbour", "show", "fd00::9")

        until(is_learned, 30_000)
    finally:
        for name in (near, far):
            subprocess.run(["ip", "netns", "delete", name], check=False)
