"""Messages between a shell and its local daemon: requests, answers, and events to which a shell can subscribe."""

from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit
from hashelld.cib.view import ClusterView, NodeView, Stack
from hashelld.model.ids import Epoch, NodeId, ResourceId, Version
from hashelld.model.incident import Incident
from hashelld.wire.access_tokens import TokenAnswer, TokenRequest
from hashelld.wire.drops import Dropped
from hashelld.wire.log import Author
from hashelld.wire.marks import Mark
from hashelld.wire.said import Said
from hashelld.wire.self_check import SelfCheck
from hashelld.wire.setup import Setup
from hashelld.wire.unknown import Unknown
from hashelld.wire.work import Block, Notice, Replanning, Takeover, UnderWay, Unplanned


PROTOCOL = 1
ASK_BYTES_MAX: Final = 7 << 20
"""Limit for a request: a commit can bring the largest configuration. Other requests have at most 1 MiB."""
PRINTED_LINES_MAX: Final = 2_000
ISOLATION_MIN_MS: Final = 1_000
"""The shortest cut that a crash test may ask for; the shell chooses the time."""
ISOLATION_MAX_MS: Final = 60_000
"""The longest such cut: it ends by itself, even if the shell is gone."""


class GetCib(msgspec.Struct, frozen=True, omit_defaults=True, tag="get-cib"):
    """Get the applied configuration and its version. Answer: `CibIs`."""

    serial: int | None = None
    """An earlier version. If it is not known any more, the answer is the applied one."""
    with_nodes: bool = False
    """Also what ran where at the end of that earlier version."""


class GetStatus(msgspec.Struct, frozen=True, tag="get-status"):
    """Get the status of the cluster as this node sees it. Answer: `StatusIs`."""


class MakeCommit(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="commit"):
    """Change the configuration. Answer: `Committed`, `Conflict` or `Refused`."""

    id: str
    base: Version
    edits: tuple[Edit, ...]
    command: str = ""
    force: bool = False


class GetForecast(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="get-forecast"):
    """Ask the DC what the cluster would do after these edits. Answer: `ForecastIs`."""

    state: str
    """The `state_digest` of the shell's view. The DC answers only if its own view is the same."""
    now_ms: int
    edits: tuple[Edit, ...]
    meant_to_stop: tuple[str, ...] = ()


class AskCommit(msgspec.Struct, frozen=True, tag="ask-commit"):
    """Ask for the outcome of a commit whose answer was lost. Answer: `Committed` or `Refused`(unknown-commit)."""

    id: str


class GetHistory(msgspec.Struct, frozen=True, omit_defaults=True, tag="get-history"):
    """Get the newest entries of the replicated log, and all incidents if wanted. Answer: `HistoryIs`."""

    limit: int = 50
    with_incidents: bool = False
    with_agents: bool = False
    """Also the commits of agents. They do not count for `limit`."""
    with_commands: bool = False
    """Also the marks of entries, the entries of `RecordCommand`, and `HistoryIs.user`."""


class RecordCommand(msgspec.Struct, frozen=True, tag="record-command"):
    """Write a command that is no commit into the log, so that `undo` does not pass over it. Answer: `Done`."""

    command: str
    mark: str


class Cleanup(msgspec.Struct, frozen=True, tag="cleanup"):
    """Forget failures and probe again. By default for all resources on all nodes. Answer: `Done`."""

    resource: ResourceId | None = None
    node: NodeId | None = None
    is_refresh: bool = False
    """Without a resource: also those that have not failed."""
    is_confirmed: bool = False
    """With a node: the resource, or without one all that were deleted, was stopped there by hand."""


FENCE_OPERATIONS: Final = ("off", "reboot")


class FenceNode(msgspec.Struct, frozen=True, tag="fence"):
    """Fence a node. With `confirm`, no device is called: the administrator confirms that it is off. Answer: `Done`."""

    node: NodeId
    confirm: bool = False
    operation: str = ""
    """One of `FENCE_OPERATIONS`, in place of stonith-action."""


class ChangeQuorum(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="change-quorum"):
    """Change the votes or the quorum modes. None leaves a setting as it is. Answer: `Done`, once it is acknowledged."""

    votes: dict[NodeId, int] = {}
    two_node: bool | None = None
    wait_for_all: bool | None = None
    tie_order: tuple[str, ...] | None = None
    """auto_tie_breaker: lowest, highest or node names. Empty turns it off."""
    last_man_standing: bool | None = None
    last_man_standing_window_ms: int | None = None
    arbiter: str | None = None
    """The node that becomes the arbiter; empty removes the arbiter."""
    disk: str | None = None
    """The path of the new quorum disk in hashelld.toml of the node that is asked; empty removes the disk."""

    @property
    def is_about_arbiters(self) -> bool:
        """Does it add or remove an arbiter or a quorum disk?"""
        return self.arbiter is not None or self.disk is not None


class ForceStart(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="force-start"):
    """Continue without quorum. The user confirms that all unreachable nodes are off, and accepts loss of data.

    Answer: `Done` once the node that received the request is DC. With `is_question`, nothing is done and `Done` says
    what may be lost.
    """

    is_question: bool = False


class SetAttribute(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="set-attribute"):
    """Set a transient attribute of a node; None removes it. Answer: `Done`.

    It lasts until the node reboots or leaves.
    `fail-count-RESOURCE#OPERATION_INTERVAL` sets how often an operation failed (`model.history.fail_count_name`).
    """

    node: NodeId
    name: str
    value: str | None = None
    delay_ms: int = 0
    """The change takes effect once the attribute has not been set again for this long."""


class SetTicket(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="set-ticket"):
    """Change a ticket in one step; None: as it is. Answer: `Done`, once a quorum has stored the change.

    The tickets are read from `StatusIs.view`.
    """

    ticket: str
    is_granted: bool | None = None
    is_standby: bool | None = None
    attributes: dict[str, str | None] = {}
    """The attributes to set; None deletes one. A grant ends at the `expires` that comes with it."""
    is_cleanup: bool = False
    """Forget all that is known of the ticket, which also revokes it. Nothing else may be asked for with this."""
    command: str = ""
    """The command line, for the history."""
    wall_ms: int | None = None
    """Set by the daemon that forwards the request: its wall clock, which is that of `expires`."""


class AgentAsk(msgspec.Struct, frozen=True, omit_defaults=True, tag="agent"):
    """An agent called one of Pacemaker's commands (hashelld.agents.shims). Answer: `AgentTold`, or as for a change."""

    words: tuple[str, ...]
    resource: str = ""
    """The agent's resource instance."""
    document: str = ""
    """The content of the file that the variable CIB_file names, for `crm_mon`."""


class GetLog(msgspec.Struct, frozen=True, omit_defaults=True, tag="get-log"):
    """Get the newest lines of this daemon's own log. Answer: `LogIs`."""

    limit: int = 1_000
    resource: ResourceId | None = None
    """Instead of the log: what the agents of this resource said last."""
    node: NodeId | None = None
    """The node on which they said it; by default this one."""
    after: tuple[str, ...] | None = None
    """Instead: what its service has printed since these `LogIs.mark`, of which the first is that of `node`."""
    has_ended: bool = False
    """The service runs on no node, so its last line is complete even without a newline."""


class Isolate(msgspec.Struct, frozen=True, tag="isolate"):
    """A test: for some time, this daemon neither sends anything to its peers nor receives from them. Answer: `Done`.

    The isolation ends by itself, even if the shell is gone, or when the daemon ends.
    """

    for_ms: int
    """Between `ISOLATION_MIN_MS` and `ISOLATION_MAX_MS`."""


class Acknowledge(msgspec.Struct, frozen=True, tag="acknowledge"):
    """A user has taken note of these incidents, which are over. Answer: `Done`."""

    ids: tuple[str, ...]


class Subscribe(msgspec.Struct, frozen=True, tag="subscribe"):
    """Send `Changed` whenever the status or the configuration changes, until the connection ends."""


Request = (
    GetCib
    | GetStatus
    | MakeCommit
    | GetForecast
    | AskCommit
    | GetHistory
    | GetLog
    | RecordCommand
    | Cleanup
    | FenceNode
    | Isolate
    | Acknowledge
    | Subscribe
    | SetAttribute
    | SetTicket
    | AgentAsk
    | ChangeQuorum
    | ForceStart
    | TokenRequest
)
"""core.rights defines exactly one permission for each request."""


class CibIs(msgspec.Struct, frozen=True, omit_defaults=True, tag="cib"):
    """The applied configuration."""

    version: Version
    digest: str
    cib: Cib
    by_agents: dict[str, bool] = {}
    """Whether an agent has written a value last (`cib.agents_values`), as far as that is known."""
    nodes: tuple[NodeView, ...] = ()
    """For `GetCib.with_nodes`; none if the daemon does not remember them, or access rights hide something."""


class LinkStatus(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The state of a peer, as the answering node sees it."""

    node: NodeId
    presence: str
    """alive, suspect, lost, left, or never (not heard from since this daemon started)."""
    silence_ms: int | None = None
    incarnation: str = ""
    clock_ahead_ms: int = 0
    """The peer's wall clock minus that of the answering node."""
    daemon_version: str = ""
    """Empty if it is not known: the peer is not heard or has not reported it yet."""


class QuorumStatus(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Votes and quorum. `reason` is short, such as "2 of 3 votes"; `verdict` shows the calculation."""

    has_quorum: bool
    votes: int
    total: int
    reason: str
    two_node: bool = False
    unsafe: tuple[str, ...] = ()
    """Reasons why the cluster is not safe ("two_node without fencing"). Empty if it is safe."""
    needed: int = 0
    """How many votes the answering node and the nodes that it can reach need for quorum."""
    rule: str = ""
    """majority, auto_tie_breaker, arbiter, two_node, wait_for_all, or joint (the electorate is being changed)."""
    decision: str = ""
    """What these votes allow: quorum, claim (quorum only after the peer is confirmed off), or none."""
    verdict: str = ""
    """For example "with quorum: 3 > 4/2"."""
    voters: dict[NodeId, int] = {}
    """The voters and their votes."""
    modes: tuple[str, ...] = ()
    """The quorum modes that are on, in words."""
    arbiter: NodeId | None = None
    """The voter that runs no resources."""
    pings: dict[str, bool] = {}
    """The ping nodes (and groups) of the answering node, and whether each one answers."""
    disk: str = ""
    """What is wrong with the quorum disk, as the answering node sees it. Empty if it is fine or there is none."""
    changing: bool = False
    """The newest electorate is not yet acknowledged, so the votes of the previous one are needed too."""
    remotes: tuple[NodeId, ...] = ()
    """The members that are remote nodes. They are not among the `voters`, and are never DC."""


NODE_LEVEL: Final = "node"
RESOURCE_LEVEL: Final = "resource"


class Fenced(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """A fencing action that has ended."""

    target: NodeId
    operation: str
    by: NodeId
    """The node that called the devices."""
    device: str
    """The devices that fenced the node, or the last one that failed."""
    ok: bool
    reason: str = ""
    """Why it failed."""
    ended_ms: int = 0
    """Wall-clock milliseconds."""
    duration_ms: int = 0
    times: int = 1
    """How many times in a row it failed like this. The other fields describe the last time."""
    level: str = NODE_LEVEL
    """RESOURCE_LEVEL means that a fabric device only cut off the node's access or (`on`) restored it."""
    survived: str = ""
    """The incarnation of the target that was alive although the devices had reported success."""
    ordered_by: NodeId | None = None
    """The DC, if it had another node call the devices."""


class WatchdogStatus(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The watchdog. It resets the answering node if the daemon hangs or resources do not stop after losing quorum."""

    mode: str = "off"
    """device, supervisor, sbd, or off. With the last two, hashelld feeds no watchdog, and `timeout_ms` is 0."""
    timeout_ms: int = 0
    stop_budget_ms: int = 0
    is_armed: bool = False
    ended: str = ""
    """Why this node is being reset."""
    fenced_after_ms: int | None = None
    """How long after its loss a node counts as fenced by its watchdog (stonith-watchdog-timeout). None: never."""
    has_nowayout: bool = False
    """It cannot be stopped, so it also resets the node after the daemon has stopped cleanly."""


HIDDEN_QUORUM = QuorumStatus(has_quorum=False, votes=0, total=0, reason="hidden by access rights")
"""The quorum in the status of a user who may not read the state of the cluster."""


class StatusIs(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="status"):
    """The answer to `GetStatus`. With `nodes` and the applied `Cib`, the shell can simulate the cluster offline."""

    cluster: str
    """The cluster's name from hashelld.toml."""
    node: NodeId
    """The answering node."""
    dc: NodeId | None
    epoch: Epoch
    phase: str
    """starting, electing, following, joining, planning, executing, idle, leaving (core.controller)."""
    version: Version
    quorum: QuorumStatus
    links: tuple[LinkStatus, ...]
    nodes: tuple[NodeView, ...]
    """The nodes' states as last received from the DC; the answering node's own state is always current."""
    unknown: tuple[Unknown, ...] | None = None
    """The nodes on which it is not known what is running; None: no hashelld has reported it."""
    in_flight: tuple[str, ...] = ()
    """Labels of the actions that the DC has ordered and that have not ended yet."""
    under_way: tuple[UnderWay, ...] = ()
    """The operations of resources among them, as values."""
    takeovers: tuple[Takeover, ...] = ()
    """The lost nodes whose resources wait before they are started elsewhere."""
    replanning: Replanning | None = None
    """Set while plans are replaced again and again before they are carried out."""
    unplanned: Unplanned | None = None
    """Set while planning fails, or takes remarkably long."""
    pending: int = 0
    """How many actions of the current transition have not begun."""
    blocked: tuple[str, ...] = ()
    blocks: tuple[Block, ...] = ()
    """`blocked` as values, without the line for `unplanned`. Empty if this node or the DC is of 0.5.0."""
    fencing: tuple[str, ...] = ()
    fenced: tuple[Fenced, ...] = ()
    """The latest fencing actions of this DC, or of this node if there is no DC. The newest comes last."""
    incidents: tuple[Incident, ...] = ()
    """The incidents that are not over or ended in the last day, the oldest first."""
    lacked_by: dict[str, tuple[NodeId, ...]] = {}
    """Only the shell of 0.5.0 reads this and `refusals`. It uses no feature that is not named here without peers."""
    can_forecast: bool = False
    """There is a DC, and the user may ask it for `GetForecast`."""
    refusals: dict[str, str] = {}
    """An empty text for each feature of `OF_ALL_NODES`. Without one, the shell of 0.5.0 refuses the feature."""
    pills: dict[NodeId, str] = {}
    """Why a pill does not count for a node; empty if its sbd reads it. Without nodes that are off or unknown."""
    unpromised: dict[NodeId, str] = {}
    """The nodes whose watchdogs would not count although the configuration relies on them, each with the reason."""
    notices: tuple[str, ...] = ()
    """Warnings: `history lost`, a hashelld.toml that disagrees with the electorate, missing privileges…"""
    known_notices: tuple[Notice, ...] = ()
    """Some of `notices`, with what they are about. This and the next two are empty from 0.5.0."""
    outside: tuple[NodeId, ...] = ()
    """The nodes that the answering node's hashelld.toml names, but that are not in the cluster."""
    left_out: tuple[NodeId, ...] = ()
    """The nodes that are up again but have not joined, so that the DC goes on without them."""
    watchdog: WatchdogStatus | None = None
    """None if it is unknown because no daemon answered."""
    drops: tuple[Dropped, ...] = ()
    """Dropped messages of the answering node; kinds that did not occur are left out."""
    wall_ms: int = 0
    daemon_version: str = ""
    may_change: bool = True
    """May the user who asked change anything? Access rights (enable-acl) can forbid it."""
    is_restricted: bool = False
    """Access rights hide parts of the configuration or the status from the user who asked."""
    hides_secrets: bool = False
    """That user gets stars for some secrets of the configuration."""
    may_not_fence: tuple[NodeId, ...] = ()
    """The nodes that that user may not fence."""
    setup: Setup | None = None
    """None if no hashelld has reported it."""
    view: ClusterView | None = None
    """Further input for the policy, if it needs any. Its configuration and nodes are left empty.

    hashelld sends it only if it knows of tickets, or has `new`.
    """

    @property
    def checks(self) -> dict[NodeId, SelfCheck]:
        """What the nodes say of themselves; empty without `setup`."""
        return {} if self.setup is None else self.setup.checks

    @property
    def online_checks(self) -> dict[NodeId, SelfCheck]:
        """Those of the nodes that are online, in their order."""
        return {one.node: self.checks[one.node] for one in self.nodes if one.online and one.node in self.checks}


class Committed(msgspec.Struct, frozen=True, omit_defaults=True, tag="committed"):
    """The commit is on the disks of a quorum. `warning` is set if it may still be lost (UNSAFE)."""

    version: Version
    warning: str = ""


class Conflict(msgspec.Struct, frozen=True, tag="conflict"):
    """Somebody else has changed an object since the base version. `theirs` is the current configuration."""

    version: Version
    theirs: Cib
    objects: tuple[str, ...]
    by: Author
    login: str = ""


class HistoryEntry(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """An entry of the replicated log, for people. Only commits have `edits`. `login` is the caller of sudo."""

    version: Version
    at_ms: int
    kind: str
    text: str
    author: Author | None = None
    edits: tuple[Edit, ...] = ()
    words: str = ""
    """What a commit has changed, or another entry as a sentence. Empty if `text` says it."""
    agent: str = ""
    """The resource whose agent has made the commit."""
    mark: Mark | None = None
    login: str = ""


class HistoryIs(msgspec.Struct, frozen=True, omit_defaults=True, tag="history"):
    """Log entries and incidents, the newest last. `incidents` is None if they were not wanted."""

    entries: tuple[HistoryEntry, ...]
    incidents: tuple[Incident, ...] | None = None
    user: str = ""
    """For `GetHistory.with_commands`: who has asked."""
    groups: tuple[str, ...] | None = None
    """The groups of that user, if access rights limit what the user may change."""


class ForecastIs(msgspec.Struct, frozen=True, omit_defaults=True, tag="forecast"):
    """An encoded `Course`, which no daemon's loop has to read. Without one, the shell plans by itself."""

    course: bytes = b""


class LogIs(msgspec.Struct, frozen=True, omit_defaults=True, tag="log"):
    """Lines of the daemon's log, the newest last."""

    lines: tuple[str, ...]
    said: tuple[Said, ...] = ()
    mark: str = ""
    has_skipped: bool = False


class Done(msgspec.Struct, frozen=True, omit_defaults=True, tag="done"):
    """The request was carried out or has begun; `text` says what is done."""

    text: str = ""
    is_refreshed: bool = False
    """A `Cleanup` was carried out as the refresh that it asked for. The shell of 0.5.0 reads this."""
    released: tuple[ResourceId, ...] = ()
    """The resources whose shutdown locks a `Cleanup` has ended. Their node is offline, so nothing was probed."""
    version: Version | None = None
    """The entry that has recorded a command, or changed a ticket: the answering node's status shows that change."""
    is_queued: bool = False
    """A `Cleanup` waits on the DC, as `text` says."""


class Refused(msgspec.Struct, frozen=True, omit_defaults=True, tag="refused"):
    """The request was not carried out. After an objection, the commit would be accepted with `force`.

    `code` is stable: no-quorum, no-dc, permission, token, invalid, unknown-node, unknown-commit, lost, or objection.
    """

    code: str
    text: str
    details: tuple[str, ...] = ()


class AgentTold(msgspec.Struct, frozen=True, omit_defaults=True, tag="agent-told"):
    """The output of the agent's command, and its exit code."""

    code: int = 0
    out: str = ""
    err: str = ""
    is_for_shell: bool = False
    """The daemon does not answer this: run the same command with `hashell.compat.pacemaker`."""


class Changed(msgspec.Struct, frozen=True, tag="changed"):
    """Something changed: the shell should request again what it shows."""

    what: str
    """status, cib, or event."""
    text: str = ""


Answer = (
    CibIs
    | StatusIs
    | Committed
    | Conflict
    | ForecastIs
    | HistoryIs
    | LogIs
    | Done
    | Refused
    | Changed
    | AgentTold
    | TokenAnswer
)
"""`Refused(no-quorum)` means that nothing was changed. `Refused(lost)` means that the outcome is unknown (exit 4)."""


class Ask(msgspec.Struct, frozen=True, array_like=True):
    """Wraps a request. The answer has the same `ticket`."""

    protocol: int
    ticket: int
    request: Request


class Tell(msgspec.Struct, frozen=True, array_like=True):
    """Wraps an answer. Events of a subscription have the subscription's ticket."""

    protocol: int
    ticket: int
    answer: Answer


def told_outside(name: str) -> str:
    """How the notice about a node that only hashelld.toml names begins. Shells search for it, so keep the words."""
    return f"hashelld.toml on this node names {name}, which is not in the cluster"


def view_of(status: StatusIs, cib: Cib) -> ClusterView:
    """The input for planning: a configuration with a status."""
    if status.view is not None:
        return msgspec.structs.replace(status.view, cib=cib, nodes=status.nodes)
    return ClusterView(
        cib=cib,
        nodes=status.nodes,
        has_quorum=status.quorum.has_quorum,
        now_ms=status.wall_ms,
        dc=status.dc,
        has_watchdog=None if status.watchdog is None else status.watchdog.fenced_after_ms is not None,
        can_unfence=True,
    ).under(Stack.HASHELLD if status.node else Stack.BARE_FILE)
