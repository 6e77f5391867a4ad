"""The node's own address in the network of a floating one, which has to stay the source of the node's connections.

The first IPv4 address of a network is that source, and so is an IPv6 address that is alone there. A connection from a
floating address breaks when that moves, and rules for the node's address do not match it. So a floating address waits
for the node's own, if the node has had one; and if that comes later all the same, the floating one goes behind it.
"""

from __future__ import annotations

from collections.abc import Container, Iterator
from contextlib import suppress
from ipaddress import ip_address
from pathlib import Path
from typing import Final

from hashelld.config.reading import text_in
from hashelld.io.addresses import netlink
from hashelld.io.addresses.netlink import Assigned, Ip
from hashelld.io.addresses.places import Record, neighbours_of
from hashelld.model.addresses.floating import Identity
from hashelld.model.ids import Millis
from hashelld.model.number import is_number


_MISSED_MS: Final[Millis] = 120_000
"""For so long after a monitor has waited in vain, a start counts as the recovery from that. Stops come in between."""


class OwnAddress:
    """A file beside the record remembers that the node has had one. No operation fails for that file."""

    def __init__(self, record: Record, identity: Identity, floating: Container[Ip]) -> None:
        self._file = Path(f"{record.file}-own")
        self._identity, self._floating = identity, floating

    @property
    def is_known(self) -> bool:
        """Did the node have one when the resource last looked?"""
        return self._file.exists()

    def is_there(self, *, is_usable: bool = False) -> bool:
        """Does the node have one now? An IPv6 address is not usable while the kernel looks for a duplicate."""
        return any(self._neighbours(self._floating, is_usable=is_usable))

    def would_be_replaced(self) -> bool:
        """Would the floating address become the source in place of one that the node has had?"""
        return self.is_known and not any(self._neighbours((), is_usable=True))

    def note(self, *, may_forget: bool) -> None:
        """Remember whether the node has one now."""
        with suppress(OSError):
            if not self.is_there():
                if may_forget:
                    self._file.unlink(missing_ok=True)
            elif not self.is_known or self._file.stat().st_size:
                self._file.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
                self._file.write_text("")

    def note_missed(self, now: Millis) -> None:
        """A monitor has waited for it in vain."""
        with suppress(OSError):
            self._file.write_text(str(now))

    def take_missed(self, now: Millis) -> bool:
        """Has that just happened? The answer is yes only once."""
        with suppress(OSError):
            text = text_in(self._file)
            self._file.write_text("")
            return is_number(text) and now < int(text) + _MISSED_MS
        return False

    def _neighbours(self, besides: Container[Ip], *, is_usable: bool) -> Iterator[Assigned]:
        found = (one for one, _ in neighbours_of(self._identity, besides))
        return (one for one in found if not (is_usable and one.flags & netlink.TENTATIVE))


def ahead_of_own(floating: Container[Ip], only: Assigned | None = None) -> set[tuple[Ip, int]]:
    """The floating IPv4 addresses that stand before the node's own in their network, each with its interface.

    With `only`, the search ends when the network of that address is known.

    The kernel lists the primary address of a network first, and the others in the order in which it would promote them.
    """
    before: dict[tuple[int, int, int], list[Ip]] = {}
    found, settled = set(), set()
    for one in netlink.each_address(4):
        network = _network(one)
        if one.ip in floating:
            before.setdefault(network, []).append(one.ip)
        elif network not in settled:
            settled.add(network)
            found |= {(ip, one.index) for ip in before.get(network, ())}
            if only is not None and network == _network(only):
                break
    return found


def recorded_in(folder: Path) -> set[Ip]:
    """The floating addresses that have a record. The daemon knows more: it also runs IPaddr2."""
    found = set()
    for file in folder.glob("Address-*"):
        with suppress(ValueError):
            found.add(ip_address(file.name.split("-")[1]))
    return found


def _network(address: Assigned) -> tuple[int, int, int]:
    return address.index, address.prefix, int(address.ip) >> (32 - address.prefix)
