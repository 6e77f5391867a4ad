"""Which of its own addresses a node uses as the source of what it sends to one address of a peer."""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import IPv6Address, ip_address


def fixed_source(own: Sequence[str], peer: Sequence[str], link: int) -> str | None:
    """The source for the peer's address of this link, if hashelld.toml alone tells it; otherwise None.

    It is empty if none of the node's addresses can reach that one. The kernel then chooses.
    """
    fitting = _fitting(own, peer[link])
    if len(fitting) <= 1:
        return fitting[0] if fitting else ""
    return own[link] if len(own) == len(peer) and own[link] in fitting and _is_in_order(own, peer, link) else None


def routed_source(own: Sequence[str], destination: str, routed: str) -> str:
    """The source where `fixed_source` has none. `routed` is the kernel's choice, or empty if there is no route.

    An arbiter with one address may be reachable only from the second network of the nodes. So the number of the link
    says nothing, and the node takes its address that is most like the kernel's choice.
    """
    return max(_fitting(own, destination), key=lambda one: _common_bits(one, routed or destination))


def _fitting(own: Sequence[str], destination: str) -> list[str]:
    """The addresses from which a packet can go there at all."""
    goal = ip_address(destination)
    return [
        text
        for text, one in zip(own, map(ip_address, own), strict=True)
        if _family(text) == _family(destination)
        and not one.is_unspecified
        and (goal.is_loopback or not one.is_loopback)
    ]


def _is_in_order(own: Sequence[str], peer: Sequence[str], link: int) -> bool:
    """False if the two nodes seem to list their networks in different orders."""
    paired = _common_bits(own[link], peer[link])
    has_nearer_source = any(_common_bits(one, peer[link]) > paired for one in own)
    return not (has_nearer_source and any(_common_bits(own[link], one) > paired for one in peer))


def _family(address: str) -> tuple[int, bool]:
    """An IPv4 address in the notation of IPv6 fits neither of the two."""
    ip = ip_address(address)
    return ip.version, isinstance(ip, IPv6Address) and ip.ipv4_mapped is not None


def _common_bits(one: str, other: str) -> int:
    first, second = ip_address(one), ip_address(other)
    return first.max_prefixlen - (int(first) ^ int(second)).bit_length() if first.version == second.version else 0
