"""A daemon crashes before it has joined, again and again, and the next one starts before its node counts as lost."""

from __future__ import annotations

import pytest

from hashelld.model.ids import Millis, NodeId
from tests.sim.machines.network import BEATS, MESSAGES
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.waits.steps import await_notice, notices
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

RESTART_MS = 200
"""`RestartSec` of the daemon's unit."""
BRIEF = pytest.mark.parametrize("lifetime_ms", [60, 500, 2_000])
"""Too short for the node to be lost because its messages do not arrive."""
CAUSE = "its daemon has restarted several times without joining"


def crashes(world: SimWorld, node: str, lifetime_ms: Millis) -> None:
    """From now on, each daemon of the node is killed after this time."""
    if not world.host(node).is_wanted:
        return
    world.host(node).crash_daemon(RESTART_MS)
    world.timeline.after(RESTART_MS + lifetime_ms, lambda: crashes(world, node, lifetime_ms))


def crashes_before_it_joins(world: SimWorld, node: str, lifetime_ms: Millis) -> None:
    for peer in world.peers_of(NodeId(node)):
        world.cut_way(node, peer, (MESSAGES,))
    crashes(world, node, lifetime_ms)


@BRIEF
def test_status_names_the_node_for_as_long_as_it_holds_all_starts_up(lifetime_ms: Millis) -> None:
    trial = Trial(web())
    crashes_before_it_joins(trial.world, "n2", lifetime_ms)
    told = f"the DC waits for n2 to join, and starts nothing meanwhile: {CAUSE}"
    await_notice(trial.world, told, 20_000)
    for _ in range(20):
        trial.world.run(730)
        assert told in notices(trial.world, "n1")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])


def test_status_names_a_node_whose_daemons_end_before_they_have_heard_a_heartbeat() -> None:
    trial = Trial(web())
    for peer in ("n1", "n3"):
        trial.world.cut_way(peer, "n2", (BEATS,))
    crashes(trial.world, "n2", 150)
    await_notice(trial.world, f"the DC waits for n2 to join, and starts nothing meanwhile: {CAUSE}", 20_000)


@BRIEF
def test_the_node_is_fenced_after_the_pending_timeout(lifetime_ms: Millis) -> None:
    trial = Trial(f"property node-pending-timeout=30s\n{web()}")
    crashes_before_it_joins(trial.world, "n2", lifetime_ms)
    trial.world.run(29_000)
    assert not trial.fenced()
    trial.world.until(lambda: trial.places("web") == "n3", 30_000, "web is taken over")


def test_daemons_that_outlive_initdead_do_not_put_the_pending_timeout_off() -> None:
    trial = Trial(f"property node-pending-timeout=30s\n{web()}")
    trial.world.rewrite("n2", trial.world.founding, timings="other")
    crashes(trial.world, "n2", 15_000)
    trial.world.until(lambda: trial.places("web") == "n3", 60_000, "web is taken over")


@BRIEF
def test_the_way_out_works_and_lasts_when_the_node_boots_into_the_same_crashes(lifetime_ms: Millis) -> None:
    trial = Trial(web())
    world = trial.world
    crashes_before_it_joins(world, "n2", lifetime_ms)
    await_notice(world, "to continue without it: stop hashelld on n2", 20_000)
    world.host("n2").is_wanted = False
    world.host("n2").crash_daemon()
    world.until(lambda: trial.places("web") == "n3", 30_000, "web is taken over")
    world.host("n2").is_wanted = True
    world.boot("n2")
    crashes(world, "n2", lifetime_ms)
    await_notice(world, f"the cluster goes on without it: {CAUSE}", 20_000)
    trial.configure("primitive more Dummy")
    assert trial.places("more")
    assert trial.fenced() == ["reboot n2"]


@BRIEF
def test_the_node_does_not_escape_the_fencing_after_a_failed_stop(lifetime_ms: Millis) -> None:
    trial = Trial(web(WATCHED))
    world = trial.world
    trial.agents("n2").broken.add(("web", "stop"))
    world.checkers.excused.add(NodeId("n2"))
    trial.crash("web", "n2", rest_ms=0)
    requested = world.timeline.watch("note fence.requested")
    world.until(lambda: bool(requested), 10_000, "the stop has failed")
    crashes_before_it_joins(world, "n2", lifetime_ms)
    world.until(lambda: trial.places("web") == "n3", 40_000, "web is taken over")


def test_restarts_with_a_join_in_between_are_not_counted() -> None:
    trial = Trial(f"property node-pending-timeout=10s\n{web()}")
    for _ in range(8):
        trial.world.host("n2").crash_daemon(RESTART_MS)
        trial.world.run(3_000)
    assert (trial.places("web"), trial.fenced()) == ("n2", [])
    assert "n2" not in notices(trial.world, "n1")
