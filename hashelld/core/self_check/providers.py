"""What resources bring with them for those that start after them: mounted folders, links, interfaces, networks.

A node that stands by has none of these, and is fit to take over all the same.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from itertools import pairwise
from typing import Final, NamedTuple

from hashelld.agents.needs import Attachment, Need
from hashelld.cib.document import Cib
from hashelld.cib.references import children_of
from hashelld.cib.relations import DOWN, Names, orders_of
from hashelld.cib.resources import provided_path
from hashelld.model.agents.units import path_of_unit
from hashelld.model.resource import Agent, Group


_NETWORKING: Final = re.compile(
    r"iface|vlan|vxlan|bridge|bond|vpn|wireguard|ipsec|swan|network|vswitch|zerotier|tailscale"
    r"|\b(?:wg|ppp\w*|tun|tunnel|tap|tinc|ifup|netctl|route|ovs)\b",
    re.IGNORECASE,
)
"""In the names of agents and units that set interfaces or routes up."""
_WATCHING: Final = frozenset({"ethmonitor", "ovsmonitor", "SendArp", "Track", "Vrrp"})
"""Agents that name an interface, but do not make it."""
_WORD: Final = re.compile(r"[\w.-]+")
_BEGIN, _END = "begin", "end"

_Moment = tuple[str, str | Names]
"""The beginning or the end of the start of a resource, or of a list of them."""


class Resolved(NamedTuple):
    """A primitive as this node would start it."""

    agent: Agent
    parameters: Mapping[str, str]
    interface: Need | None


class Providers:
    """Tells for a primitive what starts before it, by groups and order constraints."""

    def __init__(self, cib: Cib, primitives: Mapping[str, Resolved]) -> None:
        self._cib = cib
        self._primitives = primitives
        self._served: dict[str, set[str]] = {}
        self.paths: dict[str, tuple[str, ...]] = {}
        """For each resource, the paths that are mounted or linked before it starts."""
        for name, one in primitives.items():
            if path := _path_of(one):
                for later in self._after([name]):
                    self.paths[later] = (*self.paths.get(later, ()), path)

    def attaches(self, name: str, attachment: Attachment) -> bool:
        """May an earlier resource make the interface or the network of this address?"""
        nic, ip = attachment.identity.nic, attachment.identity.ip
        if name in self._after_networking:
            return True
        if nic and nic not in self._served:
            self._served[nic] = self._after(self._mentions.get(nic, ()))
        if name in self._served.get(nic, ()):
            return True
        return attachment.needs_route and any(
            name in later and version == ip.version and int(ip) >> host_bits == network and nic in ("", on)
            for (version, host_bits, network, on), later in self._after_networks.items()
        )

    @cached_property
    def _after_networking(self) -> set[str]:
        types = {one.agent.type for one in self._primitives.values()}
        networking = set(filter(_NETWORKING.search, types))
        return self._after([name for name, one in self._primitives.items() if one.agent.type in networking])

    @cached_property
    def _mentions(self) -> dict[str, list[str]]:
        """The resources by the words of their agents and parameters, one of which may be an interface they make."""
        found = defaultdict(list)
        for name, one in self._primitives.items():
            if one.interface is None and one.agent.type not in _WATCHING:
                for word in _WORD.findall(
                    " ".join((one.agent.type.removesuffix(".service"), *one.parameters.values()))
                ):
                    found[word].append(name)
        return found

    @cached_property
    def _after_networks(self) -> dict[tuple[int, int, int, str], set[str]]:
        """An address with an interface and a prefix brings the route to its network."""
        found = defaultdict(list)
        for name, one in self._primitives.items():
            given = one.interface.attachment.identity if one.interface and one.interface.attachment else None
            if given is not None and given.nic and given.prefix:
                host_bits = given.ip.max_prefixlen - given.prefix
                found[given.ip.version, host_bits, int(given.ip) >> host_bits, given.nic].append(name)
        return {network: self._after(names) for network, names in found.items()}

    def _after(self, names: Iterable[str]) -> set[str]:
        """Everything that starts only when one of these has started."""
        waiting: list[_Moment] = [(_END, name) for name in names]
        seen = set[_Moment]()
        while waiting:
            new = self._next.get(waiting.pop(), set()) - seen
            seen |= new
            waiting += new
        return {name for moment, name in seen if moment == _BEGIN and isinstance(name, str)}

    @cached_property
    def _next(self) -> dict[_Moment, set[_Moment]]:
        """For the beginning and the end of each start, those that come right after it."""
        found: dict[_Moment, set[_Moment]] = defaultdict(set)
        wholes: dict[str | Names, Names] = {one.id: children_of(one) for one in self._cib.resources}
        for first, then in _sequences(self._cib):
            found[_END, first].add((_BEGIN, then))
            wholes |= {first: first, then: then}
        for whole, parts in wholes.items():
            for part in parts:
                found[_BEGIN, whole].add((_BEGIN, part))
                found[_END, part].add((_END, whole))
        for name in self._primitives:
            found[_BEGIN, name].add((_END, name))
        return found


def _path_of(one: Resolved) -> str:
    """What a resource mounts or links; empty if nothing."""
    if one.agent.type.endswith((".mount", ".automount")):
        return path_of_unit(one.agent.type).rstrip("/")
    return provided_path(one.agent.type, one.parameters)


def _sequences(cib: Cib) -> Iterator[tuple[Names, Names]]:
    """Pairs of lists of which the first starts before the second."""
    for one in orders_of(cib):
        yield (one.resources, one.needed) if one.needed_action in DOWN else (one.needed, one.resources)
    for group in cib.resources:
        if isinstance(group, Group):  # Also without ordered=true, a member brings its folder to the group's node.
            yield from pairwise((member,) for member in group.members)
