"""A stop that was waited for, while a node cannot tell whether the resource runs there."""

from __future__ import annotations

import pytest

from hashell.errors import Failed
from hashelld.wire.self_check import SECRET
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.scenarios.steps import say, settled


@pytest.mark.parametrize("line", ["resource stop web --wait", "pcs resource disable web --wait"])
def test_it_fails_if_a_node_cannot_probe_the_resource(line):
    trial = Trial(web(f"params passwd=secret:pw {WATCHED}") + "primitive other Dummy")
    trial.agents("n3").equipment.take(SECRET, "pw")
    for step in ("resource stop web", "maintenance on", "maintenance off --force"):
        say(trial.world, step)
        trial.world.run(3_000)
    with pytest.raises(Failed, match="not known whether web runs on n3"):
        say(trial.world, line)
    assert say(trial.world, "resource stop other --wait").text == "other is stopped."


def test_without_fencing_a_lost_node_counts_as_off():
    world = settled(3, stonith=False)
    world.host("n1").is_wanted = False
    world.host("n1").power_cut()
    world.run(10_000)
    assert say(world, "resource stop alpha --wait").text == "alpha is stopped, provided that n1 is off."
