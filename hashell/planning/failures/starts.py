"""The nodes on which the last start of a resource failed.

When such a failure expires, the cluster uses the node again, although nothing shows that it was repaired. Only a good
start there, a cleanup, a change of the primitive or an acknowledgement does.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

import msgspec

from hashelld.cib.resources import outermost_of
from hashelld.cib.view import ClusterView
from hashelld.model.ids import NodeId, without_number
from hashelld.model.incident import FAILURE, IGNORED, OUTAGE, Incident


if TYPE_CHECKING:
    from hashell.outcomes.readiness import Loss


class FailedStart(msgspec.Struct, frozen=True):
    """The last start of a primitive on a node, which failed."""

    resource: str
    service: str
    node: NodeId
    words: str
    """Why, in the words of the service."""
    incident: Incident

    @property
    def text(self) -> str:
        """`the last start of web on node1 failed`."""
        return f"the last start of {self.resource} on {self.node} failed"

    @property
    def command(self) -> str:
        """What ends it, after the repair."""
        return f"resource cleanup {self.service} {self.node}"


def failed_starts(view: ClusterView, incidents: Sequence[Incident]) -> list[FailedStart]:
    """Those of the resources that are still configured. The incidents are given oldest first."""
    failures = (one for one in incidents if one.kind == FAILURE and one.operation == "start")
    last = {(without_number(one.resource), one.node): one for one in failures if one.outcome != IGNORED}
    last = {key: one for key, one in last.items() if one.awaits_repair}
    if not last:
        return []
    from hashell.planning.failures.words import words_for
    from hashell.views.incident_text import result_of

    for resource, node, at_ms in _signs_of_work(view, incidents):
        key = (without_number(resource), node)
        if key in last and at_ms > last[key].at_ms:
            del last[key]
    return [
        FailedStart(name, outermost_of(view.cib, name), node, words_for(view.cib, result_of(one), one.output), one)
        for (name, node), one in last.items()
        if view.cib.find(name) is not None
    ]


def losses_needing(start: FailedStart, losses: Sequence[Loss]) -> list[Loss]:
    """The losses after which the cluster would try that start again."""

    def is_tried(loss: Loss) -> bool:
        places = (place for fate in loss.services if fate.service == start.service for place in fate.placement)
        return any((without_number(name), node) == (start.resource, start.node) for name, node, _role in places)

    return [loss for loss in losses if loss.name != start.node and is_tried(loss)]


def _signs_of_work(view: ClusterView, incidents: Iterable[Incident]) -> Iterator[tuple[str, NodeId, int]]:
    """When resources are known to have run on nodes. A node forgets its results in a reboot; incidents stay."""
    for node in view.nodes:
        yield from ((one.resource, node.node, one.ended_ms) for one in node.status.operations if one.shows_running)
    for one in incidents:
        if one.kind in (FAILURE, OUTAGE) and one.to:
            yield one.resource, one.to, one.ended_ms
        if one.kind == OUTAGE or (one.kind == FAILURE and one.interval_ms):
            yield one.resource, one.node, one.at_ms
