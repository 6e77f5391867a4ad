"""The verdict is not Ready beside a critical finding, or if a loss would cost a second fencing and the quorum."""

from __future__ import annotations

import pytest

from hashell.outcomes import CRITICAL, Finding, Readiness
from hashell.run import run_line
from hashell.session.session import Session
from hashell.status.findings.find import critical_fault
from hashell.views.checks.check import render_check
from hashelld.model.ids import NodeId
from tests.shell.memory import TestPrograms
from tests.sim.checks.witness import SimClient
from tests.sim.machines.agents import Running
from tests.sim.options.trial import WATCHED, Trial, web
from tests.sim.scenarios.steps import other, say


pytestmark = pytest.mark.gate


def do(trial: Trial, *lines: str) -> None:
    for line in lines:
        say(trial.world, line)
        trial.world.run(6_000)


def test_nothing_says_ready_beside_a_critical_finding():
    trial = Trial(web(WATCHED))
    assert say(trial.world, "check").readiness.startswith("Ready")
    trial.agents("n2").refusing["web"] = 2
    trial.world.run(6_000)
    checked = say(trial.world, "check")
    assert checked.state is CRITICAL
    assert render_check(checked)[-1] == "Not ready: it is not known whether web runs on n2."
    assert say(trial.world, "cluster health").note == checked.readiness


def test_nor_beside_a_critical_figure():
    checked = say(Trial(web(WATCHED)).world, "check --critical nodes_online=5:")
    assert (checked.state, checked.readiness.split(":")[0]) == (CRITICAL, "Not ready")


def with_sick_standby(nodes: int) -> Trial:
    trial = Trial(web(WATCHED), nodes)
    trial.agents("n3").broken |= {("web", "probe"), ("web", "stop")}
    do(trial, "resource refresh web")
    assert (trial.places("web"), trial.fenced()) == ("n2", [])
    return trial


def with_refusal_after_a_move(nodes: int) -> Trial:
    trial = Trial(web(WATCHED, "n3"), nodes)
    do(trial, "maintenance on")
    trial.agents("n3").let_die("web")
    trial.agents("n3").refusing["web"] = 5
    trial.agents("n2").running["web"] = Running.YES
    do(trial, "maintenance off")
    return trial


@pytest.mark.parametrize("prepare", [with_sick_standby, with_refusal_after_a_move])
@pytest.mark.parametrize(("nodes", "survival", "places"), [(3, "fails", 0), (5, "weakened", 1)])
def test_readiness_foresees_the_fencing_of_a_node_that_cannot_stop_the_service(prepare, nodes, survival, places):
    trial = prepare(nodes)
    readiness = say(trial.world, "cluster readiness")
    loss = next(one for one in readiness.losses if one.name == "n2")
    assert loss.survival.value == survival
    assert "n3 is fenced" in loss.text
    assert "on n3" in loss.advice
    failing = [one.name for one in readiness.losses if one.fails and one.name.startswith("n")]
    assert failing == ([] if places else ["n2"])
    assert say(trial.world, "check").readiness.startswith("Ready") == readiness.is_ready == bool(places)
    trial.world.host("n2").power_cut()
    trial.world.run(30_000)
    assert (set(trial.fenced()), len(trial.places("web").split())) == ({"reboot n2", "reboot n3"}, places)


def test_its_advice_makes_the_cluster_ready_again():
    trial = with_sick_standby(3)
    (loss,) = say(trial.world, "cluster readiness n2").losses
    trial.agents("n3").broken.clear()
    do(trial, loss.advice.partition("run ")[2])
    assert say(trial.world, "cluster readiness").is_ready


def warnings_of(trial: Trial, line: str) -> list[str]:
    session = Session(SimClient(trial.world, NodeId("n1")), programs=TestPrograms())
    return [text for text in run_line(session, f"{line} --dry-run").outcome.warnings if "survive" in text]


def test_stopping_all_nodes_in_the_middle_of_a_move_exposes_nothing():
    trial = Trial(web(WATCHED), 2)
    trial.slow("web", "start", 10_000)
    say(trial.world, f"resource move web {other(trial.world, trial.places('web'))} --keep")
    trial.world.run(2_000)
    assert warnings_of(trial, "cluster stop --all") == []


def test_nor_does_a_start_that_regains_the_quorum():
    trial = Trial(web(WATCHED))
    assert warnings_of(trial, "cluster stop n3")
    for node in ("n3", "n2"):
        trial.world.host(node).is_wanted = False
        trial.world.host(node).power_cut()
        trial.world.run(10_000)
    assert warnings_of(trial, "cluster start n2") == []


def test_nor_does_a_node_that_ends_an_outage():
    trial = Trial(web(WATCHED))
    do(trial, "node standby n1 n2 n3 --yes")
    assert warnings_of(trial, "node online n1") == []


def test_the_verdict_beside_a_critical_finding_does_not_depend_on_its_punctuation():
    found = Finding(CRITICAL, "blocked", "BLOCKED", "web: stop failed on n1: busy", "web")
    assert Readiness(is_ready=True, summary="").beside(critical_fault([found])).verdict == "Not ready: web is blocked."
