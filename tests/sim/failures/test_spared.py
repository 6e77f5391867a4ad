"""What only the DC knows when a stop fails: that a resource is new, and that the reason for a fencing has gone."""

from __future__ import annotations

import pytest

from hashelld.model.action import ActionKind
from hashelld.policy.plan import plan
from tests.sim.configuration import device
from tests.sim.failures.sick import FENCED, GROUP, WEB, Sick
from tests.sim.options.trial import WATCHED, web


pytestmark = pytest.mark.gate
NEW = "n2 is not fenced, because web is new and has never worked"


def never_worked() -> Sick:
    trial = Sick("primitive other Dummy").fail("web", "start stop")
    trial.configure(WEB, 10_000)
    return trial


def test_a_new_resource_that_has_never_worked_fences_nobody_and_starts_when_it_is_mended():
    trial = never_worked()
    assert (trial.fenced(), trial.places("web")) == ([], "")
    assert NEW in trial.critical()
    status = trial.session().status()
    assert tuple(one.text for one in status.blocks) == status.blocked
    assert [(one.name, NEW in one.reason) for one in status.blocks if one.is_unfenced] == [("web", True)]
    trial.agents("n2").broken.clear()
    trial.do(rest_ms=20_000)
    assert (trial.fenced(), trial.places("web")) == ([], "n3")


def test_shells_and_the_next_dc_know_that_it_is_new():
    trial = never_worked()
    assert not [one for one in plan(trial.session().view()).actions if one.kind is ActionKind.FENCE]
    trial.world.host(trial.world.dc()).crash_daemon(restart_after_ms=50)
    trial.do("", "resource cleanup web", "")
    assert trial.fenced() == []
    assert NEW in trial.critical()


def test_a_resource_that_has_worked_once_is_not_new_after_a_stop_and_a_refresh():
    trial = Sick(WEB)
    trial.do("resource stop web", "resource refresh web")
    trial.fail("web", "start stop").do("resource start web")
    assert (trial.fenced(), trial.places("web")) == (FENCED, "n3")


def test_a_renamed_resource_is_not_new():
    trial = Sick(WEB).fail("shop", "start stop")
    trial.do("configure rename web shop --force")
    assert (trial.fenced(), trial.places("shop")) == (FENCED, "n3")


def test_the_status_names_the_reason_for_a_node_that_only_fails_to_probe_and_to_stop():
    trial = Sick(WEB).fail("web", "probe stop", "n1")
    trial.do("resource refresh web n1")
    assert trial.fenced() == []
    assert any("n1 is not fenced, because web runs on n2" in one.text for one in trial.status().findings)


@pytest.mark.parametrize("has_fencing", [True, False])
def test_a_healthy_copy_is_not_stopped_for_a_move_that_a_failed_probe_and_stop_block(has_fencing):
    trial = Sick(GROUP).fail("web", "probe stop", "n1")
    trial.do("" if has_fencing else "configure property stonith-enabled=false --force", "resource refresh web n1")
    trial.do("configure location better g 5000: n3")
    assert (trial.changes("fs"), trial.places("web"), trial.fenced()) == ("", "n2", [])
    trial.agents("n1").broken.clear()
    trial.do(rest_ms=40_000)
    assert (trial.places("web"), trial.fenced()) == ("n3", [])


def delayed() -> Sick:
    """The stop of web has failed in a move, and the device waits for 15 s."""
    trial = Sick(f"{WEB}primitive mail Dummy {WATCHED}\nlocation there mail 9: n2").fail("web", "stop")
    trial.do(f"resource param {device(trial.world.names).id} set pcmk_delay_base 15s --force")
    trial.do("resource ban web n2", rest_ms=2_000)
    assert trial.session().status().fencing
    return trial


@pytest.mark.parametrize("end", ["repeat", "resource stop web", "maintenance on"])
def test_a_fencing_is_called_off_when_its_reason_has_gone(end):
    trial = delayed()
    if end == "repeat":
        trial.agents("n2").broken.clear()
    trial.do("" if end == "repeat" else end, rest_ms=25_000)
    assert (trial.fenced(), trial.changes("mail"), trial.places("web")) == ([], "", "n3" if end == "repeat" else "n2")
    status = trial.session().status()
    assert (status.fencing, status.fenced) == ((), ())
    assert trial.world.daemon(trial.world.dc()).node.state.absences.stop_fencings("n2") is None


@pytest.mark.parametrize("end", ["", "resource cleanup box"])
def test_a_fencing_goes_on_if_only_the_agent_says_that_the_resource_has_stopped(end):
    trial = Sick(f"primitive box Dummy {WATCHED}\nlocation there box 9: n2").fail("box", "stop")
    trial.do(f"resource param {device(trial.world.names).id} set pcmk_delay_base 15s --force")
    trial.do("resource ban box n2", rest_ms=2_000)
    trial.agents("n2").broken.clear()
    trial.do(end, rest_ms=25_000)
    assert trial.fenced() == FENCED


def test_new_plans_during_the_delay_neither_call_a_fencing_off_nor_delay_it_again():
    trial = delayed()
    for number in range(5):
        trial.do(f"configure primitive idle{number} Dummy", rest_ms=3_000)
    assert trial.fenced() == FENCED


def test_a_fencing_that_was_called_off_follows_when_its_reason_is_back():
    trial = delayed()
    trial.do("resource stop web", rest_ms=20_000)
    trial.do("resource start web --force", rest_ms=20_000)
    assert (trial.fenced(), trial.places("web")) == (FENCED, "n3")


def test_a_device_that_has_been_called_is_not_called_off():
    trial = Sick(WEB).fail("web", "stop")
    for node in trial.world.names:
        trial.agents(node).slow_ms["n2", "reboot"] = 12_000
    trial.do("resource ban web n2", rest_ms=2_000)
    trial.agents("n2").broken.clear()
    trial.do(rest_ms=15_000)
    assert [one.ok for one in trial.session().status().fenced] == [True]


def test_a_spared_node_takes_over_again_once_its_repeated_stop_has_worked():
    """After a fencing, it would have come back without fail counts."""
    trial = Sick(web(f"meta migration-threshold=3 {WATCHED}")).fail("web", "stop")
    trial.do("resource stop web", rest_ms=2_000)
    trial.agents("n2").broken.clear()
    trial.do("", "node standby n1 n3", "resource start web")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])
