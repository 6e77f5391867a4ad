"""Promotable clones whose agents have had too little time to set a promotion score. Pure.

The agent of a database compares the data of all instances first, and sets a score only some monitors after the start.
"""

from __future__ import annotations

from typing import Final

from hashelld.cib.document import Cib
from hashelld.cib.resources import is_promotable, kept_unpromoted, members_of, outermost_of
from hashelld.cib.view import NodeView
from hashelld.model.history import Role
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive, value_of
from hashelld.model.score import PROMOTION_SCORE, parse_score
from hashelld.policy.attributes import Attributes
from hashelld.policy.history.report import active
from hashelld.wire.client import StatusIs


MONITORS: Final = 3
"""An agent gets so many runs of its slowest monitor."""
PATIENCE_MAX_MS: Final = 120_000


def clone_with_roles(cib: Cib, name: str) -> str | None:
    """The promotable clone that is this resource or contains it, if it is to have a promoted instance."""
    if not is_promotable(cib, name):
        return None
    clone = outermost_of(cib, name)
    return None if clone in kept_unpromoted(cib) else clone


def is_score_awaited(status: StatusIs, cib: Cib, clone: str) -> bool:
    """Was an instance just started or demoted, while nothing has failed and none has a score that allows promotion?"""
    names = frozenset(members_of(cib, clone))
    online = [view for view in status.nodes if view.online]
    roles = {role for view in online for one, role in active(view.status).items() if without_number(one) in names}
    if not roles or Role.PROMOTED in roles or any(_has_score(cib, view, names) for view in online):
        return False
    span_ms = _patience_ms(cib, names)

    def is_recent(resource: str, at_ms: int) -> bool:
        return without_number(resource) in names and abs(status.wall_ms - at_ms) < span_ms

    if any(is_recent(one.resource, one.last_ms) for view in online for one in view.status.failures):
        return False
    results = (one for view in online for one in view.status.operations if one.operation in ("start", "demote"))
    return any(is_recent(one.resource, one.ended_ms) for one in results)


def _has_score(cib: Cib, view: NodeView, names: frozenset[str]) -> bool:
    node = cib.node(view.node)
    for name in names:
        attribute = PROMOTION_SCORE + name
        given = view.status.attributes.get(attribute) or (node and value_of(node.attributes, attribute))
        if given and (parse_score(given) or 0) > 0:
            return True
    return False


def _patience_ms(cib: Cib, names: frozenset[str]) -> int:
    attributes = Attributes(cib)
    primitives = (found for name in names if isinstance(found := cib.find(name), Primitive))
    intervals = (one.interval_ms for found in primitives for one in attributes.operations(found))
    return min(MONITORS * max(intervals, default=0), PATIENCE_MAX_MS)
