"""Preconditions on the machine of a node: agents, programs, files, units, addresses and disks.

A check raises `Unmet` or `Unknown`. Some return what they found, which is then compared between the nodes.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from ipaddress import (
    IPv4Address,
    IPv4Interface,
    IPv4Network,
    IPv6Address,
    IPv6Interface,
    IPv6Network,
    ip_address,
    ip_interface,
)

from hashell.client.agents import OWN_PROVIDER, default_places
from hashell.cluster.recipes.facts import Facts, Unknown, Unmet
from hashell.configuration.booth_conf import tickets_in
from hashell.settings import SOCKET_DEFAULT
from hashelld.model.agents.units import unit_files
from hashelld.model.wording import listed, stated


def agent(facts: Facts, name: str) -> None:
    """The agent is installed, in the places that this machine has for agents."""
    places = default_places()
    match name.split(":", 1 if name.startswith("systemd:") else -1):
        case ["ocf", provider, _] if provider == OWN_PROVIDER:
            return
        case ["ocf", provider, type_]:
            paths = [f"{places.ocf_root}/resource.d/{provider}/{type_}"]
        case ["lsb", type_]:
            paths = [f"{places.init_scripts}/{type_}"]
        case ["systemd", type_]:
            paths = [f"{folder}/{file}" for folder in places.unit_folders for file in unit_files(type_)]
        case _:
            raise Unknown("only agents of the classes ocf, lsb and systemd are looked for")
    if "file" not in [facts.kind(path) for path in paths]:
        raise Unmet(f"the agent {name} is not installed")


def program(facts: Facts, *names: str) -> None:
    """The programs are installed. One without a folder is looked for in the usual ones."""
    missing = [name for name in names if not _is_program(facts, name)]
    if missing:
        raise Unmet(stated(missing, "is not installed"))


def _is_program(facts: Facts, name: str) -> bool:
    return ("/" not in name or facts.kind(name) != "missing") and bool(facts.data("program", name))


def driver(facts: Facts, fstype: str) -> None:
    """The kernel has this type of file system, or a module for it."""
    if not facts.lines("driver", fstype):
        raise Unmet(f"the kernel has no {fstype}, and no module for it")


def file(facts: Facts, path: str) -> None:
    """The file exists."""
    facts.require(path, "file")


def folder(facts: Facts, path: str) -> None:
    """The folder exists."""
    facts.require(path, "folder")


def no_file(facts: Facts, path: str) -> None:
    """Nothing has this path."""
    if facts.kind(path) != "missing":
        raise Unmet(f"{path} exists")


def all_but_one(found: Mapping[str, str | None], path: str) -> None:
    """Exactly one node lacks the file. `found` has the kind of the path, or None if a node could not tell."""
    without = [node for node, kind in found.items() if kind == "missing"]
    if len(without) > 1:
        raise Unmet(f"{path} is missing on {listed(without)}, but only one node may be without it")
    if not without and None not in found.values():
        raise Unmet(f"{path} exists on every node, but one must be without it")


def unit_off(facts: Facts, unit: str) -> None:
    """Systemd neither runs the unit, nor starts it at boot."""
    states = facts.lines("unit", unit)
    if "enabled" in states:
        raise Unmet(f"systemd starts {unit} at boot")
    if not {"active", "activating", "reloading"}.isdisjoint(states):
        raise Unmet(f"systemd runs {unit}")


def booth_user(facts: Facts) -> None:
    """The user of boothd can ask the cluster for its tickets. boothd itself would not complain if it could not."""
    if said := facts.lines("tickets", SOCKET_DEFAULT):
        raise Unmet(f"hacluster cannot run crm_ticket: {said[-1]}")


def booth_delays(facts: Facts, path: str) -> None:
    """No ticket goes to the other site as soon as it expires, which is when this site begins to stop its services."""
    tickets = tickets_in(facts.text(path))
    if hasty := [name for name, one in tickets.items() if not (one.has_delay or one.is_manual)]:
        raise Unmet(f"{path} has no acquire-after for {listed(hasty)}, so a failover would run a service at both sites")


def address_of(text: str) -> IPv4Address | IPv6Address:
    """An IP address; raises `Unmet` if the text is none."""
    try:
        return ip_address(text)
    except ValueError:
        raise Unmet(f"'{text}' is not an IP address") from None


def interfaces_of(facts: Facts) -> list[IPv4Interface | IPv6Interface]:
    """The addresses of a node, with their networks."""
    found = (re.search(r" inet6? ([\da-f.:]+(?:/\d+)?)", line) for line in facts.lines("addresses"))
    return [ip_interface(one[1]) for one in found if one]


def address(facts: Facts, ip: str, bits: str = "") -> None:
    """The node does not have the address, but one in its network, or a route: the agent finds the interface by that."""
    wanted, own = address_of(ip), interfaces_of(facts)
    if any(one.ip == wanted for one in own):
        raise Unmet(f"an interface has the address {ip} already")
    around = [one.network for one in own if wanted in one.network]
    around += (network for network in _direct_routes(facts, ip) if wanted in network)
    if not around:
        raise Unmet(f"no interface is in the network of {ip}")
    if bits and all(network.prefixlen > int(bits) for network in around):
        raise Unmet(f"the network of {ip} is {around[0]}, which is smaller than /{bits}")


def _direct_routes(facts: Facts, ip: str) -> list[IPv4Network | IPv6Network]:
    """The networks that a node reaches without a gateway. With DHCPv6, its own address has none."""
    found = (re.match(r"([\da-f.:]+(?:/\d+)?) dev ", line) for line in facts.lines("routes", ip))
    return [ip_interface(one[1]).network for one in found if one]


def disk(facts: Facts, device: str, fstype: str) -> str:
    """The block device has this file system, and nothing else mounts it. Returns the UUID of the file system."""
    facts.require(device, "device")
    if facts.kind(device) != "device":
        return ""  # Its kind is not known yet, and blkid would wait for ever at a FIFO.
    not_mounted(facts, device)
    tags = dict(line.partition("=")[::2] for line in facts.lines("filesystem", device))
    if tags.get("TYPE") != fstype:
        raise Unmet(f"{device} holds {tags.get('TYPE') or 'no file system'}, not {fstype}")
    return tags.get("UUID", "")


def not_mounted(facts: Facts, device: str) -> None:
    """The device is not mounted, and /etc/fstab does not mount it. It need not exist."""
    entries = facts.lines("fstab", device)
    if facts.kind(device) == "device" and (mounts := facts.lines("mounts", device)):
        raise Unmet(f"{device} is mounted at {listed(mounts)}")
    if mounts_at_boot(entries):
        raise Unmet(f"/etc/fstab mounts {device}")


def mounts_at_boot(entries: Sequence[str]) -> bool:
    """Does one of these lists of options from /etc/fstab mount by itself?"""
    return any("noauto" not in options.split(",") or "automount" in options for options in entries)


def same_disk(found: Mapping[str, str | None], device: str, _fstype: str) -> None:
    """All nodes see the same file system."""
    same_everywhere(found, f"{device} is not the same disk")


def same_everywhere(found: Mapping[str, str | None], otherwise: str) -> None:
    """Raise `Unmet` with two nodes that differ, if there are any."""
    one_of_each = {value: node for node, value in reversed(list(found.items())) if value is not None}
    if len(one_of_each) > 1:
        raise Unmet(f"{otherwise} on {listed(node for node in found if node in one_of_each.values())}")
