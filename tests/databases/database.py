"""What a day has to know about one kind of database."""

from __future__ import annotations

from abc import ABC, abstractmethod
from pathlib import Path
from typing import ClassVar
from xml.etree import ElementTree as ET

from tests.databases.connection import Connection
from tests.databases.judge import Server
from tests.databases.manual import type_in
from tests.labs.hosts.netns import Host
from tests.labs.stacks.stack import Stack


RESOURCE, CLONE, ADDRESS = "db", "db-ha", "db-ip"
"""The names that the recipes give."""


class Database(ABC):
    """The servers on the hosts of a stack, with the folders and files of Debian's packages."""

    name: ClassVar[str]
    headings: ClassVar[tuple[str, ...]]
    """The sections of hashell-databases(7) that set it up."""
    needs: ClassVar[tuple[str, ...]]
    """For the marker `needs`."""
    own: ClassVar[tuple[str, ...]]
    """The folders that each host has for itself."""
    at_boot: ClassVar[str] = ""
    """On hosts without systemd, what that would do for the package at every boot."""
    pid_file: ClassVar[str]
    socket: ClassVar[str]
    port: ClassVar[int]
    moved_by_switchover: ClassVar[str] = CLONE
    failures_of_a_crash: ClassVar[int] = 1
    """How many failures the cluster counts for a killed server; 0 if it keeps no count."""
    stops_former_primary: ClassVar[bool] = False
    """The agent never makes a standby of a primary: the administrator has to `rebuild` it."""
    bans_newer_standby: ClassVar[bool] = False
    """The agent bans a standby that has a commit which the new primary lacks. That commit was never acknowledged."""

    def __init__(self, stack: Stack) -> None:
        self.stack = stack

    @classmethod
    def prepare(cls, software: type[Stack], host: Host) -> None:
        """Write to the disk of a host what this software needs before its first start."""
        return

    @abstractmethod
    def install(self) -> None:
        """Do on each host what the installation of the package does, and add the client's user and table."""

    def set_up(self) -> None:
        """Have the cluster run the database, as the manual says."""
        print(type_in(self.stack, *self.headings))

    @abstractmethod
    def remote_client(self, address: str) -> list[str]:
        """The command of the client program for a user on another machine."""

    @abstractmethod
    def local_client(self, socket: Path) -> list[str]:
        """The command of the client program for root, on the socket of one server."""

    @abstractmethod
    def write(self, connection: Connection, row: int) -> None:
        """Store the row. Raises `NoAnswer` unless the database acknowledges it."""

    @abstractmethod
    def rows(self, connection: Connection) -> set[int]:
        """All rows of a server."""

    @abstractmethod
    def state(self, connection: Connection, node: str) -> Server:
        """What a server says about itself."""

    def successors(self, primary: str, standbys: list[str]) -> list[str]:
        """The standbys that the agent would let take over, the best first; none before it has noticed all of them."""
        return standbys

    def rebuild(self, node: str) -> None:
        """What an administrator has to do before the cluster starts a server that was lost as the primary."""
        return

    def prepare_full_start(self) -> None:
        """What an administrator has to do after all servers have been stopped."""
        return

    def attribute(self, name: str) -> dict[str, str]:
        """A permanent attribute on the nodes that run the cluster's daemon."""
        running = self.stack.running()
        cib = ET.fromstring(self.stack.shell(running[0], "configure", "show", "xml").ok().out)
        pairs = ((node, cib.find(f".//nodes/node[@uname='{node}']//nvpair[@name='{name}']")) for node in running)
        return {node: pair.attrib["value"] for node, pair in pairs if pair is not None}

    def socket_of(self, node: str) -> Path:
        """The socket of a server, as the real machine sees it."""
        return self._file_of(node, self.socket)

    def pid_of(self, node: str) -> int:
        """The process of a server, as its host sees it."""
        return int(self._file_of(node, self.pid_file).read_text().split()[0])

    def sh(self, node: str, script: str) -> str:
        """Run a script as root on a host."""
        return self.stack.run(node, "sh", "-ec", script).ok().out

    def node_at(self, address: str) -> str:
        """The node that has this address."""
        return next((name for name in self.stack.names if self.stack[name].address == address), address)

    def _file_of(self, node: str, path: str) -> Path:
        return Path(f"/proc/{self.stack[node].pid}/root{path}")


def numbers(line: str) -> set[int]:
    """The numbers of a list with commas."""
    return {int(word.strip('"')) for word in line.split(",") if word}
