"""Is the cluster fit to be disturbed? Pure.

A crash test, a rolling run, `cluster reconfigure` and the move to other cluster software ask this, and get the same
objections in the same words. Each names the concerns that it bears, and says why. All others hold it up, so a concern
that is added here counts for all of them. What speaks against only one procedure stays with that procedure.
"""

from __future__ import annotations

import enum
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from typing import Any, Final

import msgspec

from hashell.planning.readiness.voters import Voters
from hashell.planning.stale_copies import stale_copies
from hashell.planning.waiting.activity import operation_of, under_way, with_inherited
from hashelld.cib.document import Cib
from hashelld.cib.procedures import Procedure, records_in
from hashelld.cib.properties import properties
from hashelld.model.ids import Epoch, NodeId, Version, without_number
from hashelld.wire.client import StatusIs
from hashelld.wire.work import read_blocked


_JUDGED: Final = (
    *("cluster", "node", "dc", "phase", "quorum", "links", "setup", "wall_ms"),
    *("in_flight", "under_way", "pending", "unplanned", "blocked", "fencing"),
)
"""The fields of a status on which objections rest."""
_JUDGED_OF_NODE: Final = ("node", "failures", "attributes")


class Concern(enum.Enum):
    """What an objection is about."""

    UNHEARD = enum.auto()
    """The answering node does not hear a peer. That may also be one that only hashelld.toml names."""
    SUSPECT = enum.auto()
    """A peer's heartbeats are late, but it does not count as lost."""
    NO_DC = enum.auto()
    VOTES_CHANGING = enum.auto()
    UNCLEAN = enum.auto()
    JOINING = enum.auto()
    LEAVING = enum.auto()
    OFFLINE = enum.auto()
    FAILURE = enum.auto()
    """A resource has failed, and nobody has cleaned up."""
    STALE_COPY = enum.auto()
    """A node's copy of replicated data is not up to date, so another node may have the only good one."""
    UNPLANNED = enum.auto()
    BUSY = enum.auto()
    FENCING = enum.auto()
    BLOCKED = enum.auto()
    """The DC cannot do something that it should."""
    MAINTENANCE = enum.auto()
    ROLLING = enum.auto()
    """A rolling run has not ended."""
    PROCEDURE = enum.auto()
    """Another procedure has not ended."""


class Objection(msgspec.Struct, frozen=True):
    """One reason not to disturb the cluster."""

    concern: Concern
    text: str
    node: str = ""
    """The node that it is about, if any."""
    count: int = 0
    """How often a resource has failed: a further failure is a new objection."""
    resources: tuple[str, ...] = ()
    """The primitives that it is about; empty if it is also about something else."""


class Snapshot:
    """The cluster at one moment, as hashelld or Pacemaker reports it."""

    def __init__(self, status: StatusIs, cib: Cib) -> None:
        """`cib` is the applied configuration. An empty one hides STALE_COPY, MAINTENANCE and all procedures."""
        self.status = status
        self.cib = cib

    @cached_property
    def nodes(self) -> tuple[str, ...]:
        """The nodes that run the cluster software and resources: no arbiter, and no remote node of Pacemaker."""
        quorum = self.status.quorum
        remote = {node.id for node in self.cib.nodes if node.is_remote} - {*quorum.remotes}
        names = (view.node for view in self.status.nodes if not view.is_remote)
        return tuple(name for name in names if name not in remote and name != quorum.arbiter)

    @cached_property
    def members(self) -> frozenset[NodeId]:
        """Those of them that are in the cluster, and stay there."""
        joined = (view for view in self.status.nodes if view.online and not (view.pending or view.unclean))
        return frozenset(view.node for view in joined if view.node in self.nodes and not view.is_leaving)

    @cached_property
    def failures(self) -> Counter[tuple[NodeId, str]]:
        """The failures that nobody has cleaned up, by node and resource."""
        counts = Counter[tuple[NodeId, str]]()
        for view in self.status.nodes:
            for one in view.status.failures:
                counts[view.node, without_number(one.resource)] += one.count
        return counts

    def has_quorum_without(self, node: str) -> bool:
        """Can the other members go on, with the arbiter or quorum disk if that answers?"""
        voters = Voters(self.status, self.members)
        return voters.goes_on_without({NodeId(node)})

    def objections(self, bears: Collection[Concern] = (), bystanders: Collection[str] = ()) -> tuple[Objection, ...]:
        """What speaks against disturbing the cluster, but for the concerns that a procedure `bears`.

        The failures and operations of `bystanders` do not count either.
        """
        found = (*self._of_quorum(), *self._of_nodes(), *self._of_work(), *self._of_configuration())
        own = (one for one in found if not one.resources or {*one.resources}.difference(bystanders))
        return tuple(one for one in own if one.concern not in bears)

    def objections_of_configuration(self, bears: Collection[Concern] = ()) -> tuple[Objection, ...]:
        """Those of them that no waiting ends, because they stand in the configuration."""
        return tuple(one for one in self._of_configuration() if one.concern not in bears)

    def _of_quorum(self) -> Iterator[Objection]:
        status = self.status
        for link in status.links:
            if link.presence == "suspect":
                yield Objection(Concern.SUSPECT, f"the heartbeats of {link.node} are late", link.node)
            elif link.presence != "alive":
                yield Objection(Concern.UNHEARD, f"{status.node} does not hear {link.node}", link.node)
        if status.dc is None or not status.quorum.has_quorum:
            yield Objection(Concern.NO_DC, "there is no DC with a quorum")
        if status.quorum.changing:
            yield Objection(Concern.VOTES_CHANGING, "the votes are being changed")

    def _of_nodes(self) -> Iterator[Objection]:
        for view in self.status.nodes:
            node = view.node
            if view.unclean:
                yield Objection(Concern.UNCLEAN, f"{node} is lost, and not fenced yet", node)
            elif view.pending:
                yield Objection(Concern.JOINING, f"{node} is joining", node)
            elif not view.online:
                yield Objection(Concern.OFFLINE, f"{node} is offline", node)
            elif view.is_leaving:
                yield Objection(Concern.LEAVING, f"{node} is leaving", node)
        for (node, name), count in sorted(self.failures.items()):
            text = f"{name} has failed on {node}: fix that, then run resource cleanup {name}"
            yield Objection(Concern.FAILURE, text, node, count, (name,))
        for copy in stale_copies(self.cib, self.status.nodes):
            yield Objection(Concern.STALE_COPY, copy.text, copy.node)

    def _of_work(self) -> Iterator[Objection]:
        status = with_inherited(self.status, self.cib)
        if status.unplanned is not None:
            yield Objection(Concern.UNPLANNED, f"the DC has no plan: {status.unplanned.text}")
        if status.phase != "idle" or status.in_flight or status.pending:
            doing = ", ".join(step.text for step in under_way(status)) or status.phase
            yield Objection(Concern.BUSY, f"the cluster is not idle: {doing}", resources=_worked_on(status))
        yield from (Objection(Concern.FENCING, text) for text in status.fencing)
        for text in status.blocked:
            yield Objection(Concern.BLOCKED, text, resources=(read_blocked(text)[0],))

    def _of_configuration(self) -> Iterator[Objection]:
        records = records_in(self.cib)
        if properties(self.cib).is_in_maintenance:
            advice = "" if any(one.holds_maintenance for one in records) else ": maintenance off"
            text = f"the cluster is in maintenance, so nothing is moved or recovered{advice}"
            yield Objection(Concern.MAINTENANCE, text)
        for one in records:
            concern = Concern.ROLLING if one.procedure is Procedure.ROLLING else Concern.PROCEDURE
            yield Objection(concern, f"{one.text}: first use {one.again}, or give it up with {one.way_out}")


def _worked_on(status: StatusIs) -> tuple[str, ...]:
    operations = [operation_of(label) for label in status.in_flight]
    return () if None in operations else tuple(name for name, _node, _operation in filter(None, operations))


def status_in(printed: Mapping[str, Any]) -> StatusIs:
    """What a snapshot needs of the field `status` of `hashell --json status`.

    That has versions and agents as text for people, so they are left out, and with them the operations.
    """
    epoch = Epoch(0, NodeId(""))
    nodes = [{**one, "status": {name: one["status"][name] for name in _JUDGED_OF_NODE}} for one in printed["nodes"]]
    fields = {name: printed[name] for name in _JUDGED}
    return msgspec.convert({**fields, "nodes": nodes, "epoch": epoch, "version": Version(epoch, 0)}, StatusIs)
