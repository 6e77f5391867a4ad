"""The timeline of a step reads what hashelld logs."""

from __future__ import annotations

from hashelld.core.effects import Level, Note
from hashelld.io.logs.logs import format_note
from tests.databases.judge import Write
from tests.databases.timeline import timeline


def test_an_operation_stands_at_its_start_between_the_other_events_of_the_step() -> None:
    promoted = Note("agent.done", {"action": "db_promote_0@b", "rc": 0, "duration_ms": 1500}, Level.INFO)
    fenced = Note("fence.done", {"target": "a"}, Level.WARNING)
    logs = {"b": format_note(promoted, 105_000), "c": f"{format_note(fenced, 99_000)}\n{format_note(fenced, 103_000)}"}
    writes = [Write(1, 2.0), Write(2, 9.9), Write(7, 14.5), Write(8, 14.6)]
    assert timeline(logs, writes, began=10.0, began_wall=100.0).splitlines() == [
        "  -0.100  client  is served for the last time",
        "   3.000  c         fence.done target=a",
        "   3.500  b       db_promote_0 takes 1.500 s, rc=0",
        "   4.500  client  is served again after 4.600 s",
    ]
