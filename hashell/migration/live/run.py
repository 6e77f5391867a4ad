"""Move the running cluster of this node to the other cluster software."""

from __future__ import annotations

import os
import signal

import msgspec

from hashell.cluster.machines import machines_of
from hashell.configuration.connections import as_nodes, connections_in
from hashell.editing.checks.ignored import beyond_hashelld
from hashell.errors import Refused
from hashell.interrupts import handled, has_hung_up
from hashell.migration.live import record as records
from hashell.migration.live.nodes import Nodes
from hashell.migration.live.record import MoveRecord
from hashell.migration.live.stacks import HASHELLD_STACK, PACEMAKER_STACK, Stack
from hashell.migration.live.steps import Move, is_frozen, steps_of
from hashell.migration.live.targets import ToHashelld, ToPacemaker
from hashell.outcomes import Message, Outcome
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashell.views.layout import one_line
from hashelld.cib.document import Cib
from hashelld.model.addresses.hosts import without_domain


def move_cluster(session: Session, to: str, *, own: str | None, is_trial: bool) -> Outcome:
    """Move the cluster to `to`, or only tell the steps. A move that has begun goes on, or turns round."""
    machines_of(session).require_system(f"cluster {'import' if to == HASHELLD else 'export'} pacemaker")
    begun = records.load(records.FILE, MoveRecord)
    old, new = (PACEMAKER_STACK, HASHELLD_STACK) if to == HASHELLD else (HASHELLD_STACK, PACEMAKER_STACK)
    cib = Nodes(session, (), "").configuration(old)
    target: ToHashelld | ToPacemaker
    if to == HASHELLD:
        target = ToHashelld(session, _servers(cib, begun), is_trial=is_trial)
    else:
        target = ToPacemaker(session, _named(cib, begun))
    members = target.members
    here = own or _own(tuple(member.name for member in members))
    nodes = Nodes(session, members, here)
    if acts(nodes.configuration(new)):
        records.forget()
        raise Refused(f"{new.title} already runs this cluster, and manages its resources.")
    # A cluster that acts by itself has no use for what an earlier attempt remembered.
    record = None if acts(cib) else turned(begun, to)
    record = record or MoveRecord(to=to, own=here, members=members)
    moved, dropped = as_nodes(cib, nodes.remotes) if cib is not None and to == HASHELLD else (Cib(), ())
    notices = (*target.notices, *dropped, *(found.message for found in beyond_hashelld(moved)))
    if is_trial:
        return msgspec.structs.replace(_plan(old, new, nodes, record, notices), notes=target.notes)
    if os.geteuid() != 0:
        raise Refused("Only root can move a cluster: it stops and starts services on all nodes. Use sudo.")
    if not session.options.json:  # A person needs the warnings before the question.
        for notice in notices:
            session.progress.warn(one_line(notice))
        notices = ()
    session.confirm(
        f"Move {', '.join(nodes.workers)} from {old.title} to {new.title}? The resources keep running, "
        "but until the end they are not monitored, and no node can be fenced."
    )
    try:
        _carry_out(Move(session, nodes, record, old, target), record)
    except Refused as refused:
        again = "cluster import pacemaker" if to == HASHELLD else "cluster export pacemaker"
        back = "cluster export pacemaker" if to == HASHELLD else "cluster import pacemaker"
        advice = f"To continue, run this again on {here}: hashell {again}"
        if record.original:
            advice += f"\nTo go back to {old.title}: hashell {back}"
        raise Refused(f"{refused}\n{advice}") from None
    data: dict[str, object] = {"to": to, "nodes": list(nodes.workers), "places": record.places}
    text = f"\n{new.title} runs the cluster on {', '.join(nodes.workers)}. Look at it: hashell status"
    return Message(text=text, data=data, warnings=notices, notes=target.notes)


def _carry_out(move: Move, record: MoveRecord) -> None:
    """A hang-up must not leave the cluster without recovery and fencing. So the move goes on, if it has frozen that."""
    try:
        move.carry_out()
    except KeyboardInterrupt:
        if record.original and has_hung_up():
            with handled((signal.SIGHUP,), None):
                move.carry_out()
        raise


def _servers(cib: Cib | None, begun: MoveRecord | None) -> dict[str, str]:
    """Pacemaker's remote nodes, with their hosts. Once it has ended, only the record knows them."""
    if cib is not None:
        return connections_in(cib)
    if begun is None:
        return {}
    return {one.name: one.addresses[0] for one in begun.members if one.is_remote}


def _named(cib: Cib | None, begun: MoveRecord | None) -> frozenset[str]:
    """The nodes of hashelld's cluster; its file may still name a remote node that was removed."""
    if begun is not None and not acts(cib):
        return frozenset(one.name for one in begun.members)
    return frozenset(node.id for node in (cib or Cib()).nodes)


def acts(cib: Cib | None) -> bool:
    """Does a cluster software with this configuration start and stop resources? None: it does not run."""
    return cib is not None and bool(cib.resources) and not is_frozen(cib)


def turned(begun: MoveRecord | None, to: str) -> MoveRecord | None:
    """The move that has begun. If it went the other way, it turns round: what is frozen stays frozen meanwhile."""
    if begun is None or begun.to == to:
        return begun
    if not begun.frozen:
        return None
    return msgspec.structs.replace(begun, to=to, done=["check", "freeze"])


def _own(names: tuple[str, ...]) -> str:
    host = os.uname().nodename
    found = next((name for name in names if name in (host, without_domain(host))), None)
    if found is None:
        raise Refused(f"This node, '{host}', is not one of {', '.join(names)}: name it with --own.")
    return found


def _plan(old: Stack, new: Stack, nodes: Nodes, record: MoveRecord, notices: tuple[str, ...]) -> Message:
    steps = steps_of(old, new, nodes.workers, nodes.remotes)
    lines = [
        f"{number}. {step.text}{' (done)' if step.name in record.done else ''}"
        for number, step in enumerate(steps, start=1)
    ]
    told = [{"name": step.name, "text": step.text, "done": step.name in record.done} for step in steps]
    return Message(text="\n".join(lines), data={"steps": told, "nodes": list(nodes.workers)}, warnings=notices)
