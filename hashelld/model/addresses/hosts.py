"""Addresses of hosts, as people write them."""

from __future__ import annotations

from ipaddress import ip_address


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


def without_domain(host: str) -> str:
    """The first part of a host name. An address stays whole."""
    return host if is_address(host) else host.partition(".")[0]
