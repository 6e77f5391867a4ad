"""Make the disks and sbd's file ready on all nodes. Each step does only what is missing, and no sbd is started."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from typing import Final

import msgspec

from hashell.cluster.sbd import checks
from hashell.cluster.sbd.device import pill_devices, slot_name
from hashell.cluster.sbd.disks import Disk, Timeouts, watchdog_s_for
from hashell.cluster.sbd.hosts import Hosts
from hashell.cluster.sbd.service import MARK_OUTDATED, writing
from hashell.cluster.sbd.settings import for_hashelld, settings_of
from hashell.cluster.sbd.survey import Machine
from hashell.cluster.ssh.runner import NOTHING
from hashell.cluster.ssh.script import Script
from hashell.errors import Refused
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.model.wording import listed
from hashelld.takeover.pills import disks_of


_ALLOCATE: Final = Script.beside(__file__, "allocate.sh")


class SavedSbd(msgspec.Struct, frozen=True, kw_only=True):
    """What a backup holds of sbd."""

    files: dict[str, bytes]
    """sbd's file on each node that could be read."""
    timeouts: Timeouts | None = None


class SbdRequest(msgspec.Struct, frozen=True, kw_only=True):
    """What the user asks for. What is left out stays as the nodes have it."""

    disks: tuple[str, ...] = ()
    watchdog: str = ""
    watchdog_s: int | None = None
    saved: SavedSbd | None = None
    """What a backup has. It counts for nodes whose file names no disks, and for disks without a header."""


class Preparation:
    """One set-up, from the look at the machines on. It raises `Refused` with all that stands in its way."""

    def __init__(self, session: Session, hosts: Hosts, request: SbdRequest, cib: Cib, deadtime_ms: int) -> None:
        self._session = session
        self._hosts = hosts
        self._request = request
        self._cib = cib
        self.paths = request.disks or self._present_disks()
        self.machines = hosts.survey_all(self._wanted)
        self.agent = checks.agent_of(self.machines)
        self._first = next(iter(self.machines))
        self._texts: dict[str, str] = {}
        if found := list(dict.fromkeys(self._obstacles())):
            raise Refused("\n  ".join(("Nothing was changed, because SBD cannot be set up:", *found)))
        watchdog_s = request.watchdog_s or watchdog_s_for(deadtime_ms)
        usual = (request.saved and request.saved.timeouts) or Timeouts(watchdog=watchdog_s, msgwait=2 * watchdog_s)
        self.timeouts = next((disk.header.timeouts for disk in self._disks.values() if disk.header), usual)
        self.cautions = tuple(checks.cautions(self.paths))

    def _present_disks(self) -> tuple[str, ...]:
        """Those of the fencing device, or else of the first node whose file names any."""
        named = next(filter(None, map(disks_of, pill_devices(self._cib))), ())
        machines = {} if named else self._hosts.survey_all(lambda _node, _machine: ((), ""))
        found = named or next(filter(None, (settings_of(self._text(*one)).disks for one in machines.items())), ())
        if not found:
            raise Refused("Neither a fencing device nor sbd's file names a disk: cluster sbd setup DISK [DISK DISK]")
        return checks.disks_in(found)

    def _text(self, node: str, machine: Machine) -> str:
        """The file to begin with."""
        saved = self._request.saved.files if self._request.saved and not machine.settings.disks else {}
        content = saved.get(node) or next(iter(saved.values()), None)
        return machine.text if content is None else content.decode(errors="surrogateescape")

    def _wanted(self, node: str, machine: Machine) -> tuple[Sequence[str], str]:
        return self.paths, self._request.watchdog or settings_of(self._text(node, machine)).watchdog

    @property
    def _disks(self) -> dict[str, Disk]:
        return self.machines[self._first].disks

    @property
    def _blank(self) -> list[str]:
        return [path for path, disk in self._disks.items() if disk.header is None]

    def _obstacles(self) -> Iterator[str]:
        for node, machine in self.machines.items():
            yield from checks.of_machine(node, machine, self._wanted(node, machine)[1])
            name, text = slot_name(self._cib, node), self._text(node, machine)
            is_named = (settings_of(text).name or machine.host).lower() == name.lower()
            try:
                self._texts[node] = for_hashelld(
                    text, disks=self.paths, watchdog=self._request.watchdog, name="" if is_named else name
                )
            except Refused as refusal:
                yield f"{node}: {machine.file}: {refusal}"
        if not all(one.is_installed for one in self.machines.values()):
            return  # Without sbd, a header looks like any data.
        if not self.agent and not pill_devices(self._cib):
            for node, machine in self.machines.items():
                yield from checks.of_agent(node, machine)
        yield from checks.of_sharing(self.machines, self.paths)
        yield from checks.of_timeouts(self._disks, self._request.watchdog_s)
        if not self._session.options.force:
            files = (settings_of(self._text(*one)).disks for one in self.machines.items())
            named = (*files, *map(disks_of, pill_devices(self._cib)))
            yield from checks.of_content(self._disks, {path for paths in named for path in paths})

    @property
    def outdated(self) -> list[str]:
        """The nodes whose running sbd has other disks, another slot or another watchdog than it is to have."""

        def fits(node: str, machine: Machine) -> bool:
            slots = [machine.disks[path].slot_of(slot_name(self._cib, node)) for path in self.paths]
            read = [machine.watcher_of(path) for path in self.paths]
            is_right = all(slot and one and slot.number == one.slot for slot, one in zip(slots, read, strict=True))
            is_same = len(machine.settings.disks) == len(self.paths) == len(machine.watchers)
            has_watchdog = self._wanted(node, machine)[1] == machine.settings.watchdog
            return is_right and is_same and has_watchdog and not machine.is_outdated

        return [node for node, machine in self.machines.items() if machine.is_running and not fits(node, machine)]

    @property
    def question(self) -> str:
        """What the user has to agree to. --force alone destroys no data: it may have been given for something else."""
        used = [f"{path} ({disk.content})" for path, disk in self._disks.items() if disk.content]
        return f"Overwrite {listed(used)}? What is there is lost." if used else ""

    def deeds(self) -> list[str]:
        """What `carry_out` does."""
        found = []
        for path, disk in self._disks.items():
            lost = f", which overwrites what it holds ({disk.content})" if disk.content else ""
            new = f"write an SBD header to {path} ({self.timeouts.text}){lost}"
            found.append(new if disk.header is None else f"keep the header on {path} ({self.timeouts.text})")
        nodes = listed(self.machines)
        return [*found, f"write {self.machines[self._first].file} on {nodes}", f"give {nodes} a slot on each disk"]

    def carry_out(self) -> None:
        """The files name a disk before it gets slots: so a second run knows that these are this cluster's."""
        progress = self._session.progress
        if blank := self._blank:
            self._hosts.run("writing the headers", {self._first: _creating(blank, self.timeouts)})
            self.machines = self._hosts.survey_all(self._wanted)
            unshared = [*checks.of_sharing(self.machines, self.paths), *self._doubled()]
            if unshared or self._blank:
                told = f"{self._first} has written a header to {listed(blank)}. Nothing else was changed, because:"
                raise Refused("\n  ".join((told, *(unshared or ["it cannot be read back"]))))
        progress.event(f"all nodes see the same header on {listed(self.paths)} ({self.timeouts.text})")
        changed = {node: one for node, one in self.machines.items() if self._texts[node] != one.text}
        scripts = {node: writing(one.file, self._texts[node]) for node, one in changed.items()}
        scripts |= {node: MARK_OUTDATED + scripts.get(node, NOTHING) for node in self.outdated}
        self._hosts.run("writing sbd's file", scripts)
        for name in (slot_name(self._cib, node) for node in self.machines):
            if lacking := [path for path, disk in self._disks.items() if disk.slot_of(name) is None]:
                self._hosts.run(f"allocating a slot for {name}", {self._first: allocating(lacking, name)})
        progress.event(f"{listed(self.machines)}: sbd's file names the disks, and each node has its slot")

    def _doubled(self) -> Iterator[str]:
        """Two devices may be two ways to one disk."""
        paths: dict[str, str] = {}
        for path, disk in self._disks.items():
            if disk.header is not None and disk.header.uuid and paths.setdefault(disk.header.uuid, path) != path:
                yield f"{paths[disk.header.uuid]} and {path} are the same disk"


def allocating(paths: Sequence[str], name: str) -> Script:
    """The script that gives a name a slot on each disk."""
    return _ALLOCATE.given(disks=paths, slot_name=name)


def _creating(paths: Sequence[str], timeouts: Timeouts) -> Script:
    """The command that writes a header to each disk."""
    spans = {"-1": timeouts.watchdog, "-2": timeouts.allocate, "-3": timeouts.loop, "-4": timeouts.msgwait}
    options = (*(("-d", path) for path in paths), *spans.items())
    return Script("sbd-create", shlex.join(("sbd", *(str(word) for option in options for word in option), "create")))
