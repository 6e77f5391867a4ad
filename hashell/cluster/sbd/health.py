"""Whether a pill would end its node: findings from what the machines say of sbd and of the disks. Pure."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Final

from hashell.cluster.sbd.device import enough_s, is_covered, pill_devices, short_timeouts, slot_name
from hashell.cluster.sbd.disks import PILLS, Disk, Timeouts, watchdog_s_for
from hashell.cluster.sbd.settings import NO_WATCHDOG
from hashell.cluster.sbd.survey import Machine
from hashell.cluster.service import UNIT
from hashell.outcomes import CRITICAL, NOTE, WARNING, Finding
from hashelld.cib.document import Cib
from hashelld.cib.properties import FENCING_TIMEOUT
from hashelld.model.duration import format_duration
from hashelld.model.wording import listed, stated
from hashelld.takeover.pills import disks_of


_SET_UP: Final = "cluster sbd setup"
_TWICE: Final = "it would count as fenced while it is still running"


def used_disks(cib: Cib, machine: Machine) -> tuple[str, ...]:
    """The disks to which this machine would write pills. Without a device, those of its file."""
    own = machine.settings.disks
    named = (path for device in pill_devices(cib) for path in disks_of(device) or own)
    return tuple(dict.fromkeys(named)) or own


def findings(
    cib: Cib, machines: Mapping[str, Machine], nodes: Sequence[str], unit: str, reporting: Collection[str] = ()
) -> Iterator[Finding]:
    """What is wrong with SBD. `machines` are those of `nodes` that are online; `unit` runs the cluster on them.

    The daemons of the `reporting` nodes tell of their disks themselves: what follows from that is left out.
    """
    nodes = [node for node in nodes if is_covered(cib, node)]
    machines = {node: one for node, one in machines.items() if node in nodes}
    yield from _processes(cib, machines, unit)
    for node, machine in machines.items():
        yield from _reading(cib, node, machine, is_reporting=node in reporting)
    seen = [(node, path, one.disks[path]) for node, one in machines.items() for path in used_disks(cib, one)]
    sound = [(node, path, disk) for node, path, disk in seen if disk.header is not None]
    yield from _sameness(cib, machines)
    for _node, path, disk in {path: (node, path, disk) for node, path, disk in sound}.values():
        yield from _slots(cib, path, disk, nodes, machines)
    timeouts = {path: disk.header.timeouts for _, path, disk in sound if disk.header is not None}
    yield from _timeouts(timeouts)
    if timeouts:
        yield from _patience(cib, max(timeouts.values(), key=lambda one: one.msgwait))
    if sound and not (reporting and len(used_disks(cib, machines[sound[0][0]])) == 1):
        yield from _count(cib, machines[sound[0][0]], unit)


def _unsafe(text: str, advice: str = "", command: str = "") -> Finding:
    return Finding(CRITICAL, "unsafe", "UNSAFE", text, advice=advice, command=command)


def _weak(text: str, advice: str = "", command: str = "") -> Finding:
    return Finding(WARNING, "unsafe", "UNSAFE", text, advice=advice, command=command)


def _no_fence(text: str, advice: str = "", command: str = "") -> Finding:
    return Finding(CRITICAL, "device", "NO FENCE", text, advice=advice, command=command)


def _processes(cib: Cib, machines: Mapping[str, Machine], unit: str) -> Iterator[Finding]:
    """sbd runs, will run after a boot, and has a watchdog."""
    command, advice = (_SET_UP, "") if unit == UNIT else ("", "systemctl enable sbd, and restart the cluster there")
    devices = listed(one.id for one in pill_devices(cib))
    if not devices:
        yield _weak("no fencing device writes poison pills, so sbd fences nobody", advice, command)
    if idle := [node for node, one in machines.items() if not one.is_running]:
        install = "install the package sbd first" if not all(machines[node].is_installed for node in idle) else advice
        yield _unsafe(f"sbd does not run on {listed(idle)}: a poison pill would not be read there", install, command)
    if loose := [node for node, one in machines.items() if unit not in one.before]:
        yield _weak(f"on {listed(loose)}, sbd will not start at boot before {unit.partition('.')[0]}", advice, command)
    if bound := {node: one.part_of for node, one in machines.items() if one.part_of and unit == UNIT}:
        others = listed(sorted({other for units in bound.values() for other in units}))
        text = (
            f"on {listed(bound)}, a stop or restart of {others} stops sbd, hashelld and the resources; so may an update"
            " or removal of its package"
        )
        yield _weak(text, "it interrupts nothing; if you wrote sbd's unit yourself, take PartOf out of it", _SET_UP)
    settings = {node: one.settings for node, one in machines.items() if one.is_installed}
    if bare := [
        node for node, one in settings.items() if one.watchdog == NO_WATCHDOG or not machines[node].has_watchdog
    ]:
        text = (
            f"sbd has no watchdog device on {listed(bare)}: if the machine hangs, it counts as fenced but is not reset"
        )
        yield _weak(text, f"load a driver (softdog if there is no other), then: {_SET_UP} --watchdog /dev/watchdog")
    if tame := [node for node, one in settings.items() if not one.resets]:
        yield _unsafe(
            f"on {listed(tame)}, sbd is in the debug mode in which it resets nothing", "take -Z out of SBD_OPTS"
        )
    if hasty := [node for node, one in settings.items() if not one.delays_start and unit == UNIT]:
        text = f"{listed(hasty)} may be back from a reset while the others still wait for the pill"
        yield Finding(NOTE, "risk", "RISK", text, command=_SET_UP, advice="it sets SBD_DELAY_START")


def _reading(cib: Cib, node: str, machine: Machine, *, is_reporting: bool) -> Iterator[Finding]:
    """The node can use each disk, and its sbd reads the slot to which its pills go."""
    paths, name = used_disks(cib, machine), slot_name(cib, node)
    if not paths:
        yield _no_fence(
            f"neither the fencing device nor {machine.file} on {node} names a disk", command=f"{_SET_UP} DISK"
        )
    lost = [path for path in paths if machine.disks[path].header is None] if machine.is_installed else []
    if not is_reporting:
        for path in lost:
            text = f"on {node}, the SBD disk {path} {machine.disks[path].flaw or 'has no SBD header'}"
            if 2 * len(lost) >= len(paths):
                yield _no_fence(f"{text}: {node} cannot fence", "repair the disk or the path to it")
            else:
                yield Finding(WARNING, "device", "NO FENCE", f"{text}: one more would reset {node}", advice="repair it")
    for path in (path for path in paths if path not in lost and machine.is_running):
        watcher, slot = machine.watcher_of(path), machine.disks[path].slot_of(name)
        if watcher is None:
            yield _unsafe(f"sbd on {node} does not read {path}, where its pill would be", command=_SET_UP)
        elif slot is not None and slot.number != watcher.slot:
            other = next((one.name for one in machine.disks[path].slots if one.number == watcher.slot), watcher.slot)
            yield _unsafe(f"sbd on {node} reads the slot of {other}, not that of {name}: {_TWICE}", command=_SET_UP)
    if machine.is_running and _identities(machine, machine.settings.disks) != _identities(machine, paths):
        text = f"{machine.file} on {node} names other disks than the fencing device: sbd reads them from its next start"
        yield _weak(text, command=_SET_UP)


def _identities(machine: Machine, paths: Sequence[str]) -> frozenset[str]:
    """Two paths may lead to one disk."""
    headers = ((path, machine.disks[path].header) for path in paths)
    return frozenset((header and header.uuid) or path for path, header in headers)


def _sameness(cib: Cib, machines: Mapping[str, Machine]) -> Iterator[Finding]:
    """All nodes use the same disks, as far as they can read them."""
    used = {node: [one.disks[path].header for path in used_disks(cib, one)] for node, one in machines.items()}
    uuids = {node: {one.uuid for one in headers if one} for node, headers in used.items()}
    whole = [node for node, headers in used.items() if headers and all(headers)]
    for first in whole[:1]:
        if odd := [
            node for node in uuids if uuids[node] - uuids[first] or (node in whole and uuids[node] != uuids[first])
        ]:
            text = f"the SBD disks of {listed(odd)} are not those of {first}: a pill would not arrive"
            yield _unsafe(text, "compare their UUIDs", "cluster sbd")


def _slots(cib: Cib, path: str, disk: Disk, nodes: Sequence[str], online: Mapping[str, Machine]) -> Iterator[Finding]:
    """A node that is away cannot show its file, so it is taken to be like those of the others."""
    slots = {node: disk.slot_of(slot_name(cib, node)) for node in nodes}
    if lacking := [node for node, slot in slots.items() if slot is None]:
        yield _no_fence(f"{stated(lacking, 'has no slot')} on {path}, so no pill can be written", command=_SET_UP)
    for node, slot in slots.items():
        if slot is not None and slot.message in PILLS:
            text = f"a pill for {node} waits on {path} ({slot.message}, from {slot.sender})"
            if node in online:
                yield _unsafe(f"{text}, but {node} is online", "it is being fenced, or its sbd does not read the slot")
            elif all(one.settings.clears_pill for one in online.values()):
                yield Finding(NOTE, "risk", "RISK", text, node=node, advice="sbd clears it when it starts there")
            else:
                clear = shlex.join(("sbd", "-d", path, "message", slot.name, "clear"))
                advice = f"with SBD_STARTMODE=clean, {node} cannot return before you clear it; after its reset: {clear}"
                yield Finding(NOTE, "risk", "RISK", text, node=node, advice=advice)


def _timeouts(found: Mapping[str, Timeouts]) -> Iterator[Finding]:
    anew = "see hashell-sbd(7) for how to change them"
    if len(set(found.values())) > 1:
        told = "; ".join(f"{path}: {one.text}" for path, one in found.items())
        yield _unsafe(f"the SBD disks have different timeouts, so sbd does not read all of them ({told})", anew)
    for one in dict.fromkeys(found.values()):
        if one.msgwait < 2 * one.watchdog:
            text = f"SBD has the timeouts {one.text}: a node may count as fenced before its watchdog has reset it"
            yield (_unsafe if one.msgwait <= one.watchdog else _weak)(text, f"msgwait should be twice as long; {anew}")


def of_deadtime(machines: Iterable[Machine], deadtime_ms: int) -> Iterator[Finding]:
    """A machine that may pause for deadtime must not be reset for it."""
    headers = (disk.header for one in machines for disk in one.disks.values())
    watchdog_s = min((header.timeouts.watchdog for header in headers if header is not None), default=None)
    if watchdog_s is not None and watchdog_s * 1000 < deadtime_ms:
        text = (
            f"the watchdog timeout of the SBD disks, {watchdog_s}s, is shorter than deadtime, "
            f"{format_duration(deadtime_ms)}: sbd resets a node after a pause that the cluster would tolerate"
        )
        wanted_s = watchdog_s_for(deadtime_ms)
        advice = (
            "give the disks new timeouts: maintenance on; systemctl stop sbd on every node; "
            f"sbd -d DISK -1 {wanted_s} -4 {2 * wanted_s} create for each disk; {_SET_UP}; maintenance off"
        )
        yield Finding(WARNING, "risk", "RISK", text, advice=advice)


def _patience(cib: Cib, longest: Timeouts) -> Iterator[Finding]:
    """A call of the device lasts for msgwait."""
    for device in pill_devices(cib):
        for name, span_ms in short_timeouts(cib, device, longest).items():
            text = f"{name} is {format_duration(span_ms)}, too short for {device.id} with msgwait {longest.msgwait}s"
            change = "configure property" if name == FENCING_TIMEOUT else f"stonith update {device.id}"
            yield _no_fence(f"{text}: fencing may time out", command=f"{change} {name}={enough_s(longest)}")


def _count(cib: Cib, machine: Machine, unit: str) -> Iterator[Finding]:
    """What the loss of a disk does. With Pacemaker, sbd lets a node run on that has quorum."""
    paths = used_disks(cib, machine)
    advice = "use three disks on separate storage; a second fencing level keeps fencing possible, but not the nodes up"
    if len(paths) == 1 and (unit == UNIT or not machine.settings.watches_pacemaker):
        yield Finding(NOTE, "risk", "RISK", f"SBD has one disk: losing {paths[0]} resets all nodes", advice=advice)
    elif len(paths) < 3:
        text = f"SBD has {'one disk' if len(paths) == 1 else 'two disks'}: if one is lost, it fences nobody"
        yield Finding(NOTE, "risk", "RISK", text, advice="use three disks, or add a second fencing level")
