"""Floating addresses: which agents set one, and the parameters of `ocf:hashell:Address`, which are IPaddr2's."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from enum import StrEnum
from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address
from typing import Final

import msgspec

from hashelld.model.addresses.hosts import is_address
from hashelld.model.number import is_number
from hashelld.model.option import parse_boolean
from hashelld.model.resource import Agent


ADDRESS: Final = Agent("ocf", "hashell", "Address")
IPADDR2: Final = Agent("ocf", "heartbeat", "IPaddr2")
ONLY_IPADDR2: Final = frozenset(
    {"arp_sender", "lvs_support", "mac", "network_namespace", "send_arp_opts", "unique_clone_address"}
    | {f"clusterip_{name}" for name in ("chain", "firewall", "hash", "hash_seed", "mac_mangle", "table")}
)
"""The parameters of IPaddr2 that Address does not have."""
WATCH_LINK: Final = "watch_link"
"""The only parameter of Address that IPaddr2 does not have."""
CHECK_LINK_STATUS: Final = "check_link_status"
"""IPaddr2's name for `WATCH_LINK`, since resource-agents 4.17."""
WAITS_UNTIL: Final = "HASHELL_WAITS_UNTIL"
"""In the environment of a monitor of Address: until when it waits for its link, in milliseconds of CLOCK_BOOTTIME."""
RESTORE: Final = "HASHELL_RESTORE"
"""There, too: a value of `Restore`. Without it, the monitor never adds the address."""
RESTORED: Final = "restored\n"
"""With this line, the monitor tells that it has put the address back."""
KERNEL_PROTOCOL: Final = 2
"""The protocol of the route that the kernel adds with an address."""
_PROTOCOLS: Final = {
    "redirect": 1,
    "kernel": KERNEL_PROTOCOL,
    "boot": 3,
    "static": 4,
    "gated": 8,
    "ra": 9,
    "mrt": 10,
    "zebra": 11,
    "bird": 12,
    "dnrouted": 13,
    "xorp": 14,
    "ntk": 15,
    "dhcp": 16,
    "keepalived": 18,
    "babel": 42,
    "openr": 99,
    "bgp": 186,
    "isis": 187,
    "ospf": 188,
    "rip": 189,
    "eigrp": 192,
}
"""Who has added a route, with the names of `ip route`."""
FOR_EVER_S: Final = 0xFFFFFFFF
"""The kernel's lifetime without an end."""
_SOURCE_LABEL: Final = 99
"""IPaddr2's default. No entry of the kernel's own table has it."""
_NAME_BYTES: Final = 15
"""The kernel's room for the name of an interface, or for a label."""
_PARAMETER_OF: Final = {"IPaddr": "ip", "IPaddr2": "ip", "IPv6addr": "ipv6addr"}


class Restore(StrEnum):
    """May a monitor put back an address that was removed?"""

    ALLOWED = "allowed"
    TOO_OFTEN = "too-often"


class BadParameter(Exception):
    """A parameter has a value with which the address cannot be set on any node."""

    def __init__(self, name: str, problem: str) -> None:
        super().__init__(problem)
        self.name = name


class Identity(msgspec.Struct, frozen=True):
    """What tells the address of a resource from the node's other addresses. It is all that a stop needs."""

    ip: IPv4Address | IPv6Address
    nic: str = ""
    """Empty: the routes decide."""
    prefix: int | None = None
    """None: the routes decide."""


class Floating(msgspec.Struct, frozen=True, kw_only=True):
    """The parameters of an address."""

    identity: Identity
    protocol: int | None
    """A start looks only at the routes of this protocol; None: at all."""
    label: str
    """Without the name of the interface."""
    broadcast: str
    """An address, `+` or `-`; empty for that of the node's own address in the same network."""
    preferred_s: int
    source_label: int | None
    """See `source_label_of`."""
    has_dad: bool
    """Ask the network first whether another host has the address."""
    has_prefix_route: bool
    announcements: int
    refreshes: int
    """The announcements of each monitor."""
    interval_ms: int
    is_background: bool
    """The operation ends after the first announcement."""
    watches_link: bool


def address_parameter(agent: Agent | None) -> str | None:
    """The parameter that has the address, if this is an agent for floating addresses."""
    return None if agent is None else "ip" if agent == ADDRESS else _PARAMETER_OF.get(agent.type)


def identity_of(values: Mapping[str, str]) -> Identity:
    """Raises `BadParameter`."""
    text = values.get("ip", "")
    if not text:
        raise BadParameter("ip", "the parameter ip is missing")
    if not is_address(text):
        advice = ": give the length of the prefix as cidr_netmask" if "/" in text else ""
        raise BadParameter("ip", f"ip={text} is not an IPv4 or IPv6 address{advice}")
    ip = ip_address(text)
    if ip.is_unspecified or ip.is_multicast:
        raise BadParameter("ip", f"ip={text} cannot be the address of a host")
    nic = values.get("nic", "").partition(":")[0]
    if nic and not _is_name(nic):
        raise BadParameter("nic", f"nic={nic} cannot be the name of an interface")
    return Identity(ip, nic, _prefix(ip, values.get("cidr_netmask") or values.get("netmask", "")))


def floating_of(values: Mapping[str, str]) -> Floating:
    """Raises `BadParameter`. As in IPaddr2, an empty value is none, and what is for the other family is ignored."""
    for name in sorted(ONLY_IPADDR2.intersection(values)):
        if values[name] and parse_boolean(values[name]) is not False:
            raise BadParameter(name, f"{ADDRESS} cannot do what {name} asks for: use {IPADDR2}")
    identity = identity_of(values)
    is_v4 = identity.ip.version == 4
    if not is_v4 and identity.ip.is_link_local and not identity.nic:
        raise BadParameter("ip", f"ip={identity.ip} is link-local, so it needs the parameter nic")
    return Floating(
        identity=identity,
        protocol=_protocol(values.get("proto", "")),
        label=_label(values, identity.nic) if is_v4 else "",
        broadcast=_broadcast(values.get("broadcast", "")) if is_v4 else "",
        preferred_s=FOR_EVER_S if is_v4 else _lifetime(values),
        source_label=None if is_v4 else source_label_of(values),
        has_dad=is_set(values, "run_arping") if is_v4 else not is_set(values, "nodad"),
        has_prefix_route=not is_set(values, "noprefixroute"),
        announcements=_number(values, "arp_count", 5, lowest=1),
        refreshes=_number(values, "arp_count_refresh", 0, lowest=0),
        interval_ms=_number(values, "arp_interval", 200, lowest=1),
        is_background=is_set(values, "arp_bg", default=True),
        watches_link=_watches_link(values),
    )


def source_label_of(values: Mapping[str, str]) -> int | None:
    """The label of an IPv6 address in `ip addrlabel`; None if it gets none. Raises `BadParameter`.

    The kernel prefers a source with the label of the destination (RFC 6724, rule 6). Without a label of its own, a
    floating address becomes the source of the node's connections, which then break when it moves.
    """
    if not is_set(values, "lvs_ipv6_addrlabel", default=True):
        return None
    return _number(values, "lvs_ipv6_addrlabel_value", _SOURCE_LABEL, lowest=0)


def is_set(values: Mapping[str, str], name: str, *, default: bool = False) -> bool:
    """The value of a boolean parameter. Raises `BadParameter`."""
    found = parse_boolean(values[name]) if values.get(name) else default
    if found is None:
        raise BadParameter(name, f"{name}={values[name]}, but {name} expects true or false")
    return found


def label_on(nic: str, label: str) -> str:
    """The label as the kernel has it. Raises `BadParameter`."""
    if not _is_name(f"{nic}:{label}"):
        problem = f"the label {nic}:{label} is longer than {_NAME_BYTES} characters, or has a space or a slash"
        raise BadParameter("iflabel", problem)
    return f"{nic}:{label}"


def protocol_name(protocol: int) -> str:
    """As `ip route` shows it."""
    return next((name for name, number in _PROTOCOLS.items() if number == protocol), str(protocol))


def _protocol(text: str) -> int | None:
    if text in ("", "all"):
        return None
    if is_number(text) and int(text) <= 255:
        return int(text)
    if text not in _PROTOCOLS:
        problem = f"proto={text}, but it expects a number up to 255, or a standard name such as kernel, static or dhcp"
        raise BadParameter("proto", problem)
    return _PROTOCOLS[text]


def _watches_link(values: Mapping[str, str]) -> bool:
    given = {is_set(values, name) for name in (WATCH_LINK, CHECK_LINK_STATUS) if values.get(name)}
    if len(given) > 1:
        problem = f"{CHECK_LINK_STATUS} is another name for {WATCH_LINK}, but their values differ: remove one"
        raise BadParameter(CHECK_LINK_STATUS, problem)
    return all(given)


def _is_name(text: str) -> bool:
    is_plain = text.isprintable() and not {" ", "/"}.intersection(text) and text not in (".", "..")
    return is_plain and len(text.encode()) <= _NAME_BYTES


def _prefix(ip: IPv4Address | IPv6Address, text: str) -> int | None:
    if not text:
        return None
    length = int(text) if is_number(text) else 0
    if ip.version == 4 and "." in text:
        with suppress(ValueError):
            network = IPv4Network(f"0.0.0.0/{text}")
            length = network.prefixlen if str(network.netmask) == text else 0
    if not 1 <= length <= ip.max_prefixlen:
        raise BadParameter("cidr_netmask", f"cidr_netmask={text}, but it expects 1 to {ip.max_prefixlen}")
    return length


def _label(values: Mapping[str, str], nic: str) -> str:
    label = values.get("nic", "").partition(":")[2] or values.get("iflabel", "")
    if label:
        label_on(nic or "*", label)
    return label


def _broadcast(text: str) -> str:
    if text not in ("", "+", "-") and (":" in text or not is_address(text)):
        raise BadParameter("broadcast", f"broadcast={text}, but it expects an IPv4 address, + or -")
    return text


def _lifetime(values: Mapping[str, str]) -> int:
    if values.get("preferred_lft") == "forever":
        return FOR_EVER_S
    return _number(values, "preferred_lft", FOR_EVER_S, lowest=0)


def _number(values: Mapping[str, str], name: str, default: int, *, lowest: int) -> int:
    text = values.get(name) or str(default)
    if not is_number(text) or not lowest <= int(text) <= FOR_EVER_S:
        raise BadParameter(name, f"{name}={text}, but {name} expects a whole number from {lowest} to {FOR_EVER_S}")
    return int(text)
