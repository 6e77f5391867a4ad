"""Between two monitors a sign of life is watched. When it goes, the monitor runs at once, and only it decides."""

from __future__ import annotations

import pytest

from hashelld.agents.signs import MarkedSign, ProcessSign
from hashelld.model.action import UNWATCHED, ActionKind
from hashelld.model.resource import Agent
from tests.core.lrm.lrm_rig import VIP, WALL_MS, Rig, act, probe, watch


MONITOR = "vip_monitor_10000@node1"
SERVER = Agent("ocf", "heartbeat", "redis")
SIGN, NAMED = ProcessSign(42), "hashell-watch-pid:42\n"


@pytest.fixture
def rig() -> Rig:
    made = Rig()
    made.started()
    made.order(watch())
    made.end(MONITOR, stdout=NAMED)
    made.at(3_000)
    assert made.watched == {VIP: SIGN}
    return made


def test_a_death_counts_as_one_failure_of_the_monitor(rig: Rig):
    assert rig.lose(SIGN) == [MONITOR]
    assert [note.fields for note in rig.noticed] == [{"resource": VIP, "reason": "it has ended"}]
    rig.end(MONITOR, 7)
    assert [(one.operation, one.interval_ms, one.count) for one in rig.lrm.status().failures] == [
        ("monitor", 10_000, 1)
    ]
    assert rig.lrm.status().operations[-1].good_ms == WALL_MS + 3_000
    assert rig.at(12_999) == []


def test_a_new_main_process_is_no_failure_and_is_watched(rig: Rig):
    changes = rig.changes
    rig.lose(SIGN)
    rig.end(MONITOR, stdout="hashell-watch-pid:43\n")
    assert (rig.watched, rig.changes) == ({VIP: ProcessSign(43)}, changes)
    assert rig.lose(SIGN) == []


def test_the_same_sign_is_not_watched_anew_after_each_monitor(rig: Rig):
    rig.watched.clear()
    rig.at(10_000)
    rig.end(MONITOR, stdout=NAMED)
    assert rig.watched == {}


@pytest.mark.parametrize("operation", ["stop", "demote", "migrate_to"])
def test_the_watch_raises_no_alarm_during_a_change_and_ends_with_its_answer(rig: Rig, operation: str):
    rig.order(act(operation))
    assert rig.watched == {VIP: SIGN}
    assert rig.lose(SIGN) + rig.end(f"vip_{operation}") == []
    assert (rig.noticed, rig.watched) == ([], {VIP: None})


def test_the_watch_ends_with_its_monitor_as_in_maintenance(rig: Rig):
    rig.order(watch(kind=ActionKind.CANCEL))
    assert rig.watched == {VIP: None}
    assert rig.lose(SIGN) == []


def test_a_process_that_a_reload_replaces_is_looked_at_afterwards(rig: Rig):
    rig.order(act("reload"))
    assert rig.lose(SIGN) == []
    assert rig.end("vip_reload") == [MONITOR]
    assert rig.noticed == []


def test_a_monitor_that_looked_just_before_the_death_runs_again(rig: Rig):
    rig.at(10_000)
    assert rig.lose(SIGN) == []
    rig.end(MONITOR, stdout=NAMED)
    assert rig.watched == {VIP: SIGN}
    assert rig.lose(SIGN) == [MONITOR]


def test_a_monitor_that_keeps_naming_a_dead_process_returns_to_its_interval(rig: Rig):
    runs = []
    while rig.now < 100_000:
        if not rig.lose(SIGN):
            rig.at(rig.lrm.deadline() or 0)
        runs.append(rig.now)
        rig.end(MONITOR, stdout=NAMED)
    assert len(runs) < 25
    assert runs[-1] - runs[-2] == 10_000
    assert len(rig.noticed) == 1


def test_of_two_monitors_the_more_frequent_one_runs(rig: Rig):
    for interval_ms in (5_000, 60_000):
        rig.order(watch(interval_ms=interval_ms))
        rig.end(f"vip_monitor_{interval_ms}", stdout=NAMED)
    assert rig.lose(SIGN) == ["vip_monitor_5000@node1"]
    assert rig.end("vip_monitor_5000", 7) == []


def test_after_a_failure_that_is_not_recovered_the_next_good_monitor_watches_again(rig: Rig):
    rig.lose(SIGN)
    rig.end(MONITOR, 1, stdout=NAMED)
    assert rig.watched == {VIP: None}
    rig.at(13_000)
    rig.end(MONITOR, stdout=NAMED)
    assert rig.watched == {VIP: SIGN}


def test_what_a_probe_finds_is_watched_only_with_a_monitor():
    rig = Rig()
    rig.order(probe())
    rig.end("vip_monitor_0", stdout=NAMED)
    assert rig.watched == {}
    rig.order(watch())
    rig.end(MONITOR, stdout=NAMED)
    assert rig.watched == {VIP: SIGN}


@pytest.mark.parametrize(("pid", "sign"), [("42", SIGN), ("0", None), ("-1", None), ("9" * 30, None), ("", None)])
def test_the_sign_of_a_unit_is_its_main_process(pid: str, sign: ProcessSign | None):
    rig = Rig()
    rig.order(watch(agent=Agent("systemd", "", "web")))
    rig.end(MONITOR, stdout=f"MainPID={pid}\nLoadState=loaded\nActiveState=active\nSubState=running\n")
    assert rig.watched.get(VIP) == sign


@pytest.mark.parametrize(
    ("agent", "is_marked"),
    [
        (SERVER, True),
        (Agent("lsb", "", "web"), True),
        (Agent("heartbeat", "", "web"), True),
        (Agent("systemd", "", "web"), False),
        (Agent("ocf", "heartbeat", "IPaddr2"), False),
    ],
)
def test_what_a_start_leaves_behind_is_watched_from_the_beginning_of_the_first_monitor(agent: Agent, is_marked: bool):
    rig = Rig()
    rig.order(act("start", agent=agent, parameters={}))
    assert [run.marked_as for run in rig.running.values()] == [VIP if is_marked else None]
    rig.end("vip_start")
    rig.order(watch(agent=agent, parameters={}))
    assert [run.marked_as for run in rig.running.values()] == [None]
    assert rig.watched == ({VIP: MarkedSign()} if is_marked else {})


def test_a_monitor_that_succeeds_after_a_death_runs_three_more_times_before_its_interval():
    rig = Rig()
    rig.order(watch(agent=SERVER))
    rig.end(MONITOR)
    assert rig.lose(MarkedSign()) == [MONITOR]
    for due in (100, 1_100, 6_100, 16_100):
        rig.end(MONITOR)
        assert (rig.watched, rig.lrm.deadline()) == ({VIP: MarkedSign()}, due)
        assert rig.at(due) == [MONITOR]


@pytest.mark.parametrize("stdout", ["", NAMED])
def test_a_monitor_of_an_unwatched_resource_ends_the_watch(rig: Rig, stdout: str):
    rig.order(watch(agent=SERVER, meta={UNWATCHED: "true"}))
    rig.end(MONITOR, stdout=stdout)
    assert rig.watched == {VIP: None}
