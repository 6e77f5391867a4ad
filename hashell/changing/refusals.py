"""What the cluster would refuse, as far as its configuration and status tell. A dry run cannot ask the cluster."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from hashell.draft import edited
from hashell.errors import Refused
from hashell.intent import Intent
from hashell.session import Session
from hashell.settings import PACEMAKER
from hashelld.cib.properties import properties
from hashelld.cib.resources import fencing_devices
from hashelld.takeover.coverage import Coverage
from hashelld.takeover.electorate import NotPossible, changed
from hashelld.wire import client as wire


_NEED_QUORUM: Final = (wire.Cleanup, wire.ChangeQuorum)
_NO_QUORUM: Final = "there is no DC with a quorum; 'hashell cluster health' shows what is missing"


def refuse_impossible(session: Session, intent: Intent) -> None:
    """Raise `Refused` if the cluster would not take a change."""
    if (intent.edits or intent.requests) and (reason := next(_reasons(session, intent), "")):
        raise Refused(reason)


def _reasons(session: Session, intent: Intent) -> Iterator[str]:
    client = session.client
    if not client.has_cluster:
        if intent.requests:
            yield f"{client.name} is a {'shadow' if session.shadow else 'file'}, not a cluster: this is not possible."
        return
    status = session.status()
    if not status.may_change:
        yield "you are not permitted to make this change"
    if status.quorum == wire.HIDDEN_QUORUM:
        return
    if client.software.lower() == PACEMAKER:
        yield from _of_pacemaker(session, status, intent)
        return
    if intent.edits and status.dc is None:
        yield _NO_QUORUM
    before = session.applied().cib
    after = edited(before, intent.edits)
    for node in (view.node for view in status.nodes if view.online and not view.is_remote):
        if before.node(node) is not None and after.node(node) is None:
            yield f"the node {node} cannot be deleted: it is in the cluster\n  first: cluster stop {node}"
    for request in intent.requests:
        yield from _of_hashelld(session, status, request)


def _of_hashelld(session: Session, status: wire.StatusIs, request: wire.Request) -> Iterator[str]:
    silent = {view.node for view in status.nodes if not view.online and not view.pending}
    heard = {status.node, *(view.node for view in status.nodes if view.node not in silent)}
    heard |= {link.node for link in status.links if link.presence == "alive"} - silent  # Such as the arbiter.
    if status.dc is None and isinstance(request, _NEED_QUORUM):
        yield _NO_QUORUM
    match request:
        case wire.ChangeQuorum() if status.setup is not None:
            try:
                changed(status.setup.electorate, request, heard)
            except NotPossible as refusal:
                yield str(refusal)
        case wire.SetTicket():
            yield "hashelld does not manage tickets: resources that need one stay stopped"
        case wire.Cleanup(node=node) | wire.SetAttribute(node=node) if node is not None and node not in heard:
            yield f"node '{node}' is not online"
        case wire.FenceNode():
            yield from _of_fencing(session, status, request, is_heard=request.node in heard)
        case _:
            pass


def _of_fencing(session: Session, status: wire.StatusIs, request: wire.FenceNode, *, is_heard: bool) -> Iterator[str]:
    node = request.node
    if node == status.quorum.arbiter:
        yield f"{node} is the arbiter: it runs no resources and need not be fenced"
    if request.confirm:
        if is_heard:
            yield f"{node} is alive: it cannot be confirmed off"
    elif status.dc is None:
        yield _NO_QUORUM
    elif len(status.nodes) == 1:
        yield "the only node of a cluster cannot be fenced"
    elif not properties(session.applied().cib).has_fencing:
        yield (
            "fencing is disabled (stonith-enabled=false): configure a device and enable fencing, or "
            f"power off {node} by hand and confirm it: node fence {node} --confirm"
        )


def _of_pacemaker(session: Session, status: wire.StatusIs, intent: Intent) -> Iterator[str]:
    from hashell.client.pacemaker.commit import refusal_of
    from hashell.client.pacemaker.refusals import VOTES

    if intent.edits:
        refused = refusal_of(intent.edits, has_quorum=status.quorum.has_quorum, is_forced=session.options.force)
        if refused is not None:
            yield refused.text + ("\n  Use --force to do it anyway." if refused.code == "objection" else "")
    cib = session.applied().cib
    for request in intent.requests:
        if isinstance(request, wire.ChangeQuorum):
            yield VOTES
        elif isinstance(request, wire.FenceNode) and not request.confirm:
            uncovered = (one.node for one in Coverage(cib, status).unfenceable())
            if not fencing_devices(cib) or request.node in uncovered:
                yield f"No fencing device can fence {request.node}. Configure one, or see: node fence --help"
