"""On which interface each floating address belongs, and which witnesses are there."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from ipaddress import IPv4Address, ip_address
from typing import Final

from hashelld.config.values import DaemonConfig
from hashelld.core.effects import WatchNetworks
from hashelld.core.networks.judge import Segment
from hashelld.core.networks.witness import Way
from hashelld.io.addresses import netlink
from hashelld.io.addresses.netlink import Assigned, Ip, Link
from hashelld.io.addresses.snapshot import Snapshot
from hashelld.io.peers.own_addresses import source_to
from hashelld.model.addresses.floating import Identity


_PER_RANK: Final = 4
"""So many witnesses of one rank are asked; but all that `ping-nodes` names."""
_CARRIER_ON_DEMAND: Final = ("bridge", "tun")
"""The drivers whose interfaces may have no carrier until a guest or a program starts, as on any standby."""


class Layout(Snapshot):
    """The machine's addresses and routes at one moment. `OSError` if the kernel does not tell them."""

    def __init__(self, config: DaemonConfig, asked: WatchNetworks) -> None:
        super().__init__()
        self._config, self._asked = config, asked
        self._assigned = [*self.addresses(4), *self.addresses(6)]
        floating = {identity.ip for identity in asked.addresses.values()}
        self._own = [one for one in self._assigned if one.ip not in floating]
        self._no_witnesses = floating | {one.ip for one in self._assigned}
        """The machine would answer for itself, and for a floating address as soon as it has that."""
        self._gateways = [*netlink.gateways(4), *netlink.gateways(6)]

    def links(self, before: Mapping[str, Link]) -> dict[str, Link]:
        """The interface of each address. A network manager may remove all addresses of one that has no carrier."""
        found = {}
        for name, identity in self._asked.addresses.items():
            link = self._link_of(identity) or (self.link(before[name].name) if name in before else None)
            if link is not None:
                found[name] = link
        return found

    def segment(self, link: Link, resources: tuple[str, ...], before: Segment | None) -> Segment:
        """An interface that is down and has no address may be meant so: its resource switches it on."""
        config, asked = self._config, self._asked
        here = {one.ip for one in self._assigned if one.index == link.index}
        own = {one.ip for one in self._own if one.index == link.index}
        held = tuple(name for name in resources if asked.addresses[name].ip in here)
        is_in_use = link.is_up or bool(own)
        can_ask = link.is_ethernet and link.has_arp and not link.is_in_vrf
        segment = Segment(
            link.name,
            resources,
            has_all_links=own.issuperset(map(ip_address, config.own.addresses)),
            links=tuple(address for address in config.own.addresses if ip_address(address) in own),
            held=held,
            unwitnessed=asked.unwitnessed if can_ask else frozenset(resources),
            expects_carrier=bool(held) or (is_in_use and link.driver not in _CARRIER_ON_DEMAND),
        )
        return self._with_witnesses(segment, link, before) if segment.witnessed else segment

    def _with_witnesses(self, segment: Segment, link: Link, before: Segment | None) -> Segment:
        """A gateway outlasts its route while the interface is down, or while a peer reaches it: DHCP may replace it."""
        config, asked, resources = self._config, self._asked, segment.witnessed
        of_peers = {entry.name: [*map(ip_address, entry.addresses)] for entry in config.peers}
        near = (next((ip for ip in of_peers.get(peer, ()) if self._is_near(link, ip)), None) for peer in asked.peers)
        groups = config.ping.targets.values() if config.ping else ()
        targets = (one for group in groups for one in group)
        sources = {one.ip for one in self._assigned if one.index == link.index}
        of_cluster = [one for one in targets if (source := source_to(one)) and ip_address(source) in sources]
        named = (ip_address(one) for name in resources for one in asked.ping_nodes.get(name, ()))
        routes = [one for one in self._gateways if one.index == link.index]
        routes = [one for one in routes if not any(one.ip in addresses for addresses in of_peers.values())]
        versions = {asked.addresses[name].ip.version for name in resources}
        routes = [one for one in routes if one.ip.version in versions] or routes
        widest = [one.ip for one in routes if one.prefix == min(other.prefix for other in routes)]
        reached = {address for report in asked.reports for address in report.reached}
        earlier_gateways = before.gateways if before else ()
        known = (one.address for one in earlier_gateways if one.has_arp)
        former = (ip_address(address) for address in known if link.flaw or address in reached)
        outside = self.ways(link, [*former, *widest]) + self.ways(link, map(ip_address, of_cluster), are_near=False)
        return segment._replace(
            ping_nodes=tuple(way._replace(is_named=True) for way in self._all_ways(link, named, are_near=False)),
            gateways=tuple(dict.fromkeys(outside)),
            peers=() if segment.has_all_links else self.ways(link, filter(None, near)),
        )

    def ways(self, link: Link, hosts: Iterable[Ip], *, are_near: bool = True) -> tuple[Way, ...]:
        """How the first of these hosts are asked. `are_near`: they are known to be on the interface's wire."""
        return self._all_ways(link, hosts, are_near=are_near)[:_PER_RANK]

    def _all_ways(self, link: Link, hosts: Iterable[Ip], *, are_near: bool) -> tuple[Way, ...]:
        own = [one.ip for one in self._own if one.index == link.index]
        found = []
        for ip in dict.fromkeys(hosts):
            has_ping = any(one.version == ip.version and (ip.is_link_local or not one.is_link_local) for one in own)
            if ip not in self._no_witnesses:
                found.append(Way(str(ip), has_ping, are_near or not has_ping or self._is_near(link, ip)))
        return tuple(found)

    def source_for(self, index: int, host: IPv4Address) -> IPv4Address | None:
        """The node's own address on this interface that is in the network of a host."""
        fitting = (one.ip for one in self._own if one.index == index and _contains(one, host))
        return next((ip for ip in fitting if isinstance(ip, IPv4Address)), None)

    def ping_sources(self, index: int, host: IPv4Address) -> list[IPv4Address | None]:
        """From where a host is pinged; None: the route decides. It may prefer a floating address, as with IPsrcaddr.

        A far host may then answer only that one, or only the node's own. Routing rules change unnoticed, so ask anew.
        """
        if near := self.source_for(index, host):
            return [near]
        own = [one.ip for one in self._own if one.index == index and isinstance(one.ip, IPv4Address)]
        if not own or source_to(str(host)) in map(str, own):
            return [None]
        return [None, min(own, key=lambda ip: ip.is_link_local)]

    def _is_near(self, link: Link, ip: Ip) -> bool:
        return any(one.index == link.index and _contains(one, ip) for one in self._own)

    def _link_of(self, identity: Identity) -> Link | None:
        if identity.nic:
            return self.link(identity.nic)
        around = [one for one in self._own if _contains(one, identity.ip)]
        around = around or [one for one in self._assigned if one.ip == identity.ip]
        links = (self.link(one.index) for one in sorted(around, key=lambda one: -one.prefix))
        return next((link for link in links if link is not None and link.has_arp), None)


def _contains(own: Assigned, ip: Ip) -> bool:
    return own.ip.version == ip.version and netlink.is_in_network(ip, own.ip, own.prefix)
