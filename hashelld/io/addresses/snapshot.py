"""The machine's interfaces, addresses and routes, for those who look for the interfaces of many addresses.

`places` asks the kernel anew for each address, which would take seconds for a thousand of them.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache

from hashelld.io.addresses import netlink
from hashelld.io.addresses.netlink import Assigned, Ip, Route


class Snapshot:
    """Each thing is read once, when it is first needed. Any call may raise `OSError`."""

    def __init__(self) -> None:
        self.link = cache(netlink.link)
        self.addresses = cache(netlink.addresses)
        self._routes = cache(netlink.direct_networks)

    def routes_to(self, ip: Ip) -> list[Route]:
        """The routes that reach an address without a gateway. An interface that is down has none."""
        return [route for at, route in self._routes(ip.version) if netlink.is_in_network(ip, at, route.prefix)]

    def addresses_around(self, ip: Ip) -> Iterator[Assigned]:
        """The machine's addresses whose networks contain this one."""
        return (one for one in self.addresses(ip.version) if netlink.is_in_network(ip, one.ip, one.prefix))
