"""The policy engine's input: a snapshot of the cluster as the DC sees it."""

from collections.abc import Callable
from enum import Enum
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.model.agents.device import FABRIC
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NodeId, ResourceId


class NodeView(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The state of a node.

    online: it has joined in this epoch and accepts orders. unclean: it was lost and may still run resources, so it must
    be fenced before they are recovered. Neither: it left cleanly, is confirmed off, or is *pending*, which means that
    it is reachable but has not joined yet. A pending node gets no actions, and starts wait for it.
    """

    node: NodeId
    online: bool = False
    unclean: bool = False
    pending: bool = False
    is_leaving: bool = False
    """It asked to leave. Its resources are moved away, then a SHUTDOWN action lets it go."""
    fence_requested: bool = False
    """The administrator asked to fence it."""
    fence_reason: str = ""
    """Why it is unclean, for people. Empty if it simply stopped responding."""
    is_remote: bool = False
    """It is not a cluster member but is reached through a connection resource (remote, guest and bundle nodes).

    That resource determines its state, not `online` and `unclean`.
    """
    is_remote_member: bool = False
    """It is a remote node of hashelld: it has a daemon and a state like any member, but no vote, and is never DC."""
    closed: tuple[ResourceId, ...] = ()
    """The fabric devices that cut the node off, or may have. Its access must be checked and restored."""
    cut: tuple[ResourceId, ...] = ()
    """Those of them that confirmed it. Resources with such a `fencing-device` can do no more harm on the node."""
    can_cut: tuple[ResourceId, ...] = ()
    """The devices used as `fencing-device` that can cut the node off. If one has failed, the node is fenced instead."""
    outdated: tuple[ResourceId, ...] = ()
    """Resources that it has reported as stopped, but that a live migration may have brought here since."""
    unstoppable: tuple[ResourceId, ...] = ()
    """Primitives whose stop still fails here after several fencings. They are blocked, and it is not fenced again."""
    fenced_for: dict[ResourceId, int] = {}
    """The primitives that it could not stop or probe when it was fenced, with the times of the failures."""
    was_fenced: bool = False
    """It is a remote node that was fenced after its connection was lost."""
    was_in_maintenance: bool = False
    """It is a remote node that was in maintenance when its connection was lost."""
    status: NodeStatus


EXPIRED: Final = "expired"
"""A grant was not renewed in time."""
REBOOTED: Final = "rebooted"
"""Every node has booted since a grant, or is gone."""
UNCONFIRMED: Final = "unconfirmed"
"""This node has booted since a grant, and no other node has told it yet that the grant still counts."""
_LAPSES: Final = {
    EXPIRED: "has expired",
    REBOOTED: "is void since the site has rebooted",
    UNCONFIRMED: "is not confirmed since this node has booted",
}


class TicketState(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """Whether the cluster holds a ticket. With a ticket in standby, nothing new is started."""

    is_granted: bool = False
    is_standby: bool = False
    attributes: dict[str, str] = {}
    """Such as `last-granted` and booth's `owner`, `term` and `expires`. Times are in seconds since 1970."""
    lapse: str = ""
    """On hashelld, why the last grant does not count although nobody revoked it: one of the three words above."""
    ends_ms: int | None = None
    """On hashelld, when the grant ends by itself unless it is renewed (wall-clock milliseconds); None: never."""

    def told(self, name: str) -> str:
        """The state of the ticket with this name, for people."""
        if self.is_granted:
            return f"ticket {name} is {'in standby' if self.is_standby else 'granted'}"
        return f"ticket {name} {_LAPSES.get(self.lapse, 'is not granted')}"


class Expected(msgspec.Struct, frozen=True, order=True):
    """A resource that a plan has stopped in order to start it on this node."""

    resource: ResourceId
    node: NodeId
    has_run_there: bool
    """It restarts, and does not move."""


class Unmanaged(msgspec.Struct, frozen=True, omit_defaults=True):
    """What people may have changed by hand, so that it has to be probed before it is managed again."""

    resources: tuple[ResourceId, ...] = ()
    nodes: tuple[NodeId, ...] = ()
    """Those that were in maintenance."""
    probes: dict[ResourceId, tuple[NodeId, ...]] = {}
    """The probes that are due: for each resource, the nodes that have not answered yet."""
    leaving: tuple[NodeId, ...] = ()
    """The nodes that want to leave, and whose probes have become due for that reason."""
    resumed: tuple[ResourceId, ...] = ()
    """In the DC's summary: those of `resources` that are managed again, and only lack probes."""
    found: tuple[tuple[ResourceId, int, NodeId], ...] = ()
    """The copies that were found beside a held one: the resource, `started_ms` of the mark, and the copy's node."""


class Stack(Enum):
    """Whose rules apply to a view."""

    HASHELLD = "hashelld"
    """What it cannot run stays stopped, and it departs from Pacemaker's recovery where hashelld-policy(7) says so."""
    PACEMAKER = "pacemaker"
    """The histories have Pacemaker's digests. Bundles run, and resources connect to remote and guest nodes."""
    BARE_FILE = "bare file"
    """A file without a status, which does not say what will run it. Bundles are left alone, and nothing is refused."""


class ClusterView(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """The complete input of `plan`. Equal views give equal plans."""

    cib: Cib
    nodes: tuple[NodeView, ...] = ()
    has_quorum: bool = True
    may_start: bool = True
    """False while the DC may not order starts and promotions yet. Everything else is planned."""
    notifying: tuple[tuple[ResourceId, str], ...] = ()
    """Clones and tasks, such as `start`, of which an earlier plan has not finished to notify the instances."""
    restarting: tuple[tuple[ResourceId, NodeId], ...] = ()
    """Resources that have to restart on these nodes, because an earlier plan has started what they need."""
    expected: tuple[Expected, ...] = ()
    recovering: tuple[tuple[ResourceId, str], ...] = ()
    """`Recoveries.owed` of the plan before. It changes no action."""
    down: tuple[ResourceId, ...] = ()
    """The primitives that no online node has started, and that the DC does not know to be new."""
    unmanaged: Unmanaged = Unmanaged()
    """According to earlier plans of the DC."""
    has_retries: bool = False
    """The DC tries again what has failed on all nodes. Forecasts do not count on the success of that."""
    now_ms: int = 0
    """Wall-clock milliseconds, used for failure-timeout and rules."""
    dc: NodeId | None = None
    tickets: dict[str, TicketState] = {}
    reported: tuple[NodeId, ...] = ()
    """The order in which to read the nodes' histories, if it differs from the order of `nodes`."""
    feature_set: str = ""
    """The crm_feature_set of the XML from which this view was read. It is only written back, and decides nothing."""
    can_unfence: bool = False
    """Can nodes be unfenced? If not, devices with provides=unfencing only fence."""
    fabric: frozenset[str] = FABRIC
    """The fencing agents that only cut a node off from storage or network, according to their metadata."""
    can_reach: bool = False
    is_bare_file: bool = False
    """These two are how messages and JSON spell `stack`. Read that, and set it with `under`."""
    was_quorate: bool = True
    """Did this partition have quorum before? no-quorum-policy=suicide fences only then."""

    has_watchdog: bool | None = None
    """Do lost nodes reset themselves, so that no fencing device is needed? None: use the property have-watchdog."""
    new: tuple[ResourceId, ...] = ()
    """The primitives that are known to have never worked since they were added."""

    @property
    def stack(self) -> Stack:
        """Whose rules apply."""
        if self.can_reach:
            return Stack.PACEMAKER
        return Stack.BARE_FILE if self.is_bare_file else Stack.HASHELLD

    def under(self, stack: Stack) -> "ClusterView":
        """The same view under these rules."""
        return msgspec.structs.replace(self, can_reach=stack is Stack.PACEMAKER, is_bare_file=stack is Stack.BARE_FILE)

    @property
    def is_of_hashelld(self) -> bool:
        """Do the rules of hashelld apply?"""
        return self.stack is Stack.HASHELLD

    @property
    def is_of_pacemaker(self) -> bool:
        """Do the rules of Pacemaker apply?"""
        return self.stack is Stack.PACEMAKER

    def node(self, name: NodeId) -> NodeView | None:
        """The state of the node with this name."""
        return next((n for n in self.nodes if n.node == name), None)


Event = Callable[[ClusterView], ClusterView]
"""Something that happens to the cluster: it returns the view after it."""
