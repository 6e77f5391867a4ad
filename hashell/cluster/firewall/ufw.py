"""Reads the rules of ufw. It saves each rule when it is given, so the present rules are the permanent ones. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from hashell.cluster.firewall.iptables import chains_in
from hashell.cluster.firewall.rules import Closed, Packet, Rule, has_address, has_port, is_interface


_RULE: Final = re.compile(
    r"^### tuple ### (allow|limit|deny|reject)\S* (\S+) (\S+) (\S+) (\S+) (\S+)(?: \S+ \S+)?"
    r" (in|out)(?:_(\S+))?(?: |$)",
    re.MULTILINE,
)
"""Action, protocol, port and address of the destination and of the source, two applications, direction, interface."""
_SETTING: Final = re.compile(r"""^(\w+)=["']?(\w+)""", re.MULTILINE)


class Ufw:
    """ufw on one machine: a `Firewall`."""

    name = "ufw"

    def __init__(self, files: dict[str, str], *, is_running: bool, is_enabled: bool) -> None:
        self._files, self.is_running, self.is_enabled = files, is_running, is_enabled

    def closed(self, packet: Packet, *, is_permanent: bool) -> Closed | None:
        """The first rule that fits decides, and else the default."""
        six = "6" if packet.family == "ipv6" else ""
        if not (is_permanent or self.is_running) or (six and self._setting("IPV6") != "yes"):
            return None
        way = "output" if packet.is_outgoing else "input"
        by_hand = "\n".join(self._files.get(f"/etc/ufw/{name}{six}.rules", "") for name in ("before", "after"))
        chains = chains_in(by_hand.splitlines(), packet)
        chains.rules["user"] = list(_user_rules(self._files.get(f"/etc/ufw/user{six}.rules", ""), packet))
        is_accepted = chains.accepts(f"ufw{six}-before-{way}", "user", f"ufw{six}-after-{way}", way.upper())
        if is_accepted is None and self._setting(f"DEFAULT_{way.upper()}_POLICY") in ("drop", "reject"):
            return Closed(doubt=chains.doubt)
        return Closed(is_denied=True, doubt=chains.doubt) if is_accepted is False else None

    def mend(self, packet: Packet) -> str:
        """Without a protocol, a rule is for TCP and UDP."""
        closed = self.closed(packet, is_permanent=True)
        if closed is not None and closed.is_denied:
            return "ufw status numbered  # Then delete the rule that denies it, there or in /etc/ufw/before.rules."
        return f"ufw allow out {packet.port}" if packet.is_outgoing else f"ufw allow {packet.port}"

    def _setting(self, name: str) -> str:
        values = [value for key, value in _SETTING.findall(self._files.get("/etc/default/ufw", "")) if key == name]
        return str(values[-1]).lower() if values else ""


def _user_rules(text: str, packet: Packet) -> Iterator[Rule]:
    """The rules that the command ufw has saved."""
    for action, protocol, ports, address, source_ports, source, direction, interface in _RULE.findall(text):
        fits = (
            (direction == "out") == packet.is_outgoing
            and protocol in ("any", packet.protocol)
            and (ports == "any" or has_port(ports, packet.port))
            and source_ports == "any"
            and has_address(address, packet.address)
            and has_address(source, packet.source)
            and (not interface or is_interface(interface, packet.interface))
        )
        yield Rule("", bool(fits), "ACCEPT" if action in ("allow", "limit") else "DROP")
