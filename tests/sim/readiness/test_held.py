"""A node has lost a file of a resource that it runs, and the loss of another node would move that resource away."""

from __future__ import annotations

from hashelld.wire.self_check import SECRET
from tests.sim.options.trial import Trial
from tests.sim.scenarios.steps import say, status_of


TEXT = """\
primitive web Dummy params passwd=secret:pw
primitive front Dummy
location near web 100: n2
location second web 10: n1
location home front 1000: n3
location never front -inf: n1
colocation apart -200: web front
"""


def lose_n3(more: str = "") -> tuple[Trial, set[str]]:
    """The cluster after the loss, and the services that readiness has expected to be down."""
    trial = Trial(TEXT + more)
    world = trial.world
    trial.agents("n2").equipment.take(SECRET, "pw")
    while not status_of(world, "n1").checks["n2"].lacks:
        assert world.timeline.now < 100_000
        world.run(2_000)
    (loss,) = say(world, "cluster readiness n3").losses
    world.host("n3").power_cut()
    world.run(30_000)
    return trial, {fate.service for fate in loss.services if fate.kind.is_down}


def test_a_resource_that_cannot_be_stopped_is_not_expected_to_be_down():
    trial, down = lose_n3()
    assert (trial.places("web"), trial.places("front")) == ("n2", "n2")
    assert not down


def test_a_resource_that_waits_for_that_stop_is_expected_to_be_down():
    trial, down = lose_n3("order before Mandatory: web:stop front:start symmetrical=false")
    assert not trial.places("front")
    assert "front" in down
