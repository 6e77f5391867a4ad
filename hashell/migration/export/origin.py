"""The cluster that is exported: hashelld.toml with the places of its keys, and the configuration."""

from __future__ import annotations

from collections.abc import Mapping
from ipaddress import ip_address
from typing import Final

import msgspec

from hashell.cluster.config_files import names_in, own_name_in, tables_in
from hashell.cluster.networks import Ip
from hashell.cluster.votes import present
from hashell.errors import Refused
from hashell.migration.notices import Messages
from hashelld.cib.document import Cib
from hashelld.config.file import parse
from hashelld.config.problems import ConfigError, Lines
from hashelld.config.values import DaemonConfig, NodeEntry
from hashelld.wire.client import QuorumStatus
from hashelld.wire.log import Electorate


OWN: Final = "only hashelld needs it"
HASHELLD_ALONE: Final = {
    "node.name": "",
    "node.state": OWN,
    "node.socket": OWN,
    "node.realtime": OWN,
    "agents.ocf_root": "the agents are expected in /usr/lib/ocf",
    "agents.secrets": OWN,
    "cluster.restart_grace": OWN,
    "quorum.takeover_delay": OWN,
}
"""Keys of hashelld.toml that mean nothing to any other cluster, with what is said of them."""


class File(msgspec.Struct, frozen=True, kw_only=True):
    """A file to be written. `path` is relative to the folder of the export."""

    path: str
    text: str = ""
    mode: int = 0o644
    new_secret: int = 0
    """The file contains so many random bytes instead of a text."""


class OwnFile:
    """What is written in hashelld.toml, and where."""

    def __init__(self, text: str, name: str) -> None:
        self._name = name
        self._keys: dict[str, int] = {}
        lines = Lines(text)
        for table, found in tables_in(text).items():
            for at, one in enumerate(found if isinstance(found, list) else [found]):
                if not isinstance(one, dict):
                    continue
                for key in one:
                    self._keys.setdefault(f"{table}.{key}", lines.find(table, at, key))

    def at(self, key: str) -> str:
        """Where `TABLE.KEY` is written: `hashelld.toml:LINE`."""
        line = self._keys.get(key, 0)
        return f"{self._name}:{line}" if line else self._name

    def has(self, key: str) -> bool:
        """Is the key written in the file?"""
        return key in self._keys

    def name_others(self, known: Mapping[str, str], messages: Messages) -> None:
        """Name every key that the export does not carry over. `known` has a reason for a key or a whole table; an empty
        one means that the key is carried over.
        """
        told = set()
        for key in self._keys:
            table, _, name = key.partition(".")
            about = key if key in known else table
            text = known.get(about, "there is no counterpart")
            if text and about not in told:
                messages.notice(self.at(key), f"{name if about == key else table}: {text}")
            told.add(about if about in known else key)


class Origin(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that an export is made of."""

    config: DaemonConfig
    file: OwnFile
    electorate: Electorate
    """The votes and quorum modes that the cluster has now."""
    cib: Cib
    interfaces: dict[Ip, str] = {}
    """The network interfaces of this machine's addresses."""

    @property
    def nodes(self) -> tuple[NodeEntry, ...]:
        """The full nodes that run resources."""
        return tuple(entry for entry in self.config.nodes if not entry.is_arbiter and not entry.is_remote)

    @property
    def remotes(self) -> dict[str, str]:
        """The remote nodes of the configuration, each with its first address."""
        entries = (entry for entry in self.config.nodes if entry.is_remote and self.cib.node(entry.name))
        return {entry.name: entry.addresses[0] for entry in entries}

    @property
    def arbiter(self) -> NodeEntry | None:
        """The node that only votes."""
        return next((entry for entry in self.config.nodes if entry.is_arbiter), None)

    @property
    def interface(self) -> str:
        """The interface of the nodes' first addresses on this machine; empty if it is not known."""
        found = (self.interfaces.get(ip_address(address)) for entry in self.nodes for address in entry.addresses)
        return next((name for name in found if name), "")

    def interface_of(self, link: int) -> str:
        """The interface of a link on this machine; empty if it is not known."""
        addresses = (address for entry in self.nodes for address in entry.addresses[link : link + 1])
        return next(filter(None, (self.interfaces.get(ip_address(address)) for address in addresses)), "")


def read_origin(
    text: str, path: str, uname: str, cib: Cib, *, quorum: QuorumStatus | None, interfaces: dict[Ip, str]
) -> Origin:
    """Read hashelld.toml; `Refused` if it is wrong. `quorum` is what the running cluster says; None if none runs."""
    names = names_in(text)
    host = uname if uname in names or not names else names[0]
    try:
        config = parse(text, path, own_name_in(text) or host)
    except ConfigError as error:
        raise Refused(str(error)) from None
    return Origin(
        config=config,
        file=OwnFile(text, path.rpartition("/")[2]),
        electorate=config.founding if quorum is None else present(config.founding, quorum),
        cib=cib,
        interfaces=interfaces,
    )
