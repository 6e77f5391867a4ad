"""A restart that nobody ends is a finding. The DC does not end these stops, just as Pacemaker would not."""

from __future__ import annotations

import pytest

from hashell.outcomes import CRITICAL, CheckState
from hashell.terminal.prompt.cluster_events import SILENCES_MAX, Watch
from hashell.views.faults import faults_in
from hashelld.cib.restarts import RESTARTING
from tests.shell.status.findings.situations import DUMMY, Scene


pytestmark = pytest.mark.gate
LONG_MS = 20_000


def stopped_for_restart(scene: Scene, *names: str) -> Scene:
    for name in names:
        scene.run(f"resource meta {name} set target-role {RESTARTING}", 1_000)
    return scene


@pytest.mark.parametrize("name", ["alpha", "stack", "disk"])
def test_a_stop_that_stays_is_one_fault_whose_step_ends_it(name: str) -> None:
    scene = stopped_for_restart(Scene(), name).wait(LONG_MS)
    (fault,) = faults_in(scene.ask("check").findings)
    assert fault.finding.state is CRITICAL
    assert fault.line.startswith(f"{name} is stopped by a restart that has not ended")
    assert scene.run(fault.summary.command).ask("check").state is CheckState.OK


def test_a_restart_under_way_is_no_fault_even_if_one_stop_is_slow() -> None:
    scene = Scene().configure(f"primitive slow {DUMMY} op stop timeout=60s").slows("slow", "stop", LONG_MS)
    stopped_for_restart(scene, "alpha", "slow")
    for _ in range(5):
        assert scene.wait(5_000).ask("check").state is CheckState.OK


@pytest.mark.parametrize("name", ["service", "stack"])
def test_a_stop_that_a_user_has_ordered_is_no_fault(name: str) -> None:
    scene = stopped_for_restart(Scene(), "service").run(f"resource stop {name}", LONG_MS)
    assert scene.ask("check").state is CheckState.OK


def test_the_prompt_notices_the_stop_without_an_event() -> None:
    scene = stopped_for_restart(Scene(), "alpha").wait(5_000)
    client = scene.session.client
    watch = Watch(lambda: client, lambda: None)
    watch.on_connected(client)
    assert not watch.report.findings
    scene.wait(LONG_MS)
    for _ in range(SILENCES_MAX):
        watch.on_event(client, None)
    assert [one.label for one in watch.report.findings] == ["DOWN"]
