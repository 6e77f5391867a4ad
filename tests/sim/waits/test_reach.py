"""Beside a service in trouble, a command still waits for all that it affects, and answers for it."""

from __future__ import annotations

import re

import pytest

from hashell.errors import Failed
from hashell.outcomes import Message
from hashell.run import run_line
from hashell.session.options import Options
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.options.trial import WATCHED, Trial, web


pytestmark = pytest.mark.gate
ON_DC_AND_MEMBER = pytest.mark.parametrize("node", ["n1", "n2"])
SLOW = f"primitive slow Dummy op start timeout=10min {WATCHED}\nlocation slow-home slow 100: n3\n"
APP = f"primitive app Dummy {WATCHED}\norder later Mandatory: web app\n"
ROOM_FOR_ONE = """
property placement-strategy=utilization
node n1 utilization cpu=1
node n2 utilization cpu=1
primitive web Dummy utilization cpu=1 meta priority=9 target-role=Stopped
primitive app Dummy utilization cpu=1
location web-home web 100: n2
location app-home app 100: n2
"""


def say(trial: Trial, line: str, node: str = "n1") -> Message:
    return run_line(Session(SimClient(trial.world, NodeId(node)), Options(yes=True)), line).outcome


def beside_slow_start(text: str, span_ms: int = 120_000) -> Trial:
    trial = Trial(SLOW + text)
    trial.slow("slow", "start", span_ms)
    trial.crash("slow", "n3")
    return trial


def is_still_starting(trial: Trial) -> bool:
    return "start" not in trial.changes("slow")


def break_start(trial: Trial, name: str) -> None:
    for node in trial.world.names:
        trial.agents(node).broken.add((name, "start"))


def with_failing_app(*lines: str) -> Trial:
    trial = Trial(web() + APP)
    for line in lines:
        say(trial, line)
    break_start(trial, "app")
    trial.slow("app", "start", 3_000)
    trial.crash("app", trial.places("app"), 12_000)
    return trial


@ON_DC_AND_MEMBER
def test_dependents_are_waited_for_although_the_dc_plans_late(node: str) -> None:
    trial = beside_slow_start(f"{web()}{APP}property transition-delay=2s")
    trial.slow("app", "stop", 2_000)
    trial.slow("app", "start", 2_000)
    say(trial, "resource restart web", node)
    assert [call.operation for call in trial.called("stop", "start") if call.resource == "app"] == ["stop", "start"]
    assert is_still_starting(trial)


@ON_DC_AND_MEMBER
@pytest.mark.parametrize("line", ["resource refresh web", "resource cleanup web", "resource manage web"])
def test_probes_are_waited_for(line: str, node: str) -> None:
    trial = beside_slow_start(web())
    if "manage" in line:
        say(trial, "resource unmanage web --wait")
    trial.agents("n2").let_die("web")
    say(trial, f"{line} --wait", node)
    assert trial.places("web") == "n2"
    assert is_still_starting(trial)


def test_what_is_displaced_is_waited_for() -> None:
    trial = beside_slow_start(ROOM_FOR_ONE)
    trial.slow("app", "start", 3_000)
    say(trial, "resource start web --wait")
    assert trial.changes("app") == "stop n2, start n1"
    assert is_still_starting(trial)


@pytest.mark.parametrize("text", [ROOM_FOR_ONE, web("meta target-role=Stopped") + APP], ids=["displaced", "dependent"])
def test_the_failure_of_an_affected_resource_counts(text: str) -> None:
    trial = beside_slow_start(text)
    break_start(trial, "app")
    with pytest.raises(Failed, match="app is not running: start failed"):
        say(trial, "resource start web --wait")
    assert is_still_starting(trial)


def test_an_old_fail_count_does_not_excuse_a_dependent() -> None:
    trial = Trial(web() + APP)
    trial.crash("app", trial.places("app"))
    say(trial, "resource stop web --wait")
    break_start(trial, "app")
    with pytest.raises(Failed, match="app is not running: start failed"):
        say(trial, "resource start web --wait")


@pytest.mark.parametrize(
    "line", ["resource start app", "resource cleanup app", "resource cleanup", "resource restart app"]
)
@pytest.mark.release
def test_a_failing_resource_counts_if_it_is_named(line: str) -> None:
    with pytest.raises(Failed, match="app"):
        say(with_failing_app(), f"{line} --wait")


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_a_standby_empties_its_node_but_does_not_answer_for_retries(node: str) -> None:
    trial = with_failing_app()
    said = say(trial, f"node standby {node} --wait")
    assert "app" not in said.effect
    assert trial.agents(node).active() == []


def test_a_dependent_that_was_down_does_not_fail_a_restart() -> None:
    assert say(with_failing_app(), "resource restart web").effect == "The cluster did: restart web on n2."


@pytest.mark.parametrize("works_there", [False, True])
def test_the_first_attempt_on_a_returning_node_is_waited_for(*, works_there: bool) -> None:
    trial = with_failing_app("node standby n3 --wait")
    if works_there:
        trial.agents("n3").broken.clear()
    say(trial, "node online n3 --wait")
    assert "start n3" in trial.changes("app")


def test_a_standby_waits_for_a_slow_start_on_its_node() -> None:
    trial = beside_slow_start("", 8_000)
    say(trial, "node standby n3 --wait")
    assert trial.changes("slow").startswith("stop n3, start n3, stop n3, start n")


def test_a_change_waits_behind_a_slow_start_that_it_needs() -> None:
    trial = beside_slow_start(web("meta target-role=Stopped") + "order later Mandatory: slow web", 8_000)
    say(trial, "resource start web --wait")
    assert trial.places("web") == "n2"


def test_a_failback_waits_behind_the_slow_start_of_a_dependent() -> None:
    trial = Trial(f"{SLOW}{web('meta resource-stickiness=1000')}order later Mandatory: web slow")
    say(trial, "resource move web n3")
    trial.slow("slow", "start", 8_000)
    trial.crash("slow", "n3")
    say(trial, "failback")
    assert (trial.places("web"), trial.places("slow")) == ("n2", "n3")


def test_a_repeated_command_waits_for_the_dependents_of_the_first() -> None:
    trial = beside_slow_start(web("meta target-role=Stopped") + APP)
    trial.slow("*", "start", 2_000)
    say(trial, "resource start web")
    say(trial, "resource start web --wait")
    assert trial.changes("app").startswith("start")
    assert is_still_starting(trial)


def test_a_trouble_that_begins_during_the_wait_is_not_waited_for() -> None:
    trial = Trial(SLOW + web())
    trial.slow("slow", "start", 120_000)
    trial.slow("web", "stop", 4_000)
    trial.crash("slow", "n3", 0)
    assert say(trial, "resource restart web").effect == "The cluster did: restart web on n2."
    assert is_still_starting(trial)


def test_the_change_of_another_user_is_not_waited_for() -> None:
    class Overtaken(SimClient):
        def events(self, timeout_ms: int):
            say(trial, "resource start slow")
            yield from super().events(timeout_ms)

    trial = Trial(SLOW + web())
    say(trial, "resource stop slow --wait")
    trial.watch()
    trial.slow("slow", "start", 120_000)
    trial.slow("web", "stop", 2_000)
    run_line(Session(Overtaken(trial.world, NodeId("n1"))), "resource restart web")
    assert trial.changes("web") == "stop n2, start n2"
    assert is_still_starting(trial)


@pytest.mark.parametrize("line", ["resource move web n3 --wait", "node standby n2 --wait"])
def test_a_failed_migration_is_not_told_as_done(line: str) -> None:
    trial = Trial(web("meta allow-migrate=true resource-stickiness=1000"))
    trial.agents("n2").broken.add(("web", "migrate_to"))
    said = say(trial, line)
    assert said.effect == "The cluster did: move web from n2 to n3."
    assert said.data["actions"] == ["move web from n2 to n3"]
    assert said.warnings[0].startswith("web: migrate_to failed on n2")


def with_two_failing_groups() -> Trial:
    group = f"primitive app# Dummy {WATCHED}\nprimitive ip# IPaddr2 params ip=192.0.2.#\ngroup shop# ip# app#\n"
    trial = Trial("".join(group.replace("#", number) for number in "12") + "primitive web Dummy")
    for number in "12":
        break_start(trial, f"app{number}")
        for name, operation in (("app", "start"), ("ip", "start"), ("ip", "stop")):
            trial.slow(name + number, operation, 300)
        trial.crash(f"app{number}", trial.places(f"app{number}"), 700)
    trial.world.run(4_000)
    return trial


@pytest.mark.parametrize("line", ["resource stop shop1", "configure property stop-all-resources=true"])
def test_a_command_that_stops_the_address_of_a_failing_group_waits_for_that(line: str) -> None:
    trial = with_two_failing_groups()
    trial.slow("ip1", "stop", 4_000)
    run_line(Session(SimClient(trial.world, NodeId("n1")), Options(yes=True, force=True, wait=True)), line)
    assert not trial.places("ip1")


def test_a_restart_does_not_answer_for_the_address_that_travels_with_the_retries_of_another_service() -> None:
    """The stop changes the load of the nodes, and with it where a forecast puts that address."""
    trial = with_two_failing_groups()
    for _ in range(8):
        assert not re.search("ip|app|shop", say(trial, "resource restart web").effect)


@pytest.mark.parametrize(
    ("shared", "use"),
    [("rsc_template base Dummy params", "@base"), ("primitive base Dummy params $id=own", "Dummy params $id-ref=own")],
)
def test_a_change_waits_for_a_member_of_a_failing_group_that_inherits_it(shared: str, use: str) -> None:
    trial = Trial(
        f"{shared} state=/a\nprimitive ip {use}\nprimitive app Dummy {WATCHED}\ngroup shop ip app\n"
        "location only shop rule -inf: #uname ne n2"
    )
    break_start(trial, "app")
    trial.crash("app", "n2", 20_000)
    trial.slow("ip", "stop", 4_000)
    trial.watch()
    say(trial, "configure set base.state /b --wait --force")
    assert trial.changes("ip") == "stop n2, start n2"
