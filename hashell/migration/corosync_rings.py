"""The rings of corosync.conf: the addresses of its nodes, and the networks of its interfaces."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from ipaddress import ip_address, ip_network
from typing import Final

from hashell.cluster.networks import Ip, Network
from hashell.migration.corosync_syntax import Section
from hashell.migration.links.paths import OldPath, Written, usual_network
from hashelld.model.addresses.hosts import is_address


RINGS: Final = tuple(f"ring{ring}_addr" for ring in range(8))
MEMBER: Final = "memberaddr"
_NETWORK: Final = "bindnetaddr"
_WIDEST_PREFIX: Final = 8


def paths_of(top: Section, nodes: Mapping[str, Section]) -> list[OldPath]:
    """A path for each ring. `nodes` are the sections of the nodelist, or else the members of the first interface."""
    rings: dict[int, list[Written]] = {}
    for name, section in nodes.items():
        for ring, key in enumerate(RINGS):
            rings.setdefault(ring, []).extend(_written(section, key, name))
    interfaces = top.all("totem", "interface")
    bound: dict[int, Section] = {}
    for at, interface in enumerate(interfaces):
        numbers = (interface.number("ringnumber"), interface.number("linknumber"), at)
        ring = next(number for number in numbers if number is not None)
        if not top.all("nodelist", "node"):
            for member in interface.all("member"):
                name = next((name for name, section in nodes.items() if section is member), "")
                rings.setdefault(ring, []).extend(_written(member, MEMBER, name))
        if is_address(interface.get(_NETWORK)) and not rings.get(ring):
            bound[ring] = interface
        else:
            interface.ignore("the addresses of the nodes are known without it", _NETWORK)
    found = {ring: OldPath(entry=written[0].entry, written=written) for ring, written in rings.items() if written}
    addresses = [ip_address(interface.get(_NETWORK)) for interface in bound.values()]
    for (ring, interface), ip in zip(bound.items(), addresses, strict=True):
        entry = interface.values[_NETWORK].entry
        found[ring] = OldPath(entry=entry, is_marked=False, version=ip.version, hints=[_network(ip, addresses)])
    return [found[ring] for ring in sorted(found)]


def _written(section: Section, key: str, node: str) -> Iterator[Written]:
    if section.get(key):
        yield Written(entry=section.values[key].entry, text=section.get(key), node=node)


def _network(ip: Ip, of_all_rings: Sequence[Ip]) -> Network:
    """bindnetaddr has no mask. Take the widest network that begins with it, and that has no other ring in it."""
    usual = usual_network(ip)
    wider = (ip_network((ip, prefix), strict=False) for prefix in range(_WIDEST_PREFIX, ip.max_prefixlen))
    fitting = (one for one in wider if one[0] == ip or one.prefixlen >= usual.prefixlen)
    return next((one for one in fitting if not any(other in one for other in of_all_rings if other != ip)), usual)
