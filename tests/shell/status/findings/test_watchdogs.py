"""What the shell says when the watchdog of a node does not count: the reason and the way out, and nothing untrue."""

from __future__ import annotations

import pytest

from hashell.views.render import render
from hashell.views.theme import Theme
from tests.shell.status.findings.situations import Scene
from tests.sim.scenarios.fencing.watchdog_steps import made
from tests.sim.scenarios.steps import confirm_off, resource_of


WHY = "may keep its resources running when it is cut off"


def screen(scene: Scene, line: str) -> str:
    return "\n".join(render(scene.ask(line), Theme(width=1_000)))


@pytest.mark.gate
@pytest.mark.parametrize("stonith", [True, False])
def test_each_command_tells_why_a_node_that_was_lost_in_maintenance_is_not_taken_over(stonith: bool) -> None:
    scene = Scene(world=made(stonith=stonith))
    lost = scene.peer()
    resource, confirm = resource_of(scene.world, lost), f"node fence {lost} --confirm"
    scene.run("maintenance on", 2_000).world.isolate(lost)
    assert WHY not in screen(scene.wait(3_000), "status full")
    ended = screen(scene, "maintenance off")
    assert "move " not in ended
    assert f"fence {lost};" not in ended
    scene.wait(2_000)
    for told in (ended, *(screen(scene, line) for line in ("status", "cluster readiness", f"resource why {resource}"))):
        assert (told.count(WHY), told.count(confirm)) == (1, 1), told
    assert "Not ready" in screen(scene, "cluster readiness")
    assert "node power" not in screen(scene, "status") + screen(scene, "status full")
    assert WHY in screen(scene, "cluster quorum")
    scene.world.host(lost).is_wanted = False
    scene.world.host(lost).power_cut()
    confirm_off(scene.world, scene.viewer, lost)
    after = screen(scene.wait(), "check")
    assert "CRITICAL" not in after
    assert confirm not in after


@pytest.mark.gate
@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("maintenance on", "run maintenance off"),
        ("configure property no-quorum-policy=freeze", "no-quorum-policy=stop"),
    ],
)
def test_readiness_names_the_setting_under_which_watchdogs_do_not_count(line: str, advice: str) -> None:
    told = screen(Scene(world=made()).run(line, 1_000), "cluster readiness")
    assert "its watchdog does not count" in told
    assert advice in told
