"""Carries out `WatchNetworks` in a thread, which starts with the first address. The loop only hears of changes."""

from __future__ import annotations

import socket
import threading
import time
from _thread import start_new_thread
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import partial
from ipaddress import ip_address
from queue import Empty, SimpleQueue
from typing import Final

from hashelld.config.values import DaemonConfig
from hashelld.core.effects import WatchNetworks
from hashelld.core.events import NetworksSeen
from hashelld.core.networks.judge import Judge
from hashelld.io.addresses import netlink
from hashelld.io.addresses.announce import ANNOUNCEMENTS
from hashelld.io.addresses.netlink import Link
from hashelld.io.clock import Clock
from hashelld.io.networks.asking import Asker
from hashelld.io.networks.layout import Layout
from hashelld.io.privileges import follow_loop
from hashelld.model.addresses.hosts import is_address
from hashelld.model.ids import Millis


_LOOK_MS: Final[Millis] = 1_000
"""The least time between two readings of addresses, routes or neighbours. It only sets a pace."""
_RETRY_MS: Final[Millis] = 10_000
"""The pause after an error. It only sets a pace."""
_LOOK_FACTOR: Final = 100
"""A pause is so many times longer than the processor time of the reading before it."""


class Watcher:
    """The loop's side. Nodes on loopback addresses share one machine, so none can be cut off alone."""

    def __init__(self, config: DaemonConfig, clock: Clock, report: Callable[[NetworksSeen], None]) -> None:
        self._config, self._clock, self._report = config, clock, report
        self._is_needed = any(not ip_address(one).is_loopback for peer in config.peers for one in peer.addresses)
        self._asked: SimpleQueue[WatchNetworks | None] = SimpleQueue()
        self._lock = threading.Lock()
        self._told: NetworksSeen | None = None
        self._is_started = self._is_closed = False

    def watch(self, asked: WatchNetworks) -> None:
        """Watch this from now on. If the system has no thread left, the next call tries again."""
        if not self._is_needed or self._config.stand_in:
            return
        self._asked.put(asked)
        if not self._is_started:
            with suppress(RuntimeError):
                start_new_thread(self._run, ())
                self._is_started = True

    def close(self) -> None:
        """Let the thread end. It reports nothing any more."""
        with self._lock:
            self._is_closed = True
        self._asked.put(None)

    def _run(self) -> None:
        follow_loop()
        networks = _Networks(self._config, self._clock)
        try:
            self._work(networks)
        finally:  # After a bug, the peers must not go on trusting the last report.
            networks.close()
            self._tell(NetworksSeen())

    def _work(self, networks: _Networks) -> None:
        wait_ms = None
        while True:
            with suppress(Empty):
                if (asked := self._asked.get(timeout=None if wait_ms is None else wait_ms / 1000)) is None:
                    return
                networks.ask(asked)
            try:
                wait_ms = networks.turn()
            except OSError:  # Without rights or a free handle, silence says nothing of the network.
                networks.close()
                wait_ms = _RETRY_MS
            self._tell(networks.seen())

    def _tell(self, seen: NetworksSeen) -> None:
        with self._lock:
            if not self._is_closed and seen != self._told:
                self._told = seen
                self._report(seen)


class _Networks:
    """The thread's side: a judge for each interface."""

    def __init__(self, config: DaemonConfig, clock: Clock) -> None:
        self._config, self._clock = config, clock
        self._asked = WatchNetworks()
        self._reports: socket.socket | None = None
        self._is_outdated = True
        self._look_ms: Millis = 0
        self._links: dict[str, Link] = {}
        """By resource."""
        self._watched: dict[str, tuple[Judge, Asker]] = {}
        self._neighbours_ms: dict[str, Millis] = {}

    def ask(self, asked: WatchNetworks) -> None:
        before, self._asked = self._asked, asked
        if _basis_of_layout(asked) != _basis_of_layout(before):
            self._is_outdated, self._look_ms = True, 0
        newly_late = set(asked.late) - set(before.late)
        if newly_late:
            for judge, _ in self._watched.values():
                judge.hurry(self._clock.now())  # By the time that the peer is lost, it is known who is cut off.

    def turn(self) -> Millis | None:
        """Do what is due. Returns how long to wait; None: until something is asked."""
        if not self._asked.addresses:
            self.close()
            return None
        now = self._clock.now()
        for judge, _ in self._watched.values():
            self._tell_reports(judge)
        self._follow_kernel(now)
        for judge, asker in self._watched.values():
            if now >= judge.due_ms:
                judge.on_round(now, asker.answers(), asker.received())
                if judge.needs_neighbours:
                    self._tell_neighbours(now, judge, asker)
                is_announcing = ANNOUNCEMENTS.is_on(asker.link)
                asker.send(judge.take_requests(now, self._clock.wall_ms(), is_announcing=is_announcing))
        due_ms = min((judge.due_ms for judge, _ in self._watched.values()), default=now + _LOOK_MS)
        return max(0, due_ms - self._clock.now())

    def seen(self) -> NetworksSeen:
        judges = [judge for judge, _ in self._watched.values()]
        isolated = [judge.is_isolated for judge in judges]
        return NetworksSeen(
            networks=tuple(judge.report() for judge in judges),
            cut_off=tuple(filter(None, (judge.verdict for judge in judges))),
            is_isolated=True in isolated and False not in isolated,
        )

    def close(self) -> None:
        """Forget everything. The next turn begins anew."""
        for _, asker in self._watched.values():
            asker.close()
        if self._reports is not None:
            self._reports.close()
        self._watched, self._reports, self._is_outdated, self._look_ms = {}, None, True, 0

    def _follow_kernel(self, now: Millis) -> None:
        """The reports wait in their socket, so a loss of the carrier counts even if that is back by now."""
        if self._reports is None:
            self._reports = netlink.subscribe(with_routes=True)
        changes = netlink.changes(self._reports)
        if changes != netlink.Changes():
            self._is_outdated = True
            for judge, asker in self._watched.values():
                if not judge.carrier.flaw and asker.link.index in changes.broken:
                    judge.on_carrier_lost(now)
                if asker.link.driver == "bridge" and _has_port_among(asker.link, changes.broken):
                    judge.on_port_lost(now)
                if judge.carrier.flaw or asker.link.index in changes.broken:
                    link = netlink.link(asker.link.index)
                    judge.carrier.flaw = f"{asker.link.name} is gone" if link is None else link.flaw
        if self._is_outdated and now >= self._look_ms:
            began_s = time.thread_time()
            self._look(now)
            pause_ms = max(_LOOK_MS, int(_LOOK_FACTOR * 1000 * (time.thread_time() - began_s)))
            self._is_outdated, self._look_ms = False, now + pause_ms

    def _look(self, now: Millis) -> None:
        layout = Layout(self._config, self._asked)
        self._links = layout.links(self._links)
        resources: dict[Link, list[str]] = {}
        for name, link in sorted(self._links.items()):
            resources.setdefault(link, []).append(name)
        before, self._watched = self._watched, {}
        for link, names in resources.items():
            judge, asker = before.pop(link.name, (None, None))
            segment = layout.segment(link, tuple(names), judge.segment if judge else None)
            inherited = next((one for one in self._asked.inherited if one.interface == link.name), None)
            judge = judge or Judge(segment, self._config.deadtime_ms, now, inherited)
            if asker is not None and asker.link.index != link.index:
                asker.close()
                asker = None
            asker = asker or Asker(link, layout)
            judge.segment, judge.carrier.flaw, asker.link, asker.layout = segment, link.flaw, link, layout
            self._watched[link.name] = judge, asker
        for _, asker in before.values():
            asker.close()

    def _tell_reports(self, judge: Judge) -> None:
        asked, segment = self._asked, judge.segment
        judge.peers = [one for one in asked.reports if not {*one.resources}.isdisjoint(segment.resources)]
        by_links = [one for address in segment.links for one in asked.reports_by_link.get(address, ())]
        judge.partners = [one for one in judge.peers if one in by_links]
        judge.is_told_by_all = asked.is_told_by_all

    def _tell_neighbours(self, now: Millis, judge: Judge, asker: Asker) -> None:
        link, ways = asker.link, partial(asker.layout.ways, asker.link)
        floating = {identity.ip for identity in self._asked.addresses.values()}
        heard, table = [*asker.overheard], []
        asker.overheard.clear()
        if judge.needs_table and now >= self._neighbours_ms.get(link.name, 0):
            table, self._neighbours_ms[link.name] = netlink.neighbours(link.index), now + _LOOK_MS
        judge.on_neighbours(
            own=ways([*(host for host, _ in heard), *table]),
            clients=ways(host for host, wanted in heard if wanted in floating),
            of_peers=ways(_parsed(peer.neighbours for peer in judge.peers)),
            clients_of_peers=ways(_parsed(peer.clients for peer in judge.peers)),
        )


def _has_port_among(bridge: Link, indexes: Iterable[int]) -> bool:
    return any(one is not None and one.master == bridge.index for one in map(netlink.link, indexes))


def _basis_of_layout(asked: WatchNetworks) -> tuple[object, ...]:
    return asked.addresses, asked.ping_nodes, asked.unwitnessed, asked.peers


def _parsed(lists: Iterable[tuple[str, ...]]) -> list[netlink.Ip]:
    return [ip_address(one) for addresses in lists for one in addresses if is_address(one)]
