"""Looks whether floating addresses would find their interfaces and networks.

It decides as `addresses.operations.place` does. That reads all addresses and routes for each address, which would take
seconds for a thousand of them. Here they are read once, and only after the kernel has reported a change.
"""

from __future__ import annotations

import socket
from collections.abc import Sequence
from functools import cache

from hashelld.agents.needs import Attachment, Need
from hashelld.io.addresses import netlink
from hashelld.io.addresses.netlink import Link
from hashelld.io.addresses.places import Network
from hashelld.io.addresses.snapshot import Snapshot


class Interfaces:
    """The network of this machine. Any call may wait for a lock in the kernel."""

    def __init__(self, *, is_in_network: bool = False) -> None:
        self._is_in_network = is_in_network
        self._reports: socket.socket | None = None
        self._needs: Sequence[Need] | None = None
        self._flaws: dict[Need, str] = {}
        self.hardware: tuple[str, ...] = ()
        """The machine's Ethernet addresses at the last call of `flaws`."""

    def flaws(self, needs: Sequence[Need]) -> dict[Need, str]:
        """The needs for interfaces that are not met, each with `Lack.why`. Raises `OSError`."""
        has_changed = self._reports is not None and netlink.changes(self._reports) != netlink.Changes()
        if has_changed or needs is not self._needs:
            self.close()
            wanted = [(need, need.attachment) for need in needs if need.attachment is not None]
            self._reports = netlink.subscribe(with_routes=bool(wanted)) if wanted or self._is_in_network else None
            self.hardware = tuple(netlink.hardware_addresses()) if self._is_in_network else ()
            network = _Network()
            self._flaws = {need: why for need, one in wanted if (why := network.flaw(one)) is not None}
            self._needs = needs
        return self._flaws

    def close(self) -> None:
        """Stop following the kernel's reports."""
        if self._reports is not None:
            self._reports.close()
        self._reports = self._needs = None


class _Network(Snapshot):
    """What a start would find."""

    def __init__(self) -> None:
        super().__init__()
        self._ipv6_flaw = cache(netlink.ipv6_flaw)

    def flaw(self, wanted: Attachment) -> str | None:
        """Why a start would fail; empty if the interface is missing, None if it would not fail."""
        ip, nic = wanted.identity.ip, wanted.identity.nic
        named = self.link(nic) if nic else None
        if nic and named is None:
            return ""
        if named is not None and wanted.needs_carrier and named.flaw:
            return named.flaw
        if named is not None and ip.version == 6 and (flaw := self._ipv6_flaw(named.index)):
            return flaw
        if not wanted.needs_route:
            return None
        links = self._best_links(wanted, named)
        if not links:
            return f"{f'{nic} is not' if nic else 'no interface is'} up and in the network of {ip}"
        return links[0].flaw if wanted.needs_carrier and all(one.flaw for one in links) else None

    def _best_links(self, wanted: Attachment, named: Link | None) -> list[Link]:
        ip, found = wanted.identity.ip, []
        for route in self.routes_to(ip):
            is_within = route.prefix <= (wanted.identity.prefix or ip.max_prefixlen)
            fits = is_within and wanted.protocol in (None, route.protocol)
            link = self.link(route.index) if fits else None
            if link is not None and (not link.is_loopback if named is None else link.index == named.index):
                found.append(Network(route.prefix, link))
        best = max((one.rank for one in found), default=None)
        return [one.link for one in found if one.rank == best]
