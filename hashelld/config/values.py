"""The checked configuration of a daemon."""

from __future__ import annotations

import msgspec

from hashelld.core.settings import DiskSettings, PingSettings, Watchdog
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.log import Electorate


class NodeEntry(msgspec.Struct, frozen=True, kw_only=True):
    """One node of the cluster. Each of its addresses is a link."""

    name: NodeId
    addresses: tuple[str, ...]
    port: int
    votes: int = 1
    is_arbiter: bool = False
    is_remote: bool = False
    """It has no vote and is never DC, so it is no part of `DaemonConfig.founding`."""


class DaemonConfig(msgspec.Struct, frozen=True, kw_only=True):
    """The contents of hashelld.toml after all checks. Paths are absolute."""

    node: NodeId
    state: str
    socket: str
    realtime: bool
    cluster_name: str
    keys: tuple[str, ...]
    keepalive_ms: Millis
    warntime_ms: Millis
    deadtime_ms: Millis
    initdead_ms: Millis
    restart_grace_ms: Millis
    nodes: tuple[NodeEntry, ...]
    founding: Electorate
    takeover_delay_ms: Millis | None
    """None means that the daemon computes it."""
    watchdog: Watchdog | None
    """The watchdog that the daemon feeds; None in the modes off and sbd."""
    uses_sbd: bool = False
    """`[watchdog] mode = "sbd"`. An arbiter needs no sbd even then."""
    ping: PingSettings | None = None
    disk: DiskSettings | None = None
    environment: dict[str, str]
    ocf_root: str
    secrets: str
    stand_in: str = ""
    """A shell script that is run in place of every agent, with the agent's command line as its arguments."""
    """The directory with the files that `secret:NAME` refers to."""
    log_file: str = ""
    """The file that gets the log in sentences; empty if there is none."""

    @property
    def own(self) -> NodeEntry:
        """This node's entry."""
        return next(entry for entry in self.nodes if entry.name == self.node)

    @property
    def remotes(self) -> tuple[NodeId, ...]:
        """The names of the remote nodes."""
        return tuple(entry.name for entry in self.nodes if entry.is_remote)

    @property
    def peers(self) -> tuple[NodeEntry, ...]:
        """The other nodes."""
        return tuple(entry for entry in self.nodes if entry.name != self.node)
