"""Notifications stay whole and in order, whenever a plan is replaced."""

from __future__ import annotations

import pytest

from tests.sim.checks.notified import GRACE_MS
from tests.sim.checks.simulated import SequenceWatch
from tests.sim.checks.violation import Violation
from tests.sim.configuration import mark
from tests.sim.faults.guards import Guard, without
from tests.sim.plans.steps import DATABASE, Calls, cluster, during, put, rest
from tests.sim.scenarios.steps import other, settled
from tests.sim.stack import Unit


pytestmark = pytest.mark.gate

MOVED = "location best dbs rule $role=Promoted 100: #uname eq n2"


def round_of(task: str) -> list[str]:
    return [f"pre-{task}", task, f"post-{task}"]


def test_an_agent_that_sets_its_score_in_start_is_told_of_the_start_before_the_promotion() -> None:
    world = settled(3)
    world.cloned.add("db")
    calls = Calls(world)
    world.host("n2").agents.slow_ms["db", "start"] = 1_000
    put(world, "primitive db ocf:heartbeat:Stateful\nclone dbs db meta promotable=true notify=true")
    rest(world)
    for node in world.names:
        assert [call for call in calls.of(node) if call != "promote"] == [
            "start",
            "post-start",
            "pre-promote",
            "post-promote",
        ]


@pytest.mark.parametrize("call", ["pre-demote", "demote", "post-demote", "pre-promote", "post-promote"])
def test_a_switchover_is_told_once_and_as_one_plan(call: str) -> None:
    world = cluster(DATABASE)
    calls = Calls(world)
    during(world, "n1", call, MOVED)
    world.committed(world.dc(), mark("meanwhile"))
    rest(world)
    assert calls.of("n1") == [*round_of("demote"), "pre-promote", "post-promote"]
    assert calls.of("n2") == ["pre-demote", "post-demote", *round_of("promote")]
    lists = [calls.told("n2", "pre-promote", name) for name in ("master", "demote", "promote", "slave")]
    assert lists == [["n1"], ["n1"], ["n2"], ["n2 n3"]]


@pytest.mark.parametrize("call", ["pre-demote", "demote", "pre-stop", "stop", "start", "post-start"])
def test_a_recovery_is_told_once_and_as_one_plan(call: str) -> None:
    world = cluster(DATABASE)
    calls = Calls(world)
    world.host("n1").agents.broken.add(("db", "monitor"))
    during(world, "n1", call)
    world.host("n1").agents.broken.clear()
    world.committed(world.dc(), mark("meanwhile"))
    rest(world)
    assert calls.of("n1") == [*round_of("demote"), "pre-stop", "stop", "start", "post-start", *round_of("promote")]
    assert [calls.told("n1", "pre-promote", name) for name in ("master", "promote")] == [["n1"], ["n1"]]


def test_a_plan_with_another_goal_has_its_own_lists() -> None:
    world = cluster(DATABASE)
    calls = Calls(world)
    during(world, "n1", "demote", MOVED)
    put(world, MOVED.replace("n2", "n3"))
    rest(world)
    assert calls.of("n3") == ["pre-demote", "post-demote", *round_of("promote")]
    assert [calls.told("n3", "pre-promote", name) for name in ("master", "promote")] == [[""], ["n3"]]


def test_a_round_that_is_cut_short_is_told_as_far_as_it_got() -> None:
    clone = "primitive db ocf:heartbeat:Silent\nclone dbs db meta notify=true ordered=true"
    world = cluster(clone)
    calls = Calls(world)
    during(world, "n3", "stop", f"{clone} target-role=Stopped")
    put(world, f"{clone}\nlocation away dbs -inf: n3")
    rest(world)
    assert calls.of("n1") == calls.of("n2") == ["pre-stop", "post-stop"]
    assert calls.told("n1", "post-stop", "stop") == ["n3"]


def test_a_failed_promotion_is_followed_by_its_notifications() -> None:
    world = cluster(DATABASE)
    calls = Calls(world)
    world.host("n2").agents.broken.add(("db", "promote"))
    put(world, MOVED)
    world.until(lambda: "promote" in calls.of("n2"))
    world.host("n2").agents.broken.clear()
    rest(world)
    assert calls.of("n3")[:5] == ["pre-demote", "post-demote", "pre-promote", "post-promote", "pre-demote"]


def test_what_needs_the_clone_waits_for_owed_notifications_and_nothing_else_does() -> None:
    world = cluster(f"""{DATABASE}
        primitive vip ocf:heartbeat:Dummy
        colocation with inf: vip dbs:Promoted
        order up Mandatory: dbs:promote vip:start""")
    during(world, "n3", "post-promote", MOVED)
    put(world, "primitive web ocf:heartbeat:Dummy")
    world.run(1_000)
    assert world.active_on("web")
    assert world.active_on("vip") == []
    rest(world)
    assert world.active_on("vip") == ["n2"]


def test_the_loss_of_a_node_during_its_notification_delays_nothing_and_is_told() -> None:
    world = cluster(DATABASE)
    world.boots_fenced = False
    calls = Calls(world)
    lost = next(node for node in ("n3", "n1") if node != world.dc())
    during(world, lost, "post-demote", MOVED)
    world.host(lost).power_cut()
    world.until(lambda: "post-promote" in calls.of("n2"), 6_000, "the promotion")
    assert calls.told("n2", "post-stop", "stop") == [lost]


@pytest.mark.parametrize("is_dc", [True, False], ids=["DC", "member"])
def test_the_others_are_told_of_the_end_of_a_promoted_instance_that_is_fenced(*, is_dc: bool) -> None:
    world = cluster(DATABASE)
    world.boots_fenced = False
    lost = world.dc() if is_dc else other(world, world.dc())
    put(world, MOVED.replace("n2", lost))
    rest(world)
    calls, survivor = Calls(world), other(world, lost)
    world.host(lost).power_cut()
    world.until(lambda: "post-promote" in calls.of(survivor))
    told = [call for call in calls.of(survivor) if call != "promote"]
    assert told == [f"{when}-{task}" for task in ("demote", "stop", "promote") for when in ("pre", "post")]
    assert calls.told(survivor, "post-stop", "stop") == calls.told(survivor, "pre-promote", "demote") == [lost]


def test_the_checker_finds_a_plan_that_does_not_wait_for_owed_notifications() -> None:
    world = settled(3)
    SequenceWatch(world, [Unit("dbs", ("db",), is_clone=True, promoted_max=1, notifies=True)], ())
    put(world, DATABASE)
    rest(world)
    world.run(GRACE_MS)
    during(world, "n3", "post-demote", MOVED)
    world.commit(world.dc(), mark("meanwhile"))
    with without(Guard.OWED_NOTIFICATIONS), pytest.raises(Violation, match="N3"):
        rest(world)


def test_the_checker_accepts_a_round_that_began_before_it_promised_anything() -> None:
    world = settled(2)
    world.cloned.update(("db", "pool"))
    SequenceWatch(world, [Unit("both", ("db", "pool"), is_clone=True, notifies=True)], ())
    calls = Calls(world)
    world.host("n1").agents.slow_ms["db", "start"] = GRACE_MS + 1_000
    put(world, "primitive db Dummy\nprimitive pool Dummy\ngroup pair db pool\nclone both pair meta notify=true")
    rest(world)
    assert calls.of("n1") == calls.of("n1", "pool") == ["start", "post-start"]


def test_the_stop_of_an_instance_that_is_fenced_for_its_failure_is_announced() -> None:
    world = cluster(DATABASE.replace("role=Promoted op", "role=Promoted on-fail=fence op"))
    world.boots_fenced = False
    failing = other(world, world.dc())
    put(world, MOVED.replace("n2", failing))
    rest(world)
    calls = Calls(world)
    world.host(world.dc()).agents.slow_ms["db", "notify"] = 2_000
    world.checkers.excused.add(failing)
    world.host(failing).agents.broken.add(("db", "monitor"))
    world.until(lambda: "post-promote" in calls.of(world.dc()), 90_000, "the promotion")
    told = [call for call in calls.of(world.dc()) if call != "promote"]
    assert told == [f"{when}-{task}" for task in ("demote", "stop", "promote") for when in ("pre", "post")]
