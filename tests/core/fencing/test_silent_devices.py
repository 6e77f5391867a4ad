"""A device that does not answer holds up the next level for about one timeout."""

from __future__ import annotations

import pytest

from tests.core.fencing.fencing_rig import FIRST, TARGET, Rig, asked_device, cib, described, device


SECOND = device("d2", id="d2")


@pytest.mark.parametrize(
    ("took_ms", "rc", "more", "following"),
    [
        pytest.param(60_000, None, {}, "d2", id="it times out"),
        pytest.param(40_000, 1, {}, "d2", id="its agent gives up late"),
        pytest.param(12_000, 1, {}, "d1", id="it is slow, and refuses"),
        pytest.param(60_000, None, {"pcmk_off_retries": "2"}, "d1", id="the attempts are set"),
    ],
)
def test_a_device_gets_a_second_attempt_only_if_that_fits_into_its_timeout(took_ms, rc, more, following):
    rig = Rig()
    rig.now = 10**6
    rig.request(cib(device("d1", id="d1", **more), SECOND))
    rig.now += took_ms
    rig.end(rc)
    assert rig.acts == ["off d1", f"off {following}"]


@pytest.mark.parametrize(("is_repeat", "following"), [(False, "off"), (True, "status")])
def test_a_device_whose_list_hangs_is_asked_for_the_state_only_when_nothing_else_has_worked(is_repeat, following):
    rig, devices = Rig({"fence_x": described("off", "list", "status")}), cib(asked_device("d1"), SECOND)
    rig.read(devices)
    rig.take(rig.machine.request(rig.now, devices, TARGET, FIRST, "off", is_repeat=is_repeat))
    rig.now += 60_000
    rig.end(None)
    assert rig.actions == ["list", following]


def test_the_call_that_restores_the_power_is_repeated_after_a_timeout():
    rig = Rig({"fence_x": described("off", "on")})
    rig.request(cib(SECOND), operation="reboot")
    rig.succeed()
    rig.now += 60_000
    rig.end(None)
    assert rig.acts == ["off d2", "on d2", "on d2"]
