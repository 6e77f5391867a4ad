"""Everything that can happen to a node. The world puts these events into one queue; `Node.step` takes one at a time."""

from __future__ import annotations

import msgspec

from hashelld.agents.needs import Need, Service, Starter
from hashelld.agents.signs import Sign
from hashelld.model.addresses.floating import Identity
from hashelld.model.cut_off import CutOffFrom
from hashelld.model.ids import Incarnation, Millis, NodeId, ResourceId
from hashelld.wire.client import Request
from hashelld.wire.drops import Dropped
from hashelld.wire.log import Author
from hashelld.wire.peer import BeatContent, Envelope
from hashelld.wire.sector import DiskHeader, Sector
from hashelld.wire.self_check import Network, SbdDisk
from hashelld.wire.setup import Link
from hashelld.wire.started import SeenMount, SeenProcess


class HeardBeat(msgspec.Struct, frozen=True):
    """One authentic beat of a peer, as the thread for beats understood it."""

    sender: NodeId
    incarnation: Incarnation
    sequence: int
    echoed_ms: Millis | None
    """When this node sent the beat that it echoes; None if it echoes none of this incarnation."""
    at_ms: Millis
    content: BeatContent
    wall_ms: int
    """The sender's clock when it sent the beat."""
    missed: int = 0
    """How many of the peer's newest beats were lost on the way here."""


class BeatsHeard(msgspec.Struct, frozen=True):
    """The beats since the last report: at most one for each peer, the newest."""

    beats: tuple[HeardBeat, ...]


class PortRefused(msgspec.Struct, frozen=True):
    """A peer's kernel answered a beat with "port unreachable": the host runs, but its daemon does not."""

    peer: NodeId
    at_ms: Millis


class MessageHeard(msgspec.Struct, frozen=True):
    """A message of an authenticated peer: the identity of the connection is the sender of the envelope."""

    envelope: Envelope
    beat_sent_ms: Millis | None
    """When this node sent the beat that the envelope names (`Heartbeats.sent_ms`); None: too long ago, or never."""


class Persisted(msgspec.Struct, frozen=True):
    """The store reports that a `Persist` is on disk."""

    token: int


class StoreFailed(msgspec.Struct, frozen=True):
    """The disk failed, or did not answer for `initdead`: this incarnation of the node stores nothing any more."""

    reason: str


class StopsOverdue(msgspec.Struct, frozen=True):
    """Follows `StoreFailed` if the disk hangs or returns errors: stops that need it may never end."""


class DiskRead(msgspec.Struct, frozen=True):
    """A `DiskRound` is done: this was read after this node's sector was on the quorum disk."""

    token: int
    header: DiskHeader
    sectors: tuple[Sector | None, ...]
    """By place; None if the sector is unreadable."""


class DiskFailed(msgspec.Struct, frozen=True):
    """A `DiskRound` failed; this node's sector may be on the disk or not."""

    token: int
    reason: str


class AgentEnded(msgspec.Struct, frozen=True, kw_only=True):
    """A process of `RunAgent` ended. `rc` is None if it was killed at its timeout or could not be started."""

    run: int
    rc: int | None
    stdout: str = ""
    stderr: str = ""
    error: str = ""
    """Why it could not be started (no such file, not executable)."""
    is_shortage: bool = False
    """The `error` is no fault of a file: the machine lacks processes, memory or handles, or the file is busy."""
    duration_ms: Millis = 0
    server: SeenProcess | None = None
    """The main process that `RunAgent.pid_files` named before the agent ran."""
    survivors: tuple[int, ...] = ()
    """The processes of `RunAgent.proof` that still live."""
    has_leftovers: bool = False
    """After a stop with a proof, a process with the resource's mark lives, whether the proof counts it or not."""
    mount: SeenMount | None = None
    """The disk of `RunAgent.mount`."""
    holder: str = ""
    """What keeps that disk in use although it is unmounted, or what still has `RunAgent.address`, in words."""
    freed: tuple[str, ...] = ()
    """What was done to free it, in words."""


class SignGone(msgspec.Struct, frozen=True):
    """The sign of a `Watch` has gone."""

    resource: ResourceId
    sign: Sign
    reason: str
    """What has happened, for the log."""
    is_main: bool = True
    """False: the resource has several processes, and its first one lives."""


class SignFound(msgspec.Struct, frozen=True):
    """The search for the processes of a `Watch` has found one."""

    resource: ResourceId
    sign: Sign
    pid: int | None = None
    """The first of them."""


class LinkBack(msgspec.Struct, frozen=True):
    """The last start of an address has failed for lack of a link, and this node has the link again."""

    resource: ResourceId
    interface: str


class PingAnswered(msgspec.Struct, frozen=True):
    """An address answered a ping."""

    address: str
    sent_ms: Millis
    """When the request was sent."""


class SbdSeen(msgspec.Struct, frozen=True, kw_only=True):
    """What the sbd of this machine does, as the answer to `LookAtSbd`."""

    process: str = ""
    """Differs for each start of sbd; empty if it does not run."""
    default_disks: tuple[str, ...] = ()
    """The disks of sbd's own file."""
    places: dict[str, str] = {}
    """Which disk each path leads to."""
    slots: dict[str, str] = {}
    """The disks that it has watched since its start, each with the name of its slot there; empty if that is unknown."""
    ended: frozenset[str] = frozenset()
    """Those of them that it does not watch now."""


class MachineChecked(msgspec.Struct, frozen=True):
    """What was found for the `CheckMachine` with this number."""

    number: int
    flaws: dict[Need, str]
    """The needs that are not met, each with `Lack.why`."""
    disks: tuple[SbdDisk, ...]
    is_complete: bool = True
    """False: the look at the files hangs, or a disk has not had the time for its first answer."""
    disk_flaw: str = ""
    enabled: dict[Service, tuple[Starter, ...]] = {}
    """The services that a boot would start."""
    running: tuple[Need, ...] = ()
    """The units that run."""
    duplicates: dict[Identity, tuple[str, ...]] = {}
    """The hardware addresses of the other machines that have an address of this node."""
    hardware: tuple[str, ...] = ()
    """This machine's own."""
    unmounted: tuple[Need, ...] = ()
    """The files that are away only because the mount or link of another resource is."""


class NetworksSeen(msgspec.Struct, frozen=True, kw_only=True):
    """What was found for `WatchNetworks`."""

    networks: tuple[Network, ...] = ()
    cut_off: tuple[CutOffFrom, ...] = ()
    is_isolated: bool = False
    """The ping nodes and gateways have stopped answering in all of these networks, and nothing else answers."""


class KeysLoaded(msgspec.Struct, frozen=True):
    """The cluster keys in use, the active one first; sent at the start, and after a reload."""

    fingerprints: tuple[str, ...]
    is_file_refused: bool = False
    new: str = ""
    """`SelfCheck.new_key`."""


class ClientAsked(msgspec.Struct, frozen=True):
    """A request of a shell. `client` names the connection; `author` is the user, according to the kernel."""

    client: bytes
    ticket: int
    author: Author
    request: Request


class ClientGone(msgspec.Struct, frozen=True):
    """The connection ended, and its subscriptions with it."""

    client: bytes


class ClockSet(msgspec.Struct, frozen=True):
    """The clock minus CLOCK_BOOTTIME; reported at the start, and whenever the clock is set."""

    offset_ms: int


class DropsCounted(msgspec.Struct, frozen=True):
    """How many messages and requests were dropped before they reached the node, by kind; sent when there are more."""

    drops: tuple[Dropped, ...]


class KeysDiffer(msgspec.Struct, frozen=True):
    """These peers use another cluster key, at these addresses; sent when it changes."""

    peers: tuple[tuple[NodeId, str], ...]


class LinksHeard(msgspec.Struct, frozen=True):
    """The links of this node, and which peers are silent on each; sent at the start, and when it changes."""

    links: tuple[Link, ...]
    unconnected: tuple[NodeId, ...] = ()
    """The peers to which no connection can be made, so that messages take theirs."""


class WorkEnded(msgspec.Struct, frozen=True):
    """A plan or a check that went on beside the loop has ended. Its `Job` has the outcome."""


class Terminate(msgspec.Struct, frozen=True):
    """SIGTERM: stop resources, leave cleanly, end."""


class Woken(msgspec.Struct, frozen=True):
    """The time of `Node.deadline()` has come; nothing else happened."""


Event = (
    BeatsHeard
    | PortRefused
    | MessageHeard
    | Persisted
    | StoreFailed
    | StopsOverdue
    | DiskRead
    | DiskFailed
    | AgentEnded
    | SignGone
    | SignFound
    | LinkBack
    | PingAnswered
    | SbdSeen
    | MachineChecked
    | NetworksSeen
    | KeysLoaded
    | ClientAsked
    | ClientGone
    | ClockSet
    | DropsCounted
    | KeysDiffer
    | LinksHeard
    | WorkEnded
    | Terminate
    | Woken
)
