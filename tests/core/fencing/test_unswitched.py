"""A device that answers but does not switch is called that. A slow or silent one is not, and nothing waits for it."""

from __future__ import annotations

import pytest

from hashelld.model.administration import Topology
from hashelld.model.resource import Agent
from tests.core.fencing.fencing_rig import SECOND, Rig, cib, device, level


UNSWITCHED = "the device answers, but does not switch"
GAVE_UP = "2030-01-01 10:00:00,000 ERROR: Failed: Timed out waiting to power OFF\n"
NO_STATE = "2030-01-01 10:00:00,000 ERROR: Failed: Unable to obtain correct plug status or plug is not available\n"
ON, OFF = 0, 2


def timed_out(operation: str, stdout: str = "", **parameters: str) -> Rig:
    rig = Rig()
    rig.request(cib(device("d1", **parameters)), operation=operation)
    rig.now += 60_000
    rig.end(None, stdout=stdout)
    return rig


def reason(rig: Rig, state: int | None = ON, took_ms: int = 500) -> str:
    """Why the request fails if the device gives this answer to each question."""
    while not rig.done:
        assert rig.actions[-1] == "status"
        rig.now += took_ms
        rig.end(state)
    assert not rig.done[0].ok
    return rig.done[0].reason


@pytest.mark.parametrize("operation", ["off", "reboot"])
def test_a_device_that_reports_the_node_as_on_after_a_timeout_does_not_switch(operation: str) -> None:
    rig = timed_out(operation)
    assert reason(rig) == (
        f"d1: timed out after 1min, and node3 is still on; {UNSWITCHED}"
        " (its user may lack the rights, or a backup may have locked the guest)"
    )
    assert (rig.actions, rig.notes.count("fence.device-failed")) == ([operation, "status"], 2)


@pytest.mark.parametrize("operation", ["off", "reboot"])
@pytest.mark.parametrize(("state", "took_ms"), [(None, 5_000), (1, 100), (ON, 20_000)])
def test_a_silent_or_slow_device_has_only_timed_out(operation: str, state: int | None, took_ms: int) -> None:
    assert reason(timed_out(operation), state, took_ms) == "d1: timed out after 1min"


@pytest.mark.parametrize("more", [{"method": "cycle"}, {"delay": "60"}, {"power_wait": "30"}])
def test_the_state_says_nothing_after_a_reset_or_the_agents_own_pauses(more: dict[str, str]) -> None:
    assert reason(timed_out("reboot", **more)) == "d1: timed out after 1min"


def test_a_node_that_is_on_again_was_switched() -> None:
    assert reason(timed_out("reboot", "Success: Rebooted\n")) == "d1: timed out after 1min"
    rig = timed_out("reboot")
    rig.cancel(SECOND)
    assert UNSWITCHED not in reason(rig)


def test_the_last_question_cannot_make_a_success() -> None:
    assert reason(timed_out("off"), OFF) == "d1: timed out after 1min"


@pytest.mark.parametrize("operation", ["off", "reboot"])
@pytest.mark.parametrize(
    ("stderr", "state", "is_called_that"),
    [
        (GAVE_UP, None, True),
        (f"ERROR:root:Connection failed\n{GAVE_UP}", None, False),
        (NO_STATE, ON, True),
        (NO_STATE, 1, False),
    ],
)
def test_an_agent_may_give_up_by_itself(operation: str, stderr: str, state: int | None, is_called_that: bool) -> None:
    rig = Rig()
    rig.request(cib(device("d1")), operation=operation)
    rig.end(1, stderr=stderr)
    rig.end(1, stderr=stderr)
    assert (UNSWITCHED in reason(rig, state)) == is_called_that


def test_a_device_that_its_agent_gives_up_on_may_only_be_slow() -> None:
    rig = Rig()
    rig.request(cib(device("d1")))
    rig.end(1, stderr=GAVE_UP)
    rig.end(1, stderr=GAVE_UP)
    assert "or it needs a longer power_timeout" in reason(rig, None)


def test_a_board_has_no_guest() -> None:
    rig = Rig()
    board = Agent("stonith", "", "fence_redfish")
    rig.request(cib(device("d1", board, pcmk_host_list="node3", pcmk_off_retries="1")))
    rig.end(0)
    assert reason(rig).endswith(f"is still on; {UNSWITCHED} (its user may lack the rights)")


def test_in_a_level_the_device_is_named_and_the_other_restores_the_power() -> None:
    rig = Rig()
    both = Topology(id="t", levels=(level(1, "d1", "d2"),))
    rig.request(cib(device("d1", id="d1"), device("d2", id="d2"), both), operation="reboot")
    rig.succeed()
    rig.now += 60_000
    rig.end(None)
    assert reason(rig).startswith(f"d2: timed out after 1min, and node3 is still on; {UNSWITCHED}")
    assert rig.acts == ["off d1", "off d2", "on d1"]


def test_the_failure_of_a_later_level_does_not_hide_it() -> None:
    rig = Rig()
    rig.request(cib(device("d1", id="d1"), device("d2", id="d2", pcmk_reboot_retries="1")), operation="reboot")
    rig.now += 60_000
    rig.end(None)
    rig.end(ON)
    rig.end(1, stderr="no route")
    assert reason(rig).startswith(f"d1: timed out after 1min, and node3 is still on; {UNSWITCHED}")
    assert reason(rig).endswith("; d2: no route")


def test_the_next_level_waits_for_no_question_after_an_off() -> None:
    rig = Rig()
    rig.request(cib(device("d1", id="d1"), device("d2", id="d2")))
    rig.now += 60_000
    rig.end(None)
    assert rig.actions == ["off", "off"]
