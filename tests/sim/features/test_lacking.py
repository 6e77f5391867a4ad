"""Which nodes the shell takes for older ones, while they run and while they are away."""

from __future__ import annotations

import pytest

from hashell.errors import Refused
from hashell.run import run_line
from hashell.session.session import Session
from hashelld.model.ids import NodeId
from hashelld.wire.client import GetStatus, StatusIs
from hashelld.wire.features import CHOSEN_FENCING, FEATURES, RETRIES, WATCHDOG_LEVEL
from hashelld.wire.lacking import HIDDEN_NODE, lacking
from tests.core.alone import ANNA
from tests.shell.memory import TestPrograms
from tests.sim.checks.witness import SimClient
from tests.sim.scenarios.steps import settled, status_of
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

WITH_URL = "script verify service id=x unit=y ip=192.0.2.9 url=http://localhost/"


def restart(world: SimWorld, name: str, without: str = "") -> None:
    world.downgrade(name, without=without)
    world.host(name).crash_daemon(200)
    world.run(5_000)


def switch_off(world: SimWorld, name: str) -> None:
    world.boots_fenced = False
    world.host(name).power_cut()
    world.run(10_000)


def answer(world: SimWorld, line: str) -> str:
    try:
        return repr(run_line(Session(SimClient(world, NodeId("n1")), programs=TestPrograms()), line))
    except Refused as refusal:
        return str(refusal)


def test_a_node_that_is_off_does_not_keep_a_url_from_being_monitored() -> None:
    world = settled(3)
    with_all = answer(world, f"{WITH_URL} --force")
    assert "primitive x-url ocf:hashell:Url" in with_all
    assert "leave out url=" not in with_all
    switch_off(world, "n3")
    assert answer(world, f"{WITH_URL} --force") == with_all
    restart(world, "n1")
    assert answer(world, f"{WITH_URL} --force") == with_all, "n1 has never heard n3"


@pytest.mark.parametrize("line", [WITH_URL, "configure primitive x ocf:hashell:Url params url=http://localhost/"])
def test_an_older_node_is_named_even_while_it_is_off(line: str) -> None:
    world = settled(3)
    restart(world, "n3", without=RETRIES)
    assert "on n3 does not have ocf:hashell:Url" in answer(world, line)
    switch_off(world, "n3")
    assert "on n3 does not have ocf:hashell:Url" in answer(world, line)


@pytest.mark.parametrize("feature", [CHOSEN_FENCING, WATCHDOG_LEVEL])
def test_all_nodes_name_an_older_one_until_it_is_upgraded(feature: str) -> None:
    world = settled(3)
    restart(world, "n3", without=feature)
    for name in world.names:
        status = status_of(world, name)
        assert {one: lacking(status, one) for one in FEATURES} == dict.fromkeys(FEATURES, ()) | {feature: ("n3",)}
        assert lacking(status, "of-a-later-release") == (name,)
    restart(world, "n3")
    assert not lacking(status_of(world, "n1"), feature)


def test_a_user_who_may_not_see_the_nodes_learns_only_that_one_is_older() -> None:
    world = settled(3)
    for line in ("role r read type:primitive", "acl_target anna r", "property enable-acl=true"):
        answer(world, f"configure {line}")
    restart(world, "n3", without=RETRIES)
    asked = world.ask("n1", GetStatus(), ANNA)
    world.run(100)
    assert isinstance(asked.answer, StatusIs)
    assert lacking(asked.answer, RETRIES) == (HIDDEN_NODE,)
    assert "n3" not in repr(asked.answer)
