"""What a node reports of a resource that fails again soon after each start."""

from __future__ import annotations

from hashelld.core.backoff import PAUSE_MAX_MS
from hashelld.core.lrm.crash_loops import PROVEN_MS, pause_after
from tests.core.lrm.lrm_rig import Rig, act, watch


def told(rig: Rig) -> list[tuple[int, int]]:
    return [(one.in_a_row, one.pause_ms) for one in rig.lrm.status().failures if one.in_a_row]


def start_and_crash(rig: Rig, *intervals_ms: int) -> None:
    rig.started()
    for interval_ms in intervals_ms:
        rig.order(watch(interval_ms=interval_ms))
        rig.end("vip_monitor", rc=7)
    rig.order(act("stop"))
    rig.end("vip_stop")


def test_a_crash_that_two_monitors_find_counts_once() -> None:
    rig = Rig()
    start_and_crash(rig, 10_000, 20_000)
    assert told(rig) == []
    start_and_crash(rig, 10_000, 20_000)
    assert told(rig) == [(2, 1_000)]


def test_a_start_that_is_ordered_during_a_pause_ends_it() -> None:
    rig = Rig()
    for _ in range(4):
        start_and_crash(rig, 10_000)
    assert told(rig) == [(4, 4_000)]
    assert rig.order(act("start")) == ["vip_start_0@node1"]
    rig.end("vip_start")
    assert told(rig) == [(4, 0)]


def test_the_loop_of_a_resource_that_stays_stopped_ends_by_itself() -> None:
    rig = Rig()
    for _ in range(2):
        start_and_crash(rig, 10_000)
    rig.at(1_000)
    assert told(rig) == [(2, 0)]
    rig.at(1_000 + PROVEN_MS)
    assert (told(rig), rig.lrm.deadline()) == ([], None)


def test_no_number_of_failures_makes_a_pause_longer_than_the_limit() -> None:
    assert pause_after(10**9) == PAUSE_MAX_MS
