"""Which copies of an address on this node are the resource, and which interfaces are in its network.

A node can have the same address for another purpose: a server behind a load balancer has it on `lo`, on a dummy or on a
tunnel, and a VRF has addresses of its own. Such a copy must not count, or a start would add nothing and a stop would
remove it. But a stop must find the resource's own copy whatever has become of the routes, or two nodes would answer.
So the place is recorded in a file, and the routes only judge copies that have no record: those that an older daemon,
IPaddr2 or a person has added.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from hashelld.config.reading import text_in
from hashelld.io.addresses import netlink
from hashelld.io.addresses.netlink import Assigned, Link
from hashelld.model.addresses.floating import KERNEL_PROTOCOL, Identity


class Network(NamedTuple):
    """An interface, and the length of a prefix that it shares with the address."""

    prefix: int
    link: Link

    @property
    def rank(self) -> tuple[int, bool]:
        """The most specific network is the best. Among equals, a dummy or a tunnel comes last."""
        return self.prefix, self.link.has_arp


class Record:
    """The file that says where the resource has its address. Its folder is empty after a reboot."""

    def __init__(self, folder: Path, identity: Identity) -> None:
        parts = ("Address", identity.ip, identity.prefix, identity.nic and f"on-{identity.nic}")
        self.file = folder / "-".join(str(part) for part in parts if part)
        self.places: frozenset[str] | None = None
        """None: nothing is known."""
        with suppress(OSError):
            self.places = frozenset(text_in(self.file).split())

    def keep(self, addresses: Iterable[Assigned]) -> None:
        """Record these places instead of the former ones. Raises `OSError`."""
        places = frozenset(map(_place, addresses))
        if places != self.places:
            self.file.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
            self.file.write_text("".join(f"{one}\n" for one in sorted(places)))
            self.places = places

    def clear(self) -> None:
        """Record that the address is not here. If that fails, the record only names a place without the address."""
        with suppress(OSError):
            self.keep(())


def places_of(identity: Identity, recorded: Collection[str] | None) -> list[tuple[Assigned, Link]]:
    """Where this node has the resource's address; recorded places come first.

    Without `nic`, the address does not count on `lo`; without `cidr_netmask`, not as a network of its own. A start
    never puts it there.
    """
    ip, known, others = identity.ip, [], []
    for address in netlink.addresses(ip.version, ip):
        is_meant = address.prefix == identity.prefix if identity.prefix else address.prefix < ip.max_prefixlen
        is_recorded = _place(address) in (recorded or ())
        link = netlink.link(address.index) if is_meant or is_recorded else None
        if link is not None and is_recorded:
            known.append((address, link))
        elif link is not None and _may_have(link, identity):
            others.append((address, link))
    if others and not identity.nic and not ip.is_loopback:
        networks = [*routed_networks(identity), *own_networks(identity)]
        others = [one for one in others if counts(one[1], networks, has_record=recorded is not None)]
    return known + others


def counts(link: Link, networks: Collection[Network], *, has_record: bool) -> bool:
    """Is a copy on this interface the resource, although neither `nic` nor a record names it?

    With ARP, it answers the neighbours in any network that the interface is in. Without, it counts only where a start
    would put it. If no interface is in the network any more, a copy that could still answer counts, unless
    there is a record: then no older daemon has left it there.
    """
    own = [one.rank for one in networks if one.link.index == link.index]
    if link.has_arp:
        return bool(own) or not (networks or has_record or link.is_in_vrf)
    return bool(own) and max(own) == max(one.rank for one in networks)


def routed_networks(identity: Identity, protocol: int | None = None) -> list[Network]:
    """Where a start could put the address, the best first. A route that only a copy of it has caused does not count."""
    ip = identity.ip
    around = [one for one in netlink.addresses(ip.version) if netlink.is_in_network(ip, one.ip, one.prefix)]
    of_copies = {(one.prefix, one.index) for one in around} - {
        (one.prefix, one.index) for one in around if one.ip != ip
    }
    found = []
    for route in netlink.direct_routes(ip):
        is_of_copy = route.protocol == KERNEL_PROTOCOL and (route.prefix, route.index) in of_copies
        if (
            not is_of_copy
            and route.prefix <= (identity.prefix or ip.max_prefixlen)
            and protocol in (None, route.protocol)
        ):
            link = netlink.link(route.index)
            if link is not None and _may_have(link, identity):
                found.append(Network(route.prefix, link))
    return sorted(found, key=lambda one: one.rank, reverse=True)


def own_networks(identity: Identity) -> Iterator[Network]:
    """Those of the node's other addresses. An interface that is down has no routes, but keeps its IPv4 addresses."""
    return (Network(one.prefix, link) for one, link in neighbours_of(identity) if not link.is_in_vrf)


def neighbours_of(identity: Identity, besides: Container[netlink.Ip] = ()) -> Iterator[tuple[Assigned, Link]]:
    """The node's other addresses whose networks contain this one."""
    ip = identity.ip
    for one in netlink.each_address(ip.version):
        if one.ip not in besides and one.ip != ip and one.prefix and netlink.is_in_network(ip, one.ip, one.prefix):
            link = netlink.link(one.index)
            if link is not None and (identity.nic or not link.is_in_vrf) and _may_have(link, identity):
                yield one, link


def _may_have(link: Link, identity: Identity) -> bool:
    if not identity.nic:
        return link.is_loopback == identity.ip.is_loopback
    if link.name == identity.nic:
        return True
    named = netlink.link(identity.nic)  # An interface can have further names.
    return named is not None and named.index == link.index


def _place(address: Assigned) -> str:
    """The index outlasts a change of the interface's name."""
    return f"{address.index}/{address.prefix}"
