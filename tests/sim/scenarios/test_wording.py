"""What the shell says about a simulated cluster: once, and in the user's terms."""

from __future__ import annotations

import pytest

from hashell.errors import Failed, HashellError
from hashell.outcomes import Incidents, Message, StatusReport
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from tests.sim.checks.witness import SimClient
from tests.sim.modes import Mode
from tests.sim.scenarios.steps import say, settled


pytestmark = pytest.mark.gate


def test_the_cut_off_node_of_a_pair_tells_each_cause_once() -> None:
    world = settled(2, mode=Mode.PING, stonith=False)
    world.lose_gateway("n1")
    world.isolate("n1")
    world.run(15_000)
    session = Session(SimClient(world, NodeId("n1")))
    report = run_line(session, "status").outcome
    assert isinstance(report, StatusReport)
    assert [one.label for one in report.findings] == ["QUORUM", "UNCLEAN", "UNKNOWN", "UNSAFE", "NOTICE"]
    for words in ("ping node", "does not take over", "node fence n2 --confirm", "both nodes may run"):
        assert sum(words in one.text for one in report.findings) == 1, words
    with pytest.raises(Failed, match="not known whether alpha runs on n2"):
        run_line(session, "resource locate alpha --nodes")


def test_the_last_fencing_device_stops_when_it_is_deleted_and_nothing_else_does() -> None:
    world = settled(3)
    say(world, "configure delete fencing --force")
    world.run(3_000)
    report = say(world, "status")
    assert isinstance(report, StatusReport)
    assert {one.resource for one in report.instances if one.nodes} == {"alpha", "beta", "gamma", "disk", "service"}
    assert not any(text.startswith("fencing:") for text in report.status.blocked)


def test_an_outage_names_the_command_that_caused_it_and_a_later_one_does_not() -> None:
    world = settled(3)
    [home] = world.active_on("service")
    for line in (f"resource ban stack {home}", "resource clear stack", f"configure location l stack inf: {home}"):
        say(world, line)
        world.run(3_000)
    outages = say(world, "history outages")
    assert isinstance(outages, Incidents)
    first, *later = (one.reason for one in outages.incidents if one.resource == "service")
    assert first.startswith("ban by ")
    assert later
    assert not any(reason.startswith("ban by ") for reason in later)


def test_locate_gives_scripts_the_bare_name_of_the_node() -> None:
    world = settled(3)
    [home] = world.active_on("service")
    assert say(world, "resource locate stack --nodes") == Message(text=home, data={"nodes": [home]})
    say(world, "resource stop stack")
    world.run(3_000)
    with pytest.raises(Failed, match="stack is not running"):
        say(world, "resource locate stack --nodes")
    with pytest.raises(HashellError, match="nothing"):
        say(world, "resource locate nothing --nodes")
