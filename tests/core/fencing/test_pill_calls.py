"""How the agents of poison pills are called, and which of their answers count."""

from __future__ import annotations

import pytest

from hashelld.agents.fence import fencing, listing
from hashelld.core.effects import RunAgent
from hashelld.io.agents.sbd import with_disks
from hashelld.model.resource import Agent
from tests.agents.build import Around
from tests.core.fencing.fencing_rig import NODE, TARGET, Rig, cib, device


AGENT, PLUGIN = Agent("stonith", "", "fence_sbd"), Agent("stonith", "", "external/sbd")
AROUND = Around(shims_dir="/shims", environment={"SBD_DEVICE": "/dev/a; /dev/b"})


def shot(agent: Agent, **parameters: str) -> RunAgent:
    called = fencing(agent, parameters, "reboot", TARGET, TARGET, NODE, AROUND, 60_000)
    return with_disks(RunAgent.of(called, 1, ""))


@pytest.mark.parametrize("name", ["fence_x", "external/x", "apcmaster"])
def test_every_kind_of_agent_gets_the_shims_and_the_disks(name: str) -> None:
    run = shot(Agent("stonith", "", name))
    assert run.environment["PATH"].startswith("/shims:")
    assert run.environment["SBD_DEVICE"] == "/dev/a;/dev/b"
    assert "/dev/a" not in run.stdin


def test_a_pill_device_gets_the_disks_only_if_it_names_none() -> None:
    assert shot(AGENT).stdin.endswith("\ndevices=/dev/a,/dev/b\n")
    assert "/dev/a" not in shot(AGENT, devices="/dev/c").stdin
    assert shot(PLUGIN).environment["sbd_device"] == "/dev/a;/dev/b"
    assert shot(PLUGIN, sbd_device="/dev/c").environment["sbd_device"] == "/dev/c"


def test_the_plugin_does_not_check_the_timeout_when_it_has_to_fence() -> None:
    assert shot(PLUGIN).environment["timeout_bypass"] == "yes"
    assert "timeout_bypass" not in listing(PLUGIN, {}, NODE, AROUND, 60_000).environment


def test_a_reboot_always_sends_a_new_pill() -> None:
    assert "\nmethod=cycle\n" in shot(AGENT, method="onoff").stdin


@pytest.mark.parametrize("operation", ["off", "reboot"])
@pytest.mark.parametrize(
    "output",
    [{"stdout": "Success: Already OFF"}, {"stderr": "sending message to sbd device(s) failed with return code 1"}],
)
@pytest.mark.parametrize("rc", [0, None])
def test_an_off_that_has_not_waited_counts_only_after_a_reset(operation: str, output: dict, rc: int | None) -> None:
    rig = Rig()
    only_once = {f"pcmk_{operation}_retries": "1"}
    rig.request(cib(device("pill", AGENT, pcmk_reboot_action="off", **only_once)), operation=operation)
    rig.end(0, **output)
    assert (rig.actions, rig.done) == (["off", "reboot"], [])
    rig.end(rc)
    if rc == 0:
        rig.end(2)
    assert [done.ok for done in rig.done] == [rc == 0]
