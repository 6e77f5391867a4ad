"""The events of a running cluster, as `events`, `history` and those who follow it tell them."""

from __future__ import annotations

import re

import pytest

from hashell.outcomes import StatusReport, Table
from hashell.run import run_line
from hashell.session.session import Session
from hashell.terminal.follow import News
from hashell.views.events import Event
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.record_steps import crash, home
from tests.sim.scenarios.steps import leave, other, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def session_of(world: SimWorld, node: str) -> Session:
    return Session(SimClient(world, NodeId(node)))


def table(session: Session, line: str) -> Table:
    outcome = run_line(session, line).outcome
    assert isinstance(outcome, Table)
    return outcome


def followed(world: SimWorld, session: Session, news: News, span_ms: int) -> list[Event]:
    found = []
    for _ in range(span_ms // 100):
        world.run(100)
        found += news.fresh(session)
    return found


def test_events_has_the_rows_of_history_events_in_words_with_moves_and_failures() -> None:
    world = settled(2)
    crash(world, "alpha")
    world.run(8_000)
    gone = home(world, "disk")
    kept = other(world, gone)
    leave(world, gone)
    world.run(5_000)
    session = session_of(world, kept)
    shown = table(session, "events --limit 50")
    assert shown == table(session, "history events")
    text = "\n".join(f"{kind}: {told}" for _, kind, told in shown.told)
    assert "founded: the cluster was founded by n1 and n2" in text
    assert f"voters: {kept} now votes alone: " in text
    assert "failure: alpha: monitor failed on n" in text
    assert (
        len(re.findall(rf"planned: stack moved from {gone} to {kept} as planned, in .*: {gone} is leaving", text)) == 1
    )
    assert not re.search("electorate|founding|monitor of", text)
    assert any("monitor of" in row[2] for row in table(session, "events --all --limit 99").told)


def test_the_log_says_what_a_commit_of_the_draft_has_changed() -> None:
    world = settled(3)
    session = session_of(world, "n1")
    for line in ("configure", "tag all alpha beta", "delete gamma --force", "property batch-limit=7", "commit --force"):
        run_line(session, line)
    log = table(session, "history log")
    assert log.told[-1][4] == log.rows[-1][4] == "added all; set batch-limit=7; deleted gamma"


def test_who_follows_the_cluster_reads_each_event_once_in_the_words_of_the_history() -> None:
    world = settled(3)
    viewer = world.dc()
    session = session_of(world, viewer)
    news = News(session)
    assert [one.told for one in news.latest(session, 20)] == [row[2] for row in table(session, "events").told]
    for host in world.hosts.values():
        host.agents.slow_ms |= {("*", "stop"): 300, ("*", "start"): 300}
    source = home(world, "disk")
    run_line(session, f"resource move stack {other(world, home(world, 'disk'))} --keep")
    live = followed(world, session, news, 3_000)
    assert [one.about for one in live if one.kind == "planned"].count("stack") == 1
    past = {row[1:] for row in table(session, "events --limit 99").told}
    assert {(one.kind, one.told) for one in live if one.what != "action"} <= past
    target = home(world, "service")
    assert [one.told for one in live if re.search("^service|ing service", one.told)] == [
        f"stopping service on {source}",
        f"service stopped on {source}",
        f"starting service on {target}",
        f"service started on {target}",
    ]
    for _ in range(2):
        crash(world, "alpha")
        live = followed(world, session, news, 7_000)
        assert [one.about for one in live if one.kind == "failure"] == ["alpha"]
        assert [one.told for one in live if one.kind == "outage"][-1].startswith("alpha did not work for ")


def test_after_a_standby_the_status_tells_of_a_planned_move_of_the_group_and_of_no_outage() -> None:
    world = settled(3)
    session = session_of(world, world.dc())
    for line in ("resource stop alpha beta gamma --wait", f"node standby {home(world, 'disk')} --wait"):
        run_line(session, line)
    world.run(1_000)
    report = run_line(session, "status").outcome
    assert isinstance(report, StatusReport)
    assert "EARLIER" not in {one.label for one in report.findings}
    assert {(one.service, one.is_planned) for one in session.status().incidents} == {("stack", True)}
