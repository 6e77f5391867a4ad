"""`resource rebuild`: make nodes standbys of PostgreSQL."""

from __future__ import annotations

from hashell.grammar.kinds import NodeRef, ResourceRef
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session


@command(
    "resource",
    "rebuild",
    destroys=True,
    examples=("resource rebuild db-ha node1", "resource rebuild db-ha node2 node3"),
)
def resource_rebuild(session: Session, clone: ResourceRef, node: NodeRef, *more: NodeRef) -> Outcome:
    """Make nodes PostgreSQL standbys, with a new copy.

    On one node after the other, the server is stopped and gets a base backup of the primary, over ssh as root. The old
    data is kept beside the new. The node's hold, bans and failures are removed, and its daemon is started if necessary.
    The command ends when the nodes replicate. After an interruption, run it again.

    A node that replicates is left alone, unless you ban it first. One that holds another database needs --force. See
    hashell-databases(7).
    """
    from hashell.cluster.rebuild.run import Rebuild

    return Rebuild(session, clone, (node, *more)).carry_out()
