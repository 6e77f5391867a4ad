"""Messages between nodes. Each one is sent in an `Envelope`, which the receiver checks in core.peers."""

from __future__ import annotations

import msgspec

from hashelld.cib.view import Unmanaged
from hashelld.model.action import Action
from hashelld.model.history import ActionResult, NodeStatus
from hashelld.model.ids import NO_INCARNATION, NO_VERSION, Epoch, Incarnation, NodeId, Number, ResourceId, Version
from hashelld.model.incident import Incident
from hashelld.wire.attributes import AttributeAnswer, ReadAttribute, WriteAttribute
from hashelld.wire.client import Answer, Request
from hashelld.wire.differences import StatusChange
from hashelld.wire.features import ATTRIBUTES, CHOSEN_FENCING, FEATURES
from hashelld.wire.fencing import AskDeviceCall, CallDevice, DeviceCalled, StopFencings
from hashelld.wire.log import Author, Checkpoint, Entry
from hashelld.wire.self_check import SelfCheck


class BeatContent(msgspec.Struct, frozen=True, array_like=True):
    """The part of a heartbeat that the main loop provides. The heartbeat thread adds the rest."""

    cluster: str
    """The cluster's id from its founding; empty while the store is empty."""
    file: str
    """Digest of the parts of hashelld.toml that are used to found the cluster, and of the timings."""
    promised: Epoch
    stored: Version
    """The version on this node's disk. The other nodes remember it."""
    hears: tuple[NodeId, ...]
    is_quorate_dc: bool
    is_voter: bool
    is_leaving: bool = False
    ends_itself: bool = False
    """A promise as of `stored`: without quorum it stops everything in time, or is reset (core.watchdog_promises)."""
    timings: str = ""
    """Digest of the timings alone."""
    shares_attributes: bool = False
    chooses_fencing: bool = False
    features: tuple[str, ...] = ()
    """What the daemon understands (`wire.features`), apart from the two that have a field above."""
    is_founded: bool = False
    """The founding that `cluster` names is acknowledged, and cannot be replaced any more."""
    reads_pill: bool | None = None
    """Its sbd reads what the poison-pill devices write. None: there is no such device."""
    unread: tuple[int, ...] = ()
    """The nodes that it last knew not to read pills, by `core.fencing.pills.mark_of`: names would not fit."""
    is_deciding: bool = False
    """It hears no DC, but may become one by a claim or with the quorum disk. Said only if there are remote nodes."""
    is_arbiter: bool = False
    """Its hashelld.toml says `arbiter = true` of this node, so it runs nothing, with or without a vote."""
    disk_trial: tuple[int, ...] = ()
    """Interval and tko, while the node writes and reads a quorum disk that has no vote."""
    slow_write_ms: Number = 0
    """How long its writes take, if that is too long for the timers."""
    narrow: tuple[int, ...] = ()
    """The peers to which all its links lose large packets, written as in `unread`."""
    networks_serial: Number = 0
    """That of its newest `SelfCheck`."""
    misses_messages: bool = False
    """It is about to fence the other node of its pair, whose heartbeats arrive, but whose messages do not."""

    def is_foreign_to(self, cluster: str) -> bool:
        """Does the sender certainly belong to another cluster than this one? An empty id is no cluster."""
        return bool(cluster) and self.cluster not in ("", cluster) and self.is_founded

    @property
    def is_too_old(self) -> bool:
        """Is the daemon older than `OLDEST_VERSION`?"""
        return not all(map(self.has, FEATURES))

    def has(self, feature: str) -> bool:
        """Does the daemon have this feature?"""
        flags = {ATTRIBUTES: self.shares_attributes, CHOSEN_FENCING: self.chooses_fencing}
        return flags.get(feature, False) or feature in self.features


class Beat(msgspec.Struct, frozen=True, array_like=True):
    """A heartbeat: the content of one datagram.

    `echo` is the newest sequence number that was received from the receiver, and `missed` how many of its latest
    heartbeats up to that one were lost.
    """

    sender: NodeId
    incarnation: Incarnation
    sequence: Number
    echo_incarnation: Incarnation
    echo: Number
    content: BeatContent
    wall_ms: int
    """The sender's wall clock. It affects no decision, but helps people to compare logs."""
    missed: int = 0
    copies_missed: tuple[int, ...] = ()
    """For each of the sender's links, how many large copies it has missed in a row (core.membership.large_packets)."""
    has_copy: bool = False
    padding: bytes = b""
    """Only in the large copy."""


class PreVote(msgspec.Struct, frozen=True, array_like=True, tag="prevote"):
    """Asks whether the receiver would vote for the sender. Nothing is written to disk."""

    number: Number
    version: Version
    is_handover: bool = False


class PreVoteAnswer(msgspec.Struct, frozen=True, array_like=True, tag="prevoted"):
    """`promised` is the highest number that the answering node has promised.

    `acknowledged` is the newest version that it knows to be acknowledged.
    """

    number: Number
    granted: bool
    promised: Number
    acknowledged: Version = NO_VERSION


class Vote(msgspec.Struct, frozen=True, array_like=True, tag="vote"):
    """A candidate asks for a vote, with this epoch number."""

    number: Number
    version: Version
    is_handover: bool = False


class VoteAnswer(msgspec.Struct, frozen=True, array_like=True, tag="voted"):
    """The vote is granted only after it is on disk."""

    number: Number
    granted: bool
    promised: Number
    acknowledged: Version = NO_VERSION


class Lease(msgspec.Struct, frozen=True, array_like=True):
    """That the grant of a ticket in this entry still counts, and for how long (`core.tickets.leases`)."""

    grant: Version
    ms: Number | None
    """In a message, the time that is left; for the next daemon, the end by the boot clock. None: it has no end."""


class Append(msgspec.Struct, frozen=True, array_like=True, tag="append"):
    """Log entries that follow `previous` (given by version and digest). Without entries, it only reports progress."""

    previous: Version
    previous_digest: str
    entries: tuple[Entry, ...]
    acknowledged: Version
    """The newest entry that is known to be acknowledged."""
    leases: tuple[Lease, ...] = ()


class Install(msgspec.Struct, frozen=True, array_like=True, tag="install"):
    """A complete checkpoint, for a node whose log is too old or differs."""

    checkpoint: Checkpoint
    acknowledged: Version


class Appended(msgspec.Struct, frozen=True, array_like=True, tag="appended"):
    """Up to `stored`, the log on disk is equal to the DC's. If `matches` is False, older entries are needed."""

    stored: Version
    matches: bool
    refused: Version = NO_VERSION
    """If `matches` is False: the `previous` version of the DC's entries, which is missing in this log."""
    applied: Number | None = None
    """The serial that the disk has as acknowledged (`core.dc.disk_wait`). None: this answer does not tell it."""


class LeftRunning(msgspec.Struct, frozen=True, kw_only=True):
    """This incarnation of a node was allowed to end in maintenance, with this status."""

    incarnation: Incarnation
    serial: Number
    """The entry of the log at which the node is known to have been in that maintenance."""
    status: NodeStatus


class Absence(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What a node has left behind when its daemon ended (core.absences)."""

    node: NodeId
    stamp: tuple[int, int] = (0, 0)
    """The number of the epoch in which it was written, and a count: the higher stamp is the newer record."""
    locks: dict[ResourceId, int] = {}
    """The resources that wait for the node (shutdown-lock), and since when (wall-clock milliseconds)."""
    left: LeftRunning | None = None
    stop_fencings: StopFencings | None = None


class WatchdogPromise(msgspec.Struct, frozen=True, array_like=True):
    """What a node has promised of its watchdog (core.watchdog_promises)."""

    incarnation: Incarnation
    """The newest one that was heard."""
    version: Version
    """The promise is known to hold at this entry of the log. `NO_VERSION`: there is none, or it has ended."""
    timings: str = ""
    """Digest of the timings of the node that has heard it."""
    is_older: bool = False
    """Unused. It keeps its position, because stored promises and those from 0.5.0 have it."""


class JoinRequest(msgspec.Struct, frozen=True, array_like=True, tag="join?"):
    """The DC asks a node to promise its epoch and to report its state.

    The node must not begin any more of the DC's orders up to number `void`.
    """

    void: Number = 0
    fenced_by: str = ""
    """The devices that said that this node is off. It is not, so it has to react (`fence-reaction`)."""
    outlived: Incarnation = NO_INCARNATION
    """The incarnation of this node without which the cluster has gone on: its transient attributes are void."""


class Join(msgspec.Struct, frozen=True, array_like=True, tag="join"):
    """The node has promised the epoch on disk and dropped orders that had not begun. It reports what is active.

    Operations that are still running are reported as pending.
    """

    status: NodeStatus
    void: Number = 0
    """Repeated from the request: no more orders up to this number will begin."""
    begun: tuple[Number, ...] = ()
    """The orders of this epoch that had begun. Their results will follow."""
    absences: tuple[Absence, ...] = ()
    """What earlier DCs have told this node. A DC whose daemon has just started does not know it."""
    leases: tuple[Lease, ...] = ()
    watchdog_promises: dict[NodeId, WatchdogPromise] = {}
    expects_migration: bool = False
    unmanaged: Unmanaged = Unmanaged()
    """What the last DC has told this node."""


class Order(msgspec.Struct, frozen=True, array_like=True, tag="order"):
    """Carry out this action once. `call` is the DC's number for it in this epoch."""

    call: int
    action: Action


class OrderResult(msgspec.Struct, frozen=True, array_like=True, tag="result"):
    """The result of an order. It is sent again until the DC confirms it."""

    call: int
    result: ActionResult


class ResultHeard(msgspec.Struct, frozen=True, array_like=True, tag="result-heard"):
    """The DC has received the result."""

    call: int


class Status(msgspec.Struct, frozen=True, array_like=True, tag="status"):
    """A node sends its own status to the DC."""

    status: NodeStatus
    incidents: tuple[Incident, ...] | None = None
    """All incidents that the node knows, if they still differ from the DC's after a while."""


class Report(msgspec.Struct, frozen=True, array_like=True, tag="report"):
    """A node tells the DC what has changed in its status since its last `Join`, `Status` or `Report`."""

    change: StatusChange


class ReportMissed(msgspec.Struct, frozen=True, array_like=True, tag="status?"):
    """The DC does not have the status with the serial `base`, which a `Report` has changed: it needs a `Status`."""

    base: int


class Picture(msgspec.Struct, frozen=True, array_like=True, tag="picture"):
    """The combined status of all nodes. The DC sends it to all nodes so that each can answer its shells."""

    nodes: bytes
    """Encoded `tuple[NodeView, ...]`."""
    plan: bytes
    """Encoded summary of what the DC does now."""
    incidents: tuple[Incident, ...] = ()
    """The incidents that are new or have changed."""
    digest: str = ""
    """Digest of all incidents that the DC knows."""
    memory: bytes = b""
    """What the next DC needs to continue the record of incidents (core.dc.incidents.recorder)."""
    absences: tuple[Absence, ...] = ()
    number: Number = 0
    """Counts the different pictures of an epoch, from 1."""


class PictureChange(msgspec.Struct, frozen=True, array_like=True, tag="picture-change"):
    """Turns the picture with the number `base` into the one with `number`. They are equal if nothing has changed."""

    base: Number
    number: Number
    news: bytes
    """Encoded `News` (core.dc.pictures.news)."""
    digest: str
    """Digest of all incidents that the DC knows."""


class PictureMissed(msgspec.Struct, frozen=True, array_like=True, tag="picture?"):
    """A member does not have the picture with the number `base`, which the DC has changed: it needs a `Picture`."""

    base: Number


class LeaveRequest(msgspec.Struct, frozen=True, array_like=True, tag="leave"):
    """The sender wants to leave: its resources should move away. Once none is active, it gets `LeaveGranted`."""


class LeaveGranted(msgspec.Struct, frozen=True, array_like=True, tag="left"):
    """The node may end: either its departure is acknowledged in the log, or it is in maintenance."""

    is_running: bool = False
    """In maintenance the node's resources keep running. The others leave them alone, and do not fence it."""


class Handover(msgspec.Struct, frozen=True, array_like=True, tag="handover"):
    """The DC hands over to the receiver, which must stand for election at once."""


class EndYourself(msgspec.Struct, frozen=True, array_like=True, tag="end"):
    """The DC fences the receiver, for which there is no device, through the receiver's own watchdog."""

    reason: str


class ExpectMigration(msgspec.Struct, frozen=True, array_like=True, tag="expect"):
    """The DC tells a node whether a live migration may arrive on it (core.dc.migration_targets)."""

    number: Number
    is_expected: bool


class ExpectMigrationHeard(msgspec.Struct, frozen=True, array_like=True, tag="expect-heard"):
    """The node has taken the `ExpectMigration` with this number."""

    number: Number


class Forward(msgspec.Struct, frozen=True, array_like=True, tag="forward"):
    """A shell's request, forwarded because only the DC can answer it."""

    ticket: int
    author: Author
    request: Request


class Forwarded(msgspec.Struct, frozen=True, array_like=True, tag="forwarded"):
    """The DC's answer to a forwarded request."""

    ticket: int
    answer: Answer


class Pulse(msgspec.Struct, frozen=True, array_like=True, tag="pulse"):
    """Shows that messages get through. It promises nothing, so it never has to wait for a slow disk."""

    padding: bytes = b""
    """Makes it fill a large packet. Such a pulse is answered with another of its size."""
    is_answer: bool = False
    """It answers a padded pulse, so large packets get through in both directions."""


class Refusal(msgspec.Struct, frozen=True, array_like=True, tag="refusal"):
    """The message had an older epoch or was for another incarnation. The envelope contains the newer epoch."""

    reason: str


class CheckTold(msgspec.Struct, frozen=True, array_like=True, tag="self-check"):
    """What the sender has found out about itself. It replaces reports of the same incarnation with a lower serial."""

    serial: Number
    basis: str
    """A digest of the configuration that was checked; empty if the check has not ended."""
    check: SelfCheck


class CheckHeard(msgspec.Struct, frozen=True, array_like=True, tag="self-check-heard"):
    """The receiver need not repeat this report."""

    serial: Number


Body = (
    PreVote
    | PreVoteAnswer
    | Vote
    | VoteAnswer
    | Append
    | Install
    | Appended
    | JoinRequest
    | Join
    | Order
    | OrderResult
    | ResultHeard
    | Status
    | Report
    | ReportMissed
    | Picture
    | PictureChange
    | PictureMissed
    | LeaveRequest
    | LeaveGranted
    | Handover
    | EndYourself
    | ExpectMigration
    | ExpectMigrationHeard
    | Forward
    | Forwarded
    | Pulse
    | Refusal
    | ReadAttribute
    | WriteAttribute
    | AttributeAnswer
    | CheckTold
    | CheckHeard
    | CallDevice
    | AskDeviceCall
    | DeviceCalled
)
UNORDERED = (Pulse, CheckTold, CheckHeard)
"""These promise nothing. They overtake what waits for the disk, and have no sequence number and no epoch."""


class Envelope(msgspec.Struct, frozen=True, array_like=True):
    """A message, with everything that the receiver needs to decide whether it may act on it."""

    cluster: str
    sender: NodeId
    sender_incarnation: Incarnation
    receiver: NodeId
    receiver_incarnation: Incarnation
    epoch: Epoch
    """The sender's promised epoch."""
    sequence: Number
    beat: Number
    """The receiver's newest heartbeat that the sender had received. It tells the receiver how old the message is."""
    body: Body
