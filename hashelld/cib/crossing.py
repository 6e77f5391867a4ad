"""Which changes would cross a procedure that has not ended. It depends on what a change does, not on its command.

What an emergency needs crosses nothing: fencing and its confirmation, a cleanup, the start of a daemon, a forced start,
the beginning of a maintenance, and all changes of resources, constraints and tickets.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

import msgspec

from hashelld.cib.document import Cib
from hashelld.cib.edit import Edit, EditRefused, apply
from hashelld.cib.procedures import Procedure, ProcedureRecord, records_in
from hashelld.cib.properties import properties
from hashelld.model.ids import NodeId
from hashelld.model.option import parse_boolean
from hashelld.model.resource import AttributeSet
from hashelld.model.wording import listed


_STANDBY: Final = "standby"


class Disturbance(msgspec.Struct, frozen=True, kw_only=True):
    """What a change does, as far as it can concern a procedure."""

    edits: tuple[Edit, ...] = ()
    attributes: tuple[tuple[str, str, str | None], ...] = ()
    """The node, name and new value of transient attributes."""
    stops: tuple[str, ...] = ()
    """The nodes whose running daemons are stopped or restarted."""
    changes_votes: bool = False


def crossing(cib: Cib, change: Disturbance, *, has_force: bool) -> str:
    """The refusal of a change; empty if it crosses nothing. `has_force`: the user's program takes --force for this."""
    if not (records := records_in(cib)):
        return ""
    try:
        after = apply(cib, change.edits)
    except EditRefused:
        return ""  # The commit is refused with its own reason.
    for record in records:
        if deed := next(_deeds(record, cib, after, change), ""):
            return refusal_of(deed, record, has_force=has_force)
    return ""


def refusal_of(deed: str, record: ProcedureRecord, *, has_force: bool = True) -> str:
    """Why something is not done now, and the ways out. `deed` follows "would"."""
    anyway = "add --force" if has_force else "use hashell's own command, with --force"
    return f"Nothing was done: this would {deed}, but {record.text}.\n{record.advice}\n  To do it anyway:  {anyway}"


def _deeds(record: ProcedureRecord, before: Cib, after: Cib, change: Disturbance) -> Iterator[str]:
    is_rolling = record.procedure is Procedure.ROLLING
    if record.holds_maintenance and properties(before).is_in_maintenance and not properties(after).is_in_maintenance:
        yield "end the maintenance"
    if other := {(one.id, one.is_remote) for one in before.nodes} ^ {(one.id, one.is_remote) for one in after.nodes}:
        yield f"add or remove {listed(sorted({name for name, _ in other}))}"
    if change.changes_votes:
        yield "change the votes or the rules of the quorum"
    spared = (record.node,) if is_rolling else record.about  # The command of a rolling run may restart its daemon.
    if stopped := [node for node in change.stops if node not in spared]:
        yield f"stop the daemon on {listed(stopped)}"
    if is_rolling:
        yield from _of_standby(record, before, after, change)
    if before.find(name := record.procedure.set_id) != after.find(name):
        yield f"change or delete the record {name}"


def _of_standby(record: ProcedureRecord, before: Cib, after: Cib, change: Disturbance) -> Iterator[str]:
    """A transient attribute wins over a configured one, and a standby with a rule may end during the turn."""
    passing = {node: parse_boolean(value) for node, name, value in change.attributes if name == _STANDBY and value}
    is_ended = _lasts(before, record.node) and not _lasts(after, record.node)
    if record.holds_standby and (is_ended or not passing.get(record.node, True)):
        yield f"end the standby of {record.node}"
    for node in dict.fromkeys((*(one.id for one in after.nodes), *passing)):
        known = [one.rules for one in _standby_sets(before, node, is_on=True)]
        is_begun = passing.get(node) or any(one.rules not in known for one in _standby_sets(after, node, is_on=True))
        if is_begun and node != record.node and not _lasts(before, node):
            yield f"put {node} into standby"


def _lasts(cib: Cib, node: str) -> bool:
    is_set = any(not one.rules for one in _standby_sets(cib, node, is_on=True))
    return is_set and not _standby_sets(cib, node, is_on=False)


def _standby_sets(cib: Cib, node: str, *, is_on: bool) -> list[AttributeSet]:
    found = cib.node(NodeId(node))
    if found is None:
        return []
    return [
        one
        for one in found.attributes
        if any(pair.name == _STANDBY and bool(parse_boolean(pair.value or "")) == is_on for pair in one.pairs)
    ]
