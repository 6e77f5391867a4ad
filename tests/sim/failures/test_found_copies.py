"""A service is moved by hand in maintenance, and a node cannot say afterwards whether it runs there."""

from __future__ import annotations

from typing import Final

import pytest

from hashell.outcomes import StatusReport
from hashell.views.unknown import doubt_of
from hashelld.model.incident import DOUBLE, OUTAGE
from hashelld.wire.self_check import SECRET
from tests.sim.machines.agents import Running
from tests.sim.machines.equipment import PROCESSES
from tests.sim.options.trial import CHANGES, DATABASE, WATCHED, Trial
from tests.sim.scenarios.steps import say


pytestmark = pytest.mark.gate

WEB: Final = f"rsc_defaults resource-stickiness=1000\nprimitive web Dummy params passwd=secret:pw {WATCHED}\n"
BESIDE: Final = f"{WEB}primitive fs Dummy {WATCHED}\nprimitive ip Dummy {WATCHED}\n"
SHAPES: Final = {
    "primitive": f"{WEB}location home web 100: OLD",
    "group": f"{BESIDE}group g fs web ip\nlocation home g 100: OLD",
    "constraints": f"{BESIDE}colocation c inf: ip web fs\norder o Mandatory: fs web ip\nlocation home fs 100: OLD",
    "clone": f"{WEB}clone c web meta clone-max=1\nlocation home c 100: OLD",
    "unique": f"{WEB}clone c web meta clone-max=1 globally-unique=true\nlocation home c 100: OLD",
    "cloned-group": f"{BESIDE}group g fs web ip\nclone c g meta clone-max=1\nlocation home c 100: OLD",
}
each_shape = pytest.mark.parametrize("shape", SHAPES)
each_way = pytest.mark.parametrize(("old", "new"), [("n2", "n3"), ("n3", "n2")])


class Moved(Trial):
    """All that ran on the old node now runs on the new one, and the maintenance is not over yet."""

    def __init__(self, shape: str, old: str = "n2", new: str = "n3") -> None:
        super().__init__(SHAPES[shape].replace("OLD", old))
        self.old, self.names = old, self.agents(old).active()
        self.web = next(name for name in self.names if name.startswith("web"))
        self.do("maintenance on")
        for name in self.names:
            self.agents(old).let_die(name)
            self.agents(new).running[name] = Running.YES
        self.watch()

    def do(self, line: str = "", rest_ms: int = 6_000) -> Moved:
        if line:
            say(self.world, line)
        self.world.run(rest_ms)
        return self

    def refuse(self) -> Moved:
        self.agents(self.old).refusing[self.web] = 5
        return self.do("maintenance off")

    def status(self) -> StatusReport:
        report = say(self.world, "status")
        assert isinstance(report, StatusReport)
        return report

    def incidents(self, kind: str) -> list[str]:
        return [one.resource for one in self.status().status.incidents if one.kind == kind]

    def monitored(self) -> set[tuple[str, str]]:
        recent = (call for call in self.called("monitor") if call.ended_ms > self.world.timeline.now - 2_000)
        return {(call.resource, call.node) for call in recent if call.resource in self.names}

    def homes(self) -> list[str]:
        return sorted({self.places(name) for name in self.names})


@each_shape
@each_way
def test_the_copy_that_was_found_is_monitored_and_the_other_one_only_may_run(shape, old, new):
    trial = Moved(shape, old, new).refuse()
    assert (trial.called(*CHANGES), trial.fenced()) == ([], [])
    assert trial.monitored() == {(name, new) for name in trial.names}
    report = trial.status()
    assert [(one.nodes, one.may_run_on) for one in report.instances if one.resource == "web"] == [((new,), (old,))]
    assert [one.text.split(": ")[0] for one in report.findings if one.resource == "web"] == [
        f"web runs on {new}, and may also run on {old}"
    ]
    assert not trial.incidents(DOUBLE)


def test_status_and_metrics_say_that_it_may_run():
    trial = Moved("primitive").refuse()
    assert doubt_of(next(one for one in trial.status().instances if one.resource == "web")) == "may run on n2"
    lines = say(trial.world, "metrics").text.splitlines()
    assert 'hashell_resource_may_run{node="n2",resource="web"} 1' in lines


@each_shape
@each_way
def test_when_it_dies_it_starts_again_after_the_fencing_of_the_node_that_refuses(shape, old, new):
    trial = Moved(shape, old, new).refuse()
    trial.crash(trial.web, new, 16_000)
    assert trial.homes() in (["n1"], [new])
    assert trial.fenced() == [f"reboot {old}"]
    assert min(call.began_ms for call in trial.called("start") if call.resource == trial.web) > trial.agents(old).cut_ms
    assert "web" in trial.incidents(OUTAGE)


@each_shape
@pytest.mark.parametrize("new", ["n1", "n3"], ids=["dc", "member"])
def test_so_it_does_when_its_node_is_lost(shape, new):
    trial = Moved(shape, new=new).refuse()
    trial.world.boots_fenced = True
    trial.world.host(new).power_cut()
    trial.do(rest_ms=40_000)
    assert trial.homes() in (["n1"], ["n3"])
    assert set(trial.fenced()) == {f"reboot {new}", "reboot n2"}


@each_shape
@pytest.mark.parametrize(
    "line", ["resource refresh", "resource cleanup web n3", "node standby n3", "resource stop web"]
)
def test_a_command_does_not_count_as_the_end_of_the_copy(shape, line):
    trial = Moved(shape).refuse().do(line, 12_000)
    if (shape, line) == ("constraints", "node standby n3"):  # The address may leave alone, and web has to follow it.
        assert (trial.homes(), trial.fenced()) == (["n1"], ["reboot n2"])
    else:
        assert (trial.places(trial.web), trial.fenced()) == ("n3", [])


def test_nor_does_another_move_by_hand_or_a_second_refusal():
    trial = Moved("primitive").refuse().do("maintenance on")
    trial.agents("n3").let_die("web")
    trial.agents("n1").running["web"] = Running.YES
    trial.do("maintenance off")
    assert trial.monitored() == {("web", "n1")}
    trial.agents("n1").refusing["web"] = 5
    trial.do(rest_ms=12_000)
    assert (trial.called(*CHANGES), trial.fenced()) == ([], [])


@pytest.mark.parametrize("shape", ["primitive", "group"])
def test_a_forced_cleanup_ends_the_doubt(shape):
    trial = Moved(shape).refuse().do("resource cleanup web n2 --force")
    trial.crash("web", "n3", 8_000)
    assert (trial.homes(), trial.fenced()) == (["n3"], [])


def test_a_hold_does_not_keep_two_copies_that_were_both_found():
    trial = Moved("primitive")
    trial.start_by_hand("web", "n1")
    trial.refuse().do(rest_ms=10_000)
    assert len(trial.places("web").split()) == 1


def test_a_primary_that_was_promoted_by_hand_is_monitored_and_is_no_split():
    trial = Trial(f"{DATABASE}\nclone dbs db meta promotable=true\nlocation first dbs role=Promoted 100: n2")
    say(trial.world, "maintenance on")
    trial.world.run(4_000)
    trial.agents("n2").let_die("db")
    trial.agents("n2").refusing["db"] = 5
    trial.agents("n3").running["db"] = Running.PROMOTED
    say(trial.world, "maintenance off")
    trial.world.run(14_000)
    assert not [one for one in say(trial.world, "status").status.incidents if one.kind == DOUBLE]
    trial.crash("db", "n3", 8_000)
    assert len(trial.promoted()) == 1


@each_shape
def test_an_answer_ends_the_doubt_without_a_restart(shape):
    trial = Moved(shape).refuse()
    trial.agents("n2").refusing.clear()
    trial.do()
    assert (trial.called(*CHANGES), trial.fenced(), trial.incidents(DOUBLE)) == ([], [], [])
    assert not any(one.may_run_on for one in trial.status().instances)


@pytest.mark.parametrize("shape", ["primitive", "group"])
@pytest.mark.parametrize("node", ["n1", "n2"], ids=["bystander", "old"])
@pytest.mark.parametrize("thing", [(SECRET, "pw"), (PROCESSES, "")], ids=["secret", "processes"])
def test_the_same_holds_when_a_node_cannot_call_the_agent(shape, node, thing):
    trial = Moved(shape)
    trial.agents(node).equipment.take(*thing)
    trial.do("maintenance off")
    assert (trial.called(*CHANGES), trial.fenced(), trial.incidents(DOUBLE)) == ([], [], [])
    assert trial.monitored() == {(name, "n3") for name in trial.names}
    trial.crash("web", "n3", 30_000)
    assert trial.homes() in (["n1"], ["n2"], ["n3"])


def test_two_copies_that_have_both_answered_are_still_a_split():
    trial = Moved("primitive")
    trial.start_by_hand("web", "n2")
    trial.refuse()
    assert not trial.incidents(DOUBLE)
    trial.agents("n2").refusing.clear()
    trial.do(rest_ms=10_000)
    assert (trial.incidents(DOUBLE), len(trial.places("web").split())) == (["web"], 1)


@pytest.mark.parametrize("shape", ["primitive", "group", "clone"])
@pytest.mark.parametrize("has_died", [True, False])
def test_a_restart_of_the_refusing_nodes_daemon_hides_no_death_and_invents_none(shape, has_died):
    trial = Moved(shape).refuse()
    trial.world.host("n2").crash_daemon(restart_after_ms=1_500)
    if has_died:
        trial.agents("n3").let_die(trial.web)
    trial.do(rest_ms=25_000)
    assert (len(trial.places(trial.web).split()), trial.fenced()) == (1, ["reboot n2"] if has_died else [])


@each_way
def test_a_move_by_hand_is_not_blamed_on_a_missing_dc(old, new):
    trial = Moved("primitive", old, new).do("maintenance off")
    reasons = {one.reason for one in trial.status().status.incidents if one.kind == OUTAGE}
    assert reasons == {"it was found stopped"}
