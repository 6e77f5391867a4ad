"""Findings about procedures that have not ended, and what they mean for the advice of other findings."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hashell.outcomes import WARNING, Finding
from hashell.status.findings.facts import Facts
from hashelld.cib.procedures import ProcedureRecord, records_in


def with_procedures(facts: Facts, found: Iterable[Finding]) -> Iterator[Finding]:
    """One finding for each procedure, and the others without commands that would undo a step of it."""
    records = records_in(facts.cib)
    for record in records:
        advice = f"to abort: {record.way_out}"
        yield Finding(
            WARNING, "procedure", "ONGOING", record.text, node=record.node, command=record.again, advice=advice
        )
    causes = {command: record for record in records for command in _undoing(record, facts)}
    for one in found:
        cause = causes.get(one.command)
        yield one if cause is None else replace(one, command="", advice=f"{cause.title} has not ended: {cause.again}")


def _undoing(record: ProcedureRecord, facts: Facts) -> Iterator[str]:
    """The commands against states that a procedure makes. In its maintenance, it restarts all daemons."""
    if record.holds_standby:
        yield from (f"node online {record.node}", f"node online {record.node} --failback")
    if record.holds_maintenance:
        yield "maintenance off"
    for node in facts.states if record.holds_maintenance else (record.node, *record.about):
        yield f"cluster start {node}"
