"""Tells a resource that is down from one that is new. Only the first is worth the end of a hold (`policy.gains`).

Histories cannot show that: they end with a fencing, a cleanup or the restart of a daemon.
"""

from __future__ import annotations

from hashelld.cib.view import ClusterView
from hashelld.model.ids import ResourceId, without_number
from hashelld.model.resource import Primitive


class Down:
    """A resource is new if it was added under this DC, and no node has started or found it since."""

    def __init__(self) -> None:
        self._known: set[ResourceId] | None = None

    def in_view(self, view: ClusterView) -> tuple[ResourceId, ...]:
        """The resources that no node has started, except the new ones. Call it before each plan."""
        configured = {one.id for one in view.cib.resources if isinstance(one, Primitive)}
        started = {without_number(name) for node in view.nodes for name in node.status.started}
        self._known = configured if self._known is None else (self._known | started) & configured
        return tuple(sorted(self._known - started))
