"""All addresses that the nodes are known to have, and which of them are in one network."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from functools import cache
from ipaddress import ip_address
from itertools import permutations

from hashell.cluster.networks import Ip, Network, Networks, needs_zone
from hashell.migration.links.paths import Known, Link, OldPath, Written, usual_network
from hashelld.model.addresses.hosts import is_address


class Addresses:
    """From the command line, the resolver, the files and the machines."""

    def __init__(self, nodes: Sequence[str], paths: Sequence[OldPath], known: Known, floating: Collection[Ip]) -> None:
        self.nodes = nodes
        self._lookup, self._floating = cache(known.lookup), floating
        self._spellings: dict[Ip, str] = {}
        self.given = {node: self._read(known.given.get(node, ())) for node in nodes}
        written = [one for path in paths for one in path.written]
        self.written = {node: [ip for one in written if one.node == node for ip in self.of(one)] for node in nodes}
        self.listed = {ip for one in written if not one.node for ip in self.of(one)}
        """Those that the files have without their nodes."""
        # If the files have the address for every path, as a nodelist does, the host name has no say.
        is_explicit = all(path.written and not path.interfaces for path in paths)
        self.named = {
            node: self.given[node] or self._read(() if is_explicit and self.written[node] else (node,))
            for node in nodes
        }
        """Those on the command line, or else that of the node's name."""
        self.machines = self._machines(known)
        holders = Counter(ip for each in self.machines.values() for ip in {one.ip for one in each.addresses})
        self._held = {  # An address that two machines have, as on docker0, joins nothing.
            node: [one for one in machine.usable if one.ip not in floating and holders[one.ip] == 1]
            for node, machine in self.machines.items()
        }
        self._networks: dict[Ip, Network] = {}
        self._subnets = [one.network for each in self.machines.values() for one in each.usable if one.network]
        self._hints = [hint for path in paths for hint in path.hints]

    def of(self, written: Written) -> list[Ip]:
        """What a file has as a list of one; empty if it is not known, or cannot be a link."""
        return [ip for ip in self._read((written.text,)) if not needs_zone(ip) and ip not in self._floating]

    def spelled(self, ip: Ip) -> str:
        """An address as the user or the file has written it."""
        return self._spellings.get(ip, str(ip))

    def held(self, node: str, interface: str = "") -> list[Ip]:
        """The node's own addresses on its machine."""
        return [one.ip for one in self._held.get(node, ()) if interface in ("", one.interface)]

    def all_of(self, node: str) -> list[Ip]:
        """Every address of a node that can be a link."""
        return [*self.named[node], *self.written[node], *self.held(node)]

    def known_network(self, ip: Ip) -> Network | None:
        """The network of an address according to a machine, or else to the files."""
        for networks in (self._subnets, self._hints):
            if around := [one for one in networks if ip in one]:
                return max(around, key=lambda one: one.prefixlen)
        return None

    def network(self, ip: Ip) -> Network:
        """The same, or else a guess."""
        if ip not in self._networks:
            self._networks[ip] = self.known_network(ip) or usual_network(ip)
        return self._networks[ip]

    def beside(self, others: Iterable[Ip], candidates: Iterable[Ip]) -> list[Ip]:
        """Those of the candidates that are in the network of one of the others."""
        networks = {self.network(ip) for ip in others}
        return [ip for ip in candidates if self.network(ip) in networks]

    def crosses(self, link: Link) -> bool:
        """Does it join two networks? Different subnets alone do not show that: a router may connect them."""
        sure = {
            node: (*self.named[node], *(() if self.given[node] else self.written[node]), *self.held(node))
            for node in link
        }
        return len({ip.version for ip in link.values()}) > 1 or any(
            self.network(link[one]) != self.network(link[other]) and self.beside([link[one]], sure[other])
            for one, other in permutations(link, 2)
        )

    def _read(self, texts: Iterable[str]) -> list[Ip]:
        found = [text for one in texts if is_address(text := one if is_address(one) else self._lookup(one))]
        for text in found:
            self._spellings.setdefault(ip_address(text), text)
        return [ip_address(text) for text in found]

    def _machines(self, known: Known) -> dict[str, Networks]:
        """The import may run on any machine, whose eth0 then says nothing about a node's."""
        own, here = known.own, known.seen.here
        found = dict(known.seen.nodes)
        if own in self.nodes:
            has_own = here.has_any(map(str, (*self.named[own], *self.written[own])))
            if has_own or (known.seen.is_node and not self.given[own]):
                found.setdefault(own, here)
        return {node: machine for node, machine in found.items() if machine.addresses}
