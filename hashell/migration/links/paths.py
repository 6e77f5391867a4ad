"""What an importer finds in its files about the networks of the old cluster, and what the machines add."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from ipaddress import IPv4Interface, IPv6Interface, ip_interface, ip_network
from typing import Final

import msgspec

from hashell.cluster.networks import Ip, Network, Networks
from hashell.language.lower import read_cib
from hashell.migration.account import Entry
from hashelld.model.addresses.floating import address_parameter
from hashelld.model.resource import Primitive, value_of


Link = dict[str, Ip]
"""The address of each node that takes part."""
Lookup = Callable[[str], str]
"""Gives the address of a host name; an empty text if it has none."""
Floating = IPv4Interface | IPv6Interface
USUAL_PREFIX: Final = {4: 24, 6: 64}
"""For an address whose network nothing tells."""


class Written(msgspec.Struct, frozen=True, kw_only=True):
    """An address or a host name of a node, as a file has it."""

    entry: Entry
    text: str
    node: str = ""
    """Empty if the file does not say whose it is."""
    peer_of: str = ""
    """The node that sends to it, so it is another one's."""


class OldPath(msgspec.Struct, kw_only=True):
    """A network in which the old cluster spoke."""

    entry: Entry
    is_marked: bool = True
    """Does the importer mark the entry? If not, a notice says which link the path has become."""
    interfaces: dict[str, str] = {}
    """By node, as far as their files are known."""
    version: int = 4
    written: list[Written] = []
    hints: list[Network] = []
    """The networks that the files suggest. A floating address may also be outside of the nodes' network."""
    link: Link = {}
    """The link that it has become; empty if there is none."""


class Seen(msgspec.Struct, frozen=True, kw_only=True):
    """The machines that were asked."""

    here: Networks = Networks()
    is_node: bool = False
    """Is this machine said to be the node for which the files are imported? Else only its addresses can show that."""
    nodes: Mapping[str, Networks] = {}
    """Those that ssh has reached."""


class Known(msgspec.Struct, frozen=True, kw_only=True):
    """What is known of the nodes' addresses beside the files."""

    lookup: Lookup
    own: str = ""
    given: Mapping[str, tuple[str, ...]] = {}
    """On the command line."""
    seen: Seen = Seen()


def usual_network(ip: Ip) -> Network:
    """A guess at the network of an address."""
    return ip_network((ip, USUAL_PREFIX[ip.version]), strict=False)


def hints_of(floating: list[Floating]) -> list[Network]:
    """The networks of floating addresses."""
    found = (one for one in floating if not one.is_link_local)
    return [one.network if one.network.num_addresses > 1 else usual_network(one.ip) for one in found]


def floating_of(text: str) -> list[Floating]:
    """`ADDRESS[/MASK]` as a list of one; empty if it is something else, which its reader tells."""
    try:
        return [ip_interface(text)]
    except ValueError:
        return []


def floating_in(configuration: str) -> list[tuple[Floating, str]]:
    """The floating addresses of a configuration, each with its interface if that is named."""
    found: list[tuple[Floating, str]] = []
    for one in read_cib(configuration)[0].resources:
        if isinstance(one, Primitive) and (parameter := address_parameter(one.agent)):
            ip, mask, nic = (value_of(one.params, name) or "" for name in (parameter, "cidr_netmask", "nic"))
            found += ((address, nic) for address in floating_of(f"{ip}/{mask}") or floating_of(ip))
    return found
