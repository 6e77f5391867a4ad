"""A database without a promoted instance: what its agents say, and what commands that wait for it answer."""

from __future__ import annotations

import pytest

from hashell.errors import Failed
from hashell.outcomes import Message, Why
from hashell.views.render import render
from hashell.views.theme import Theme
from hashell.web.pages.routes import page
from hashelld.wire.client import AgentAsk
from tests.shell.status.findings.situations import DUMMY, Scene
from tests.sim.scenarios.promotable.role_steps import add_database, promote, promoted_on
from tests.sim.scenarios.steps import status_of
from tests.sim.snapshots import built_once
from tests.web.pages.scene import ADMIN


pytestmark = pytest.mark.gate


@pytest.fixture
@built_once
def scene() -> Scene:
    """The agent of `db` sets no score by itself."""
    scene = Scene()
    add_database(scene.world)
    return scene


def says(scene: Scene, node: str, *lines: str, operation: str = "monitor", resource: str = "db") -> None:
    scene.world.host(node).agents.words[resource, operation] = "".join(f"{line}\n" for line in lines)


def why(scene: Scene, words: str = "dbs") -> Why:
    answer = scene.ask(f"resource why {words}")
    assert isinstance(answer, Why)
    return answer


def test_why_shows_the_latest_words_of_each_node(scene: Scene) -> None:
    says(scene, "n1", "ocf-log:INFO: waiting for n2")
    says(scene, "n2", *(f"ocf-log:INFO: step {step}" for step in range(50)), "ocf-log:DEBUG: noise", "a warning of sh")
    says(scene, "n3", "ocf-exit-reason:no \x1b[2Jdata")
    shown = why(scene.wait())
    assert {one.node: one.lines for one in shown.said} == {
        "n1": ("INFO: waiting for n2",),
        "n2": ("INFO: step 47", "INFO: step 48", "INFO: step 49"),
        "n3": ("no  [2Jdata",),
    }
    assert "    INFO: waiting for n2" in render(shown, Theme(width=100))
    assert "waiting for n2" in page(scene.session, "/resource/dbs/why", {}, ADMIN).pieces["said"]
    says(scene, "n1")
    assert why(scene.wait(), "db n1").said == ()


def test_words_that_change_in_each_monitor_do_not_change_the_status(scene: Scene) -> None:
    before = status_of(scene.wait().world, scene.viewer).nodes
    for lag in range(5):
        says(scene, scene.peer(), f"ocf-log:INFO: {lag} bytes behind")
        assert why(scene.wait(5_000)).said[-1].lines == (f"INFO: {lag} bytes behind",)
    assert [view.status for view in status_of(scene.world, scene.viewer).nodes] == [view.status for view in before]


def test_why_hides_a_password_that_an_agent_logs(scene: Scene) -> None:
    says(scene, "n1", "ocf-log:INFO: login with hunter2", resource="app")
    scene.configure(f"primitive app {DUMMY} params password=hunter2")
    (said,) = why(scene, "app").said
    assert said.lines[0].startswith("INFO: login with *")


@pytest.mark.parametrize("line", ["promote dbs", "promote db", "start dbs", "move dbs n2"])
def test_waiting_fails_if_nothing_gets_promoted(scene: Scene, line: str) -> None:
    with pytest.raises(Failed, match=r"dbs has no promoted instance: .*no promotion score"):
        scene.ask(f"resource {line} --wait")


def test_waiting_gives_the_agent_some_monitors_for_its_score(scene: Scene) -> None:
    world = scene.world
    world.timeline.after(9_000, lambda: world.ask("n2", AgentAsk(("crm_attribute", "-p", "-v", "5"), "db")))
    answer = scene.ask("resource promote dbs --wait")
    assert isinstance(answer, Message)
    assert (answer.text, promoted_on(world)) == ("dbs is promoted on n2.", ["n2"])


@pytest.mark.parametrize("line", ["demote dbs", "move dbs n2", "move dbs"])
def test_waiting_fails_if_the_promoted_instance_stays(scene: Scene, line: str) -> None:
    promote(scene.world, "n1", 10)
    scene.run("resource unmanage dbs")
    with pytest.raises(Failed, match="still promoted on n1"):
        scene.ask(f"resource {line} --wait")


def test_waiting_for_a_demote_or_a_stop_needs_no_promoted_instance(scene: Scene) -> None:
    for line, text in (("demote", "dbs is demoted."), ("stop", "dbs is stopped.")):
        answer = scene.ask(f"resource {line} dbs --wait")
        assert isinstance(answer, Message)
        assert answer.text == text
