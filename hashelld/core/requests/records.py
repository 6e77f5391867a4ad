"""Writes the records that stand beside incidents (core.incidents): acknowledgements, cleanups and failures' output."""

from __future__ import annotations

from hashelld.core.incidents import output_record
from hashelld.core.machines import Machines
from hashelld.model.ids import Millis, NodeId
from hashelld.model.incident import Incident
from hashelld.wire.fencing import GIVEN_UP


def write_records(machines: Machines, now: Millis, records: tuple[Incident, ...], *, is_urgent: bool) -> None:
    """Store them on this node, and pass them on."""
    if machines.role.dc is not None:
        machines.role.dc.recorder.incident_log.on_own_records(records)
    else:
        machines.member.on_own_records(now, records, is_urgent=is_urgent)


def record_cleanup(machines: Machines, now: Millis, node: NodeId | None, primitive: str | None) -> None:
    """Fail counts cannot tell that somebody has repaired a resource: they also expire, and are lost in a reboot."""
    write_records(machines, now, machines.state.incidents.cleanups(node, primitive), is_urgent=True)


def record_failed_claims(machines: Machines, now: Millis) -> None:
    """A node that could not fence its peer has joined it. Without a record, nobody could acknowledge the failure."""
    state = machines.state
    ended = (one for one in machines.fencer.history.take_unrecorded() if not one.done.ok)
    newest = {one.done.target: one for one in ended if one.done.reason not in GIVEN_UP}
    if records := tuple(one.incident(state.node, state.wall_offset_ms) for one in newest.values()):
        write_records(machines, now, records, is_urgent=False)


def record_output(machines: Machines, now: Millis) -> None:
    """Keep what failed operations have just written. After a stop that is urgent, since the node may be fenced.

    The same goes for a former primary that this node has found.
    """
    if found := machines.held.take_records():
        write_records(machines, now, found, is_urgent=True)
    if words := machines.lrm.last_words.take_failures():
        is_urgent = any(one.operation == "stop" for one in words)
        write_records(machines, now, tuple(map(output_record, words)), is_urgent=is_urgent)
