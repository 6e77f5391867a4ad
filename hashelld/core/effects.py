"""Everything that a node can ask the outside world to do. The order matters: what follows a `Persist` waits for it."""

from __future__ import annotations

from enum import Enum
from typing import Final

import msgspec

from hashelld.agents.kinds import Invocation
from hashelld.agents.mounts import MountPoint
from hashelld.agents.needs import Guarding, Need, Service
from hashelld.agents.signs import Sign
from hashelld.model.addresses.floating import Identity
from hashelld.model.cut_off import CutOffFrom
from hashelld.model.ids import Incarnation, Millis, NodeId, ResourceId, Version
from hashelld.model.incident import Incident
from hashelld.model.secrecy.references import Parameters
from hashelld.wire.access_tokens import AccessToken, TokenIs
from hashelld.wire.attributes import KeptAttributes
from hashelld.wire.client import Answer
from hashelld.wire.log import Checkpoint, Entry
from hashelld.wire.peer import BeatContent, Envelope, Lease, WatchdogPromise
from hashelld.wire.sector import Sector
from hashelld.wire.self_check import Network
from hashelld.wire.started import SeenMount, SeenProcess, StartRecord


class Send(msgspec.Struct, frozen=True):
    """Send a message, which may be lost.

    The sender fills in `beat` (`Heartbeats.newest_from(receiver)`); everything else is complete.
    """

    envelope: Envelope


class SetBeat(msgspec.Struct, frozen=True):
    """From now on, beats say this."""

    content: BeatContent


class Remembered(msgspec.Struct, frozen=True, array_like=True, omit_defaults=True):
    """What a node remembers of a peer: its newest incarnation, and the newest version that it had stored."""

    incarnation: Incarnation
    stored: Version
    is_unread: bool = False
    """It last said that it reads no poison pills."""
    watchdog_promise: WatchdogPromise | None = None


class Persist(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """One atomic write to the store. Fields that are None are not written.

    `truncate_after` and `entries` belong together: the log after that version is set aside (kept in a table of its
    own), then the entries are appended. A checkpoint replaces the log up to its version.
    """

    token: int
    promised: int | None = None
    voted: NodeId | None = None
    truncate_after: Version | None = None
    entries: tuple[Entry, ...] = ()
    checkpoint: Checkpoint | None = None
    replaces_log: bool = False
    """With `checkpoint`: the whole log belongs to another history, and is set aside."""
    acknowledged: Version | None = None
    remember: dict[NodeId, Remembered] | None = None
    may_vote: bool | None = None
    """False while the node has got the log anew and has not been added to the electorate again."""


class Stored(msgspec.Struct, frozen=True, kw_only=True):
    """What the store contains at the start; the world reads it and passes it to `Node`."""

    incarnation: Incarnation
    """Already raised and stored for this start."""
    previous_counter: int = 0
    """The counter of the start before; 0 if the store knows of none."""
    promised: int = 0
    voted: NodeId | None = None
    checkpoint: Checkpoint | None = None
    """None: the store is empty."""
    entries: tuple[Entry, ...] = ()
    """The log after the checkpoint."""
    acknowledged: Version | None = None
    remembered: dict[NodeId, Remembered] = {}
    may_vote: bool = True
    was_set_aside: bool = False
    """The file was damaged and set aside: the node is empty, and must not create a cluster."""
    damaged_file: str = ""
    """Where a damaged store was set aside, until this node votes again. The log, if any, is what was left of it."""
    incidents: tuple[Incident, ...] = ()
    tokens: dict[str, AccessToken] = {}
    """Access tokens by their hashes."""
    devices: frozenset[ResourceId] = frozenset()
    """The last `KeepDevices` since this machine booted."""
    attributes: KeptAttributes | None = None
    """The last `KeepAttributes` of the daemon before this one, if the machine has not booted since."""
    leases: tuple[Lease, ...] = ()
    """The same for `KeepLeases`."""
    started: tuple[StartRecord, ...] = ()
    """What `KeepStarted` has kept since this machine booted."""
    is_first_since_boot: bool = False
    """No earlier daemon can have left anything running."""


class KeepAttributes(msgspec.Struct, frozen=True):
    """Keep this for the next daemon, until a reboot; None: keep nothing. It is done before any answer is sent."""

    kept: KeptAttributes | None


class KeepLeases(msgspec.Struct, frozen=True):
    """Keep these leases of tickets for the next daemon, until a reboot; nothing waits for it."""

    leases: tuple[Lease, ...]


class KeepStarted(msgspec.Struct, frozen=True):
    """Keep the record of an instance for the next daemon, until a reboot; None: delete it."""

    resource: ResourceId
    record: StartRecord | None


class KeepDevices(msgspec.Struct, frozen=True):
    """These fencing devices are started here. Keep that for the next daemon, until a reboot; nothing waits for it."""

    started: frozenset[ResourceId]


class KeepTokens(msgspec.Struct, frozen=True):
    """Access tokens were made, or ended. They are stored by their hashes, with the next `Persist`."""

    made: dict[str, AccessToken]
    ended: tuple[str, ...] = ()


class Record(msgspec.Struct, frozen=True):
    """Incidents began, changed or ended. They are on disk with the next `Persist` at the latest.

    Alerts and metrics begin here. `is_first`: this node noticed them, as DC. All others learn of them from it.
    """

    incidents: tuple[Incident, ...]
    dropped: tuple[str, ...] = ()
    """Ids of incidents that are too old to be kept."""
    is_first: bool = False


class Urgency(Enum):
    """Which agents go first if not all can run at once."""

    FENCING = "fencing"
    STOP = "stop"
    USUAL = "usual"
    MONITOR = "monitor"
    LOGS = "logs"


class Proof(msgspec.Struct, frozen=True, kw_only=True):
    """The processes to look for when an agent has exited. `AgentEnded.survivors` has those that live."""

    start_ms: Millis | None = None
    """What the start with this `RunAgent.start_ms` has left. It gets TERM, then KILL."""
    server: SeenProcess | None = None
    """This process. It gets no signal."""
    counts_marked: bool = False
    """All processes with the resource's mark. They get TERM if the agent has succeeded."""
    kills_marked: bool = False
    """KILL follows that."""
    may_signal: bool = False
    """Otherwise, nothing gets a signal."""
    is_patient: bool = False
    """A stop waits for their end for the rest of its timeout, and not only for a moment."""


class MountProof(msgspec.Struct, frozen=True, kw_only=True):
    """The disk to look for around the agent of a mount. `AgentEnded.holder` says what keeps it in use."""

    point: MountPoint
    known: SeenMount | None = None
    """What was mounted there earlier."""
    others: tuple[str, ...] = ()
    """The directories of this node's other mounts. The disk may stay mounted at those."""
    may_unmount: bool = False
    """Other mounts of the disk are detached."""
    may_signal: bool = False
    """Processes that hold it get TERM, then KILL."""
    is_patient: bool = False
    """As in `Proof`."""


class RunAgent(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Run a program without a shell, in a process group of its own, and report `AgentEnded` with this `run`.

    At the timeout, the group gets TERM, then KILL. `environment` is complete except for PATH, LC_ALL and the like.
    """

    run: int
    argv: tuple[str, ...]
    environment: dict[str, str] = {}
    stdin: str = ""
    timeout_ms: Millis
    parameters: Parameters = Parameters()
    label: str = ""
    is_unprivileged: bool = False
    """If the daemon is root, run it as the user hacluster. It gets no input."""
    may_be_root: bool = False
    """On a machine without hacluster, an unprivileged agent runs as root instead of nobody."""
    urgency: Urgency = Urgency.USUAL
    disks_parameter: str | None = None
    """See `Invocation`."""
    marked_as: ResourceId | None = None
    """The processes that it leaves behind are the `MarkedSign` of this resource."""
    resource: ResourceId | None = None
    operation: str = ""
    """What a resource agent is to do. If it cannot be killed, later agents of the resource may have to wait."""
    start_ms: Millis | None = None
    """Now, for a marked start. What it leaves behind also gets a mark of this start."""
    pid_files: tuple[str, ...] = ()
    """These are read before the agent runs, for `AgentEnded.server`."""
    proof: Proof | None = None
    mount: MountProof | None = None
    address: str = ""
    """An interface that is down may still have it. A stop that succeeds removes it; else see `AgentEnded.holder`."""

    @classmethod
    def of(
        cls,
        called: Invocation,
        run: int,
        label: str,
        urgency: Urgency = Urgency.USUAL,
        marked_as: ResourceId | None = None,
    ) -> RunAgent:
        """How to run an agent, as its class defines it."""
        return cls(
            run=run,
            argv=called.argv,
            environment=called.environment,
            stdin=called.stdin,
            parameters=called.parameters,
            timeout_ms=called.timeout_ms,
            label=label,
            urgency=urgency,
            disks_parameter=called.disks_parameter,
            marked_as=marked_as,
        )


class KillAgent(msgspec.Struct, frozen=True):
    """Kill the process group of a run now; `AgentEnded` follows with rc None."""

    run: int


class Watch(msgspec.Struct, frozen=True):
    """Watch this sign of a resource in place of its earlier one; None: watch nothing.

    `SignGone` follows once, when the sign goes, or at once if it has gone already. That ends the watch.
    """

    resource: ResourceId
    sign: Sign | None
    seen_ms: Millis = 0
    """When the monitor that saw the sign began."""


class Ping(msgspec.Struct, frozen=True):
    """Ping these addresses; `PingAnswered` follows for each that answers. Requests may be lost."""

    addresses: tuple[str, ...]


class DiskRound(msgspec.Struct, frozen=True, kw_only=True):
    """Write this node's sector to the quorum disk, **then** read all sectors; `DiskRead` or `DiskFailed` follows.

    Rounds are done one after the other. The order within a round keeps the disk's vote safe (hashelld-safety(7), Write
    to the quorum disk, then read). A round does not wait for a `Persist`: it writes only what is on this node's disk
    already.
    """

    token: int
    uuid: str = ""
    """If the disk has another uuid, nothing is written to it."""
    place: int = 0
    sector: Sector | None = None
    """None: nothing is written."""


class Announce(msgspec.Struct, frozen=True):
    """Announce again which node has these addresses (gratuitous ARP). This may fail."""

    addresses: tuple[tuple[str, str], ...]
    """(address, interface or empty)."""


class LookAtSbd(msgspec.Struct, frozen=True):
    """Report `SbdSeen` at once. `disks` are the paths that the configuration names."""

    disks: tuple[str, ...]


class CheckMachine(msgspec.Struct, frozen=True):
    """From now on, look for these needs and read these SBD disks. `MachineChecked` follows, and after each change."""

    number: int
    needs: tuple[Need, ...]
    disks: tuple[str, ...]
    addresses: tuple[Identity, ...] = ()
    """When one of these appears on the node, its network is asked whether another machine has it."""
    services: tuple[Service, ...] = ()
    """Would a boot start these?"""
    guarding: Guarding | None = None
    """systemd is to start those only for the cluster. None: the guard stays as it is."""


class WatchNetworks(msgspec.Struct, frozen=True, kw_only=True):
    """From now on, watch the networks of these addresses. `NetworksSeen` follows, and after each change."""

    addresses: dict[str, Identity] = {}
    """By resource, like `ping_nodes`."""
    ping_nodes: dict[str, tuple[str, ...]] = {}
    unwitnessed: frozenset[str] = frozenset()
    """The addresses for which only the node's own interface counts."""
    peers: tuple[NodeId, ...] = ()
    """Those that are heard."""
    late: tuple[NodeId, ...] = ()
    """Those of them whose heartbeats are late."""
    reports: tuple[Network, ...] = ()
    """What the peers see now."""
    reports_by_link: dict[str, tuple[Network, ...]] = {}
    """For each address of this node, those of the peers with which it exchanges heartbeats there."""
    is_told_by_all: bool = True
    """False: a newer report of a peer is on its way."""
    inherited: tuple[CutOffFrom, ...] = ()
    """The verdicts of the daemon before this one."""


class PeersAccept(msgspec.Struct, frozen=True):
    """The connected members, with the fingerprints of their keys if they have told them. A reload must keep them."""

    keys: dict[NodeId, tuple[str, ...]]


class CutOff(msgspec.Struct, frozen=True):
    """Until then, send nothing to peers and drop what they send, as if every cable were unplugged."""

    until_ms: Millis


FALL_SILENT: Final = CutOff(until_ms=1 << 62)
"""The clock never reaches that moment, so the peers fence this node."""


class Reply(msgspec.Struct, frozen=True):
    """Answer a shell, or send it an event of its subscription."""

    client: bytes
    ticket: int
    answer: Answer
    is_prompt: bool = False
    """It does not wait for the disk. An `AgentTold` never does."""


class SignIn(msgspec.Struct, frozen=True):
    """From now on, this connection belongs to the owner of the token. Then send the answer.

    Refuse it instead if this user may not talk to the daemon. The world knows the accounts of this machine.
    """

    client: bytes
    ticket: int
    answer: TokenIs


class TellLog(msgspec.Struct, frozen=True):
    """Answer a shell with the newest lines of the log (`LogIs`); the world keeps them."""

    client: bytes
    ticket: int
    limit: int


class Level(Enum):
    """Severity of a log event."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


class Note(msgspec.Struct, frozen=True):
    """Log this event. `core.log_lines.events` lists the names with their meaning."""

    event: str
    fields: dict[str, object] = {}
    level: Level = Level.INFO


class Arm(msgspec.Struct, frozen=True):
    """From now on, reset this node if the daemon is blocked for the watchdog's timeout.

    `Exit` takes this back: by then everything is stopped, or keeps running in maintenance.
    """


class SelfFence(msgspec.Struct, frozen=True):
    """Reset this node with everything that it runs, without waiting for anything. This cannot be taken back."""

    reason: str


class Exit(msgspec.Struct, frozen=True):
    """End the daemon; code 0 after leaving cleanly."""

    code: int
    reason: str


Effect = (
    Send
    | SetBeat
    | Persist
    | Record
    | KeepTokens
    | KeepStarted
    | KeepDevices
    | KeepAttributes
    | KeepLeases
    | RunAgent
    | KillAgent
    | Watch
    | Ping
    | DiskRound
    | Announce
    | LookAtSbd
    | CheckMachine
    | WatchNetworks
    | PeersAccept
    | CutOff
    | Reply
    | SignIn
    | TellLog
    | Note
    | Arm
    | SelfFence
    | Exit
)
