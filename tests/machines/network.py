"""The lab's two switches, in a network namespace that has no way out and ends with the lab."""

from __future__ import annotations

import ctypes
import os
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from enum import StrEnum
from pathlib import Path


CLIENT = "10.0.0.254"
_CLONE_NEWNET = 0x40000000
_LIBC = ctypes.CDLL(None, use_errno=True)


class Link(StrEnum):
    """A switch. Machine N has the address 10.0.0.N on the first, and 10.0.1.N on the second."""

    LAN = "lan"
    """The client and the controllers are here, too."""
    REPLICATION = "repl"


@contextmanager
def private_network(machines: Sequence[str]) -> Iterator[None]:
    """This thread is in the namespace for the time, with all threads and programs that it starts."""
    with Path("/proc/thread-self/ns/net").open("rb") as before:
        _check(_LIBC.unshare(_CLONE_NEWNET))
        try:
            ip("link set lo up", *(f"link add {link} up type bridge" for link in Link))
            ip(f"link set {Link.LAN} address 52:54:00:00:00:fe", f"address add {CLIENT}/24 dev {Link.LAN}")
            for link in Link:
                for port in (port_of(machine, link) for machine in machines):
                    ip(f"tuntap add {port} mode tap", f"link set {port} master {link} up")
            yield
        finally:
            _check(_LIBC.setns(before.fileno(), _CLONE_NEWNET))


def port_of(machine: str, link: Link) -> str:
    return f"{machine}-{link}"


def separate(machines: Sequence[str], link: Link, *, is_cut: bool) -> None:
    """While a link is cut, these machines do not hear each other on it. They still hear client and controllers."""
    state = "on" if is_cut else "off"
    ip(*(f"link set {port_of(machine, link)} type bridge_slave isolated {state}" for machine in machines))


def ip(*lines: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def _check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
