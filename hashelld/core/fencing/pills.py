"""Which nodes read poison pills (hashelld-safety(7), A pill counts only for a node that reads it).

- A node looks at its own sbd every second while a pill device is configured, and says the result in its beats.
- A node stores which peers do not read, and then names them in its beats. So one that was away learns of them, and
  each node learns whether its peers have noticed that its own sbd has ended.
- A node whose own sbd does not read takes that as a sign that others do not either, unless they have said so since.

A node whose sbd ends unnoticed has only msgwait to stop. The watchdog mode `sbd`, and systemd, which stops hashelld
before sbd, make that unlikely.
"""

from __future__ import annotations

import zlib
from typing import Final

from hashelld.agents.outlet import plug_of
from hashelld.cib.properties import properties
from hashelld.core.effects import LookAtSbd
from hashelld.core.events import SbdSeen
from hashelld.core.state import NodeState
from hashelld.model.agents.device import SBD_DEVICE, disks_in
from hashelld.model.ids import Millis, NodeId
from hashelld.model.wording import listed
from hashelld.takeover.devices import Configured, levels_for
from hashelld.takeover.hosts import assume, reach_of
from hashelld.takeover.pills import disks_of, pill_devices


LOOK_MS: Final = 1_000
"""How often the daemon looks at sbd. The looks never end, so it only sets their pace."""
CONFIRM_MS: Final = 200
"""A second look comes so soon when sbd seems gone. The reset of a machine may end sbd just before it ends this daemon,
and a last beat that said so would void the pill that has worked.
"""
_NOTICE: Final = "sbd"
AWAITED: Final = (
    'sbd does not run on this node, and hashelld.toml has [watchdog] mode = "sbd": the node joins as soon as sbd runs;'
    " see: systemctl status sbd"
)


def mark_of(node: NodeId) -> int:
    """What stands for a node in `BeatContent.unread`."""
    return zlib.crc32(node.encode())


class Pills:
    """What this node knows of its own sbd, and of those of its peers."""

    def __init__(self, state: NodeState) -> None:
        self._state = state
        self.is_awaited = state.settings.needs_sbd
        """sbd has not run since this daemon started, so the node takes no part in the cluster."""
        self._flaw: str | None = None
        """Why its own sbd does not read pills; empty if it does. None: no device writes any."""
        self._devices: tuple[Configured, ...] = ()
        self._due_ms: Millis = 0
        self._process = ""
        self._is_doubted = False
        self._default_disks: tuple[str, ...] = ()

    @property
    def disks(self) -> tuple[str, ...]:
        """The disks on which pills for this node are written; without a device, those of an sbd that it needs."""
        state, default = self._state, self._given_disks or self._default_disks
        if not self._devices or state.is_arbiter(state.node):
            return default if state.settings.needs_sbd else ()
        return tuple(dict.fromkeys(disk for device in self._used() for disk in disks_of(device, default)))

    def _used(self) -> list[Configured]:
        """The devices for this node. Stopped ones count only if there is no other."""
        node = self._state.node
        mine = [one for one in self._devices if reach_of(one.agent, assume(one.agent), one.parameters, node)]
        return [one for one in mine if not one.is_stopped] or mine

    @property
    def reads(self) -> bool | None:
        """`BeatContent.reads_pill`."""
        return None if self._flaw is None else not self._flaw

    @property
    def unread(self) -> tuple[int, ...]:
        """`BeatContent.unread`."""
        return tuple(map(mark_of, filter(self._has_denied, self._state.membership.peers))) if self._devices else ()

    def _has_denied(self, peer: NodeId) -> bool:
        """Has the peer last said that it reads no pills, to this daemon or to an earlier one?"""
        said = self._state.membership.content(peer)
        return self._is_stored(peer) if said is None else said.reads_pill is False

    def _is_stored(self, peer: NodeId) -> bool:
        known = self._state.remembered.get(peer)
        return known is not None and known.is_unread

    def _is_news(self, peer: NodeId) -> bool:
        said = self._state.membership.content(peer)
        return said is not None and said.reads_pill is self._is_stored(peer) and not self._state.is_forgetful(peer)

    def on_time(self, now: Millis) -> None:
        """Store what peers say of theirs, and look at sbd if that is due or the devices have changed."""
        state = self._state
        devices = pill_devices(state.log.cib)
        if devices is not self._devices and devices != self._devices:
            self._due_ms, self._flaw = now, self._flaw if devices else None
        self._devices = devices
        if devices and any(map(self._is_news, state.membership.heard)):
            state.await_disk()
        if self.deadline() is not None and now >= self._due_ms:
            self._due_ms = now + LOOK_MS
            named = (disk for device in devices for disk in disks_of(device, self._given_disks))
            state.emit(LookAtSbd(tuple(dict.fromkeys(named))))

    def deadline(self) -> Millis | None:
        """When the next look is due."""
        is_fenced_by_sbd = self._devices and not self._state.is_arbiter(self._state.node)
        return self._due_ms if self.is_awaited or is_fenced_by_sbd else None

    @property
    def _given_disks(self) -> tuple[str, ...]:
        return disks_in(self._state.settings.environment.get(SBD_DEVICE, ""))

    def on_seen(self, now: Millis, seen: SbdSeen) -> None:
        """The world has looked at sbd."""
        state = self._state
        self._default_disks = seen.default_disks
        if self.is_awaited and seen.process:
            self.is_awaited = False
            state.notices.pop(_NOTICE, None)
        elif self.is_awaited and _NOTICE not in state.notices:
            state.notices[_NOTICE] = AWAITED
            state.note("sbd.awaited")
        if not self._devices:
            return
        flaw = self._flaw_of(seen)
        if self.reads and not flaw and seen.process != self._process:
            flaw = "sbd has just been restarted, which erases a pill that waits"
        elif self.reads and flaw and not self._is_doubted:
            self._is_doubted, self._due_ms = True, now + CONFIRM_MS
            return
        if flaw and flaw != self._flaw:
            state.note("sbd.unread", reason=flaw)
        elif flaw != self._flaw:
            state.note("sbd.reads")
        self._flaw, self._process, self._is_doubted = flaw, seen.process, False

    def _flaw_of(self, seen: SbdSeen) -> str:
        """Why a pill of one of the devices for this node would not be read."""
        if not seen.process:
            return "sbd does not run"
        node, used = self._state.node, self._used()
        default = self._given_disks or seen.default_disks
        flaws = (_flaw(one.id, disks_of(one, default), plug_of(one.parameters, node), seen) for one in used)
        return next(filter(None, flaws), "")

    def objection(self, target: NodeId) -> str:
        """Why a pill does not count for a node; empty if it does."""
        state, said = self._state, self._state.membership.content(target)
        if target == state.node:
            return f"{target} reads no poison pill ({self._flaw})" if self._flaw else ""
        if self._has_denied(target):
            return f"{target} last reported that it reads no poison pill"
        if state.membership.is_heard(target):
            return ""
        if self._witness(target):
            return f"{target} last reported to another node that it reads no poison pill"
        if said is not None and said.reads_pill is None:
            return f"{target} was lost before it could report whether it reads poison pills"
        if self._flaw and not self._knows(target):
            return f"{state.node} reads no poison pill, and {target} has not reported since that it does"
        return ""

    def _witness(self, target: NodeId) -> bool:
        """Does a connected peer know that the target reads no pills?"""
        contents = map(self._state.membership.content, self._state.membership.heard)
        return any(said is not None and mark_of(target) in said.unread for said in contents)

    def _knows(self, peer: NodeId) -> bool:
        """Has the peer confirmed that this node reads no pills?"""
        said = self._state.membership.content(peer)
        return said is not None and mark_of(self._state.node) in said.unread

    @property
    def is_exposed(self) -> bool:
        """May a node that is not heard count a pill for this one, which would not be read?"""
        state, cib = self._state, self._state.log.cib
        if not self._flaw or not properties(cib).has_fencing:
            return False
        lost = (peer for peer in state.membership.peers if peer in state.unheard and not state.off_nodes.is_off(peer))
        if all(self._knows(peer) or state.is_arbiter(peer) or state.is_remote(peer) for peer in lost):
            return False
        return any(device.is_pill for level in levels_for(cib, state.node) for device in level)

    def known(self) -> dict[NodeId, str]:
        """For `StatusIs.pills`: why a pill does not count for a node; empty if its sbd reads it."""
        if not self._devices:
            return {}
        state, found = self._state, {}
        for node in sorted(state.members):
            said = state.membership.content(node)
            reads = self.reads if node == state.node else said is not None and said.reads_pill
            if ((why := self.objection(node)) or reads) and not state.off_nodes.is_off(node):
                found[node] = why
        return found


def _flaw(device: str, disks: tuple[str, ...], slot: str, seen: SbdSeen) -> str:
    """Why sbd would not read a pill of this device, which is written to more than half of these disks.

    A watcher ends when it loses its disk, or has read a pill. If sbd has just the disks of the device, it then resets
    the node or reads the pill on another one. So they all count, or a node that loses its storage could not be fenced.
    """
    if not disks:
        return f"{device} names no disk, and sbd's file on this node does not either"
    places = [seen.places.get(disk, disk) for disk in disks]
    counted = seen.slots.keys() - (() if seen.slots.keys() == set(places) else seen.ended)
    watched = [place for place in places if place in counted]
    others = [seen.slots[place] for place in watched if seen.slots[place].lower() not in ("", slot.lower())]
    if 2 * (len(watched) - len(others)) > len(places):
        return ""
    if others:
        return (
            f"sbd reads the slot of {others[0]}, but {device} writes to that of {slot}: give sbd the option -n {slot}"
        )
    missing = [disk for disk, place in zip(disks, places, strict=True) if place not in counted]
    return f"sbd does not watch {listed(missing)}, to which {device} writes"
