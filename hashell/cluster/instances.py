"""The daemons on the host of an arbiter, which may serve many clusters: which one is ours, and the files of a new one.

No file of the nodes says which service runs their arbiter. The files on its host do, so they are looked at each time.
Nothing here runs a program.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from contextlib import suppress
from itertools import count
from typing import Final

import msgspec

from hashell.cluster import config_files
from hashell.cluster.config_files import DEFAULT_DIR, KEY_NAME, Key, Member
from hashell.cluster.service import PLAIN, Service
from hashell.cluster.ssh.answer import Answer
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashelld.config.instances import STATES, is_instance, socket_path, state_path
from hashelld.config.limits import CONFIG_BYTES_MAX
from hashelld.config.tables import ClusterTable
from hashelld.model.number import is_number
from hashelld.model.text import TOML, TextRefused, text_of


HOST_SURVEY: Final = Script.beside(__file__, "instances.sh").given(
    folder=DEFAULT_DIR, states=STATES, bytes_max=CONFIG_BYTES_MAX
)
"""The script whose answer `host_of` reads."""
_OWN: Final[tuple[Key, ...]] = (
    ("node", "name"),
    ("node", "state"),
    ("node", "socket"),
    ("cluster", "key"),
    ("agents", "secrets"),
    ("log", "file"),
)
"""What an instance does not share with the nodes of its cluster."""
_PORTS_END: Final = 65_536


class Host(msgspec.Struct, frozen=True, kw_only=True):
    """What a machine has of hashell."""

    name: str = ""
    files: dict[Service, str] = {}
    """The configuration of each daemon. One that cannot be read is empty, and still takes its name."""
    stores: frozenset[str] = frozenset()
    """The instances that have a store, with or without a file."""
    ports: frozenset[int] = frozenset()
    """Those on which something listens."""

    def service_of(self, *tomls: str) -> Service | None:
        """The daemon that belongs to the cluster of which a node has one of these files."""
        ours = [one for one, text in self.files.items() if any(is_of_cluster(text, toml) for toml in tomls)]
        # A copy that somebody keeps beside hashelld.toml has no state directory of its own.
        return PLAIN if PLAIN in ours else next((one for one in ours if config_files.state_in(self.files[one])), None)

    def node_of(self, service: Service) -> str:
        """The node that a daemon is."""
        return config_files.own_name_in(self.files[service]) or self.name

    def new_service(self, cluster: str) -> Service:
        """An instance that is named after a cluster, with a number if another cluster of this name has come first."""
        stem = re.sub(r"[^A-Za-z0-9_-]+", "-", cluster).strip("-_")[:40] or "cluster"
        names = (stem if number == 1 else f"{stem}-{number}" for number in count(1))
        free = (name for name in names if is_instance(name) and name not in self.stores)
        return next(one for one in map(Service, free) if one not in self.files)

    def user_of(self, port: int, ours: Service | None = None) -> str:
        """What has this port, other than the daemon `ours`; empty if nothing does. A stopped daemon keeps its port."""
        users = [one for one in self.files if self.port_of(one) == port]
        if ours in users:
            return ""
        if users:
            return users[0].unit
        return "another program" if port in self.ports else ""

    def free_port(self, wanted: int) -> int:
        """This port, or the next one that is free."""
        return next((port for port in range(wanted, _PORTS_END) if not self.user_of(port)), wanted)

    def port_of(self, service: Service) -> int | None:
        """The port of a daemon; None if its file does not tell."""
        with suppress(Refused):
            for member in config_files.members_in(self.files[service]):
                if member.name.casefold() == self.node_of(service).casefold():
                    return member.port or config_files.port_in(self.files[service])
        return None


def host_of(answer: Answer) -> Host:
    """Read what `HOST_SURVEY` has answered."""
    files = {}
    for name, content in ((row[0].decode(errors="replace"), row[-1]) for row in answer.rows("file")):
        stem = name.removesuffix(".toml")
        if name == config_files.CONFIG_NAME or is_instance(stem):
            files[Service(stem) if is_instance(stem) else PLAIN] = _text_in(content)
    return Host(
        name=answer.text("name"),
        files=files,
        stores=frozenset(answer.texts("store")),
        ports=frozenset(int(port) for port in answer.texts("port") if is_number(port)),
    )


def _text_in(content: bytes) -> str:
    try:
        return text_of(content, TOML)
    except TextRefused:
        return ""


def is_of_cluster(one: str, other: str) -> bool:
    """Are these files of one cluster? Many clusters have the default name and the same arbiter, so a node decides."""
    try:
        ours, theirs = (_places(config_files.members_in(toml)) for toml in (one, other))
    except Refused:
        return False
    return bool(ours & theirs) and cluster_of(one) == cluster_of(other)


def cluster_of(toml: str) -> str:
    """The name of the cluster, also if the file leaves it out."""
    return config_files.cluster_name_in(toml) or ClusterTable().name


def _places(members: Iterable[Member]) -> set[tuple[str, str]]:
    return {(one.name, address) for one in members if not one.is_arbiter for address in one.addresses}


def instance_text(toml: str, node: str, service: Service, keys: int = 1) -> str:
    """The file of the arbiter `node` as an instance, made of a node's file. `keys` is the number of its key files."""
    key = service.own_file(KEY_NAME)
    values: dict[Key, object] = {
        ("node", "name"): node,
        ("node", "state"): state_path(service.instance),
        ("node", "socket"): socket_path(service.instance),
        ("cluster", "key"): key if keys == 1 else [key, *(f"{key}.{number}" for number in range(2, keys + 1))],
        ("agents", "secrets"): service.own_file("secrets"),
        ("log", "file"): None,
    }
    return _supervised(config_files.with_values(toml, values))


def like(present: str, toml: str) -> str:
    """A node's file for an instance, which keeps the paths that it has in its `present` one."""
    tables = config_files.tables_in(present)
    return _supervised(config_files.with_values(toml, {key: tables.get(key[0], {}).get(key[1]) for key in _OWN}))


def _supervised(toml: str) -> str:
    """The watchdog's times must be those of the nodes, but it must not reset a host that other clusters use."""
    watchdog = config_files.tables_in(toml).get("watchdog")
    if not isinstance(watchdog, dict) or watchdog.get("mode", "device") != "device":
        return toml
    return config_files.with_values(toml, {("watchdog", "mode"): "supervisor", ("watchdog", "device"): None})
