"""Which stops wait for the probes and stops of other resources, beyond the order that their plan gives them.

Rule: only related resources wait for each other (hashelld-safety(7), Unrelated resources do not wait). A *family* is
the resources that containers, colocations and orders link, also orders that only the nodes remember.

An action under way has *locks*. A stop, a demote or a migration does not begin while one that it heeds is taken.

While a probe is under way, a related resource stops only to restart on the same node, and only if that start waits
neither for a probe nor for a move. A healthy resource that moves to balance the nodes, or whose utilization counts,
waits for all probes. A start for which utilization counts waits for the stops that make room on its node.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from enum import Enum, auto
from functools import cached_property
from typing import NamedTuple

from hashelld.cib.resources import is_promotable
from hashelld.cib.stop_order import stopped_after
from hashelld.cib.view import ClusterView
from hashelld.model.action import Action
from hashelld.model.history import StopTerms
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.policy.state.links import Links


class _Cause(Enum):
    PROBE = auto()
    STOP = auto()


class Lock(NamedTuple):
    """A reason to stop nothing yet. None stands for any node, or any resource."""

    cause: _Cause
    node: NodeId | None
    name: str | None


class Relations:
    """The relations in the view of one plan. They are looked up only for the resources that have actions."""

    def __init__(self, view: ClusterView, displaced: Collection[str] = ()) -> None:
        """`displaced`: the resources that the plan moves or stops because of the load that others put on the nodes."""
        self._cib = view.cib
        self._records: dict[NodeId | None, dict[ResourceId, StopTerms]] = {
            node.node: node.status.started for node in view.nodes
        }
        self._families: dict[str, str] = {}
        self._displaced = set(map(self.family_of, displaced))

    def family_of(self, resource: str | None) -> str:
        """A name that is the same for all members of a family."""
        first = without_number(resource or "")
        found: set[str] = set() if first in self._families else {first}
        while found:
            linked = self._cib.derived(Links).reached(found)
            self._families.update(dict.fromkeys(linked, first))
            found = {far for near in linked for far in self._remembered.get(near, ()) if far not in self._families}
        return self._families[first]

    def locks_of_probe(self, probe: Action) -> list[Lock]:
        """Those of its family and those of any resource, on its node and on any."""
        names = self.family_of(probe.resource), None
        return [Lock(_Cause.PROBE, node, name) for node in (probe.node, None) for name in names]

    def locks_of_ending(self, ending: Action) -> list[Lock]:
        """A stop or migration of an earlier plan locks what has to stop after it; its whole node if that is unknown.

        A demote locks nothing: a crashed database may recover in it for minutes, and its address must not wait. Plans
        leave out what has to follow a demote (`policy.ordering.under_way`), for as long as its clone is configured.
        """
        name = without_number(ending.resource or "")
        if ending.operation == "demote" and is_promotable(self._cib, name):
            return []
        records = self._records.get(ending.node)
        if not records or (ending.resource not in records and self._cib.find(name) is None):
            return [Lock(_Cause.STOP, ending.node, None)]
        later: set[str] = {name}
        pending = list(later)
        while pending:
            sooner = pending.pop()
            found = {*stopped_after(self._cib, sooner), *self._stopped_later.get(sooner, ())} - later
            later |= found
            pending += found
        return [Lock(_Cause.STOP, ending.node, one) for one in later]

    def heeded_by(self, ending: Action, *, is_restart: bool) -> Iterator[Lock]:
        """The locks that a stop, a demote or a migration waits for.

        What a probe finds on its node may have to stop first. And a resource that was not probed yet seems to be
        stopped, so the reason for the stop may be a mistake, unless it is a restart that can end without the probe.
        """
        name, family = without_number(ending.resource or ""), self.family_of(ending.resource)
        yield Lock(_Cause.STOP, ending.node, name)
        yield Lock(_Cause.STOP, ending.node, None)
        yield Lock(_Cause.PROBE, ending.node if is_restart else None, family)
        if family in self._displaced and not is_restart:
            yield Lock(_Cause.PROBE, None, None)
        if self._cib.find(name) is None:  # Any probe may be looking at this service under a new id.
            yield Lock(_Cause.PROBE, ending.node, None)

    @cached_property
    def _stopped_later(self) -> dict[str, set[str]]:
        """For each resource, those that stop after it according to the nodes' records."""
        found: dict[str, set[str]] = {}
        for records in self._records.values():
            for name, terms in records.items():
                if terms.before:
                    found.setdefault(without_number(name), set()).update(terms.before)
        return found

    @cached_property
    def _remembered(self) -> dict[str, list[str]]:
        """The same in both directions."""
        found = {name: list(later) for name, later in self._stopped_later.items()}
        for name, later in self._stopped_later.items():
            for other in later:
                found.setdefault(other, []).append(name)
        return found
