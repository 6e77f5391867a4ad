"""What the agents of a resource said last on each node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.planning.failures.output import ask_output, has_output
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.resources import members_of
from hashelld.cib.view import NodeView
from hashelld.model.ids import NodeId, ResourceId, without_number
from hashelld.model.incident import FAILURE, FENCED
from hashelld.wire.said import Said


ANSWER_MS: Final = 2_000
MISSED_TRIES_MAX: Final = 2
"""A node that takes longer is left out, and after so many of them the rest."""


def agent_words(session: Session, resource: ResourceId, node: NodeId | None = None) -> tuple[Said, ...]:
    """The words by node, the newest last."""
    if not session.client.has_cluster:
        return ()
    cib = session.applied().cib
    views = [view for view in session.status().nodes if view.online and node in (None, view.node)]
    told = _asked(session, resource, [view.node for view in views])
    kept = tuple(one for view in views for one in told.get(view.node) or _reasons(cib, resource, view))
    known = {(one.node, one.resource, one.operation) for one in kept}
    lost = (one for one in _before_fencings(session, resource) if node in (None, one.node))
    return (*(one for one in lost if (one.node, one.resource, one.operation) not in known), *kept)


def _before_fencings(session: Session, resource: ResourceId) -> Iterator[Said]:
    """A fenced node has forgotten what its agents said. The incidents of the last day have not."""
    names = {resource, *members_of(session.applied().cib, resource)}
    for one in session.status().incidents:
        is_meant = one.kind == FAILURE and one.outcome == FENCED and without_number(one.resource) in names
        if is_meant and (lines := tuple(dict.fromkeys(filter(None, (*one.output, one.reason))))):
            yield Said(one.node, ResourceId(one.resource), one.operation, one.interval_ms, one.at_ms, lines)


def _asked(session: Session, resource: ResourceId, nodes: list[NodeId]) -> dict[NodeId, tuple[Said, ...] | None]:
    status, cib = session.status(), session.applied().cib
    if not has_output(session.client, status, cib):
        return {}
    told = {}
    for node in sorted(nodes, key=lambda name: name != status.node):
        told[node] = ask_output(session.client, cib, node, resource, ANSWER_MS)
        if list(told.values()).count(None) == MISSED_TRIES_MAX:
            break
    return told


def _reasons(cib: Cib, resource: ResourceId, view: NodeView) -> tuple[Said, ...]:
    """The reasons of the failures in the status."""
    names = {resource, *members_of(cib, resource)}
    return tuple(
        Said(view.node, one.resource, one.operation, one.interval_ms, one.ended_ms, (one.reason,))
        for one in sorted((*view.status.past_failures, *view.status.operations), key=lambda one: one.call)
        if one.is_failed and one.reason and without_number(one.resource) in names
    )
