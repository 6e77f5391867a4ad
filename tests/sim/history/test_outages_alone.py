"""The last daemon of a cluster ends: no other DC can remember which services it has stopped."""

from __future__ import annotations

import pytest

from hashell.views import incident_text
from hashelld.model.incident import OUTAGE
from tests.sim.scenarios.record_steps import told_by_all
from tests.sim.scenarios.steps import leave, say, settled


AWAY_MS = 5_000


def restart(world, *, before="", after=""):
    """Returns the outages of alpha."""
    do(world, before)
    leave(world, "n1")
    world.run(AWAY_MS)
    world.host("n1").start_daemon()
    world.run(AWAY_MS)
    do(world, after)
    return [one for one in told_by_all(world, OUTAGE) if one.resource == "alpha"]


def do(world, line):
    if line:
        say(world, line)
        world.run(2_000)


@pytest.mark.parametrize(("before", "after"), [("", ""), ("node standby n1", "node online n1")])
def test_a_planned_outage_outlasts_the_daemon(before, after):
    world = settled(1, stonith=False)
    (outage,) = restart(world, before=before, after=after)
    assert (outage.is_planned, outage.outcome) == (True, "restarted")
    assert AWAY_MS < outage.ended_ms - outage.at_ms < 3 * AWAY_MS
    assert "EARLIER" not in [one.label for one in say(world, "status").findings]


def test_a_planned_outage_outlasts_a_daemon_that_is_killed():
    world = settled(1, stonith=False)
    do(world, "node standby n1")
    world.run(AWAY_MS)
    world.host("n1").crash_daemon(restart_after_ms=1_000)
    world.run(AWAY_MS)
    do(world, "node online n1")
    (outage,) = told_by_all(world, OUTAGE, "alpha")
    assert (outage.is_planned, outage.outcome, outage.reason) == (True, "restarted", "n1 in standby")
    assert outage.ended_ms - outage.at_ms > 2 * AWAY_MS


@pytest.mark.parametrize(
    ("before", "after"), [("resource stop alpha", "resource start alpha"), ("maintenance on", "maintenance off")]
)
def test_what_is_not_wanted_or_runs_on_has_no_outage(before, after):
    assert restart(settled(1, stonith=False), before=before, after=after) == []


def test_it_is_not_planned_any_more_if_the_start_fails():
    world = settled(1, stonith=False)
    world.host("n1").agents.broken.add(("alpha", "start"))
    (outage,) = restart(world)
    assert (outage.is_planned, outage.is_over) == (False, False)
    assert "start" in outage.reason


def test_it_ends_when_a_user_stops_the_service():
    (outage,) = restart(settled(1, stonith=False), before="node standby n1", after="resource stop alpha")
    assert outage.is_over
    assert "restarted" not in incident_text.told(outage)
