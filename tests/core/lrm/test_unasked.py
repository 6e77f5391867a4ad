"""Operations whose agent could not be called, and failures of monitors that are tolerated."""

from __future__ import annotations

import pytest

from hashelld.model.action import MONITOR_RETRIES
from hashelld.model.agents.unasked import is_not_run
from hashelld.model.history import OpStatus
from hashelld.model.resource import Agent
from tests.core.lrm.lrm_rig import DUMMY, VIP, Rig, act, probe, watch


def refuse(rig: Rig, label: str) -> None:
    for pause_ms in (0, 250, 500):
        rig.at(rig.now + pause_ms)
        rig.end(label, rc=None, error="gone")


def test_a_start_that_never_ran_leaves_only_a_mark_until_the_agent_is_back():
    rig = Rig()
    rig.order(act())
    refuse(rig, "vip_start")
    assert is_not_run(rig.done[1])
    assert (list(rig.shown()), rig.lrm.active(), rig.lrm.status().failures) == (["vip_cannot-start_0"], set(), ())
    rig.at(1_000)
    rig.end("vip_meta-data")
    assert (rig.shown(), rig.lrm.deadline()) == ({}, None)


@pytest.mark.parametrize("action", [probe(), watch(), *map(act, ("start", "stop", "promote", "demote", "migrate_to"))])
def test_what_runs_is_held_and_keeps_its_history(action):
    rig = Rig()
    rig.started()
    rig.order(action)
    refuse(rig, action.label)
    assert rig.shown() == {"vip_start_0": (OpStatus.COMPLETE, 0), "vip_cannot-manage_0": (OpStatus.CANCELLED, 0)}
    assert (is_not_run(rig.done[2]), rig.lrm.active()) == (True, {VIP})


def test_the_start_of_an_earlier_dc_is_not_tried_again():
    rig = Rig()
    rig.order(act())
    rig.lrm.drop_queued()
    rig.end("vip_start", rc=None, error="gone")
    assert rig.at(5_000) == ["vip_meta-data_0@node1"]


@pytest.mark.parametrize(
    ("agent", "codes"),
    [(DUMMY, (1, None, 0, None, 1, 1)), (DUMMY, (1, 7)), (DUMMY, (8,)), (Agent("ocf", "hashell", "Process"), (0, 1))],
)
def test_with_two_retries_only_the_last_of_these_results_is_a_failure(agent, codes):
    rig = Rig()
    rig.order(watch(agent=agent, meta={MONITOR_RETRIES: "2"}))
    for rc in codes:
        assert not rig.lrm.status().failures
        rig.end("vip_monitor", rc)
        rig.at(rig.now + 10_000)
    assert [one.count for one in rig.lrm.status().failures] == [1]


def test_systemd_is_not_asked_in_place_of_an_init_script_that_has_vanished():
    files, agent = {"/etc/init.d/app": ""}, Agent("service", "", "app")
    rig = Rig(files)
    rig.order(act(agent=agent))
    rig.end("vip_start")
    files.clear()
    rig.order(act("stop", agent=agent))
    assert [run.argv for run in rig.running.values()] == [("/etc/init.d/app", "stop")]
