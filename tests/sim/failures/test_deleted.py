"""A resource that has failed is deleted before it was stopped."""

from __future__ import annotations

from hashell.outcomes import Instance
from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.cib.edit import Delete
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import WATCHED, Trial, web


def shown(trial: Trial) -> list[Instance]:
    found = instances(Session(SimClient(trial.world, NodeId("n1"))))
    return [one for one in found if one.resource == "web"]


def test_it_is_shown_as_failed_until_its_stop_has_ended() -> None:
    trial = Trial(web(f"{WATCHED} on-fail=block"))
    trial.slow("web", "stop", 3_000)
    trial.crash("web", "n2")
    trial.world.committed("n1", *map(Delete, ("home", "second", "web")))
    trial.world.run(1_500)
    (stopping,) = shown(trial)
    assert "monitor failed on n2" in " ".join(stopping.failures)
    trial.world.run(4_000)
    assert (trial.changes("web"), shown(trial)) == ("stop n2", [])
    assert not trial.world.daemon("n2").node.machines.lrm.status().failures
