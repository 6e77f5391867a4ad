"""Entries of the replicated log. A quorum stores each one before it is acknowledged (hashelld-formats(5))."""

from enum import Enum
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.model.ids import Incarnation, NodeId, ResourceId, Version
from hashelld.model.secrecy.texts import masked_command


LOWEST: Final = "lowest"
HIGHEST: Final = "highest"
DISK: Final = "disk:"
"""Prefix of a quorum disk's name as a voter, followed by its UUID. No node can have such a name."""


BY_TOOL: Final = "agent-"
"""Begins the id of a commit that the daemon makes for `crm_attribute` and similar commands."""
FOR_RESOURCE: Final = "/"
"""If an agent has called the command, this and its resource end that id. A field would change the entry's digest."""

COMMAND_LENGTH_MAX: Final = 2_000
"""Longer command lines are cut."""


class Electorate(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The voters, their votes and the quorum modes. Only log entries change it."""

    votes: dict[NodeId, int]
    two_node: bool = False
    wait_for_all: bool = False
    tie_breaker: NodeId | None = None
    """The node that auto_tie_breaker chose. It has an extra half vote."""
    tie_order: tuple[str, ...] = ()
    """How to choose the tie-breaker when the voters change: LOWEST, HIGHEST, or names in order of preference."""
    last_man_standing_ms: int | None = None
    arbiter: str | None = None
    """The quorum disk (DISK and its UUID), which has a vote while the nodes' votes are even. None if there is none."""
    network_arbiter: NodeId | None = None
    """A node that runs no resources. It has a vote while the other nodes' votes are even, so that they cannot tie."""

    def with_votes(self, votes: dict[NodeId, int]) -> "Electorate":
        """The same quorum modes with other votes. The tie-breaker is chosen again from the voters.

        The choice depends on which nodes vote, never on which are online (hashelld-safety(7), One named tie-breaker).
        """
        if self.network_arbiter in votes:
            others = sum(count for name, count in votes.items() if name != self.network_arbiter)
            votes = {**votes, self.network_arbiter: 1 - others % 2}
        if not self.tie_order:
            return msgspec.structs.replace(self, votes=votes)
        voters = sorted(name for name, count in votes.items() if count > 0)
        named = {LOWEST: voters[:1], HIGHEST: voters[-1:]}
        found = (name for word in self.tie_order for name in named.get(word, [word]) if name in voters)
        tie_breaker = next((NodeId(name) for name in found), None)
        return msgspec.structs.replace(self, votes=votes, tie_breaker=tie_breaker)


_READ_LENGTH: Final = 4 * COMMAND_LENGTH_MAX
"""A command is masked before it is cut: the name of a secret may follow its value."""


class Author(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The author of a commit, according to the kernel's peer credentials and the shell."""

    user: str
    uid: int = -1
    node: NodeId | None = None
    pid: int = 0
    """For people only: by now, another process may have this number."""
    command: str = ""
    """The command line, with secrets masked."""
    groups: tuple[str, ...] = ()
    """The user's groups on the node where the command was run."""
    is_trusted: bool = False
    """The daemon's own user, or hacluster. Like root, they are not limited by access rights."""
    only_reads: bool = False
    """The user is not in the group haclient. No request of such a user is passed to another node."""

    def signature(self, command: str = "") -> "Author":
        """The part of the author that is stored."""
        stored = masked_command(command[:_READ_LENGTH])[:COMMAND_LENGTH_MAX] or self.command
        return Author(user=self.user, uid=self.uid, node=self.node, pid=self.pid, command=stored)


class Barrier(msgspec.Struct, frozen=True, tag="barrier"):
    """The first entry of a new DC. It acknowledges the entries that earlier epochs left."""


class Founding(msgspec.Struct, frozen=True, tag="founding"):
    """The first entry of a cluster: its id, its first electorate and its first configuration."""

    cluster: str
    electorate: Electorate
    cib: Cib


class Commit(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="commit"):
    """A change of the configuration. If the shell sends it again with the same `id`, it gets the same answer."""

    id: str
    author: Author
    edits: tuple[Edit, ...]
    base: Version

    @property
    def is_by_tool(self) -> bool:
        """Did the daemon make it for one of Pacemaker's commands?"""
        return self.id.startswith(BY_TOOL)

    @property
    def agent(self) -> str:
        """The resource whose agent has made it; empty if none has."""
        return self.id.partition(FOR_RESOURCE)[2] if self.is_by_tool else ""


class ElectorateChange(msgspec.Struct, frozen=True, omit_defaults=True, tag="electorate"):
    """A new electorate, valid from this entry on. Until it is acknowledged, the previous one must agree as well."""

    electorate: Electorate
    reason: str
    author: Author | None = None
    """The user who requested the change; None if the cluster itself made it."""
    is_forced: bool = False
    """A force-start: the user confirmed that the other nodes are off, so this electorate alone acknowledges."""


class Departure(msgspec.Struct, frozen=True, tag="departure"):
    """A node left cleanly, with everything stopped. This is valid only for this incarnation."""

    node: NodeId
    incarnation: Incarnation


class Return(msgspec.Struct, frozen=True, tag="return"):
    """A node has returned, with this incarnation. Earlier entries that say it is off are no longer valid."""

    node: NodeId
    incarnation: Incarnation


class Admission(msgspec.Struct, frozen=True, tag="admission"):
    """A remote node is a member from now on, until a commit deletes it. The electorate stays as it is."""

    node: NodeId


class Confirmation(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="confirmation"):
    """A fencing device or the administrator confirmed that a node is off. This is valid only for this incarnation."""

    node: NodeId
    incarnation: Incarnation
    by: str
    """The device, or `admin USER`, or `takeover-delay` (UNSAFE)."""


class PathState(Enum):
    """The state of a node's access path, which a fabric device can cut."""

    UNCERTAIN = "uncertain"
    """The device was told to cut or restore the path, and the result is not known."""
    CUT = "cut"
    """The device confirmed that the node is cut off."""
    RESTORING = "restoring"
    """The node is, or may be, restoring its access now. Until then, the device's answers prove nothing."""
    CONFIRMING = "confirming"
    """Like RESTORING, but the path was not known to be cut: a node that has joined makes sure that it has access."""


class Path(msgspec.Struct, frozen=True, array_like=True):
    """A node's access path through a device, if it is not known to be open. Only restoring the access opens it."""

    incarnation: Incarnation
    """The node's last known incarnation when this entry was written."""
    state: PathState


class PathChange(msgspec.Struct, frozen=True, kw_only=True, tag="path"):
    """The state of a node's access path through some devices has changed. None means that it is open again."""

    node: NodeId
    incarnation: Incarnation
    devices: tuple[ResourceId, ...]
    state: PathState | None


class Operation(msgspec.Struct, frozen=True, tag="operation"):
    """A user's command that does not change the configuration: clean up, fence, confirm a node off."""

    author: Author
    text: str


class Ticket(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What the log says of a ticket. Whether a grant counts also depends on its lease (`core.tickets.leases`)."""

    grant: Version | None = None
    """The entry that has granted or renewed it last; None if it is not granted."""
    is_standby: bool = False
    attributes: dict[str, str] = {}
    lapse: str = ""
    """Why the last grant has ended, if nobody revoked it: `EXPIRED` or `REBOOTED` of `cib.view`."""


class TicketChange(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="ticket"):
    """The new state of a ticket; None: it is forgotten."""

    name: str
    ticket: Ticket | None = None
    text: str = ""
    """What has changed, for people. Empty for a renewal, which the history leaves out."""
    author: Author | None = None
    """None if a grant has ended by itself."""


Change = (
    Barrier
    | Founding
    | Commit
    | ElectorateChange
    | Departure
    | Return
    | Confirmation
    | PathChange
    | Operation
    | Admission
    | TicketChange
)


class Entry(msgspec.Struct, frozen=True, kw_only=True):
    """An entry of the log."""

    version: Version
    change: Change
    previous: str
    """Digest of the previous entry."""
    document: str
    """Digest of the configuration after this entry."""
    at_ms: int
    """When the DC ordered the entry (wall-clock milliseconds). For people only."""


class Earlier(msgspec.Struct, frozen=True):
    """Entries up to a checkpoint that are kept for the history alone, and the configuration before them."""

    cib: Cib
    entries: tuple[Entry, ...]


class Checkpoint(msgspec.Struct, frozen=True, kw_only=True):
    """The combined result of all log entries up to `version`. The log before it may be deleted."""

    version: Version
    entry: str
    """Digest of the entry at `version`."""
    cluster: str
    cib: Cib
    electorate: Electorate
    previous_electorate: Electorate
    electorate_version: Version
    off: dict[NodeId, Incarnation] = {}
    """The nodes that left cleanly or were confirmed off. These incarnations run nothing."""
    off_by: dict[NodeId, str] = {}
    """How that is known: `left`, or the `by` of the confirmation."""
    paths: dict[NodeId, dict[ResourceId, Path]] = {}
    """By node and device: the access paths that are cut or not known to be open."""
    commits: dict[str, Version] = {}
    """Commits about whose outcome shells can still ask, by id."""
    members: dict[NodeId, int] = {}
    """All nodes that were added and not deleted, with their latest votes. No other node can run resources."""
    remotes: tuple[NodeId, ...] = ()
    """Those of the members that are remote nodes: they are in no electorate."""
    forced: tuple[Version, ...] = ()
    """The first entry of each force-start. Entries that others acknowledged from that serial on are lost."""
    by_agents: dict[str, bool] = {}
    """Whether an agent has written a value last (`cib.agents_values`)."""
    tickets: dict[str, Ticket] | None = None
    """None until the first entry about a ticket."""
    earlier: Earlier | None = None
    """Only that of a log's base counts (`core.earlier`)."""
