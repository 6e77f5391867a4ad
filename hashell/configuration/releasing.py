"""Ends the hold of a lost primary."""

from __future__ import annotations

from hashell.planning.holds import release_edits
from hashell.session.draft import Conflicted
from hashell.session.session import Session
from hashelld.cib.holds import held_nodes, primitives_with
from hashelld.model.ids import NodeId, ResourceId
from hashelld.model.score import PROMOTION_SCORE
from hashelld.wire.client import Cleanup, Done, SetAttribute
from hashelld.wire.marks import RELEASE


def release(session: Session, clone: str, node: NodeId) -> bool:
    """Forget a node's promotion score and failures, and then end its hold. Returns whether it was held."""
    session.forget()
    cib = session.applied().cib
    for view in (one for one in session.status().nodes if one.node == node and one.online):
        for score in (PROMOTION_SCORE + name for name in primitives_with(cib, clone)):
            if score in view.status.attributes:
                session.expect(SetAttribute(node=node, name=score, value=None), Done)
        session.expect(Cleanup(ResourceId(clone), node), Done)
    with session.marking.flagged(RELEASE):
        try:
            session.commit(release_edits(session.applied().cib, clone, node))
        except Conflicted:  # The primary's agent has just written the score.
            session.commit(release_edits(session.applied().cib, clone, node))
    return node in held_nodes(cib, clone)
