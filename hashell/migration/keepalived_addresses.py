"""Virtual addresses and routes of keepalived, as resources."""

from __future__ import annotations

from ipaddress import ip_address, ip_network
from typing import Final

from hashell.migration import objects
from hashell.migration.findings import Findings
from hashell.migration.heartbeat.primitives import Names
from hashell.migration.keepalived_syntax import Statement
from hashelld.model.resource import Agent, Primitive


_ROUTE_WORDS: Final = {"src": "source", "via": "gateway", "gw": "gateway", "dev": "device", "table": "table"}
_WITH_VALUE: Final = frozenset({"dev", "scope", "label", "peer", "metric", "proto"})


def address_of(line: Statement, interface: str, names: Names, findings: Findings) -> Primitive | None:
    """`ADDRESS[/MASK] [brd ADDRESS] [dev INTERFACE] [label LABEL]`. Without a mask, keepalived takes the host alone."""
    text, _, mask = line.key.partition("/")
    try:
        address = ip_address(text)
        prefix = ip_network(f"{text}/{mask}", strict=False).prefixlen if mask else address.max_prefixlen
    except ValueError:
        findings.error(line.where, f"'{line.key}' is not an IP address")
        return None
    options = _options(line)
    label = options.get("label", "")
    params = {
        "ip": str(address),
        "cidr_netmask": str(prefix),
        "nic": options.get("dev") or interface,
        "broadcast": options.get("brd") or options.get("broadcast", ""),
        "iflabel": label.partition(":")[2] or label,
    }
    return objects.primitive(names.new(f"ip-{address}"), Agent("ocf", "heartbeat", "IPaddr2"), params)


def route_of(line: Statement, names: Names, findings: Findings) -> Primitive | None:
    """`[src ADDRESS] DESTINATION [via GATEWAY] [dev INTERFACE] [table TABLE]`; other routes are not possible."""
    words = list(line.words)
    params: dict[str, str] = {}
    while words:
        word = words.pop(0)
        if word in _ROUTE_WORDS and words:
            params[_ROUTE_WORDS[word]] = words.pop(0)
        elif "destination" not in params and (word == "default" or word[:1].isdigit() or ":" in word):
            params["destination"] = word
        else:
            findings.notice(line.where, f"virtual_routes: '{' '.join(line.words)}' has no counterpart ({word})")
            return None
    if "gateway" not in params and "device" not in params:
        findings.notice(line.where, f"virtual_routes: '{' '.join(line.words)}' names no gateway and no device")
        return None
    findings.notice(line.where, "virtual_routes: the route becomes a resource behind the addresses")
    name = names.new(f"route-{params['destination'].partition('/')[0]}")
    return objects.primitive(name, Agent("ocf", "heartbeat", "Route"), params)


def _options(line: Statement) -> dict[str, str]:
    words = line.words[1:]
    return {word: words[at + 1] for at, word in enumerate(words[:-1]) if word in {*_WITH_VALUE, "brd", "broadcast"}}
