"""The rows that `status` shows for a clone while operations are under way."""

from __future__ import annotations

from tests.sim.options.trial import DATABASE, Trial
from tests.sim.scenarios.steps import say


def notes(trial: Trial) -> dict[str, str]:
    return {" ".join(sorted(one.nodes)): one.note for one in say(trial.world, "status").instances if one.clone}


def test_the_standbys_are_not_said_to_be_promoted():
    trial = Trial()
    trial.slow("db", "promote", 15_000)
    trial.configure(f"{DATABASE}\nclone dbs db meta promotable=true\nlocation first dbs role=Promoted 100: n2", 3_000)
    assert notes(trial) == {"n2": "promote is under way", "n1 n3": "promote is under way on n2"}


def test_the_instances_that_stay_are_not_said_to_stop():
    trial = Trial("primitive web Dummy\nclone webs web")
    trial.slow("web", "stop", 15_000)
    trial.configure("location away webs -inf: n2", 3_000)
    assert notes(trial) == {"n1 n3": "stop is under way on n2"}
