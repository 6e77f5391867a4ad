"""What `cluster readiness` says of the loss of a node is what then happens, on random clusters."""

from __future__ import annotations

import pytest

from hashell.outcomes.readiness import Survival
from tests.sim.readiness.trial import lose_a_node


pytestmark = pytest.mark.release

CLUSTERS = 100


def test_what_readiness_said_of_the_loss_of_a_node_happens() -> None:
    trials = {}
    seed = 0
    while len(trials) < CLUSTERS:
        if (trial := lose_a_node(seed)) is not None:
            trials[seed] = trial
        seed += 1
    assert [seed for seed, trial in trials.items() if trial.said != trial.happened] == []
    assert {trial.loss.cause for trial in trials.values() if trial.loss.fails} == {"", "quorum", "fencing"}
    timed = [trial for trial in trials.values() if trial.loss.survival is Survival.SURVIVES and trial.loss.after_ms]
    assert len(timed) > CLUSTERS // 3
    # When agents change promotion scores, the DC plans again, and may find a shorter or a longer way.
    assert sum(trial.is_near for trial in timed) >= 0.85 * len(timed)
    assert all(0.5 <= (trial.took_ms or 0) / (trial.loss.after_ms or 1) <= 2 for trial in timed)


def test_it_also_happens_if_a_node_lacks_an_agent() -> None:
    trials = {seed: trial for seed in range(50) if (trial := lose_a_node(seed, with_lack=True))}
    assert [seed for seed, trial in trials.items() if trial.said != trial.happened] == []
    assert not any(trial.loss.cause == "lack" for trial in trials.values())


@pytest.mark.gate
def test_secrets_are_not_tried_without_end_while_a_restart_waits_for_a_failed_fencing() -> None:
    trial = lose_a_node(37)
    assert trial is not None
    assert (trial.loss.cause, trial.said) == ("fencing", trial.happened)
