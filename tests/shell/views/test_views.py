"""Views: pure functions from outcomes to lines."""

from __future__ import annotations

import io
import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hashell.outcomes import Listing, Message, Simulated, Simulation, Table, Why
from hashell.outcomes.explanation import Contribution, Explanation, NodeScore, PartExplained
from hashell.outcomes.status import Instance, NodeLine, OperationLine, TicketLine
from hashell.planning.forecast.changes import planned
from hashell.views.as_json import SCHEMA, plain, to_json
from hashell.views.layout import width_of
from hashell.views.render import render, show
from hashell.views.theme import Theme
from hashelld.model.action import Action, ActionKind
from hashelld.model.controls import clean
from hashelld.policy.graph import Blocked, Transition
from tests.shell.views.scene import TROUBLE


CASES = Path(__file__).parents[2] / "cases" / "shell"
PLAN = planned(
    diff="--- applied\n+++ draft\n-a\n+b\n",
    before=(("web", "node1", "Started"), ("db", "node1", "Started"), ("cache", "node2", "Started")),
    transition=Transition(
        actions=(
            Action(kind=ActionKind.FENCE, node="node3", operation="off", reason="node3 is lost"),
            Action(kind=ActionKind.RESOURCE, node="node1", resource="web", operation="stop", reason="node1 in standby"),
            Action(kind=ActionKind.PSEUDO, resource="web", operation="stopped"),
            Action(kind=ActionKind.RESOURCE, node="node2", resource="web", operation="start", after=(1,)),
            Action(kind=ActionKind.RESOURCE, node="node2", resource="web", operation="monitor", interval_ms=10_000),
            Action(
                kind=ActionKind.RESOURCE, node="node1", resource="db", operation="stop", reason="its parameters changed"
            ),
            Action(kind=ActionKind.RESOURCE, node="node1", resource="db", operation="start"),
            Action(
                kind=ActionKind.RESOURCE,
                node="node1",
                resource="old",
                operation="stop",
                reason="not configured any more",
            ),
            Action(kind=ActionKind.RESOURCE, node="node2", resource="new", operation="monitor"),
            Action(kind=ActionKind.RESOURCE, node="node2", resource="ms", operation="start", after=(8,)),
            Action(kind=ActionKind.RESOURCE, node="node2", resource="ms", operation="promote", after=(9,)),
        ),
        blocked=(Blocked("lonely", None, "no node may run it"),),
    ),
)
WHY = Why(
    Explanation(
        "web",
        ("node1",),
        ("node1",),
        "runs on node1: node1 has a higher score (100 > 0)",
        (
            NodeScore("node1", 110, (Contribution("location web-prefers-node1", 100), Contribution("stickiness", 10))),
            NodeScore("node3", 0, (), "1 failure (migration-threshold 3)"),
            NodeScore("node2", -1_000_000, (Contribution("location cli-ban-web-on-node2", -1_000_000),)),
        ),
    )
)
WHY_CLONE = Why(
    Explanation(
        "ms",
        ("node1", "node2"),
        ("node1", "node2"),
        "2 of 2 instances run, promoted on node2",
        (NodeScore("node1", 10), NodeScore("node2", 10), NodeScore("node3", -1_000_000)),
        (
            PartExplained(
                resource="db", now="node1", now_role="Promoted", node="node1", role="Unpromoted",
                summary="is demoted on node1: db on node2 is promoted instead",
            ),
            PartExplained(
                resource="db", now=None, node="node2", role="Promoted", summary="starts on node2: it is stopped"
            ),
            PartExplained(resource="db", summary="is stopped: node3 is offline"),
        ),
        (
            NodeScore("node2", 100, (Contribution("node attribute master-db", 100),)),
            NodeScore("node1", -1, (Contribution("no promotion score set by the agent", -1),)),
        ),
    )
)  # fmt: skip
TABLE = Table(
    title="T", columns=("name", "value"), rows=(("a", "1"), ("long name", "some words that go on")), note="a note"
)
OUTCOMES = {
    "status": TROUBLE,
    "plan": PLAN,
    "why": WHY,
    "why-clone": WHY_CLONE,
    "table": TABLE,
    "simulation": Simulation(
        files=(
            Simulated(
                file="a.xml",
                about="2 nodes online; node3 offline; quorum; 2026-07-01 12:00:00 UTC",
                assumed=("node3 is lost",),
                placement=(("web", "node2", "Started"), ("ms", "node2", "Promoted")),
                actions=("web_start_0@node2",),
                edges=(),
                plans=(PLAN, planned(transition=Transition(), before=())),
                failed=("web_start_0@node2",),
                skipped=("web_monitor_10000@node2",),
                missed=("web_stop_0@node9",),
            ),
            Simulated(file="b.xml", error="line 1: no"),
        )
    ),
}


def text_of(name: str, theme: Theme) -> str:
    return "\n".join(line.rstrip() for line in render(OUTCOMES[name], theme)) + "\n"


@pytest.mark.parametrize("width", [80, 40])
@pytest.mark.parametrize("name", OUTCOMES)
def test_screens(name: str, width: int, *, rewrite: bool) -> None:
    golden = CASES / f"view-{name}-{width}.txt"
    text = text_of(name, Theme(width=width))
    if rewrite:
        golden.write_text(text)
    assert text == golden.read_text()


@pytest.mark.parametrize("width", [80, 60, 40])
@pytest.mark.parametrize("name", OUTCOMES)
def test_nothing_is_wider_than_the_terminal(name: str, width: int) -> None:
    assert max(map(width_of, text_of(name, Theme(width=width)).splitlines())) <= width


@pytest.mark.parametrize("name", OUTCOMES)
def test_colours_do_not_change_the_text(name: str) -> None:
    coloured = text_of(name, Theme(has_colour=True))
    assert "\x1b[" in coloured
    assert "\n".join(line.rstrip() for line in clean(coloured).split("\n")) == text_of(name, Theme())


@pytest.mark.parametrize("name", OUTCOMES)
def test_plain_marks_are_ascii(name: str) -> None:
    assert text_of(name, Theme(has_unicode=False)).isascii()


@pytest.mark.parametrize("words", [("bynode",), ("full",), ("bynode", "full")])
def test_words_of_status(words: tuple[str, ...]) -> None:
    text = "\n".join(render(replace(TROUBLE, words=words), Theme()))
    assert ("Not running" in text) == ("bynode" in words)
    assert ("heard 40 ms ago" in text) == ("full" in words)
    assert ("fail count 3" in text) == ("full" in words)


def test_operations_and_tickets_of_status() -> None:
    failed = OperationLine(
        resource="db",
        node="node1",
        operation="monitor 10s",
        outcome="rc 7 FAILED",
        is_failed=True,
        when="12:00:00",
        duration_ms=40,
    )
    tickets = (TicketLine(ticket="ticketA", state="revoked"),)
    asked = replace(TROUBLE, words=("timing", "noheaders", "failcounts"), operations=(failed,), tickets=tickets)
    lines = render(asked, Theme(width=200))
    assert [line.split() for line in lines[lines.index("Operations") + 1 :]] == [
        ["db", "node1", "monitor", "10s", "rc", "7", "FAILED", "12:00:00", "40", "ms"],
        [],
        ["Tickets"],
        ["ticketA", "revoked"],
    ]
    assert "Fail counts" in lines
    assert "12:00:00" not in "\n".join(render(replace(asked, words=("ops",)), Theme(width=200)))
    assert lines[0] == render(TROUBLE, Theme(width=200))[2]


def test_an_unknown_state_is_shown_with_its_nodes() -> None:
    hidden = Instance(resource="web", agent="", role="Unknown", may_run_on=("node3",), unknown_since=1_800_000_000_000)
    lost = NodeLine(node="node3", state="UNCLEAN", unknown_since=1_800_000_000_000)
    found = replace(TROUBLE, nodes=(*TROUBLE.nodes[:2], lost), instances=(hidden,))
    (row,) = [line for line in render(found, Theme(width=200)) if " web " in line and "Unknown" in line]
    assert "may run on node3 since " in row


def test_of_many_findings_with_one_label_only_the_full_status_shows_all() -> None:
    many = replace(TROUBLE, findings=tuple(replace(TROUBLE.findings[0], text=f"r{at} failed") for at in range(40)))
    lines = [line for line in render(many, Theme(width=200)) if line.startswith("FAILED")]
    assert len(lines) == 5
    assert lines[-1] == "FAILED   and 36 more  → status full"
    assert sum(line.startswith("FAILED") for line in render(replace(many, words=("full",)), Theme(width=200))) == 40


def test_an_empty_cluster_is_reported() -> None:
    text = "\n".join(render(replace(TROUBLE, instances=(), leftovers=()), Theme()))
    assert "No resources are configured." in text


@pytest.mark.parametrize("name", OUTCOMES)
def test_json_is_complete_and_has_a_schema(name: str) -> None:
    for line in to_json(OUTCOMES[name]).splitlines():
        found = json.loads(line)
        assert name == "simulation" or (found["schema"], found["type"]) == (SCHEMA, name.partition("-")[0])


def test_json_has_the_same_information_as_the_text() -> None:
    found = json.loads(to_json(TROUBLE))
    assert found["status"]["version"] == "3.node1:17"
    assert found["instances"][0] == {
        "resource": "web",
        "agent": "ocf:hashell:WebServer",
        "group": "",
        "container": "",
        "clone": "",
        "member_of": "",
        "ignored_failures": [],
        "is_failure_ignored": False,
        "is_blocked": False,
        "is_promotable": False,
        "role": "Started",
        "nodes": ["node1"],
        "may_run_on": [],
        "unknown_since": None,
        "is_managed": True,
        "failures": [],
        "note": "",
        "is_to_stop": False,
        "is_removed": False,
        "fail_counts": [],
        "activity": "",
        "busy_on": [],
        "is_watched": True,
        "monitor_command": "",
    }
    assert json.loads(to_json(TABLE))["rows"][0] == {"name": "a", "value": "1"}


def test_json_needs_an_outcome() -> None:
    with pytest.raises(TypeError, match="object"):
        plain(object())


def test_many_similar_warnings_are_shortened(capsys: pytest.CaptureFixture[str]) -> None:
    alike = tuple(f"f:{at}: [short] d{at} is short" for at in range(400))
    show(Message(text="done", warnings=(*alike, "f:9: [odd] odd", "no code", "none")), io.StringIO())
    assert capsys.readouterr().err.splitlines() == [
        "warning: f:0: [short] d0 is short",
        "warning: f:1: [short] d1 is short",
        "warning: f:2: [short] d2 is short",
        "warning: 397 more like these [short]; to see all: --json",
        "warning: f:9: [odd] odd",
        "warning: no code",
        "warning: none",
    ]


def test_warnings_go_to_standard_error(capsys: pytest.CaptureFixture[str]) -> None:
    stream = io.StringIO()
    show(Message(text="done", warnings=("be\x1b[31mware",)), stream)
    assert stream.getvalue() == "done\n"
    assert capsys.readouterr().err == "warning: beware\n"


def test_an_empty_outcome_prints_nothing() -> None:
    stream = io.StringIO()
    show(Message(text=""), stream)
    show(Listing(text=""), stream)
    assert stream.getvalue() == ""


def test_a_listing_in_a_pipe_is_unchanged() -> None:
    stream = io.StringIO()
    show(Listing(text='primitive a ocf:x:y \\\n\tparams b="c"\n'), stream)
    assert stream.getvalue() == 'primitive a ocf:x:y \\\n\tparams b="c"\n'


@pytest.mark.parametrize(
    ("listing", "coloured"),
    [
        (Listing(text="primitive web ocf:x:y params a=1"), "\x1b[35mprimitive\x1b[0m"),
        (Listing(text="# comment"), "\x1b[2m# comment\x1b[0m"),
        (Listing(text="+new", language="diff"), "\x1b[32m+new\x1b[0m"),
        (Listing(text="-old", language="diff"), "\x1b[31m-old\x1b[0m"),
        (Listing(text="@@ -1 +1 @@", language="diff"), "\x1b[35m@@"),
        (Listing(text='<node id="1"/>', language="xml"), "\x1b[35m<node\x1b[0m"),
    ],
)
def test_listings_are_highlighted(listing: Listing, coloured: str) -> None:
    assert coloured in "\n".join(render(listing, Theme(has_colour=True)))
