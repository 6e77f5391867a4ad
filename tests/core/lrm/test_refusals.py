"""An agent that refuses every operation, for a typo or a missing program, gets no node fenced."""

from __future__ import annotations

import pytest

from hashelld.model.action import Action
from hashelld.model.agents.unasked import UNANSWERED
from tests.core.lrm.lrm_rig import VIP, Rig, act, probe, watch


TYPO = "ocf-exit-reason:port is no number"
NO_PROGRAM = "ocf-exit-reason:Setup problem: couldn't find command: db"


def after(*calls: tuple[Action, int, str]) -> Rig:
    rig = Rig()
    for action, rc, words in calls:
        rig.order(action)
        rig.end(action.label, rc, stderr=words)
    return rig


@pytest.mark.parametrize("first", [act(), probe()], ids=["start", "probe"])
@pytest.mark.parametrize(("rc", "words"), [(2, TYPO), (6, TYPO), (5, NO_PROGRAM)])
def test_what_was_refused_from_the_beginning_counts_as_stopped(first: Action, rc: int, words: str):
    rig = after((first, rc, words), (act("stop"), rc, words))
    assert [one.rc for one in rig.done.values()] == [rc, 0]
    assert not rig.lrm.active()


@pytest.mark.parametrize(
    "calls",
    [
        pytest.param([(act(), 6, TYPO), (act("stop"), 6, "busy")], id="other words"),
        pytest.param([(act(), 6, TYPO), (act("stop"), 2, TYPO)], id="another code"),
        pytest.param([(act(), 6, ""), (act("stop"), 6, "")], id="no words"),
        pytest.param([(act(), 1, TYPO), (act("stop"), 1, TYPO)], id="no refusal"),
    ],
)
def test_any_other_stop_has_failed(calls: list[tuple[Action, int, str]]):
    rig = after(*calls)
    assert rig.done[len(calls)].is_failed
    assert rig.lrm.active() == {VIP}


def test_a_refusal_proves_nothing_once_the_resource_was_found():
    rig = after((act(), 6, TYPO), (probe(), 0, ""), (act("stop"), 6, TYPO))
    assert (len(rig.done), rig.lrm.active()) == (2, {VIP})


def test_a_resource_is_held_until_a_probe_finds_its_program_again():
    rig = after((act(), 0, ""), (watch(), 0, ""))
    for now, rc, words in ((10_000, 5, NO_PROGRAM), (12_000, 5, NO_PROGRAM), (14_000, 0, "")):
        rig.at(now)
        rig.end("vip_monitor", rc, stderr=words)
        assert (f"vip_{UNANSWERED}_0" in rig.shown()) is bool(rc)
    assert not rig.lrm.status().failures
