"""`node fence`, `fence-history` and `clearstate`."""

from __future__ import annotations

from typing import Annotated

from hashell.errors import Refused, Usage
from hashell.grammar.kinds import NodeRef, flag
from hashell.grammar.registry import command
from hashell.outcomes import Message, Outcome, Table
from hashell.session.session import Session
from hashell.status.missing_votes import is_claiming, way_to_quorum
from hashell.views.incident_text import span_text
from hashell.views.times import local_time
from hashelld.wire.client import Done, FenceNode


Confirm = Annotated[bool, flag("confirm that the node is powered off; no device is called")]
Off = Annotated[bool, flag("power the node off and leave it off, whatever stonith-action says")]
Reboot = Annotated[bool, flag("restart the node, whatever stonith-action says")]


@command(
    "node",
    "fence",
    destroys=True,
    examples=("node fence node2", "node fence node2 --off --wait 1min", "node fence node2 --confirm"),
    in_web=True,
)
def node_fence(
    session: Session, node: NodeRef, *, confirm: Confirm = False, off: Off = False, reboot: Reboot = False
) -> Outcome:
    """Power a node off, or restart it, by force.

    The node is fenced even if it is running resources. With --wait, the command returns when the node is off, or fails
    with the device's error; the cluster then keeps trying.

    If you give --confirm for a node that still runs, its resources will run on two nodes at once.
    """
    from hashell.planning.waiting.fencing import await_off

    if confirm + off + reboot > 1:
        raise Usage("Give only one of --confirm, --off and --reboot.")
    operation = "off" if off else "reboot" if reboot else ""
    if confirm:
        _refuse_useless_confirmation(session)
        question = f"Is {node} really powered off? If it still runs, its resources will be active on two nodes."
    else:
        question = f"Fence {node}? All resources that it runs are interrupted."
    request = FenceNode(node, confirm=confirm, operation=operation)
    session.intend(requests=(request,), question=question)
    before = session.status() if session.options.wait else None
    done = session.expect(request, Done)
    if before is not None and not confirm:
        by = await_off(session, node, before, operation)
        text = f"{node} is off, by {by}." if by else f"{node} is off."
        return Message(text=text, data={"node": node, "confirmed": False, "device": by})
    fallback = f"{node} is confirmed as powered off." if confirm else f"{node} is being fenced."
    return Message(text=done.text or fallback, data={"node": node, "confirmed": confirm})


def _refuse_useless_confirmation(session: Session) -> None:
    """hashelld would refuse it, too, but only after the question, and without the way out."""
    status = session.status()
    if session.client.software == "hashelld" and not is_claiming(status) and (way := way_to_quorum(status)):
        raise Refused(f"{status.node} has no quorum, and a confirmation does not change that: {way}", code="invalid")


@command(
    "node", "fence-history", aliases=("fence_history",), examples=("node fence-history", "node fence-history node2")
)
def node_fence_history(session: Session, *nodes: NodeRef) -> Outcome:
    """Show the latest fencing operations.

    Each row shows the target, the node that ran the device, the device, the result and the duration, newest last. The
    `level` column shows whether the node was powered off (node) or only cut off from shared storage (resource).

    The list starts at the election of the current DC. For older entries, use `history fencings`.
    """
    found = [one for one in session.status().fenced if not nodes or one.target in nodes]
    rows = tuple(
        (
            local_time(one.ended_ms),
            one.target,
            one.operation,
            one.level,
            "done" if one.ok else "failed",
            one.device,
            one.by,
            f"{one.duration_ms / 1000:.1f}s",
            one.reason if one.times == 1 else f"{one.reason} ({one.times} times)",
        )
        for one in found
    )
    columns = ("when", "node", "operation", "level", "result", "device", "by", "took", "reason")
    told = tuple((*row[:-2], span_text(one.duration_ms), row[-1]) for row, one in zip(rows, found, strict=True))
    return Table(columns=columns, rows=rows, told=told, note="" if rows else "No node was fenced.")


@command("node", "clearstate", destroys=True, examples=("node clearstate node2",), in_web=True)
def node_clearstate(session: Session, node: NodeRef) -> Outcome:
    """Confirm that a lost node is powered off.

    Its resources then start elsewhere. This is the same as `node fence NODE --confirm`.
    """
    return node_fence(session, node, confirm=True)
