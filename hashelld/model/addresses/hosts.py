"""Addresses of hosts, as people write them."""

from __future__ import annotations

from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address


def is_address(text: str) -> bool:
    """Is this an IPv4 or IPv6 address, without a zone?"""
    try:
        ip_address(text)
    except ValueError:
        return False
    return "%" not in text


def is_host(word: str) -> bool:
    """Can it be the address of another machine?"""
    if not is_address(word):
        return False
    ip = ip_address(word)
    return not (ip.is_unspecified or ip.is_multicast or ip.is_loopback or ip.is_reserved)


def ends_of_network(ip: IPv4Address | IPv6Address, prefix: int) -> tuple[IPv4Address, ...]:
    """The first address and the broadcast address of its network. With IPv6, /31 and /32, hosts may have both."""
    if ip.version == 6 or prefix > 30:
        return ()
    network = IPv4Network((ip, prefix), strict=False)
    return network.network_address, network.broadcast_address


def without_domain(host: str) -> str:
    """The first part of a host name. An address stays whole."""
    return host if is_address(host) else host.partition(".")[0]
