"""Which results of agents are failures of their own, and how much each of them counts."""

from __future__ import annotations

import pytest

from hashelld.model.action import ActionKind
from hashelld.model.score import INFINITY
from tests.core.lrm.lrm_rig import VIP, Rig, act, probe, watch


TIMEOUT = None


@pytest.fixture
def rig() -> Rig:
    """A resource that runs, with a monitor that has succeeded."""
    rig = Rig()
    rig.started()
    rig.order(watch())
    rig.end("vip_monitor")
    rig.lrm.news.clear()
    return rig


def monitors_answer(rig: Rig, *codes: int | None) -> None:
    for rc in codes:
        rig.at(rig.now + 10_000)
        while rig.running:
            rig.end("vip_monitor", rc=rc, stderr=f"ocf-exit-reason:at {rig.now}")


def count(rig: Rig) -> int:
    return sum(one.count for one in rig.lrm.status().failures)


@pytest.mark.parametrize(
    ("codes", "failures", "changes"),
    [
        ((7, 7, 7), 1, 1),
        ((TIMEOUT, TIMEOUT, TIMEOUT), 1, 1),
        ((1, 1, 7, 7), 2, 2),
        ((TIMEOUT, 1), 2, 2),
        ((1, 0, 0, 1), 2, 3),
        ((4, 4), 1, 1),
        ((5, 5), 0, 1),
        ((6, 6), 0, 1),
        ((190, 190, 0), 0, 2),
    ],
)
def test_a_monitor_reports_and_counts_only_changes_of_its_result(rig, codes, failures, changes):
    before = rig.changes
    monitors_answer(rig, *codes)
    assert (count(rig), rig.changes - before, len(rig.lrm.news)) == (failures, changes, changes)


def test_each_monitor_of_a_resource_counts_once(rig):
    rig.order(watch(interval_ms=5_000))
    rig.end("vip_monitor")
    monitors_answer(rig, 7, 7, 7)
    assert [one.count for one in rig.lrm.status().failures] == [1, 1]


def test_the_same_failure_after_a_restart_counts_again(rig):
    monitors_answer(rig, 7)
    rig.order(act("stop"))
    rig.end("vip_stop")
    rig.started()
    rig.order(watch())
    rig.end("vip_monitor", rc=7)
    assert count(rig) == 2


@pytest.mark.parametrize("is_expired", [False, True])
@pytest.mark.parametrize("runs_before_the_order", [0, 2])
def test_a_failure_that_lasts_counts_once_after_it_was_cleared(rig, is_expired, runs_before_the_order):
    monitors_answer(rig, 1, 1)
    if is_expired:
        rig.order(act("clear_failcount", kind=ActionKind.CLEAR_FAILURES))
    else:
        rig.take(rig.lrm.cleanup(VIP))
    monitors_answer(rig, *[1] * runs_before_the_order)
    rig.order(watch())
    rig.end("vip_monitor", rc=1)
    monitors_answer(rig, 1, 1)
    assert count(rig) == 1


@pytest.mark.parametrize(
    ("action", "expected"),
    [
        (act("start"), INFINITY),
        (act("start", meta={"start-failure-is-fatal": "false"}), 1),
        (act("stop"), INFINITY),
        (act("promote"), 1),
        (act("demote"), 1),
        (act("notify"), 0),
        (act("migrate_to"), 0),
        (act("migrate_from"), 0),
        (act("reload"), 0),
        (probe(), 0),
        (act("start", on_fail="ignore"), 0),
        (act("stop", on_fail="ignore"), 0),
        (watch(on_fail="ignore"), 0),
    ],
    ids=lambda value: getattr(value, "label", None),
)
@pytest.mark.parametrize("rc", [1, 4, TIMEOUT])
def test_what_a_failed_order_counts(rig, action, expected, rc):
    rig.order(action)
    rig.end(action.label, rc=rc)
    assert count(rig) == expected


def test_a_failure_is_recorded_again_after_a_long_delay_in_which_the_monitor_counted_as_good(rig):
    monitors_answer(rig, 7)
    rig.order(watch(start_delay_ms=600_000))
    assert not any(result.is_failed for result in rig.lrm.status().operations)
    rig.at(rig.now + 600_000)
    rig.end("vip_monitor", rc=7)
    assert [result.rc for result in rig.lrm.status().operations if result.is_failed] == [7]
