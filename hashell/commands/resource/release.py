"""`resource release`: ends the hold of a lost primary."""

from __future__ import annotations

from hashell.configuration.objects import resource_of, settle
from hashell.configuration.releasing import release
from hashell.errors import Refused
from hashell.grammar.kinds import NodeRef, ResourceRef, Wait
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome
from hashell.planning.holds import release_edits
from hashell.session.session import Session
from hashelld.cib.holds import held_nodes
from hashelld.cib.moves import placed_as


@command("resource", "release", destroys=True, examples=("resource release db-ha node1",))
def resource_release(session: Session, resource: ResourceRef, node: NodeRef, *, wait: Wait = False) -> Outcome:
    """Let a lost primary run on its node again.

    With `hold-lost-primary=true`, a clone stays stopped on the node of a primary that was replaced without a clean
    demotion. First replace the data there with a copy from the current primary. This command then deletes the node's
    promotion score and failures, and ends the hold.
    """
    cib = session.applied().cib
    clone = placed_as(cib, resource_of(cib, resource).id)
    data = {"resource": clone, "node": node, "changed": node in held_nodes(cib, clone)}
    if not data["changed"]:
        return Message(text=f"{clone} is not held on {node}. Nothing to change.", data=data)
    if session.shadow:
        raise Refused("A shadow cannot end a hold. Go back to the cluster first: cib use live")
    check = session.status().online_checks.get(node)
    running = {placed_as(cib, one.resource) for one in check.held_primaries} if check else ()
    if clone in running and not session.options.force:
        raise Refused(f"The former primary of {clone} still runs on {node}. Stop it there, and replace its data.")
    question = (
        f"First make sure that the data of {clone} on {node} is a new copy from the current primary, and starts as a"
        f" standby. Old data can get {node} fenced, or be promoted and lose writes. Release {node}?"
    )
    session.intend(f"end the hold of {clone} on {node}", edits=release_edits(cib, clone, node), question=question)
    release(session, clone, node)
    if wait:
        settle(session)
    return Message(text=f"{clone} may run on {node} again.", data=data)
