"""Preconditions that only PostgreSQL has: its start at boot, pg_hba.conf, and where its data came from."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network

import msgspec

from hashell.cluster.recipes.cluster_checks import Cluster
from hashell.cluster.recipes.facts import Facts, Unknown, Unmet
from hashell.cluster.recipes.node_checks import address_of, interfaces_of, no_file, same_everywhere
from hashell.cluster.recipes.server_settings import settings_of


class _Rule(msgspec.Struct, frozen=True):
    """A line of pg_hba.conf for replication over the network."""

    number: int
    source: str
    is_reject: bool

    def matches(self, address: IPv4Address | IPv6Address, names: tuple[str, ...]) -> bool:
        """Is it for a connection from this address of the node itself, which has these names?"""
        try:
            return address in ip_network(self.source, strict=False)
        except ValueError:
            return self.source in ("all", "samehost", "samenet") or self.source.partition(".")[0].lower() in names

    @property
    def admits_others(self) -> bool:
        """Does it let another machine in?"""
        try:
            return not self.is_reject and not ip_network(self.source, strict=False).is_loopback
        except ValueError:
            return not self.is_reject and self.source not in ("samehost", "localhost")


def not_at_boot(facts: Facts, folder: str) -> None:
    """Debian starts each server below /etc/postgresql whose start.conf does not forbid it."""
    if "enabled" not in facts.lines("unit", "postgresql.service"):
        return
    path = f"{folder}/start.conf"
    if facts.kind(path) != "missing":
        words = re.sub(r"#.*", "", facts.text(path)).split()
        if words != ["auto"]:
            return
    elif not folder.startswith("/etc/postgresql/") and facts.kind("/etc/postgresql") == "folder":
        return
    raise Unmet(f"postgresql.service starts the server of {folder} at boot")


def not_from_itself(facts: Facts, config: str, ip: str) -> None:
    """Raise `Unmet` unless pg_hba.conf keeps the node from replicating from itself.

    A standby that still has the floating address would connect to itself, and look as if it were up to date. Such a
    connection comes from the floating address, or from the node's own address in that network.
    """
    path, rules = _rules(facts, config)
    floating = address_of(ip)
    own = [one.ip for one in interfaces_of(facts) if floating in one.network and one.ip != floating]
    name = facts.node.partition(".")[0].lower()
    for address, names in ((floating, ()), *((one, (name,)) for one in own[:1])):
        first = next((rule for rule in rules if rule.matches(address, names)), None)
        if first is not None and not first.is_reject:
            raise Unmet(f"{path}:{first.number} lets the node replicate from itself, as {address}")


def replication_allowed(facts: Facts, config: str) -> None:
    """Raise `Unmet` unless pg_hba.conf lets another machine replicate."""
    path, rules = _rules(facts, config)
    if not any(rule.admits_others for rule in rules):
        raise Unmet(f"{path} lets no other node replicate")


def system_identifier(facts: Facts, folder: str) -> str:
    """The number that initdb chose, and that each copy keeps. It begins the control file."""
    facts.require(f"{folder}/global/pg_control", "file")
    return facts.data("content", f"{folder}/global/pg_control")[:8].hex()


def copies(found: Mapping[str, str | None], folder: str) -> None:
    """Raise `Unmet` unless all nodes have the same system identifier."""
    same_everywhere(found, f"{folder} is not a copy of the same database")


def known_node(cluster: Cluster, _folder: str, node: str) -> None:
    """Raise `Unmet` unless the cluster has this node."""
    if node not in cluster.nodes:
        raise Unmet(f"there is no node '{node}'")


def primary(facts: Facts, folder: str, node: str) -> None:
    """Raise `Unmet` on this node unless it has data that its agent would promote."""
    if facts.node == node:
        facts.require(f"{folder}/PG_VERSION", "file")
        no_file(facts, f"{folder}/standby.signal")


def _rules(facts: Facts, config: str) -> tuple[str, list[_Rule]]:
    folder = posixpath.dirname(config)
    path = posixpath.join(folder, settings_of(facts, "postgresql", config).get("hba_file", "pg_hba.conf"))
    rules = []
    for number, words in _records(facts.text(path)):
        if words[0].startswith("include") or any(word.startswith("@") for word in words[1:2]):
            raise Unknown(f"{path}:{number} refers to another file")
        if words[0].startswith("host") and len(words) > 4 and "replication" in words[1].split(","):
            source, method = words[3].strip('"'), words[4]
            if len(words) > 5 and re.fullmatch(r"[\d.]+|[\da-fA-F:]*:[\da-fA-F:]*", method):
                source, method = f"{source}/{_bits(method)}", words[5]
            rules.append(_Rule(number, source, is_reject=method.strip('"') == "reject"))
    return path, rules


def _records(text: str) -> Iterator[tuple[int, list[str]]]:
    """The words of each record, with its last line. A backslash continues a line, and a comma a word."""
    record = ""
    for number, line in enumerate(text.replace("\r", "").split("\n"), start=1):
        record += line.removesuffix("\\")
        if not line.endswith("\\"):
            if words := re.findall(r'(?:"[^"]*"|[^\s"])+', re.sub(r",\s+", ",", record.partition("#")[0])):
                yield number, words
            record = ""


def _bits(mask: str) -> int:
    try:
        return int(ip_address(mask)).bit_count()
    except ValueError:
        raise Unmet(f"'{mask}' in pg_hba.conf is not a netmask") from None
