"""The target of a live migration has lost a file, so it cannot tell whether the resource has arrived."""

from __future__ import annotations

import pytest

from hashell.outcomes.readiness import Survival
from hashelld.wire.self_check import AGENT, SECRET
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.scenarios.steps import say, status_of


OPTIONS = f"params passwd=secret:pw meta allow-migrate=true op migrate_to timeout=300s {WATCHED}"
WEB = web(OPTIONS)
PASSWORD = SECRET, "pw"


@pytest.mark.parametrize(
    ("nodes", "lacking", "thing", "lost", "survival"),
    [
        pytest.param(3, "n3", PASSWORD, "n2", Survival.FAILS, id="its fencing costs the quorum"),
        pytest.param(3, "n3", (AGENT, "ocf:heartbeat:Dummy"), "n2", Survival.FAILS, id="the same for an agent"),
        pytest.param(5, "n3", PASSWORD, "n2", Survival.WEAKENED, id="a larger cluster goes on without it"),
        pytest.param(3, "n1", PASSWORD, "n2", Survival.SURVIVES, id="another node blocks nothing"),
        pytest.param(3, "n3", PASSWORD, "n1", Survival.SURVIVES, id="the source stays"),
    ],
)
def test_readiness_foresees_what_a_loss_during_a_migration_does(nodes, lacking, thing, lost, survival):
    trial = Trial(WEB, nodes)
    world = trial.world
    trial.slow("web", "migrate_to", 200_000)
    trial.configure("location second web 500: n3", 1_000)
    trial.agents(lacking).equipment.take(*thing)
    while not status_of(world, "n1").checks[lacking].lacks:
        assert world.timeline.now < 100_000
        world.run(2_000)
    (loss,) = say(world, f"cluster readiness {lost}").losses
    world.host(lost).power_cut()
    world.run(20_000)
    assert bool(trial.places("web")) is (survival is not Survival.FAILS)
    assert ("reboot n3" in trial.fenced()) is (survival is not Survival.SURVIVES)
    assert loss.survival is survival
    assert ("n3 lacks" in loss.text) is (survival is not Survival.SURVIVES)


def lose_source(text: str) -> Trial:
    trial = Trial(text)
    trial.slow("web", "migrate_to", 200_000)
    trial.configure("location second web 500: n3", 1_000)
    trial.agents("n3").equipment.take(*PASSWORD)
    trial.world.host("n2").power_cut()
    trial.world.run(20_000)
    return trial


def test_the_service_returns_with_the_target_whose_fencing_has_cost_the_quorum():
    trial = lose_source(WEB)
    assert not trial.places("web")
    trial.world.host("n3").boot()
    trial.world.run(60_000)
    assert trial.places("web") == "n1"
    assert trial.fenced() == ["reboot n2", "reboot n3"]


def test_with_on_fail_block_the_target_is_not_fenced():
    trial = lose_source(web(f"{OPTIONS} op stop on-fail=block"))
    assert trial.fenced() == ["reboot n2"]
    assert not trial.places("web")
