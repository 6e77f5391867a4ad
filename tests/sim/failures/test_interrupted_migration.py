"""A migration whose source was probed instead of stopped."""

from __future__ import annotations

import pytest

from tests.sim.options.trial import FENCED_MS, REST_MS, Trial, web


@pytest.mark.gate
def test_the_loss_of_its_target_brings_one_start_and_no_restarts():
    trial = Trial(web("meta allow-migrate=true"))
    trial.slow("web", "migrate_from", 2_000)
    trial.configure("location second web 500: n3", 1_000)
    trial.configure("property maintenance-mode=true")
    trial.slow("web", "monitor", 1_000)
    trial.configure("property maintenance-mode=false\nlocation home web 100: n1", 300)
    trial.watch()
    trial.world.host("n3").power_cut()
    trial.world.run(FENCED_MS + REST_MS)
    assert [call.node for call in trial.called("start")] == ["n1"]
