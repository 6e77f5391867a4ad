"""What a node reports of its voters, timers, links and fencing agents, so that a shell can foresee a takeover."""

import msgspec

from hashelld.model.agents.abilities import Abilities
from hashelld.model.ids import Millis, NodeId
from hashelld.model.incident import Incident
from hashelld.wire.log import Electorate
from hashelld.wire.self_check import SelfCheck


class Timers(msgspec.Struct, frozen=True, kw_only=True):
    """The times that pass between the loss of a node and the takeover."""

    deadtime_ms: Millis = 0
    """A silent node counts as lost after this time. For corosync: `token`."""
    takeover_ms: Millis = 0
    """Without fencing, the resources of a lost node start elsewhere after this time."""
    election_ms: Millis = 0
    """About how long it takes to choose a new DC."""
    membership_ms: Millis = 0
    """How long the others take to agree that a node is lost. For corosync: `consensus`."""
    ended_ms: Millis | None = None
    """With a watchdog: so long after its loss, a node runs nothing any more."""
    disk_ms: Millis = 0
    """After so long, the quorum disk gives the vote of a lost DC to another node."""
    remote_takeover_ms: Millis = 0
    """`takeover_ms` for a remote node; 0 if there is none."""


class Link(msgspec.Struct, frozen=True, kw_only=True):
    """One of the networks between the nodes, as the answering node sees it."""

    address: str
    """The answering node's own address in it."""
    peers: tuple[NodeId, ...] = ()
    """The peers that have an address in it."""
    silent: tuple[NodeId, ...] = ()
    """Those of them that are heard over another link, but not over this one."""
    is_missing: bool = False
    """The answering node's machine does not have `address` at the moment."""
    narrow: tuple[NodeId, ...] = ()
    """The peers to or from which it loses large packets, but not small ones."""


class Setup(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What decides about a takeover, besides the configuration."""

    electorate: Electorate
    timers: Timers
    is_arbiter_heard: bool = False
    """The network arbiter is connected, or the quorum disk answers."""
    links: tuple[Link, ...] = ()
    pings: dict[str, tuple[str, ...]] = {}
    """The addresses of each ping node or group."""
    pings_required: int = 0
    agents: dict[str, Abilities] = {}
    """What the configured fencing agents can do, by their types, as far as their metadata was read."""
    distrusts: tuple[Incident, ...] = ()
    """The records of devices that a node has survived. `takeover.distrust` tells which of them apply."""
    checks: dict[NodeId, SelfCheck] = {}
    """What each node that is heard says of itself."""
    has_default_delay: bool = False
    """This is a pair with `two_node`, and both daemons know the default fencing delay."""
