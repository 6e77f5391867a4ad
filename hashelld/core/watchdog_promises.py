"""Which peers have promised to run nothing soon after they are cut off.

This is the one place that decides whether a node's watchdog may count (hashelld-safety(7), A watchdog counts only on a
stored promise).

- A node promises in its heartbeats, for the newest version that it has stored. Silence is no promise.
- Only the log releases a node from its promise: with a configuration that lets it run on without quorum. So the promise
  holds while every acknowledged configuration since that version binds the node, whatever the node has said since.
- The promise passes to the node's next daemon, which starts nothing before it has armed the same watchdog.
- Each node stores what its peers have promised, and tells a new DC when it joins.

A configuration *binds* a node if `no-quorum-policy` is stop, suicide or fence, there is no `maintenance-mode` and no
`two_node`, and the daemon may not end in the node's own maintenance. Further conditions, and their reasons:

- A node promises only while its watchdog is armed. Nothing else stops its resources if the daemon hangs.
- All entries that it has stored must bind it, or it could apply a maintenance after its promise.
- A DC may ignore its own entry that releases a node, but only if it has not reached that node since before the entry. A
  node that hears of a maintenance but cannot answer keeps running.
- The DC judges only after its barrier, and sends a lost node nothing. It could otherwise overlook a maintenance that
  the last DC has acknowledged, or tell the node of one itself.
- A node that expects a live migration resets itself when its time is up, or when it is told to end without a DC. The
  resource could otherwise arrive after it has stopped all that it knows of.

Without a promise, nothing is taken over until the node is back, a device has fenced it, or an administrator confirms
that it is off. `status` and `cluster readiness` say so.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Final

from msgspec.structs import replace

from hashelld.cib.maintenance import may_leave_running
from hashelld.core.log import Log
from hashelld.core.membership.presence import Membership, Presence
from hashelld.core.properties import counts_on_watchdogs
from hashelld.core.settings import Settings
from hashelld.model.ids import NO_VERSION, Epoch, Incarnation, Millis, NodeId, Version
from hashelld.takeover.watchdog import stops_without_quorum
from hashelld.wire.log import Checkpoint
from hashelld.wire.peer import BeatContent, WatchdogPromise


_UNREACHABLE: Final = (Presence.LOST, Presence.NEVER)
"""Such a peer is sent nothing (`NodeState.send`)."""


def binds(state: Checkpoint, node: NodeId, settings: Settings) -> bool:
    """Does a node that has applied this state stop everything without quorum, also if its daemon is told to end?"""
    has_watchdog = counts_on_watchdogs(state.cib, settings, state.electorate)
    may_run_on = state.electorate.two_node or may_leave_running(state.cib, node, has_watchdog=has_watchdog)
    return stops_without_quorum(state.cib) and not may_run_on


class WatchdogPromises:
    """What this node knows of the promises of its peers. Without a watchdog of its own, it counts on none."""

    def __init__(
        self,
        settings: Settings,
        log: Log,
        membership: Membership,
        incarnation_of: Callable[[NodeId], Incarnation],
        stored: Mapping[NodeId, WatchdogPromise | None],
    ) -> None:
        self._settings = settings
        self._log = log
        self._membership = membership
        self._incarnation_of = incarnation_of
        self._promises: dict[NodeId, WatchdogPromise] = {}
        """The newest of each peer. One that has ended stays, so that an older one of another node cannot replace it."""
        self._read: dict[NodeId, tuple[Incarnation, BeatContent]] = {}
        """The heartbeats from which there is nothing more to learn."""
        self._unaware: dict[NodeId, tuple[Epoch, Millis]] = {}
        """Peers that this DC has released while it could not reach them: in which epoch, and since when it could not.

        They cannot have heard of it, unless they have been back since, or there is another DC.
        """
        self._is_unstored = False
        self.merge({node: promise for node, promise in stored.items() if promise is not None})

    def of(self, node: NodeId) -> WatchdogPromise | None:
        """What is to be stored of a peer."""
        return self._promises.get(node)

    def all(self) -> dict[NodeId, WatchdogPromise]:
        """What a new DC is told."""
        return dict(self._promises)

    def merge(self, promises: Mapping[NodeId, WatchdogPromise]) -> None:
        """Take those that are newer than the ones known here, and were made with the timers of this node."""
        if self._settings.watchdog is None:
            return
        for node, promise in promises.items():
            if node not in self._membership.peers or promise.timings != self._settings.timings_digest:
                continue
            known, followed = self._promises.get(node), self._followed(node, promise)
            if known is None or (followed.incarnation, followed.version) > (known.incarnation, known.version):
                self._promises[node] = followed
                self._read.pop(node, None)  # The daemon that this node hears may be another one.

    def read_beats(self) -> bool:
        """Take what heartbeats have promised. Returns whether there is something new that has to be stored."""
        if self._settings.watchdog is not None:
            for node in self._membership.peers:
                content, incarnation = self._membership.content(node), self._membership.incarnation(node)
                if content is not None and self._read.get(node) != (incarnation, content):
                    self._read_beat(node, incarnation, content)
        is_unstored, self._is_unstored = self._is_unstored, False
        return is_unstored

    def _read_beat(self, node: NodeId, incarnation: Incarnation, content: BeatContent) -> None:
        known, timings = self._promises.get(node), self._settings.timings_digest
        before = NO_VERSION if known is None else known.version
        is_alike = content.timings == timings
        is_same = known is not None and known.incarnation == incarnation
        version = before if is_same or is_alike else NO_VERSION
        is_promising = is_alike and content.ends_itself
        if not is_promising or content.stored <= self._log.acknowledged:  # Otherwise it is read again later.
            self._read[node] = (incarnation, content)
            if is_promising and version == NO_VERSION:
                version = self._followed(node, WatchdogPromise(incarnation, content.stored)).version
        self._promises[node] = WatchdogPromise(incarnation, version, timings)
        if (version == NO_VERSION) != (before == NO_VERSION):
            self._is_unstored = True

    def follow_log(self, office: Epoch | None) -> None:
        """Entries are acknowledged: carry the promises on to them, or end them. `office`: this node's epoch as DC."""
        for node, promise in self._promises.items():
            if promise.version == NO_VERSION:
                continue
            followed = self._promises[node] = self._followed(node, promise)
            if office is None or followed.version != NO_VERSION or self._membership.presence(node) not in _UNREACHABLE:
                continue
            releases = self._releases(node, promise.version)
            if releases and all(version.epoch == office for version in releases):
                self._unaware[node] = (office, self._membership.since_ms(node))

    def _followed(self, node: NodeId, promise: WatchdogPromise) -> WatchdogPromise:
        """The promise as it is at the newest acknowledged entry."""
        if promise.version == NO_VERSION:
            return promise
        is_kept = self._releases(node, promise.version) == []
        return replace(promise, version=self._log.acknowledged if is_kept else NO_VERSION)

    def _releases(self, node: NodeId, since: Version) -> list[Version] | None:
        """The acknowledged entries from this one on under which the node may run on; None if that is not known.

        It is not known after a force-start, because the node may have entries that this log lacks.
        """
        states = self._log.states_from(since)
        if not states or any(forced > since for forced in states[-1].forced):
            return None
        return [state.version for state in states if not binds(state, node, self._settings)]

    def objection(self, node: NodeId, epoch: Epoch) -> str:
        """Why the DC of this epoch must not count on the watchdog of a node; empty if it may."""
        if node == self._settings.node:
            return ""
        promise = self._promises.get(node)
        is_unheard = self._membership.content(node) is None
        if promise is None or (is_unheard and promise.incarnation.counter < self._incarnation_of(node).counter):
            return f"no connected node has heard {node} promise to stop its resources when it is cut off"
        if self._followed(node, promise).version == NO_VERSION and not self._is_unaware(node, epoch):
            return (
                f"{node} may keep its resources running when it is cut off: it was last heard in maintenance, with"
                " another no-quorum-policy or before its watchdog was armed"
            )
        return ""

    def is_expected(self, node: NodeId) -> bool:
        """May the node's next heartbeat bring the promise that it lacks, as after a maintenance?"""
        promise, applied = self._promises.get(node), self._log.applied
        if promise is None or promise.version != NO_VERSION or applied is None:
            return False
        return self._membership.is_heard(node) and binds(applied, node, self._settings)

    def _is_unaware(self, node: NodeId, epoch: Epoch) -> bool:
        is_unreachable = self._membership.presence(node) in _UNREACHABLE
        return is_unreachable and self._unaware.get(node) == (epoch, self._membership.since_ms(node))
