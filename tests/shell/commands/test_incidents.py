"""Failures, outages, fencings and splits in `history`, and in the first lines of `status`."""

from __future__ import annotations

import json
import tarfile
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.errors import Refused
from hashell.outcomes import Incidents, StatusReport, Table
from hashell.views.as_json import to_json
from hashell.views.incident_text import span_text, told
from hashell.views.render import render
from hashell.views.theme import Theme
from hashelld.model.ids import NodeId
from hashelld.model.incident import (
    ASSUMED_OFF,
    DONE,
    DOUBLE,
    FAILED,
    FAILURE,
    FENCING,
    LOST,
    MOVED,
    OUTAGE,
    RESTARTED,
    WRONG_KEY,
    Incident,
)
from tests.shell.memory import NOON_MS, WATCHED, Shell


NODE1, NODE2 = NodeId("node1"), NodeId("node2")
CRASH = Incident(
    id="1",
    kind=FAILURE,
    at_ms=NOON_MS,
    ended_ms=NOON_MS + 900,
    resource="web",
    node=NODE1,
    operation="monitor",
    interval_ms=10_000,
    status="complete",
    rc=7,
    reason="port 80 refused",
    outcome=RESTARTED,
    to=NODE1,
)
DOWN = Incident(
    id="2",
    kind=OUTAGE,
    at_ms=NOON_MS - 9_100,
    ended_ms=NOON_MS + 900,
    resource="web",
    node=NODE1,
    reason="monitor failed on node1: not running (port 80 refused)",
    outcome=MOVED,
    to=NODE2,
)
SHOT = Incident(
    id="3",
    kind=FENCING,
    at_ms=NOON_MS + 5_000,
    ended_ms=NOON_MS + 7_500,
    node=NODE2,
    operation="reboot",
    device="ipmi",
    by="node1",
    reason="node2 is lost",
    outcome=DONE,
)
GONE = Incident(id="4", kind=LOST, at_ms=NOON_MS + 4_000, node=NODE2, outcome=ASSUMED_OFF)
TWICE = Incident(id="5", kind=DOUBLE, at_ms=NOON_MS, ended_ms=NOON_MS + 260_000, resource="cache", nodes=(NODE1, NODE2))
KEY = Incident(id="6", kind=WRONG_KEY, at_ms=NOON_MS, node=NODE2, address="10.0.0.2", by="node1")


def shell_with(*incidents: Incident) -> Shell:
    shell = Shell(WATCHED)
    shell.client.incidents = incidents
    shell.client.status = replace(shell.client.status, incidents=incidents)
    return shell


def rows(shell: Shell, line: str) -> tuple[tuple[str, ...], ...]:
    outcome = shell.run(line)
    assert isinstance(outcome, Incidents)
    return outcome.table.rows


def test_each_command_shows_its_kind() -> None:
    shell = shell_with(DOWN, CRASH, SHOT, GONE, TWICE, KEY)
    assert [row[1:] for row in rows(shell, "history failures")] == [
        ("web", "node1", "monitor failed on node1: not running (port 80 refused)", "1", "restarted on node1")
    ]
    assert [row[1:3] for row in rows(shell, "history outages")] == [("10.0 s", "web")]
    assert [row[1:] for row in rows(shell, "history fencings")] == [
        ("node2", "reboot", "done", "ipmi", "node1", "2.5 s", "node2 is lost")
    ]
    assert [row[1:3] for row in rows(shell, "history splits")] == [
        ("lasts", "lost"),
        ("4 min 20 s", "double"),
        ("lasts", "wrong-key"),
    ]


def test_names_and_times_select_incidents() -> None:
    shell = shell_with(DOWN, CRASH, replace(CRASH, id="7", resource="db:1", at_ms=NOON_MS - 7_200_000))
    assert len(rows(shell, "history failures")) == 2
    assert len(rows(shell, "history failures db")) == 1
    assert len(rows(shell, "history failures node1")) == 2
    assert len(rows(shell, "history failures node3")) == 0
    assert len(rows(shell, "history failures --since 1h")) == 1
    assert len(rows(shell, "history outages w.b --limit 1")) == 1


def test_a_group_is_one_outage_and_planned_moves_stand_apart() -> None:
    first = replace(DOWN, service="apps", resource="disk")
    second = replace(first, id="7", resource="mail", at_ms=NOON_MS, ended_ms=NOON_MS + 1_900, reason="disk restarts")
    moved = [
        replace(one, id=f"m{one.id}", at_ms=NOON_MS + began, ended_ms=NOON_MS + back, is_planned=True, reason=reason)
        for one, began, back, reason in (
            (second, 5_000, 8_000, "it follows"),
            (first, 6_000, 7_000, "node1 in standby"),
        )
    ]
    shell = shell_with(first, second, *moved)
    for line in ("history outages", "history outages mail", "history outages apps --limit 1"):
        outcome = shell.run(line)
        assert isinstance(outcome, Incidents)
        assert outcome.planned_table is not None
        assert [row[1:4] for row in outcome.table.rows] == [("11.0 s", "apps", DOWN.reason)]
        assert [row[1:] for row in outcome.planned_table.rows] == [
            ("3.0 s", "apps", "node1 in standby", "started on node2")
        ]
        listed = json.loads(to_json(outcome))["incidents"]
        assert [(one["resource"], one["is_planned"]) for one in listed] == [
            ("disk", False),
            ("mail", False),
            ("mail", True),
            ("disk", True),
        ]
    assert {"Outages", "Planned"} <= set(render(outcome, Theme()))


def test_programs_get_every_field() -> None:
    outcome = shell_with(CRASH).run("history failures")
    body = json.loads(to_json(outcome))
    assert (body["type"], body["schema"]) == ("incidents", 1)
    (found,) = body["incidents"]
    assert (found["at_ms"], found["rc"], found["reason"], found["outcome"]) == (NOON_MS, 7, CRASH.reason, RESTARTED)


def test_a_cluster_without_a_record_is_named_as_the_reason() -> None:
    shell = Shell()
    shell.client.incidents = None
    with pytest.raises(Refused, match="keeps no record of incidents"):
        shell.run("history failures")
    assert isinstance(shell.run("history events"), Table)


@pytest.mark.parametrize("line", ["history resource web", "history node node1", "history events"])
def test_the_general_commands_include_incidents_once(line: str) -> None:
    outcome = shell_with(DOWN, CRASH).run(line)
    assert isinstance(outcome, Table)
    assert [row[1] for row in outcome.rows if row[1] in (FAILURE, OUTAGE)] == [OUTAGE, FAILURE]


def alarms(shell: Shell) -> list[str]:
    """The lines of `status` between the head and the nodes."""
    outcome = shell.run("status")
    assert isinstance(outcome, StatusReport)
    lines = render(outcome, Theme(width=1_000))
    return list(filter(None, lines[1 : lines.index("Nodes")]))


def test_status_names_the_problem_its_beginning_and_the_remedy() -> None:
    begun = replace(CRASH, ended_ms=0, outcome="", operation="start", rc=1, reason="no such table")
    shell = shell_with(begun, replace(begun, id="8", node=NODE2), TWICE)
    *heads, why, step = alarms(shell)
    double, failed = (line.split(maxsplit=1) for line in heads)
    assert double[0] == "DOUBLE"
    assert "cache was running on node1 and node2 at the same time for 4 min 20 s" in double[1]
    assert failed[0] == "FAILED"
    assert failed[1].startswith("web, since ")
    assert failed[1].endswith("to start on node1 and node2")
    assert why.strip() == "no such table"
    assert step.endswith("resource cleanup web")


def test_status_names_and_counts_what_was_repaired_today() -> None:
    (line,) = (line for line in alarms(shell_with(CRASH, replace(CRASH, id="9"), DOWN, SHOT)) if "EARLIER" in line)
    assert "node2 was fenced at 08:00 (node2 is lost); and 2 more incidents" in line


@pytest.mark.parametrize(
    ("incident", "text"),
    [
        (CRASH, "web: monitor failed on node1: not running (port 80 refused); restarted on node1"),
        (replace(CRASH, ended_ms=0, outcome="", times=3), "port 80 refused), 3 times; not repaired yet"),
        (DOWN, "web did not work for 10.0 s: monitor failed on node1"),
        (SHOT, "reboot of node2 by ipmi, called on node1: done; reason: node2 is lost"),
        (replace(SHOT, outcome=FAILED, error="timed out"), "FAILED: timed out"),
        (GONE, "node2 was lost; it was not fenced, only assumed to be off"),
        (TWICE, "cache was running on node1 and node2 at the same time for 4 min 20 s"),
        (KEY, "node2 (10.0.0.2) uses another cluster key than node1"),
        (Incident(id="x", kind="later", at_ms=1, resource="web", reason="new"), "web new"),
    ],
)
def test_texts(incident: Incident, text: str) -> None:
    assert text in told(incident)


@pytest.mark.parametrize(
    ("span_ms", "text"),
    [
        (-1, "0 ms"),
        (850, "850 ms"),
        (2_340, "2.3 s"),
        (60_000, "1 min"),
        (250_000, "4 min 10 s"),
        (90_061_000, "1 d 1 h"),
    ],
)
def test_durations_are_rounded(span_ms: int, text: str) -> None:
    assert span_text(span_ms) == text


def test_status_tells_that_nothing_is_watched_in_maintenance() -> None:
    shell = Shell()
    assert not any(line.startswith("PAUSED") for line in render(shell.run("status"), Theme()))
    shell.run("maintenance on")
    (line,) = (line for line in alarms(shell) if line.startswith("PAUSED"))
    assert line.endswith("maintenance off")


def test_a_report_contains_the_incidents(tmp_path: Path) -> None:
    shell_with(CRASH).run(f"report {tmp_path / 'r.tar'}")
    with tarfile.open(tmp_path / "r.tar") as archive:
        (name,) = (name for name in archive.getnames() if name.endswith("incidents.json"))
        found = archive.extractfile(name)
        assert found is not None
        assert "port 80 refused" in found.read().decode()
