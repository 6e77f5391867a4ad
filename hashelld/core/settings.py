"""What a node is told when it starts: names, timings, and the electorate with which a new cluster begins."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.cib.diagnostic import suggest
from hashelld.model.duration import format_duration
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.features import DEFAULT_DELAY, FEATURES, SERVICE_LOGS
from hashelld.wire.leaving import LEAVING
from hashelld.wire.log import Electorate
from hashelld.wire.sector import INTERVAL_MS, TKO


DEVICE, SUPERVISOR, SBD_MODE, OFF = MODES = ("device", "supervisor", "sbd", "off")
"""A watchdog of the kernel; a parent process that kills the daemon and its resources; one that sbd owns; none."""
NOWAYOUT_S: Final = 120
"""The timeout that such a watchdog is given when the daemon ends: time enough for a restart."""
NOWAYOUT: Final = (
    f"the watchdog cannot be stopped (nowayout): it resets the machine within {NOWAYOUT_S} s after the daemon has"
    " stopped, unless the daemon has joined again"
)
AUTO_TAKEOVER_FACTOR: Final = 10
"""`takeover_delay = "auto"` without a watchdog: so many deadtimes for the other side to notice and to stop."""


AGAIN_MAX_MS: Final = 600
"""An unanswered message is repeated after this time at most, however slow the heartbeats are; see `pace_factor`."""
CLOCK_SLACK_MS: Final = 1_000
"""For clocks that do not run equally fast, and beats under way (hashelld-arbitration(7), TAKEOVER DELAY)."""
NODES_AT_FULL_PACE: Final = 8


def pace_factor(nodes: int) -> int:
    """How many times longer a cluster of this size waits before it repeats what concerns all nodes at once."""
    return max(1, nodes // NODES_AT_FULL_PACE)


class Watchdog(msgspec.Struct, frozen=True, kw_only=True):
    """What resets this node if its daemon hangs, or cannot stop the resources without quorum."""

    mode: str = DEVICE
    device: str = "/dev/watchdog"
    timeout_ms: Millis = 5_000
    """If the daemon is silent for so long, the node is reset, with everything that it runs."""
    stop_budget_ms: Millis = 20_000
    """A node without quorum has so long to stop everything.

    One value for both sides of a cut: the stop timeouts that a cut-off node knows may be out of date.
    """
    has_nowayout: bool = False
    """The driver refuses to stop the device. The daemon finds that out when it starts."""

    @property
    def timings(self) -> tuple[Millis, ...]:
        """What nodes have to know of each other's watchdogs; their kind does not matter to others."""
        return (self.timeout_ms, self.stop_budget_ms)

    def flaws(self, deadtime_ms: Millis) -> Iterator[tuple[str, str]]:
        """(key of [watchdog], what is wrong with it)."""
        if self.mode not in MODES:
            flaw = f"'{self.mode}' is not a mode of a watchdog ({', '.join(MODES)})"
            hint = suggest(self.mode, MODES)
            yield "mode", f"{flaw}; {hint}" if hint else flaw
        if self.timeout_ms < 2 * deadtime_ms:
            least = f"must be at least twice deadtime ({format_duration(deadtime_ms)})"
            yield (
                "timeout",
                f"timeout ({format_duration(self.timeout_ms)}) {least}: a daemon that is late is not dead",
            )
        if self.mode == DEVICE and self.timeout_ms % 1_000:
            yield "timeout", f"timeout ({format_duration(self.timeout_ms)}): a device counts whole seconds"
        if not self.stop_budget_ms:
            yield "stop_budget", "stop_budget (0s): without quorum nothing could be stopped in time"


class PingSettings(msgspec.Struct, frozen=True, kw_only=True):
    """Ping nodes: their addresses, and how many have to answer."""

    targets: dict[str, tuple[str, ...]]
    """By name: one of the addresses has to answer. Most have one."""
    require: int = 1
    """So many of them have to answer."""
    interval_ms: Millis = 1_000
    """The time between two requests while nothing depends on the answer."""
    timeout_ms: Millis = 1_000
    """When something does: a ping node that is silent for so long does not answer."""


class DiskSettings(msgspec.Struct, frozen=True, kw_only=True):
    """What this node is told of the quorum disk; the electorate says which disk it is."""

    place: int = 0
    """This node's place on the disk, from 0."""
    interval_ms: Millis = INTERVAL_MS
    """The time from one round of writing and reading to the next."""
    tko: int = TKO
    path: str = ""
    """For people."""

    def __post_init__(self) -> None:
        assert self.tko > 2

    @property
    def lapse_ms(self) -> Millis:
        """The disk's vote ends so long after the last successful round began."""
        return (self.tko - 2) * self.interval_ms


class Settings(msgspec.Struct, frozen=True, kw_only=True):
    """Everything in hashelld.toml that the core needs; io and config handle the rest."""

    node: NodeId
    cluster_name: str
    file_digest: str
    """Digest of node names, votes, modes and timings: only nodes with equal files create a cluster."""
    timings_digest: str = ""
    """Digest of the timings: a node with other timings cannot join."""
    founding: Electorate
    remotes: tuple[NodeId, ...] = ()
    """The nodes that the file calls remote. They are not in `founding`. Once there is a log, that counts."""
    keepalive_ms: Millis = 100
    warntime_ms: Millis = 300
    deadtime_ms: Millis = 600
    initdead_ms: Millis = 10_000
    restart_grace_ms: Millis = 3_000
    takeover_delay_ms: Millis | None = 0
    """Without fencing, wait so long before resources of a lost node start elsewhere; None: it is computed."""
    ping: PingSettings | None = None
    disk: DiskSettings | None = None
    """The quorum disk; None if the file names none."""
    ocf_root: str = "/usr/lib/ocf"
    own_ocf_root: str = ""
    """The folder of the `ocf:hashell:` agents, which are part of the package."""
    external_dir: str = ""
    """The folder of the fencing plug-ins `external/NAME`."""
    shims_dir: str = ""
    """The folder in which the daemon offers Pacemaker's commands to agents."""
    state_dir: str = ""
    """Where agents note what they run (HA_RSCTMP); empty for the system's folder."""
    environment: dict[str, str] = {}
    """Added to the environment of every agent ([agents] environment in hashelld.toml)."""
    watchdog: Watchdog | None = None
    needs_sbd: bool = False
    """The node joins only when sbd runs. sbd owns the watchdog, so `watchdog` is None."""
    plan_batch_max: int = 30
    """At most so many resource actions are under way at once."""
    features: frozenset[str] = FEATURES | {DEFAULT_DELAY, LEAVING, SERVICE_LOGS}
    """What this daemon names in its heartbeats. Tests leave some out, to stand in for a daemon before 0.5.0."""

    def __post_init__(self) -> None:
        assert 2 * self.keepalive_ms < self.warntime_ms < self.deadtime_ms <= self.initdead_ms, (
            "2 * keepalive < warntime < deadtime <= initdead"
        )
        assert self.restart_grace_ms >= self.deadtime_ms
        assert self.node in self.founding.votes or self.founding.votes

    @property
    def names(self) -> tuple[NodeId, ...]:
        """All nodes of the file."""
        return (*self.founding.votes, *self.remotes)

    @property
    def again_ms(self) -> Millis:
        """After this time, a message without an answer is sent again.

        A repeat voids nothing, so this need not follow long timers. With those, a large cluster waits longer: the
        answers to repeats could come faster than a DC reads them.
        """
        if self.deadtime_ms <= AGAIN_MAX_MS:
            return self.deadtime_ms
        return min(self.deadtime_ms, AGAIN_MAX_MS * pace_factor(len(self.names)))

    def patience_ms(self, least_ms: Millis) -> Millis:
        """A wait that is right for quick machines, or `deadtime` if that is longer: long timers allow for slow ones."""
        return max(least_ms, self.deadtime_ms)

    @property
    def takeover_ms(self) -> Millis:
        """How long to wait for a lost node that is not fenced; computed if the file says `auto`."""
        return self.computed_takeover_ms if self.takeover_delay_ms is None else self.takeover_delay_ms

    @property
    def computed_takeover_ms(self) -> Millis:
        """What `takeover_delay = "auto"` stands for."""
        asked_ms = self.ping.timeout_ms if self.ping is not None else 0
        return self.ended_ms or AUTO_TAKEOVER_FACTOR * self.deadtime_ms + self.lapse_ms + asked_ms

    @property
    def ended_ms(self) -> Millis | None:
        """So long after a DC has lost it, a node runs nothing any more: it has stopped everything, or its watchdog
        reset it.

        The node notices its loss a deadtime later, because it gives the DC that time to come back, and a beat may have
        been under way on either side. With a quorum disk, it may have the disk's vote until that ends. None: there is
        no watchdog.
        """
        if self.watchdog is None:
            return None
        settle_ms = self.deadtime_ms + 2 * self.keepalive_ms + self.lapse_ms
        return settle_ms + self.watchdog.stop_budget_ms + self.watchdog.timeout_ms + CLOCK_SLACK_MS

    @property
    def lapse_ms(self) -> Millis:
        """When this side of a cut gets the quorum disk's vote, the other side may still hold it for so long."""
        return self.disk.lapse_ms if self.disk is not None else 0
