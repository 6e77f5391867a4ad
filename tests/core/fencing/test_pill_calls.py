"""How the agents of poison pills are called, and which of their answers count."""

from __future__ import annotations

import pytest

from hashelld.agents.fence import fencing, listing
from hashelld.core.effects import RunAgent
from hashelld.io.agents.sbd import with_disks
from hashelld.model.resource import Agent
from tests.agents.build import Around
from tests.core.fencing.fencing_rig import FENCE_X, NODE, TARGET, Rig, cib, device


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


@pytest.mark.parametrize(
    ("answers", "actions"),
    [
        pytest.param([(0, "Success: Powered OFF")], ["off", "status"], id="an off that has waited needs no reset"),
        pytest.param([(1, "Success: Already OFF")], ["off", "off"], id="an off that has failed is repeated as it is"),
        pytest.param([(0, "Success: Already OFF")] * 2, ["off", "reboot", "status"], id="one reset is enough"),
    ],
)
def test_a_reset_is_sent_only_in_place_of_the_wait(answers, actions) -> None:
    rig = Rig()
    rig.request(cib(device("pill", AGENT)))
    for rc, output in answers:
        rig.end(rc, stdout=output)
    assert rig.actions == actions


@pytest.mark.parametrize(
    ("moment", "actions", "result"),
    [
        pytest.param(0, ["off", "status"], (True, ""), id="during the delay only: it counts"),
        pytest.param(1, [], (False, "pill: no sbd"), id="when it is due: it is not written"),
        pytest.param(2, ["off"], (False, "pill: no sbd"), id="for a moment during the call: it has failed"),
        pytest.param(4, ["off"], (False, "pill: no sbd"), id="when the call ends: it has failed"),
    ],
)
def test_a_pill_counts_only_if_its_target_reads_pills_throughout_the_call(moment, actions, result) -> None:
    rig = Rig()
    rig.request(cib(device("pill", AGENT, pcmk_delay_base="1s")))
    for second in range(4):
        rig.unread = "no sbd" if second == moment else ""
        rig.at(second * 1_000)
    rig.unread = "no sbd" if moment == 4 else ""
    if rig.called:
        rig.succeed()
    assert (rig.actions, rig.results) == (actions, [result])


@pytest.mark.parametrize(
    ("agent", "operation", "check", "actions"),
    [
        pytest.param(FENCE_X, "reboot", "none", ["reboot", "reboot"], id="a power switch"),
        pytest.param(AGENT, "on", "none", ["on", "on"], id="clearing the slot"),
        pytest.param(AGENT, "off", "status", ["status", "status"], id="a query"),
    ],
)
def test_a_call_that_writes_no_pill_needs_no_reader(agent, operation, check, actions) -> None:
    rig = Rig()
    rig.request(cib(device("d1", agent, pcmk_host_check=check)), operation=operation)
    rig.unread = "no sbd"
    rig.end(1)
    rig.end(0)
    assert rig.actions == actions
    assert rig.done[0].ok is (operation != "off")
