"""Virtual addresses and routes of keepalived, as the parameters of resources."""

from __future__ import annotations

from collections.abc import Mapping
from ipaddress import ip_address, ip_network
from math import ceil
from typing import Final

import msgspec

from hashell.migration.account import Entry
from hashell.migration.keepalived.syntax import Statement


ADDRESS, ROUTE = "Address", "Route"
MONITOR_S: Final = 10
GARP_REPEAT, _GARP_DELAY_S, _GARP_HIGHEST = 5, 5, 86_400
_NO_TRACK: Final = "no_track"
_DEFAULTS: Final = ("default", "default6")
_EVERYWHERE: Final = (*_DEFAULTS, "0.0.0.0/0", "::/0")
_ROUTE_WORDS: Final = {
    "src": "source",
    "to": "destination",
    "via": "gateway",
    "gw": "gateway",
    "dev": "device",
    "table": "table",
}
_ADDRESS_WORDS: Final = {
    "dev": "nic",
    "brd": "broadcast",
    "broadcast": "broadcast",
    "label": "iflabel",
    "preferred_lft": "preferred_lft",
}
_WITH_VALUE: Final = frozenset({*_ADDRESS_WORDS, "scope", "peer", "metric", "proto"})


class Member(msgspec.Struct, frozen=True, kw_only=True):
    """An address or a route."""

    agent: str
    name: str
    """The id that the resource should get."""
    params: dict[str, str]
    entry: Entry
    link: str = ""
    """The interface that keepalived watches for it, besides that of the instance."""
    monitor_s: int = MONITOR_S


def interfaces_below(top: Statement) -> dict[str, str]:
    """The interfaces that keepalived makes itself, and that end with it; for each, the one on which it is made."""
    prefixes = [line.value for block in top.all("global_defs") for line in block.all("vmac_prefix")]
    found: dict[str, str] = {}
    for block in top.all("vrrp_instance"):
        values = {line.key: line.value for line in block.inner}
        if not values.get("interface"):
            continue
        usual = f"{prefixes[-1] if prefixes else 'vrrp'}.{values.get('virtual_router_id')}"
        for line in block.all("use_vmac", "use_ipvlan"):
            found[line.value if line.value and ":" not in line.value else usual] = values["interface"]
    return found


def address_of(line: Statement, interface: str, below: Mapping[str, str]) -> Member | None:
    """`ADDRESS[/MASK] [OPTION…]`. Without a mask, keepalived takes the host alone."""
    text, _, mask = line.key.partition("/")
    try:
        address = ip_address(text)
        prefix = ip_network(f"{text}/{mask}", strict=False).prefixlen if mask else address.max_prefixlen
    except ValueError:
        line.entry.lose("this is not an IP address, so no resource is made of it")
        return None
    line.entry.carry()
    params = {"ip": str(address), "cidr_netmask": str(prefix), "nic": interface, "broadcast": "", "iflabel": ""}
    words = list(line.words[1:])
    while words:
        word = words.pop(0)
        _option(line.entry.enter(word), words.pop(0) if word in _WITH_VALUE and words else "", params)
    params["nic"] = below.get(params["nic"], params["nic"])
    label = params["iflabel"]
    params["iflabel"] = label.partition(":")[2] or label
    if label not in {"", f"{params['nic']}:{params['iflabel']}"}:
        line.entry.notice(f"label {label} becomes {params['nic']}:{params['iflabel']}", warns=False)
    params["nodad"] = "true" if address.version == 6 else ""  # As keepalived sets it.
    link = "" if _NO_TRACK in line.words or params["nic"] == interface else params["nic"]
    return Member(agent=ADDRESS, name=f"ip-{address}", params=params, entry=line.entry, link=link)


def announced(address: Member, block: Statement, settings: Statement) -> Member:
    """The address, announced at least as often and as long as its instance, or else global_defs, asks for.

    keepalived sends a burst, and another one after a delay. The agent spreads as many announcements over that time.
    """

    def number(word: str, low: int) -> int | None:
        own = block.number(f"garp_master_{word}", low, _GARP_HIGHEST)
        if own is None:
            return settings.number(f"vrrp_garp_master_{word}", low, _GARP_HIGHEST)
        return own

    repeat, delay_s, refresh_s = number("repeat", 1), number("delay", 0), number("refresh", 0)
    params = dict(address.params)
    if delay_s == 0:
        params["arp_count"] = str(repeat or GARP_REPEAT)
    elif repeat or delay_s:
        count = 2 * (repeat or GARP_REPEAT)
        params["arp_count"] = str(count)
        params["arp_interval"] = str(ceil(1000 * (delay_s or _GARP_DELAY_S) / (count - 1)))
    if refresh_s:
        params["arp_count_refresh"] = str(number("refresh_repeat", 1) or 1)
    return msgspec.structs.replace(address, params=params, monitor_s=min(refresh_s or MONITOR_S, MONITOR_S))


def _option(entry: Entry, value: str, params: dict[str, str]) -> None:
    """Read an option of an address. The account names those that are not known here."""
    if entry.word in _ADDRESS_WORDS and value:
        params[_ADDRESS_WORDS[entry.word]] = value
        entry.carry()
    elif entry.word == "noprefixroute":
        params[entry.word] = "true"
        entry.carry()
    elif entry.word == _NO_TRACK:
        entry.notice(
            "its interface is not watched, but the cluster still restores an address that is removed", warns=False
        )
    elif (entry.word, value) == ("scope", "global"):
        entry.ignore("this is the default")
    elif entry.word[:1].isdigit() or ":" in entry.word:
        entry.lose("keepalived reads one address in a line, so this one is lost: give it a line of its own")


def route_of(line: Statement, below: Mapping[str, str]) -> Member | None:
    """`[src ADDRESS] [to] DESTINATION [via GATEWAY] [dev INTERFACE] [table TABLE]`; other routes are not possible."""
    words = [word for word in line.words if word != _NO_TRACK]
    params: dict[str, str] = {}
    what = f"'{' '.join(line.words)}'"
    while words:
        word = words.pop(0)
        if word in _ROUTE_WORDS and words:
            value = words.pop(0)
            params[_ROUTE_WORDS[word]] = below.get(value, value)
        elif "destination" not in params and (word in _DEFAULTS or word[:1].isdigit() or ":" in word):
            params["destination"] = word
        else:
            line.entry.notice(f"{what} is left out: the agent Route has no counterpart of '{word}'")
            return None
    if "destination" not in params or not params.keys() & {"gateway", "device"}:
        line.entry.notice(f"{what} is left out: a route needs a destination, and a gateway or a device")
        return None
    is_main = params["destination"] in _EVERYWHERE and "table" not in params
    clash = "; it cannot start beside a default route of the system with the same metric" if is_main else ""
    line.entry.notice(f"the route becomes a resource that starts after the addresses{clash}")
    link = "" if _NO_TRACK in line.words else params.get("device", "")
    name = f"route-{params['destination'].partition('/')[0]}"
    ordered = {key: params[key] for key in _ROUTE_WORDS.values() if key in params}
    return Member(agent=ROUTE, name=name, params=_with_family(ordered), entry=line.entry, link=link)


def _with_family(params: dict[str, str]) -> dict[str, str]:
    """The agent takes the address family from the destination, and `default` has none."""
    if params["destination"] not in _DEFAULTS:
        return params
    is_six = params["destination"] == "default6" or ":" in params.get("gateway", params.get("source", ""))
    return params | ({"destination": "::/0"} if is_six else {"family": "ip4"})
