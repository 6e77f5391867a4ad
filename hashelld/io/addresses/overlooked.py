"""Finds the address that another agent has overlooked, because its interface is down and so has no route.

If it stayed there, two nodes would have it when the interface is switched on again.
"""

from __future__ import annotations

from contextlib import suppress
from ipaddress import ip_address

from hashelld.io.addresses import netlink


def holder_of(address: str, *, may_remove: bool) -> str:
    """Which interface that is down still has the address, in words; empty if none has it, or it was removed."""
    ip, is_local = ip_address(address), False
    with suppress(OSError):  # There is no route.
        is_local = netlink.is_local(ip)
    if not is_local:
        return ""
    for one in netlink.addresses(ip.version, only=ip):
        link = netlink.link(one.index)
        if link is None or link.is_up:
            continue
        if not may_remove:
            return f"{link.name} is down, and still has {ip}"
        netlink.delete(one)
    return ""
