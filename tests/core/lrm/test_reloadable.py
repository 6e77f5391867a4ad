"""The result of a start tells which parameters the agent can change while the resource runs."""

from __future__ import annotations

import pytest

from hashelld.cib.digest import restart_digest
from tests.core.lrm.lrm_rig import DUMMY, Rig, act, probe


TEXT = """<parameter name="fake" reloadable="1"> <action name="reload-agent">"""


@pytest.fixture
def rig() -> Rig:
    return Rig({"/usr/lib/ocf/resource.d/heartbeat/Dummy": TEXT})


def test_a_start_reports_the_digest_of_what_cannot_be_reloaded(rig):
    rig.order(act(parameters={"ip": "x", "fake": "1"}))
    rig.end("Dummy-metadata")
    rig.end("vip_start")
    wanted = restart_digest(DUMMY, {"ip": "x", "fake": "2"}, "fake")
    assert (rig.done[1].restart_params, rig.done[1].restart_digest) == ("fake", wanted)


def test_so_does_a_probe_that_finds_the_resource_running(rig):
    rig.order(probe())
    rig.end("vip_monitor_0", rc=7)
    assert rig.done[1].restart_params == ""
    rig.order(probe())
    rig.end("vip_monitor_0")
    assert rig.done[2].restart_params == "fake"
