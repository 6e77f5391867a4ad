"""The commands that follow the cluster, and the events that they show."""

from __future__ import annotations

import io
from contextlib import redirect_stdout

import pytest
from msgspec.structs import replace

from hashell.errors import Usage
from hashell.outcomes import StatusReport
from hashell.outcomes.status import UNKNOWN
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.changes import Changes
from hashell.status.events import logged
from hashell.terminal.repeat import HOME_AND_CLEAR, watch
from hashell.views.events import Event, line_of, lines_of
from hashell.views.theme import Theme
from hashelld.cib.edit import Delete
from hashelld.model.ids import NodeId, Version
from hashelld.model.incident import OUTAGE, Incident
from hashelld.wire import client as wire
from hashelld.wire.log import Author
from hashelld.wire.work import UnderWay
from tests.shell.memory import EPOCH, NOON_MS, MemoryClient


def report(client: MemoryClient) -> StatusReport:
    return run_line(Session(client), "status").outcome


def shown_lines(change) -> list[str]:
    """The lines that are shown for a change of the cluster's state."""
    client = MemoryClient()
    changes = Changes(report(client), has_record=False)
    change(client)
    return [f"{one.what}: {one.text}{'!' if one.is_bad else ''}" for one in changes.since_last(report(client))]


def changing(**fields):
    def change(client: MemoryClient) -> None:
        client.status = replace(client.status, **fields)

    return change


def test_no_message_without_a_change():
    assert shown_lines(lambda _client: None) == []


@pytest.mark.parametrize(
    ("fields", "line"),
    [
        ({"dc": None}, "dc: there is no DC!"),
        ({"dc": NodeId("node2")}, "dc: node2 is the DC"),
        ({"in_flight": ("start web on node1",)}, "action: start web on node1 is under way"),
        ({"fencing": ("node3 is to be fenced",)}, "fencing: node3 is to be fenced!"),
        ({"blocked": ("stop web waits",)}, "blocked: stop web waits!"),
        ({"notices": ("history lost",)}, "notice: history lost"),
    ],
)
def test_messages_of_the_cluster_are_shown_once(fields, line):
    assert shown_lines(changing(**fields)) == [line]


def test_quorum_and_safety():
    quorum = wire.QuorumStatus(has_quorum=False, votes=1, total=3, reason="1 of 3 votes", unsafe=("no fencing",))
    assert shown_lines(changing(quorum=quorum)) == ["quorum: NO QUORUM: 1 of 3 votes!", "quorum: UNSAFE: no fencing!"]


def test_nodes_and_resources():
    def standby(client: MemoryClient) -> None:
        run_line(Session(client), "node standby node1 --yes")

    lines = shown_lines(standby)
    assert "node: node1 is standby" in lines
    assert "resource: web is no longer started on node1" in lines
    assert any(line.startswith("resource: web is started on node") for line in lines)


def test_entries_of_the_log_are_shown():
    version = Version(EPOCH, 7)
    author = Author(user="anna", node=NodeId("node2"), command="configure delete web")
    typed = logged(wire.HistoryEntry(version=version, at_ms=1, kind="commit", text="", author=author))
    assert (typed.what, typed.text) == ("commit", "anna on node2: configure delete web")
    untold = logged(wire.HistoryEntry(version=version, at_ms=1, kind="commit", text="", edits=(Delete("web"),)))
    assert untold.text == "deleted web"


def test_the_text_of_an_entry():
    event = Event(at_ms=0, what="node", text="", kind="node", told="node2 is\n offline", is_bad=True)
    assert line_of(event, Theme(width=80)) == "--:--:--  node      node2 is offline"


def test_a_long_event_is_wrapped_between_words_at_a_terminal():
    event = Event(at_ms=0, what="outage", text="", kind="outage", told="web did not work for 1.7s: node2 was lost")
    assert lines_of(event, Theme(width=50)) == [
        "--:--:--  outage    web did not work for 1.7s:",
        "                    node2 was lost",
    ]


def test_events_shows_the_latest_entries():
    client = MemoryClient()
    versions = [Version(EPOCH, at) for at in (1, 2)]
    client.entries = [
        wire.HistoryEntry(version=one, at_ms=NOON_MS, kind="commit", text=f"change of {one}") for one in versions
    ]
    rows = run_line(Session(client), "events --limit 50").outcome.rows
    assert [row[1:] for row in rows if row[1] == "commit"] == [
        ("commit", str(one), f"change of {one}") for one in versions
    ]


@pytest.mark.parametrize("line", ["events --limit 0", "events --follow --since 1h", "mon"])
def test_invalid_options_are_refused(line):
    with pytest.raises(Usage):
        run_line(Session(MemoryClient()), line)


class Twice(MemoryClient):
    """One event, then Ctrl-C."""

    def events(self, timeout_ms):
        yield None
        raise KeyboardInterrupt


def test_status_watch_redraws_until_ctrl_c():
    stream = io.StringIO()
    watch(Session(Twice()), "status", stream=stream)
    assert stream.getvalue().count("Resources") == 2
    assert HOME_AND_CLEAR not in stream.getvalue()


def test_status_watch_writes_to_the_standard_output_of_the_moment():
    """The prompt replaces it while a line is typed, which is when completion imports the commands."""
    with redirect_stdout(io.StringIO()) as stream:
        watch(Session(Twice()), "status")
    assert "Resources" in stream.getvalue()


def outage(name: str, at_ms: int) -> Incident:
    return Incident(
        id=f"outage.{name}.{at_ms}", kind=OUTAGE, at_ms=at_ms, ended_ms=at_ms + 900, resource=name, service="apps"
    )


def with_incidents(*incidents: Incident, is_starting: bool = False) -> StatusReport:
    client = MemoryClient()
    start = UnderWay(resource="queue", operation="start", node=NodeId("node2"), began_ms=NOON_MS, timeout_ms=20_000)
    client.status = replace(client.status, incidents=incidents, under_way=(start,) if is_starting else ())
    return report(client)


OLD = (outage("cache", NOON_MS - 900_000), outage("queue", NOON_MS - 899_900))


def test_earlier_outages_of_a_group_that_is_starting_are_no_news():
    changes = Changes(with_incidents(*OLD, is_starting=True), has_record=True)
    assert changes.since_last(with_incidents(*OLD)) == []


def test_a_new_outage_is_told_once_when_its_group_has_started():
    changes, new = Changes(with_incidents(*OLD), has_record=True), outage("cache", NOON_MS - 2_000)
    assert changes.since_last(with_incidents(*OLD, new, is_starting=True)) == []
    assert [one.at_ms for one in changes.since_last(with_incidents(*OLD, new))] == [NOON_MS]
    assert changes.since_last(with_incidents(*OLD, new)) == []


def test_each_return_in_a_crash_loop_is_told():
    crashes = [replace(outage("web", NOON_MS - ago_ms), service="") for ago_ms in (2_000, 1_050)]
    changes = Changes(with_incidents(crashes[0]), has_record=True)
    assert ["1.9 s" in one.told for one in changes.since_last(with_incidents(*crashes))] == [True]
    assert changes.since_last(with_incidents(*crashes)) == []


@pytest.mark.parametrize("left", [(), OLD[1:]])
def test_incidents_that_leave_the_status_and_return_are_no_news(left):
    """The status has only a hundred, and only those of the last day."""
    changes = Changes(with_incidents(*OLD), has_record=True)
    assert changes.since_last(with_incidents(*left)) == changes.since_last(with_incidents(*OLD)) == []


def test_an_incident_that_becomes_known_late_has_its_own_time():
    changes = Changes(with_incidents(), has_record=True)
    assert [one.at_ms for one in changes.since_last(with_incidents(*OLD))] == [OLD[0].at_ms]


def test_a_resource_that_is_found_running_has_not_just_started():
    known = with_incidents()
    hidden = tuple(replace(one, role=UNKNOWN, nodes=(), may_run_on=one.nodes) for one in known.instances)
    changes = Changes(replace(known, instances=hidden), has_record=True)
    assert changes.since_last(known)[0].told == "web runs on node1"
