"""A resource that has failed on all nodes is tried again, with pauses, unless the user has set a limit."""

from __future__ import annotations

from typing import Final

import pytest

from hashell.outcomes import StatusReport
from hashell.views.incident_text import by_service
from hashell.views.times import since_briefly
from hashelld.core.backoff import PAUSE_MAX_MS
from hashelld.model.ids import NodeId
from hashelld.model.incident import OUTAGE, Incident
from tests.sim.machines.agents import Process
from tests.sim.options.trial import CHANGES, REST_MS, WATCHED, Trial, outcomes, services, web
from tests.sim.scenarios.steps import say, status_of


pytestmark = pytest.mark.gate

OUTAGE_MS: Final = 20_000


def unstartable(text: str) -> Trial:
    return break_web(Trial(text))


def break_web(trial: Trial) -> Trial:
    """The resource web dies, and has failed to start on all nodes for a while."""
    for node in trial.world.names:
        trial.agents(node).broken.add(("web", "start"))
    for node in trial.places("web").split():
        trial.crash("web", node, 0)
    trial.world.run(OUTAGE_MS)
    return trial


def mend(trial: Trial, *nodes: str) -> None:
    for node in nodes or trial.world.names:
        trial.agents(node).broken.clear()
    trial.world.run(PAUSE_MAX_MS + REST_MS)


def findings(trial: Trial) -> dict[str, str]:
    report = say(trial.world, "status")
    assert isinstance(report, StatusReport)
    return {one.label: one.text for one in report.findings}


def test_the_nodes_take_turns_and_the_first_that_succeeds_keeps_the_resource() -> None:
    trial = unstartable(web(WATCHED))
    assert len(trial.called("start")) <= 3 * 6
    assert any(words in findings(trial)["DOWN"] for words in ("keeps trying", "next attempt", "starting on"))
    mend(trial, "n3")
    assert trial.places("web") == "n3"
    assert "DOWN" not in findings(trial)
    trial.watch()
    say(trial.world, "resource restart web")
    assert trial.changes("web") == "stop n3, start n3"


@outcomes("meta", {"keep-trying=true": True, "keep-trying=false": False})
def test_a_service_that_has_crashed_on_all_nodes_returns(setting: str, expected: object) -> None:
    trial = Trial(web(f"{WATCHED} meta migration-threshold=2 failure-timeout=10min {setting}"))

    def doom(node: NodeId, process: Process, _rc: int | None) -> None:
        if (process.instance, process.operation) == ("web", "start"):
            trial.world.timeline.after(300, lambda: trial.agents(node).let_die("web"))

    trial.world.on_ended.append(doom)
    trial.crash("web", "n2", OUTAGE_MS)
    trial.world.on_ended.remove(doom)
    mend(trial)
    assert bool(trial.places("web")) == expected


@pytest.mark.parametrize(
    "limit", ["meta migration-threshold=3", "\nproperty start-failure-is-fatal=true", "op start on-fail=stop"]
)
def test_a_limit_that_the_user_wrote_ends_the_attempts(limit: str) -> None:
    nodes = [call.node for call in unstartable(web(f"{WATCHED} {limit}")).called("start")]
    assert len(nodes) == len(set(nodes))


@pytest.mark.parametrize(
    "others", ["primitive disk Dummy\ngroup site disk web", services(4)], ids=["in its group", "balanced"]
)
def test_the_attempts_move_nothing_that_works(others: str) -> None:
    trial = unstartable(web(WATCHED) + others)
    trial.watch()
    mend(trial)
    assert {call.resource for call in trial.called(*CHANGES)} == {"web"}
    assert trial.places("web")


def test_the_address_of_a_service_follows_the_attempts() -> None:
    trial = unstartable(f"{web(WATCHED)}primitive ip IPaddr2 params ip=192.0.2.7\ngroup site ip web")
    mend(trial, "n3")
    assert (trial.places("ip"), trial.places("web")) == ("n3", "n3")


def test_all_instances_of_a_clone_return() -> None:
    trial = unstartable(f"primitive web Dummy {WATCHED}\nclone webs web")
    mend(trial)
    assert trial.places("web") == "n1 n2 n3"


def test_a_fencing_device_returns_when_it_answers_again() -> None:
    device = f"primitive board stonith:fence_sim params pcmk_host_list=n2 {WATCHED}"
    trial = Trial(f"{device}\nlocation elsewhere board -inf: n2", nodes=2)
    before = findings(trial)
    trial.agents("n1").broken.add(("", "monitor"))
    trial.world.run(OUTAGE_MS)
    assert "board" in findings(trial)["DOWN"]
    mend(trial)
    assert findings(trial).keys() - before.keys() <= {"EARLIER", "LOOPING"}


@pytest.mark.parametrize("has_worked", [True, False])
def test_all_attempts_of_a_group_are_one_outage(has_worked: bool) -> None:
    trial = Trial(f"{web(WATCHED)}primitive ip IPaddr2 params ip=192.0.2.7\ngroup site ip web")
    if not has_worked:
        say(trial.world, "resource stop site")
        trial.world.run(REST_MS)
    break_web(trial)
    say(trial.world, "resource start site")
    trial.world.run(OUTAGE_MS)

    def outages() -> list[Incident]:
        return [one for one in status_of(trial.world, "n1").incidents if one.kind == OUTAGE]

    assert trial.changes("ip").count("start") > 5
    assert [one.is_over for one in by_service(outages())] == [False]
    mend(trial)
    (whole,) = by_service(outages())
    assert whole.ended_ms - whole.at_ms > OUTAGE_MS
    assert len(outages()) < 5, "attempts would displace other incidents"


@pytest.mark.parametrize("needs", ["group site ip web\norder first Mandatory: disk site", "group site disk ip web"])
def test_other_interruptions_are_recorded_while_a_member_of_the_group_does_not_start(needs: str) -> None:
    trial = Trial(f"{web(WATCHED)}primitive ip IPaddr2 params ip=192.0.2.7\nprimitive disk Dummy {WATCHED}\n{needs}")
    break_web(trial)
    trial.world.run(REST_MS)

    def count() -> int:
        return sum(one.kind == OUTAGE and one.resource == "ip" for one in status_of(trial.world, "n1").incidents)

    for _ in range(3):
        before = count()
        trial.crash("disk", trial.places("disk"), 0)
        trial.world.run(REST_MS)
        assert count() > before


ADDRESS: Final = "primitive ip IPaddr2 params ip=192.0.2.7\nprimitive disk Dummy\n"


def outages_of(trial: Trial, name: str) -> list[Incident]:
    return [one for one in status_of(trial.world, "n1").incidents if one.kind == OUTAGE and one.resource == name]


@pytest.mark.parametrize(
    "ties",
    [
        "group site disk web\ncolocation c inf: site ip",
        "group site disk web\ncolocation c inf: ip site",
        "colocation c inf: ip web",
        "colocation c inf: ip disk\ncolocation d inf: web disk",
    ],
)
def test_an_address_that_a_colocation_takes_along_has_one_outage_for_all_attempts(ties: str) -> None:
    trial = unstartable(web(WATCHED) + ADDRESS + ties)
    assert trial.changes("ip").count("start") > 1
    assert sum(one.is_over for one in outages_of(trial, "ip")) == 1


def test_a_colocated_resource_keeps_its_own_outages_during_the_attempts() -> None:
    trial = unstartable(f"{web(WATCHED)}primitive disk Dummy {WATCHED}\ncolocation c inf: web disk")
    for _ in range(3):
        before = len(outages_of(trial, "disk"))
        trial.crash("disk", trial.places("disk"), REST_MS)
        assert len(outages_of(trial, "disk")) > before


@pytest.mark.parametrize("group", ["", "group site ip web"])
@pytest.mark.parametrize(("lives_ms", "is_one"), [(300, True), (5_000, False)])
def test_a_crash_loop_counts_as_one_outage_unless_the_service_works_in_between(
    group: str, lives_ms: int, *, is_one: bool
) -> None:
    trial = Trial(web(WATCHED) + ADDRESS + group)

    def doom(node: NodeId, process: Process, _rc: int | None) -> None:
        if (process.instance, process.operation) == ("web", "start"):
            trial.world.timeline.after(lives_ms, lambda: trial.agents(node).let_die("web"))

    trial.world.on_ended.append(doom)
    trial.crash("web", trial.places("web"), 2 * OUTAGE_MS)
    recorded = outages_of(trial, "web")
    counted = by_service(recorded)
    assert len(recorded) > 3
    assert len(counted) == (1 if is_one else len(recorded))
    assert (counted[0].at_ms, counted[-1].ended_ms) == (recorded[0].at_ms, recorded[-1].ended_ms)


def test_a_fault_after_a_repair_and_a_cleanup_has_its_own_beginning() -> None:
    trial = unstartable(web(WATCHED))
    for node in trial.world.names:
        trial.agents(node).broken.clear()
    say(trial.world, "resource cleanup web")
    trial.world.run(REST_MS)
    report = say(break_web(trial).world, "status")
    (summary,) = {one.summary.since for one in report.findings if one.label == "DOWN"}
    _, second = outages_of(trial, "web")
    assert summary == since_briefly(second.at_ms, report.status.wall_ms)
