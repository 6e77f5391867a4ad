"""What a node has found out about itself and tells all others, so that every node foresees a takeover alike."""

from enum import IntEnum
from typing import Final

import msgspec

from hashelld.model.ids import Millis, NodeId


AGENT: Final = "agent"
UNIT: Final = "unit"
SECRET: Final = "secret"  # noqa: S105 - the name of a kind
INTERFACE: Final = "interface"


class Lack(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Something without which a node cannot run some resources, or call some fencing devices."""

    kind: str
    """One of the names above. A later release may send others."""
    name: str
    """The agent, the unit, the name of the secret, or the interface or network."""
    resources: tuple[str, ...] = ()
    """The ids of the primitives that need it."""
    why: str = ""
    """What is wrong, if it is there but cannot be used."""
    mend: str = ""
    """In `enabled_units`, what to do on the node."""
    was_never_there: bool = False
    """The daemon has missed it ever since it was first needed. False from 0.5.0."""


class SbdDisk(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A disk on which the node's sbd looks for poison pills."""

    path: str
    is_readable: bool = False
    uuid: str = ""
    """From its header, like the times. They stay as they were read last if the disk is lost."""
    msgwait_ms: Millis = 0
    watchdog_ms: Millis = 0


class Silence(msgspec.Struct, frozen=True, kw_only=True):
    """A time in which a peer was not heard, although its daemon ran on."""

    peer: NodeId
    length_ms: Millis
    ended_ms: int
    """By the peer's wall clock."""


class FailedAlert(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An alert whose last call for one of its recipients has failed."""

    alert: str
    reason: str
    """As for an operation, it has the last line that the program wrote."""


class Reached(IntEnum):
    """How a host answers. A ping says more: a firewall may stop everything but ARP."""

    NOT = 0
    BY_ARP = 1
    BY_PING = 2


class Network(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What a node sees of a network with floating addresses (`core.networks.judge`)."""

    interface: str
    resources: tuple[str, ...] = ()
    """The first of these addresses. They tell which networks of two nodes are the same."""
    reached: dict[str, Reached] = {}
    """The witnesses that answer."""
    neighbours: tuple[str, ...] = ()
    """The hosts that it asks because no other witness answers. The peers ask them, too."""
    clients: tuple[str, ...] = ()
    """Those of them that it has heard asking for a floating address."""
    has_outside: bool = False
    """A ping node or gateway has answered lately, so the node would notice that it is isolated."""
    is_steady: bool = True
    """Its link has not dropped lately."""
    is_watched: bool = True
    """False: nothing would tell for certain that this node is cut off."""
    has_carrier: bool = False
    """The interface is up, and has a carrier. Always false from 0.5.0."""
    moves: tuple[str, ...] = ()
    """It has given up an address lately, and works again: the kind of the fault, once for each move that it caused."""
    symptom: str = ""
    """For people: what is wrong with the interface, although the node does not count as cut off."""


class Duplicate(msgspec.Struct, frozen=True, kw_only=True):
    """A floating address on the node that other machines answer for, too."""

    resource: str
    ip: str
    hardware: tuple[str, ...]


# Why a node does not stop its former primary: `HeldPrimary.obstacle`. A later release may send others.
ALONE: Final = "alone"
"""It knows of no other primary."""
UNMANAGED: Final = "unmanaged"
LASTING: Final = "lasting"
"""Several stops have failed, or it was started again after each."""


class HeldPrimary(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A primitive that runs as a primary on the node, although it is held there."""

    resource: str
    obstacle: str = ""
    """Empty while it is being stopped."""


class SelfCheck(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The last result of one node."""

    lacks: tuple[Lack, ...] = ()
    is_arbiter_heard: bool = False
    """The network arbiter is connected to this node, or the quorum disk answers it."""
    sbd_disks: tuple[SbdDisk, ...] = ()
    silent: tuple[tuple[NodeId, ...], ...] = ()
    """For each of its links, the peers that it hears over another link, but not over this one."""
    narrow: tuple[tuple[str, NodeId], ...] = ()
    """Each of its addresses, and each peer, between which only large packets are lost."""
    unconnected: tuple[NodeId, ...] = ()
    """The peers that it hears, but cannot connect to."""
    silence: Silence | None = None
    """The longest recent one that came near `deadtime`."""
    unreached_pings: tuple[str, ...] = ()
    """The ping nodes and groups that do not answer it."""
    is_current: bool = True
    """False: it has not checked the answering node's configuration yet, or its check hangs. `lacks` may be old."""
    unlisted: int = 0
    """So many more resources lack something than a report has room for."""
    keys: tuple[str, ...] = ()
    """The fingerprints of the cluster keys that it accepts. It sends with the first."""
    new_key: str = ""
    """The one of them that a reload has added last; empty if the daemon has had them all since its start."""
    is_key_file_refused: bool = False
    """Its last reload was refused, so its next daemon may not start with these keys."""
    enabled_units: tuple[Lack, ...] = ()
    """What starts resources at boot."""
    stray_units: tuple[Lack, ...] = ()
    """Those that run although the node's history says that they are stopped."""
    held_primaries: tuple[HeldPrimary, ...] = ()
    disk_flaw: str = ""
    """A sentence if the disk of its state directory is full or read-only."""
    daemon_version: str = ""
    failed_alerts: tuple[FailedAlert, ...] = ()
    networks: tuple[Network, ...] = ()
    networks_serial: int = 0
    """Rises whenever `networks` changes. Heartbeats have it, too."""
    duplicates: tuple[Duplicate, ...] = ()
    hardware: tuple[str, ...] = ()
    """Its Ethernet addresses, to tell it from other machines. Empty on loopback."""
