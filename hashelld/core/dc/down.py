"""Remembers which resources are down or new: that decides about holds and fencing (`hashelld.policy.gains`).

Histories cannot show that: they end with a fencing, a cleanup or the restart of a daemon.
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView
from hashelld.model.history import ActionResult
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Primitive


class Down:
    """The memory of one DC. What is down when it is elected may have been lost with the last one."""

    def __init__(self) -> None:
        self._expected: frozenset[ResourceId] | None = None
        """The resources that were configured at the election, or that a node has started since."""
        self._configured: frozenset[ResourceId] | None = None
        self.told_new: tuple[ResourceId, ...] = ()
        """The new resources, for shells and the next DC. They matter, and are told, only while a stop has failed."""
        self._new: frozenset[ResourceId] = frozenset()

    def adopt(self, told_new: tuple[ResourceId, ...]) -> None:
        """Take over what the previous DC has told."""
        self.told_new, self._new = told_new, frozenset(told_new)

    def shown(self, view: ClusterView) -> ClusterView:
        """The view with `down` and `new`. Call it before each plan."""
        configured = view.cib.derived(_primitives)
        started = {without_number(name) for node in view.nodes for name in node.status.started}
        running = {without_number(name) for node in view.nodes if node.online for name in node.status.started}
        self._expected = configured if self._expected is None else configured & (self._expected | started)
        self._follow_new(view, configured, started)
        return replace(view, down=tuple(sorted(self._expected - running)), new=self.told_new)

    def _follow_new(self, view: ClusterView, configured: frozenset[ResourceId], tried: set[ResourceId]) -> None:
        """A resource is new from its commit until it is seen to work. Not if one was deleted: that may be a rename."""
        before, self._configured = self._configured, configured
        if before is not None and before < configured:
            self._new |= configured - before
        self._new &= configured
        if not self._new.isdisjoint(tried):
            self._new -= {without_number(one.resource) for one in _results(view) if one.shows_running}
        is_told = bool(self._new) and any(one.is_failed_stop for one in _results(view))
        self.told_new = tuple(sorted(self._new)) if is_told else ()


def _primitives(cib: Cib) -> frozenset[ResourceId]:
    return frozenset(one.id for one in cib.resources if isinstance(one, Primitive))


def _results(view: ClusterView) -> Iterator[ActionResult]:
    return (one for node in view.nodes for one in node.status.operations)
