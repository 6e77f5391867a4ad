"""Reads from the configuration how a resource is stopped. Each node does so itself, so it works under any DC.

A stop and a demote get the longest timeout that they have had since the start. The exception is a stop that has had
only its default: a timeout that is written for it applies at once, even if it is shorter.
"""

from __future__ import annotations

from hashelld.cib.document import RSC_DEFAULTS, Cib
from hashelld.cib.maintenance import KEEP_RUNNING, MAINTENANCE, is_in_maintenance
from hashelld.cib.properties import properties
from hashelld.cib.resources import effective_agent
from hashelld.cib.stop_order import stopped_after
from hashelld.model.agents.units import FOLLOWS_UNIT
from hashelld.model.constraint import Colocation, Location
from hashelld.model.history import StopTerms
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.node import Node
from hashelld.model.resource import Agent, Primitive, value_of
from hashelld.model.unplannable import Unplannable
from hashelld.policy.attributes import Attributes
from hashelld.policy.rules import Facts
from hashelld.policy.settings import DEFAULT_TIMEOUT_MS, truth
from hashelld.policy.state.operations import single_operation


class ConfiguredTerms:
    """The terms in one configuration."""

    def __init__(self, cib: Cib, wall_ms: int) -> None:
        self.cib, self._wall_ms = cib, wall_ms
        self._attributes = Attributes(cib, wall_ms, is_own=True)

    def added_to(self, known: StopTerms, resource: ResourceId, started_with: Agent) -> StopTerms:
        """The longer timeouts, and both orders unless the configuration has reversed one."""
        cib, name = self.cib, without_number(resource)
        source = cib.find(name)
        if not isinstance(source, Primitive):
            return known
        agent, later = effective_agent(cib, source), stopped_after(cib, name)
        former = (one for one in known.before if one not in later and name not in stopped_after(cib, one))
        try:
            stop, demote = (single_operation(self._attributes, source, agent, task) for task in ("stop", "demote"))
        except Unplannable:
            return known
        written = tuple(op.name for op in (stop, demote) if not op.has_default_timeout)
        was_default = known.follows_unit or known.stop_ms == DEFAULT_TIMEOUT_MS
        if was_default and agent == started_with and FOLLOWS_UNIT not in stop.meta:
            known = StopTerms(demote_ms=known.demote_ms)  # A default gives way to a limit that the user writes.
        return StopTerms(
            stop_ms=max(known.stop_ms, stop.timeout_ms),
            demote_ms=max(known.demote_ms, demote.timeout_ms),
            follows_unit=known.follows_unit or FOLLOWS_UNIT in stop.meta,
            written=written if agent == started_with else known.written,
            on_fail=stop.on_fail,
            before=(*later, *former),
            stays=value_of(source.meta, MAINTENANCE) == KEEP_RUNNING,
        )

    def spares_deleted(self, node: NodeId) -> bool:
        """Does the cluster leave a deleted resource running on this node?"""
        settings = properties(self.cib)
        meta = dict(self._attributes.defaults(RSC_DEFAULTS, Facts(self._wall_ms)))
        is_paused = settings.is_in_maintenance or truth(meta.get(MAINTENANCE), default=False)
        is_managed = truth(meta.get("is-managed"), default=settings.is_managed_by_default)
        return is_paused or is_in_maintenance(self.cib, node) or not (is_managed and settings.stops_removed)

    def has_default_timeout(self, resource: ResourceId, operation: str) -> bool:
        """Does the configuration give this operation no timeout?"""
        source = self.cib.find(without_number(resource))
        if not isinstance(source, Primitive):
            return True
        try:
            op = single_operation(self._attributes, source, effective_agent(self.cib, source), operation)
        except Unplannable:
            return True
        return op.has_default_timeout

    def changed_since(self, earlier: Cib) -> set[str] | None:
        """The ids whose terms may be different now; None: all. Documents share the objects that no commit changed."""
        same = set(map(id, earlier.objects))
        new = [one for one in self.cib.objects if id(one) not in same]
        is_local = all(isinstance(one, Primitive | Location | Colocation | Node) for one in new)
        return {one.id for one in new} if is_local else None
