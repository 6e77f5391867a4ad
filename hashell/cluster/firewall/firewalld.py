"""Reads the rules of firewalld: the permanent ones from its files, the present ones from `--list-all-zones`. Pure.

A packet enters one zone: that of its source, else that of its interface, else the default one. Policies with a
negative priority come before the rules of the zone, the others after them, and the target of the zone comes last.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import PurePosixPath
from typing import Final
from xml.etree.ElementTree import Element, ParseError, SubElement, fromstring, tostring

from hashell.cluster.firewall.iptables import chains_in
from hashell.cluster.firewall.rules import Closed, Packet, all_of, any_of, has_address, has_port, is_interface
from hashelld.model.number import is_number


_OPENING: Final = ("port", "service", "protocol")
_ACTIONS: Final = ("accept", "reject", "drop")
_NO_CONDITIONS: Final = (*_ACTIONS, "log", "nflog", "audit", "limit")
_LISTS: Final = {
    "interfaces": ("interface", "name"),
    "sources": ("source", "address"),
    "services": ("service", "name"),
    "protocols": ("protocol", "value"),
}
"""The lines of a listed zone, with the element and the attribute that a file has for each of their words."""
_WORD: Final = re.compile(r'([\w-]+)(?:="([^"]*)")?')


class Firewalld:
    """firewalld on one machine: a `Firewall`. It lets everything out."""

    name = "firewalld"

    def __init__(
        self, files: dict[str, str], listed: str, bound: Mapping[str, str], *, is_running: bool, is_enabled: bool
    ) -> None:
        """`bound` has the zones that the settings of the network give to interfaces."""
        self.is_running, self.is_enabled = is_running, is_enabled
        self._bound, self._present = bound, _zones_in(listed)
        self._direct = files.get("/etc/firewalld/direct.xml", "")
        self._settings = dict(re.findall(r"^(\w+)=(\S+)", files.get("/etc/firewalld/firewalld.conf", ""), re.MULTILINE))
        self._saved: dict[str, dict[str, Element]] = {"zones": {}, "policies": {}, "services": {}, "ipsets": {}}
        for path in map(PurePosixPath, sorted(files, reverse=True)):  # A file in /etc replaces that in /usr.
            with suppress(ParseError, KeyError):
                self._saved[path.parent.name][path.stem] = fromstring(files[str(path)])  # noqa: S314 - root's files

    def closed(self, packet: Packet, *, is_permanent: bool) -> Closed | None:
        """The first rule that fits decides. With nftables, what a direct rule accepts must still pass its zone."""
        zones = self._saved["zones"] if is_permanent else self._present
        name, doubt = self._zone_of(packet, is_permanent=is_permanent)
        if packet.is_outgoing or name not in zones:
            return None
        direct = chains_in(_direct_rules(self._direct, packet), packet)
        is_accepted = direct.accepts("INPUT", "INPUT_direct", f"IN_{name}_allow")
        if is_accepted is False:
            return Closed(zone=name, is_denied=True, doubt=direct.doubt)
        if self._settings.get("FirewallBackend") != "nftables":
            if is_accepted:
                return None
            doubt = doubt or direct.doubt
        policies = [one for one in self._saved["policies"].values() if _applies(one, name)]
        for part in sorted((zones[name], *policies), key=_priority):
            for rule in _rules_of(part):
                fits, accepts = self._fits(rule, packet), rule.find("accept") is not None
                if fits:
                    return None if accepts else Closed(zone=name, is_denied=True, doubt=doubt)
                if accepts and fits is None:
                    doubt = doubt or _text_of(rule)
            if part.tag == "policy" and part.get("target", "CONTINUE") != "CONTINUE":
                return None if part.get("target") == "ACCEPT" else Closed(zone=name, is_denied=True, doubt=doubt)
        return None if zones[name].get("target") == "ACCEPT" else Closed(zone=name, doubt=doubt)

    def mend(self, packet: Packet) -> str:
        """Without a reload, which would drop all other rules that are not permanent."""
        saving = "firewall-cmd --permanent" if self.is_running else "firewall-offline-cmd"
        commands = []
        for program, is_permanent in (("firewall-cmd", False), (saving, True)):
            if closed := self.closed(packet, is_permanent=is_permanent):
                if closed.is_denied:
                    return (
                        f"{program} --zone={closed.zone} --list-all  # Then remove the rule or policy that rejects it."
                    )
                ports = f"--add-port={packet.port}/tcp --add-port={packet.port}/udp"
                commands.append(f"{program} --zone={closed.zone} {ports}")
        return " && ".join(commands)

    def _zone_of(self, packet: Packet, *, is_permanent: bool) -> tuple[str, str]:
        """The zone, and what makes it doubtful. Before 1.0, a setting let a packet go on from one zone to the next."""
        zones = self._saved["zones"] if is_permanent else self._present
        doubt = ""
        for name in sorted(zones, key=lambda name: (_priority(zones[name], "ingress-priority"), name)):
            for source in zones[name].findall("source"):
                fits = self._has(source, packet.source)
                if fits:
                    return name, "AllowZoneDrifting=yes" if self._settings.get("AllowZoneDrifting") == "yes" else doubt
                if fits is None:
                    doubt = doubt or _text_of(source)
        if is_permanent and self._bound.get(packet.interface):
            return self._bound[packet.interface], doubt
        for name, zone in zones.items():
            if any(is_interface(one.get("name", ""), packet.interface) for one in zone.findall("interface")):
                return name, doubt
        return str(self._settings.get("DefaultZone", "public")), doubt

    def _fits(self, rule: Element, packet: Packet) -> bool | None:
        """None if that is not certain."""
        found = [self._meets(one, packet) for one in rule if one.tag not in _NO_CONDITIONS]
        return all_of((*found, rule.get("family", packet.family) == packet.family))

    def _meets(self, condition: Element, packet: Packet, seen: tuple[str, ...] = ()) -> bool | None:
        match condition.tag:
            case "source" | "destination":
                fits = self._has(condition, packet.source if condition.tag == "source" else packet.address)
                return fits if fits is None else fits != (condition.get("invert", "").lower() in ("true", "yes"))
            case "port":
                return condition.get("protocol") == packet.protocol and has_port(condition.get("port", ""), packet.port)
            case "protocol":
                return packet.has_protocol(condition.get("value", ""))
            case "service" | "include":
                name = condition.get("name") or condition.get("service", "")
                if name in seen or (service := self._saved["services"].get(name)) is None:
                    return None
                parts = (one for one in service if one.tag in ("port", "protocol", "include"))
                return any_of(self._meets(one, packet, (*seen, name)) for one in parts)
            case _:
                return False

    def _has(self, given: Element, address: str) -> bool | None:
        """Programs such as fail2ban fill a set whose file has no entries. It is taken as it is saved."""
        name = given.get("ipset") or given.get("address", "").partition("ipset:")[2]
        if not name:
            return has_address(given.get("address", ""), address)
        found = self._saved["ipsets"].get(name)
        return None if found is None else any_of(has_address(one.text or "", address) for one in found.findall("entry"))


def _direct_rules(text: str, packet: Packet) -> Iterator[str]:
    """The rules of direct.xml for the packet's IP version, as lines for iptables-restore."""
    with suppress(ParseError):
        for one in sorted(fromstring(text).iter(), key=_priority):  # noqa: S314 - root's file
            if one.get("ipv", packet.family) != packet.family:
                continue
            words = " ".join((one.text or "").split())
            if one.tag == "rule":
                yield f"-t {one.get('table', 'filter')} -A {one.get('chain', 'INPUT')} {words}"
            elif one.tag == "passthrough":
                yield words


def _text_of(element: Element) -> str:
    return " ".join(tostring(element, encoding="unicode").split())


def _priority(element: Element, attribute: str = "priority") -> int:
    text = element.get(attribute, "-1" if element.tag == "policy" else "0")
    return int(text) if is_number(text.removeprefix("-")) else 0


def _applies(policy: Element, zone: str) -> bool:
    entered, left = ({one.get("name") for one in policy.findall(tag)} for tag in ("ingress-zone", "egress-zone"))
    return "HOST" in left and not entered.isdisjoint((zone, "ANY")) and policy.find("disable") is None


def _rules_of(part: Element) -> list[Element]:
    """All that decides, as rich rules, in their order. With the same priority, those that reject come first."""
    rules = [rule for rule in part.findall("rule") if any(one.tag in _ACTIONS for one in rule)]
    for opening in (one for one in part if one.tag in _OPENING):
        rules.append(Element("rule"))
        rules[-1].extend((opening, Element("accept")))
    return sorted(rules, key=lambda rule: (_priority(rule), rule.find("accept") is not None))


def _zones_in(listed: str) -> dict[str, Element]:
    """The zones that firewall-cmd lists, in the form of their files."""
    zones: dict[str, Element] = {}
    zone = Element("zone")
    for line in filter(str.strip, listed.splitlines()):
        key, _, value = (part.strip() for part in line.partition(":"))
        if not line[0].isspace():
            zone = zones[line.split()[0]] = Element("zone")
        elif line.split()[0] == "rule":
            zone.append(_rich_rule(line))
        elif key in ("target", "ingress-priority"):
            zone.set(key, value)
        else:
            zone.extend(_listed(key, value.split()))
    return zones


def _listed(key: str, words: list[str]) -> Iterator[Element]:
    for word in words:
        if key == "ports":
            yield Element("port", port=word.partition("/")[0], protocol=word.partition("/")[2])
        elif key in _LISTS:
            yield Element(_LISTS[key][0], {_LISTS[key][1]: word})


def _rich_rule(line: str) -> Element:
    rule = last = Element("rule")
    for word in list(_WORD.finditer(line))[1:]:
        if word[2] is not None:
            last.set(word[1], word[2])
        elif word[1].lower() == "not":
            last.set("invert", "true")
        else:
            last = SubElement(rule, word[1])
    return rule
