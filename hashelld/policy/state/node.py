"""A node as plans see it."""

from __future__ import annotations

from hashelld.cib.view import NodeView
from hashelld.model.agents.unasked import BARRED
from hashelld.model.history import ActionResult
from hashelld.model.ids import NodeId
from hashelld.policy.state.items import Item


class Node:
    """One node, with its view and its attributes. Remote and guest nodes are nodes as well."""

    __slots__ = (
        "attributes",
        "connection",
        "discovers",
        "fence_reason",
        "id",
        "index",
        "is_awaited",
        "is_dc",
        "is_fencing_useful",
        "is_guest",
        "is_leaving",
        "is_maintenance",
        "is_online",
        "is_pending",
        "is_remote",
        "is_remote_member",
        "is_standby",
        "is_standby_on_fail",
        "is_unclean",
        "is_unseen",
        "load",
        "needs_reset",
        "number",
        "pauses",
        "standby_reason",
        "unasked",
        "utilization",
        "view",
        "was_fenced",
    )  # fmt: skip

    def __init__(self, index: int, name: NodeId, view: NodeView | None, attributes: dict[str, str]) -> None:
        self.index = index
        self.id = name
        self.number = name
        self.view = view
        self.attributes = attributes
        """The permanent attributes, overlaid with the transient ones and with `#uname` and the like."""
        self.utilization: dict[str, int] = {}
        """Free capacity; placement subtracts what it assigns."""
        failures = view.status.failures if view else ()
        self.pauses = {str(one.resource): one for one in failures if one.pause_ms}
        """The resources whose next start here has to wait, because they keep failing; by their names in the history."""
        self.unasked: dict[str, tuple[Item, ActionResult]] = {}
        """The resources whose agents it cannot call, with their marks; by their names in the history."""
        self.is_dc = self.is_fencing_useful = False
        self.is_online = view is not None and view.online and not view.pending
        self.is_unclean = view is not None and (view.unclean or view.fence_requested)
        self.is_pending = view is not None and view.pending
        self.is_awaited = False
        """It is joining, perhaps after a short absence, and nothing starts before: what it runs is left alone."""
        self.is_leaving = view is not None and view.is_leaving and view.online
        self.is_unseen = view is None
        self.is_remote = view is not None and view.is_remote
        self.is_remote_member = view is not None and view.is_remote_member
        """A remote node of hashelld. It needs no connection, and its state is that of a member: not `is_remote`."""
        self.is_guest = False
        """It is a remote node whose host is a resource of the cluster (a container or a virtual machine)."""
        self.connection: Item | None = None
        """The resource that connects to a remote or guest node."""
        self.needs_reset = False
        """Remote: the connection failed, so nothing is known until it works again."""
        self.was_fenced = False
        """Remote: it is known to have been fenced since it was active."""
        self.is_standby = self.is_standby_on_fail = self.is_maintenance = False
        self.standby_reason = f"{name} in standby"
        self.fence_reason = ""
        self.discovers = True
        """resource-discovery-enabled: remote nodes may be exempt from probes."""
        self.load = 0
        """How many primitives placement has assigned to it."""

    def __repr__(self) -> str:
        return f"<node {self.id}>"

    @property
    def guest(self) -> Item | None:
        """The container or virtual machine that it is, or that is behind a removed connection to it."""
        return None if self.connection is None else self.connection.container

    @property
    def is_full(self) -> bool:
        """Is it a full node of the cluster, and no remote node of any kind?"""
        return not (self.is_remote or self.is_remote_member)

    def is_cut_from(self, item: Item) -> bool:
        """Is it known that the item can do no harm on this lost node?"""
        view = self.view
        return view is not None and view.unclean and bool(item.fencing_device) and item.fencing_device in view.cut

    def can_monitor(self, item: Item) -> bool:
        """Can it call the agent? If only new parameters are at fault, it monitors with those of the start."""
        _, mark = self.unasked.get(item.history_id, (None, None))
        return mark is None or (mark.operation == BARRED and self.index in item.old_on)

    def condemn(self, reason: str) -> None:
        """The node has to be fenced. A guest is fenced by restarting its container, so it may be back at once."""
        connection = self.connection
        if self.is_guest:
            guest = self.guest
            if guest is None or guest.is_failed or not guest.is_managed:
                return
            guest.is_failed = guest.is_recovering = self.needs_reset = True
        elif self.is_remote:
            if connection is not None and not connection.is_managed:
                return
            self.is_unclean = self.needs_reset = True
        else:
            self.is_unclean = True
        self.fence_reason = self.fence_reason or reason

    @property
    def is_usable(self) -> bool:
        """Can resources be assigned to it?"""
        is_there = self.is_awaited or (self.is_online and not self.is_pending)
        return is_there and not (self.is_unclean or self.is_standby or self.is_leaving or self.is_maintenance)

    @property
    def trouble(self) -> str:
        """Why resources cannot be assigned to it, in few words; empty if they can."""
        if self.is_unclean:
            reason = self.fence_reason or f"{self.id} {'was never seen' if self.is_remote else 'is unclean'}"
            return reason if self.id in reason else f"{self.id}: {reason}"
        if self.is_pending:
            return f"{self.id} is joining"
        if not self.is_online:
            return f"{self.id} is offline"
        if self.is_leaving:
            return f"the connection to {self.id} stops" if self.is_remote else f"{self.id} is leaving"
        if self.is_standby:
            return self.standby_reason
        return f"{self.id} in maintenance" if self.is_maintenance else ""
