"""Reads rules in the words of iptables, as people add them to firewalld and ufw by hand. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final

from hashell.cluster.firewall.rules import Chains, Packet, Rule, all_of, any_of, has_address, has_port, is_interface


_OPTION: Final = re.compile(r"""(!\s+)?(?<!\S)(--?[a-zA-Z][\w-]*)(?:[\s=]+(!\s+)?("[^"]*"|'[^']*'|[^\s!-]\S*))?""")
"""An option with its first value. The mark that inverts it stands before it; in old rules, after it."""
_CHAIN: Final = ("-A", "--append", "-I", "--insert")
_TARGET: Final = ("-j", "--jump", "-g", "--goto")
_TABLE: Final = ("-t", "--table")
_NO_CONDITIONS: Final = (
    *(*_CHAIN, *_TARGET, *_TABLE, "-m", "--match", "--comment"),
    *("--syn", "--limit", "--limit-burst", "--reject-with"),
)


def chains_in(lines: Iterable[str], packet: Packet) -> Chains:
    """The chains of the table `filter`, from lines as iptables-restore takes them."""
    chains, table = Chains(), "filter"
    for line in map(str.strip, lines):
        if line.startswith("*"):
            table = line[1:]
        options = _OPTION.findall(line) if line.startswith("-") else []
        values = {name: value for _, name, _, value in options}
        chain, target, own_table = (next(filter(None, map(values.get, one)), "") for one in (_CHAIN, _TARGET, _TABLE))
        if not chain or (own_table or table) != "filter":
            continue
        answers = []
        for before, name, after, value in options:
            meets = _meets(name, value.strip("\"'"), packet)
            answers.append(meets if meets is None else meets != bool(before or after))
        rules = chains.rules.setdefault(chain, [])
        is_inserted = "-I" in values or "--insert" in values
        rules.insert(0 if is_inserted else len(rules), Rule(line, all_of(answers), target))
    return chains


def _meets(option: str, value: str, packet: Packet) -> bool | None:
    """Does the packet meet one condition? None if that is not understood."""
    words = value.lower().split(",")
    match option:
        case "-p" | "--protocol" | "--proto":
            return packet.has_protocol(words[0]) or words[0] in ("all", "0")
        case "-s" | "--source" | "--src" | "--src-range":
            return any_of(has_address(one, packet.source) for one in words)
        case "-d" | "--destination" | "--dst" | "--dst-range":
            return any_of(has_address(one, packet.address) for one in words)
        case "-i" | "--in-interface" | "-o" | "--out-interface":
            return is_interface(value, packet.interface)
        case "--dport" | "--dports" | "--destination-port" | "--destination-ports" | "--ports":
            return has_port(value, packet.port)
        case "--sport" | "--sports" | "--source-port" | "--source-ports":
            return has_port(value, packet.source_port)
        case "--state" | "--ctstate":
            return "new" in words
        case "--pkt-type":
            return words[0] in ("unicast", "host")
        case "--dst-type":
            return ("unicast" if packet.is_outgoing else "local") in words
        case _:
            return True if option in _NO_CONDITIONS else None
