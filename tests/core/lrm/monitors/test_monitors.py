"""Recurring monitors of the local resource manager, and its orders when a new DC is elected."""

from __future__ import annotations

import pytest

from hashelld.core.lrm.queues import WOKEN_PER_TURN_MAX
from hashelld.model.action import INTERVAL_ORIGIN, ActionKind
from hashelld.model.history import OpStatus
from hashelld.model.ids import ResourceId
from hashelld.policy.history.report import active
from tests.core.lrm.lrm_rig import VIP, Rig, act, probe, watch


@pytest.fixture
def rig() -> Rig:
    return Rig()


# Recurring monitors.


def test_a_monitor_runs_at_once_and_then_at_its_interval(rig):
    rig.started()
    assert rig.order(watch()) == ["vip_monitor_10000@node1"]
    rig.now = 30
    rig.end("vip_monitor")
    assert rig.done[2].rc == 0
    assert rig.lrm.deadline() == 10_000
    assert rig.at(9_999) == []
    assert rig.at(10_000) == ["vip_monitor_10000@node1"]
    before = rig.changes
    rig.end("vip_monitor")
    assert rig.changes == before, "an unchanged result is not a change of the status"
    assert rig.lrm.deadline() == 20_000


def monitored(rig: Rig, now: int, name: str, **more: object) -> None:
    rig.now = now
    rig.order(watch(ResourceId(name), **more))
    rig.end(f"{name}_monitor")


def test_monitors_that_are_almost_due_run_with_one_that_is_due_and_then_stay_with_it(rig):
    for now, name in ((0, "a"), (500, "b"), (501, "c")):
        monitored(rig, now, name)
    assert rig.at(9_999) == []
    for round_ms in (10_000, 20_000):
        assert rig.at(round_ms) == ["a_monitor_10000@node1", "b_monitor_10000@node1"]
        rig.end("a_monitor")
        rig.end("b_monitor")
        assert rig.lrm.deadline() == round_ms + 501
        assert rig.at(round_ms + 501) == ["c_monitor_10000@node1"]
        rig.end("c_monitor")


def test_a_start_delay_is_not_cut_short_for_another_monitor(rig):
    monitored(rig, 0, "a")
    rig.order(watch(start_delay_ms=10_001))
    assert rig.at(10_000) == ["a_monitor_10000@node1"]


def test_a_monitor_with_an_origin_keeps_to_the_clock(rig):
    rig.order(watch(meta={INTERVAL_ORIGIN: "2020-01-01T00:00:01Z"}))
    first_ms = rig.lrm.deadline()
    monitored(rig, first_ms - 1, "a")
    assert rig.at(first_ms) == ["vip_monitor_10000@node1"]
    rig.end("vip_monitor")
    assert rig.at(first_ms + 9_999) == ["a_monitor_10000@node1"]


def test_many_monitors_that_are_due_begin_in_several_steps(rig):
    for number in range(WOKEN_PER_TURN_MAX + 3):
        monitored(rig, 0, f"r{number}")
    assert len(rig.at(10_000)) == WOKEN_PER_TURN_MAX
    assert rig.lrm.deadline() == 10_000
    assert len(rig.at(10_001)) == 3


def test_a_monitor_that_takes_longer_than_its_interval_runs_again_at_once(rig):
    rig.order(watch(interval_ms=100))
    rig.now = 250
    rig.end("vip_monitor")
    assert rig.lrm.deadline() == 250


def test_a_monitor_goes_on_after_a_failure(rig):
    rig.order(watch())
    rig.end("vip_monitor")
    rig.at(10_000)
    rig.end("vip_monitor", rc=1, stderr="ocf-exit-reason:gone")
    assert rig.shown() == {"vip_monitor_10000": (OpStatus.COMPLETE, 1)}
    assert rig.lrm.status().operations[0].reason == "gone"
    assert rig.lrm.status().failures[0].count == 1
    rig.at(20_000)
    rig.end("vip_monitor", rc=0)
    assert rig.shown() == {"vip_monitor_10000": (OpStatus.COMPLETE, 0)}
    assert len(rig.done) == 1


def test_a_monitor_waits_for_other_agents_of_its_resource(rig):
    rig.order(watch())
    rig.end("vip_monitor")
    rig.order(act("reload-agent"))
    assert rig.at(10_000) == []
    assert rig.end("vip_reload-agent") == ["vip_monitor_10000@node1"]


@pytest.mark.parametrize("operation", ["start", "promote", "migrate_from"])
def test_a_monitor_that_a_cleanup_has_hidden_ends_when_the_role_changes(rig, operation):
    """The DC cannot cancel it. It would report the new role as a failure."""
    rig.order(watch())
    rig.end("vip_monitor")
    rig.take(rig.lrm.cleanup(VIP))
    rig.order(act(operation))
    rig.end(f"vip_{operation}")
    assert rig.at(60_000) == []


@pytest.mark.parametrize(("is_cleaned_up", "later"), [(True, []), (False, ["vip_monitor_10000@node1"])])
def test_a_probe_ends_the_monitors_that_a_cleanup_has_hidden(rig, is_cleaned_up, later):
    """It finds the resource stopped, so no stop follows that would end them. They would fail again and again."""
    rig.order(watch())
    rig.end("vip_monitor")
    if is_cleaned_up:
        rig.take(rig.lrm.cleanup(VIP))
    rig.order(probe())
    rig.end("vip_monitor_0", rc=7)
    assert rig.at(10_000) == later


def test_a_monitor_begins_after_its_delay(rig):
    assert rig.order(watch(start_delay_ms=500)) == []
    assert rig.lrm.deadline() == 500
    assert rig.at(500) == ["vip_monitor_10000@node1"]
    rig.end("vip_monitor")
    assert rig.done[1].rc == 0


def test_a_stop_waits_for_a_delayed_start(rig):
    assert rig.order(act("start", start_delay_ms=500)) == []
    assert rig.order(act("stop")) == []
    assert rig.at(rig.lrm.deadline()) == ["vip_start_0@node1"]
    assert rig.end("vip_start") == ["vip_stop_0@node1"]


def test_cancelling_a_monitor_removes_its_result(rig):
    rig.order(watch())
    rig.end("vip_monitor")
    rig.order(watch(kind=ActionKind.CANCEL))
    assert not rig.done[2].is_failed
    assert rig.shown() == {}
    assert rig.lrm.deadline() is None


def test_cancelling_an_unknown_monitor_succeeds(rig):
    rig.order(watch(kind=ActionKind.CANCEL))
    assert not rig.done[1].is_failed


def test_a_running_monitor_is_killed_when_it_is_cancelled(rig):
    rig.order(watch())
    rig.end("vip_monitor")
    rig.at(10_000)
    (run,) = rig.running
    rig.order(watch(kind=ActionKind.CANCEL))
    assert rig.killed == [run]
    rig.end("vip_monitor", rc=None)
    assert rig.shown() == {}
    assert rig.lrm.status().failures == ()
    assert rig.lrm.deadline() is None


def test_a_monitor_cancelled_during_its_first_run_is_reported_as_cancelled(rig):
    rig.order(watch())
    rig.order(watch(kind=ActionKind.CANCEL))
    rig.end("vip_monitor", rc=None)
    assert rig.done[1].status is OpStatus.CANCELLED
    assert not rig.done[1].is_failed


def test_a_monitor_cancelled_during_its_delay_is_reported_as_cancelled(rig):
    rig.order(watch(start_delay_ms=500))
    rig.order(watch(kind=ActionKind.CANCEL))
    assert rig.done[1].status is OpStatus.CANCELLED
    assert rig.at(500) == []


def test_a_new_order_for_a_monitor_replaces_the_old_one(rig):
    rig.order(watch())
    rig.end("vip_monitor")
    rig.now = 1_000
    assert rig.order(watch(parameters={"ip": "new"})) == ["vip_monitor_10000@node1"]
    rig.end("vip_monitor")
    assert rig.lrm.deadline() == 11_000
    rig.at(11_000)
    assert [a.environment["OCF_RESKEY_ip"] for a in rig.running.values()] == ["new"]


@pytest.mark.parametrize("operation", ["stop", "demote"])
def test_a_stop_first_cancels_all_monitors(rig, operation):
    rig.started()
    rig.order(watch())
    rig.end("vip_monitor")
    rig.order(watch(interval_ms=60_000))
    (run,) = rig.running
    assert rig.order(act(operation)) == []
    assert rig.killed == [run]
    assert rig.end("vip_monitor", rc=None) == [f"vip_{operation}_0@node1"]
    assert rig.done[3].status is OpStatus.CANCELLED
    rig.end(f"vip_{operation}")
    assert rig.lrm.deadline() is None
    assert set(rig.shown()) == {"vip_start_0", f"vip_{operation}_0"}


def test_a_stop_cancels_a_queued_monitor(rig):
    rig.order(act("start"))
    rig.order(watch())
    rig.order(act("stop"))
    assert rig.done[2].status is OpStatus.CANCELLED
    assert rig.end("vip_start") == ["vip_stop_0@node1"]
    assert rig.end("vip_stop") == []


def test_the_result_of_a_failed_monitor_stays_after_the_stop(rig):
    rig.started()
    rig.order(watch())
    rig.end("vip_monitor", rc=1)
    rig.order(act("stop"))
    rig.end("vip_stop")
    assert rig.shown()["vip_monitor_10000"] == (OpStatus.COMPLETE, 1)


# A new DC.


def test_queued_orders_are_dropped_and_running_agents_go_on(rig):
    rig.order(act("start"))
    rig.order(act("promote"))
    rig.lrm.drop_queued()
    assert rig.end("vip_start") == []
    assert list(rig.done) == [1]


def test_a_dropped_order_can_be_repeated(rig):
    rig.order(act("start"))
    rig.order(act("promote"), call=9)
    rig.lrm.drop_queued()
    rig.order(act("promote"), call=9)
    assert rig.end("vip_start") == ["vip_promote_0@node1"]


def test_recurring_monitors_go_on_under_a_new_dc(rig):
    rig.order(watch())
    rig.end("vip_monitor")
    rig.lrm.drop_queued()
    assert rig.at(10_000) == ["vip_monitor_10000@node1"]


def test_monitors_go_on_when_a_stop_is_dropped(rig):
    rig.started()
    rig.order(watch())
    rig.end("vip_monitor")
    rig.at(10_000)
    rig.order(act("stop"))
    rig.lrm.drop_queued()
    assert rig.end("vip_monitor", rc=None) == []
    assert rig.at(20_000) == ["vip_monitor_10000@node1"]


@pytest.mark.parametrize("delay_ms", [0, 500])
def test_a_monitor_that_never_ran_is_dropped_with_its_order(rig, delay_ms):
    rig.order(act("start"))
    rig.order(watch(start_delay_ms=delay_ms))
    rig.lrm.drop_queued()
    assert rig.end("vip_start") == []
    assert rig.at(60_000) == []
    assert rig.lrm.deadline() is None


@pytest.mark.parametrize(("rc", "is_active"), [(2, False), (5, False), (1, True), (6, True)])
def test_a_probe_that_says_that_a_resource_cannot_run_here_finds_it_stopped(rig, rc, is_active):
    """As in the DC's plans. The DC would never stop it, so the node could not leave if it counted as active."""
    rig.order(probe())
    rig.end("vip_monitor", rc=rc)
    assert (VIP in rig.lrm.active()) is is_active
    assert (VIP in active(rig.lrm.status())) is is_active


def test_a_resource_whose_program_was_removed_may_still_be_running(rig):
    rig.started()
    rig.order(watch())
    rig.end("vip_monitor", rc=5)
    assert rig.lrm.active() == {VIP}
