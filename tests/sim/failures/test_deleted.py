"""A resource is deleted at an awkward moment: after a failure, or while it is probed."""

from __future__ import annotations

import pytest

from hashell.outcomes.status import Instance
from hashell.session.session import Session
from hashell.status.overview import instances
from hashelld.cib.edit import Delete
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import WATCHED, Trial, web


pytestmark = pytest.mark.gate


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


def test_its_history_is_deleted_once_when_a_slow_probe_has_ended() -> None:
    trial = Trial()
    trial.agents("n2").slow_ms["web", "monitor"] = 3_000
    trial.configure("primitive web Dummy", rest_ms=500)
    ordered = trial.world.timeline.watch("note action.ordered")
    trial.delete("web")
    assert sum("web_delete_0@n2" in str(what) for _, _, what in ordered) == 1
    assert not shown(trial)
