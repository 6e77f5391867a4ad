"""SBD on one new node: what a join token tells of it, and what a node does with that."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from hashell.cluster.config_files import DEFAULT_DIR, SharedDisks, own_name_in
from hashell.cluster.sbd import checks
from hashell.cluster.sbd.device import slot_name
from hashell.cluster.sbd.hosts import Hosts
from hashell.cluster.sbd.prepare import allocating
from hashell.cluster.sbd.service import TIE, needs_sbd, writing
from hashell.cluster.sbd.settings import for_hashelld, settings_of
from hashell.cluster.sbd.survey import Machine
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.session.session import Session


_HERE: Final = "this node"
_CLEAR: Final = Script.beside(__file__, "clear.sh")


def _is_service_with_sbd(toml: str, folder: Path) -> bool:
    return folder == Path(DEFAULT_DIR) and needs_sbd(toml, own_name_in(toml))


@contextmanager
def with_sbd_here(session: Session, toml: str, folder: Path, shared: SharedDisks | None) -> Iterator[None]:
    """Around the writing of this node's files. If they need sbd: check before, and set it up afterwards."""
    node = NewNode(session, own_name_in(toml), shared) if _is_service_with_sbd(toml, folder) else None
    yield
    if node is not None:
        session.intend(node.deed)
        node.carry_out()


def shared_disks(session: Session, toml: str, folder: Path) -> SharedDisks | None:
    """The disks of this machine's sbd, for a token; None if the cluster has none."""
    if not _is_service_with_sbd(toml, folder):
        return None
    return _disks_of(Hosts(session, {_HERE: ()}).survey_all()[_HERE])


def like_this_node(session: Session, toml: str, node: str, way: str) -> NewNode | None:
    """sbd on another machine, with the disks and settings that it has here; None if that node needs none."""
    if not needs_sbd(toml, node):
        return None
    here = Hosts(session, {_HERE: ()}).survey_all()[_HERE]
    return NewNode(
        session, node, _disks_of(here), way=way, model=here.text, slot=slot_name(session.applied().cib, node)
    )


def _disks_of(machine: Machine) -> SharedDisks | None:
    uuids = {path: disk.header.uuid if disk.header else "" for path, disk in machine.disks.items()}
    return SharedDisks(uuids=uuids, watchdog=machine.settings.watchdog) if uuids else None


class NewNode:
    """sbd on a machine that is to be a node. It raises `Refused` with all that stands in the way."""

    def __init__(
        self, session: Session, node: str, shared: SharedDisks | None, *, way: str = "", model: str = "", slot: str = ""
    ) -> None:
        """Without `way`, it is this machine. `model` is sbd's file on another node; `slot` is where pills are sent."""
        self._node = node
        self._hosts = Hosts(session, {node: (way,) if way else ()})
        self._shared = shared or SharedDisks(uuids={}, watchdog="")
        self._machine = machine = self._hosts.survey_all(self._wanted)[node]
        if found := list(self._obstacles()):
            raise Refused(
                "\n  ".join(("Nothing was written. The cluster fences with SBD, and cannot use this node:", *found))
            )
        paths, watchdog = self._wanted(node, machine)
        self._name = slot or machine.settings.name or (machine.host if self._is_set_up(machine) else node)
        text = model if model and not self._is_set_up(machine) else machine.text
        name = "" if self._name.lower() == (settings_of(text).name or machine.host).lower() else self._name
        try:
            self._text = for_hashelld(text, disks=paths, watchdog=watchdog, name=name)
        except Refused as refusal:
            raise Refused(f"Nothing was written. {machine.file}: {refusal}") from None

    def _is_set_up(self, machine: Machine) -> bool:
        """Such a node keeps its own paths, its watchdog and the name of its slot."""
        return bool(machine.settings.disks) and (
            machine.is_running or set(machine.settings.disks) >= {*self._shared.uuids}
        )

    def _wanted(self, _node: str, machine: Machine) -> tuple[tuple[str, ...], str]:
        if self._is_set_up(machine) or not self._shared.uuids:
            return machine.settings.disks, machine.settings.watchdog
        checks.check_path(self._shared.watchdog, "a watchdog")
        return checks.disks_in(tuple(self._shared.uuids)), self._shared.watchdog

    def _obstacles(self) -> Iterator[str]:
        machine, known = self._machine, self._shared.uuids
        yield from checks.of_machine(self._node, machine, self._wanted(self._node, machine)[1])
        if not machine.disks:
            yield f"neither the token nor {machine.file} names the disks: get a new token with cluster token"
        if not machine.is_installed:
            return
        for path, disk in machine.disks.items():
            if disk.header is None and not disk.flaw:
                yield f"{self._node}: {path} has no SBD header, so it is not the disk that the other nodes have"
            elif disk.header and known and all(known.values()) and disk.header.uuid not in known.values():
                yield f"{self._node}: {path} has the header {disk.header.uuid}, which no disk of the other nodes has"
        if not machine.agents:
            yield from checks.of_agent(self._node, machine)

    @property
    def deed(self) -> str:
        """What `carry_out` does."""
        return f"write {self._machine.file}, give {self._name} a slot on each SBD disk, and have hashelld start sbd"

    def carry_out(self, *, clears_pill: bool = False) -> None:
        """sbd starts with hashelld. `clears_pill`: the pill that has fenced the old machine must not hold it up."""
        lacking = [path for path, disk in self._machine.disks.items() if disk.slot_of(self._name) is None]
        script = writing(self._machine.file, self._text) + TIE + allocating(lacking, self._name)
        if clears_pill and not self._machine.is_running and not settings_of(self._text).clears_pill:
            script += _CLEAR.given(disks=list(self._machine.disks), slot_name=self._name)
        self._hosts.run("setting up sbd", {self._node: script})
