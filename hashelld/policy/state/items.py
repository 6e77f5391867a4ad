"""Items: resources, expanded to their instances. All phases of planning share them.

An item is a primitive (or an instance of one), a group, a clone or a bundle; `children` and `parent` connect them. A
clone's children are its instances: primitives or groups. Each phase reads what earlier phases wrote; comments between
the fields say which phase writes them. Nodes are given by index.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING, Final

import msgspec

from hashelld.model.agents.unasked import UNANSWERED
from hashelld.model.history import ActionResult
from hashelld.model.resource import Agent, AttributeSet, Bundle, Clone, Group, Primitive
from hashelld.model.score import INFINITY, Score
from hashelld.policy.state.stages import Kind, Needs, Stage
from hashelld.policy.state.table import Table


if TYPE_CHECKING:
    from hashelld.policy.state.failures import Failure, Tally
    from hashelld.policy.state.operation import Op


UNAME: Final = "#uname"


class Item(msgspec.Struct, eq=False):
    """A resource, or an instance of one.

    `expand` writes the settings, `observe` the state from the histories, and the placing phase the rest.
    """

    index: int
    id: str
    kind: Kind
    parent: Item | None
    meta: dict[str, str]
    clone: Item | None = None
    """The clone that it belongs to, as an instance or part of one; else None."""
    source: Primitive | Group | Clone | Bundle | None = None
    """None for removed resources."""
    agent: Agent | None = None
    param_sets: tuple[tuple[AttributeSet, ...], ...] = ()
    """Its own parameters, then those of the group and clone around it."""
    has_node_params: bool = False
    """May its parameters depend on the node?"""
    reconnect_ms: int = 0
    """For a remote connection: how long to wait after a failure before the next try."""
    # Settings, filled in by expand
    priority: Score = 0
    stickiness: Score = 0
    threshold: Score = INFINITY
    failure_timeout_ms: int = 0
    keeps_trying: bool = False
    multiple_active: str = "stop_start"
    """stop_start, stop_only, block or stop_unexpected."""
    needs: Needs = Needs.QUORUM
    fencing_device: str = ""
    """For this item, a lost node is cut off by this device instead of being fenced."""
    target: Stage = Stage.UNKNOWN
    """The highest stage that target-role allows; UNKNOWN means no limit."""
    is_ordered: bool = True
    is_collocated: bool = True
    is_critical: bool = True
    is_managed: bool = True
    is_maintenance: bool = False
    is_unique: bool = False
    is_promotable: bool = False
    notifies: bool = False
    is_interleaved: bool = False
    allows_migration: bool = False
    is_watched: bool = True
    monitor_retries: int = 0
    allows_unhealthy: bool = False
    is_device: bool = False
    is_remote_connection: bool = False
    obstacle: str = ""
    """Why hashelld never runs it, with the advice. It is not started, probed or monitored, and fences no node."""
    instance_max: int = 1
    instance_node_max: int = 1
    instance_min: int = 0
    promoted_max: int = 1
    promoted_node_max: int = 1
    container: Item | None = None
    """The container that it runs in. When the container stops, this item stops too."""
    remote_node: int | None = None
    """The node that this connection or guest provides."""
    bundle_host: int | None = None
    """For a resource inside a bundle: the only node that it may run on."""
    is_isolated: bool = False
    """It is inside a bundle, so constraints of other resources do not apply to it."""
    bundled: Item | None = None
    """For a bundle: the clone of the resource inside."""
    is_bundle_container: bool = False
    # Written by observe
    is_removed: bool = False
    """It is in the status but not in the configuration."""
    is_surplus: bool = False
    """An instance beyond clone-max that was found in the status."""
    is_failed: bool = False
    is_failure_ignored: bool = False
    is_threshold_lifted: bool = False
    """After an ignored failure, Pacemaker disregards migration-threshold. hashelld disregards only that failure."""
    retried_on: tuple[int, ...] = ()
    """Nodes where it may run in spite of its fail counts, because it has no other node."""
    is_blocked: bool = False
    block_reason: str = ""
    is_stopped_for_good: bool = False
    """It is or was active on several nodes, and multiple-active is stop_only."""
    stays_stopped: str = ""
    """Why a failure keeps it stopped (on-fail=stop); its target is then Stopped."""
    stage: Stage = Stage.STOPPED
    """Its present stage; the highest one if it is active on several nodes."""
    pending: str = ""
    """The operation that is under way on `pending_node`; recurring monitors do not count."""
    pending_node: int | None = None
    is_start_pending: bool = False
    expected_on: int | None = None
    """An earlier plan has stopped it in order to start it there."""
    has_run_there: bool = False
    """It was stopped on that node, so it keeps its stickiness."""
    why_held: str = ""
    """Why it stays as it is for the sake of a stuck resource: `cannot stop: waits for …`."""
    why_unasked: str = ""
    """Why it stays as it is until its node can call its agent again."""
    awaits_answer_on: tuple[int, ...] = ()
    """The nodes on which it is held for that reason, unless a recovery waits for it."""
    spared_on: tuple[int, ...] = ()
    """Nodes that are fenced for its failure, unless there is a reason to spare them (`hashelld.policy.gains`)."""
    awaits_gain: bool = False
    """It is blocked after a failed stop, although the cluster has fencing."""
    released_on: tuple[int, ...] = ()
    """Nodes on which it has to stop although its agent does not answer."""
    may_be_promoted: bool = False
    """Its demote failed, or its probe has shown no role: until it has stopped, nobody knows that it is not promoted."""
    migrating_from: int | None = None
    migrating_to: int | None = None
    """The target of a half-finished migration. It continues if this node is still chosen."""
    lock_node: int | None = None
    lock_ms: int = 0
    """When `lock_node` was shut down; shutdown-lock reserves the item for that node."""
    is_stop_unexpected: bool = False
    """multiple-active=stop_unexpected applies: only the unexpected copies are stopped."""
    is_reload: bool = False
    banned_everywhere: str = ""
    is_recovering: bool = False
    """It failed, and on-fail is neither ignore nor demote."""
    # Written by the constraints' phase
    is_exclusive: bool = False
    """A location has resource-discovery=exclusive: on other nodes it is neither probed nor started."""
    lacks_ticket: bool = False
    """It may not run without a ticket that is missing. While nothing may start, `place` marks its dependents, too."""
    lacks_ticket_for_promotion: bool = False
    """The same for its promoted role."""
    # Written by place
    home: int | None = None
    is_assigned: bool = False
    is_assigning: bool = False
    next: Stage = Stage.UNKNOWN
    """The planned stage; UNKNOWN until the item is placed."""
    why_stopped: str = ""
    sort_index: Score = 0
    is_frozen: bool = False
    """It is not started or promoted, because the partition has no quorum (no-quorum-policy=freeze)."""
    promotion_priority: Score = 0
    is_merging: bool = False
    is_unplaceable: bool = False
    is_restarting: bool = False
    heeds_load: bool = False
    """With another load of the nodes, it might have got another node."""

    # Containers
    history_id: str = ""
    """The name in histories: for instances of anonymous clones the configured id ("web"), else the id."""
    base_id: str = ""
    """The configured id, without an instance number."""
    children: list[Item] = []
    ranked: list[Item] = []
    """The instances of a clone in the order in which they were placed or, if it is promotable, promoted."""
    ops: dict[tuple[str, int], Op] = {}
    """All configured operations by (name, interval_ms)."""
    params_by_node: dict[int | None, dict[str, str]] = {}
    """A cache for `parameters.parameters`, shared by the instances of a clone."""
    digests: dict[int | None, str] = {}
    """A cache for `parameters.own_digest`."""
    utilization: dict[str, int] = {}
    fillers: list[Item] = []
    """The items that run inside this container."""
    replicas: list[Replica] = []
    """For a bundle: its containers, each with its address, connection and resource inside."""
    active: list[int] = []
    """Nodes on which it is active, in the order found. For groups, clones and bundles, see `active_nodes`."""
    stages: dict[int, Stage] = {}
    """Stage by node, for the nodes in `active`."""
    known: set[int] = set()
    """Nodes on which its state is known, by a probe or any operation."""
    present: dict[int, None] = {}
    """Nodes that have a history of it."""
    failures: dict[int, Failure] = {}
    """The most severe failure, by node."""
    past_failures: dict[int, ActionResult] = {}
    """With hashelld: its last failure, by node, if a newer result has replaced it in `results`."""
    tallies: dict[int, Tally] = {}
    recurring: dict[int, dict[tuple[str, int], ActionResult]] = {}
    """Recurring operations under way, by node."""
    results: dict[int, list[ActionResult]] = {}
    """Its history by node, oldest first, pending last."""
    held_on: list[int] = []
    """Nodes on which it was active while it was unmanaged."""
    suspected_on: tuple[int, ...] = ()
    """Nodes that may have a copy beside the healthy one, but do not count as active (`history.suspects`)."""
    dangling: list[int] = []
    """Nodes with a copy that a migration left behind, and that has to stop."""
    last_agents: dict[int, Agent] = {}
    """The agent that it last ran with, by node."""
    bans: dict[int, str] = {}
    """Nodes from which a failure bans it, with the reason."""
    forced_stops: dict[int, str] = {}
    """Nodes where it must stop in any case, with the reason."""
    forced_demotes: dict[int, str] = {}
    """Nodes where it must be demoted (on-fail=demote), with the reason."""
    reschedules: dict[int, set[tuple[str, int]]] = {}
    """Recurring operations that must be scheduled again because their failure has expired, by node."""
    expired_locks: list[int] = []
    """Nodes whose shutdown lock has expired; their history of the item will be deleted."""
    old_on: tuple[int, ...] = ()
    """Nodes where it runs with a definition that is not configured any more: it was deleted or changed."""
    void_on: tuple[int, ...] = ()
    """Nodes with a history of it that says nothing, because its agent cannot work. It will be deleted."""
    ties_with: list[ColocationPair] = []
    """Colocations with this item as dependent."""
    ties_of: list[ColocationPair] = []
    """Colocations with this item as primary."""
    discovery: dict[int, str] = {}
    """resource-discovery by node, if a location sets it: always, never or exclusive."""
    role_scores: list[tuple[str, Score]] = []
    """The contributions to its promotion priority: source and score."""
    tickets: list[tuple[str, Stage]] = []
    """Tickets that it needs, with the role that needs them (UNKNOWN: any role)."""
    promotion_scores: list[tuple[str, Table]] = []
    """Locations for the promoted role, with the name of the constraint."""
    counts: dict[int, int] = {}
    """For a clone: the number of instances assigned to each node."""
    against: dict[tuple[str, int | None], Score] = {}
    """Negative scores by source and node (None: all nodes). See `Situation.note`."""
    table: Table = msgspec.field(default_factory=partial(Table, 0))

    def __post_init__(self) -> None:
        self.history_id = self.base_id = self.id
        if (parent := self.parent) is not None:
            self.clone = parent if parent.kind is Kind.CLONE else parent.clone

    def __repr__(self) -> str:
        return f"<{self.kind.name.lower()} {self.id}>"

    @property
    def top(self) -> Item:
        """The outermost group, clone or bundle around it, or the item itself."""
        found = self
        while found.parent is not None:
            found = found.parent
        return found

    @property
    def is_collective(self) -> bool:
        """Is it a group, a clone or a bundle?"""
        return self.kind is not Kind.PRIMITIVE

    @property
    def is_stuck(self) -> bool:
        """Can it not stop, or anything in it?"""
        if self.children:
            return any(child.is_stuck for child in self.children)
        return (self.is_blocked or bool(self.why_unasked)) and not self.is_managed

    @property
    def is_disabled(self) -> bool:
        """Does Pacemaker's status call it disabled? What hashelld never runs is blocked instead."""
        return self.target is Stage.STOPPED and not self.obstacle

    @property
    def is_shown_blocked(self) -> bool:
        """Does Pacemaker's status call it blocked? It has no word for a resource whose agent does not answer."""
        is_held = any(one.operation == UNANSWERED for at in self.active for one in self.results.get(at, ()))
        return self.is_blocked or is_held or bool(self.obstacle and not self.active)

    @property
    def is_anonymous(self) -> bool:
        """Does it belong to an anonymous clone, so that its instance number means nothing?"""
        clone = self.clone
        return clone is not None and not clone.is_unique

    @property
    def called(self) -> str:
        """Its name in messages: without the number of an anonymous instance."""
        return self.base_id if self.is_anonymous else self.id

    def primitives(self) -> Iterator[Item]:
        """The primitives in it, in order; for a primitive, itself."""
        if not self.children:
            if self.kind is Kind.PRIMITIVE:
                yield self
            return
        for child in self.children:
            yield from child.primitives()

    def active_nodes(self) -> list[int]:
        """The nodes on which any part of it is active, in the order found."""
        if not self.children:
            return self.active
        return list(dict.fromkeys(node for part in self.primitives() for node in part.active))

    def seats(self) -> list[int]:
        """The nodes on which it counts as present when it is placed: where it is active, or else expected."""
        expected = (part.expected_on for part in self.primitives() if part.expected_on is not None)
        return self.active_nodes() or list(dict.fromkeys(expected))

    def is_active(self) -> bool:
        """Is any part of it active anywhere?"""
        return bool(self.active) if not self.children else any(part.active for part in self.primitives())

    def highest_stage(self) -> Stage:
        """The highest stage of its parts."""
        return (
            self.stage if not self.children else max((part.stage for part in self.primitives()), default=Stage.STOPPED)
        )

    def highest_next(self) -> Stage:
        """The highest planned stage of its parts."""
        if not self.children:
            return self.next
        return max((part.next for part in self.primitives()), default=Stage.STOPPED)

    def containers(self) -> list[Item]:
        """The containers of a bundle, in order."""
        return [part for part in self.children if part.is_bundle_container]

    def op(self, name: str, interval_ms: int = 0) -> Op | None:
        """The configured operation of this name and interval."""
        return self.ops.get((name, interval_ms))


class Replica:
    """One container of a bundle, with its address, connection and resource inside."""

    __slots__ = ("address", "child", "connection", "container")

    def __init__(self, container: Item) -> None:
        self.container = container
        self.address: Item | None = None
        self.connection: Item | None = None
        self.child: Item | None = None
        """The instance that runs inside the container."""


class ColocationPair:
    """One colocation: the dependent follows the primary."""

    __slots__ = ("attribute", "dependent", "dependent_stage", "has_influence", "id", "is_explicit", "primary",
                 "primary_stage", "score")  # fmt: skip

    def __init__(self, name: str, dependent: Item, primary: Item, score: Score, *, is_explicit: bool = True) -> None:
        self.id = name
        self.dependent = dependent
        self.primary = primary
        self.score = score
        self.attribute = UNAME
        """The node attribute that is compared."""
        self.dependent_stage = Stage.UNKNOWN
        """The role that the dependent must have for the colocation to apply; UNKNOWN: any role."""
        self.primary_stage = Stage.UNKNOWN
        self.has_influence = True
        """Are the dependent's preferences taken into account when the primary is placed?"""
        self.is_explicit = is_explicit
        """Is it configured, rather than implied by a group, container or bundle?"""

    def __repr__(self) -> str:
        return f"<tie {self.id}: {self.dependent.id} with {self.primary.id} {self.score}>"

    @property
    def is_mandatory(self) -> bool:
        """Is it a requirement rather than a preference?"""
        return abs(self.score) >= INFINITY


def is_discovered(top: Item, item: Item, node: int) -> bool:
    """Do the location constraints (resource-discovery) allow a probe of the item on the node?"""
    word = item.discovery.get(node, "always")
    if item.is_exclusive or top.is_exclusive:
        return word == "exclusive"
    return word != "never"
