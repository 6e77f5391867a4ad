"""The link of a pair fails, no delay is written, and the boards take seconds to cut the power."""

from __future__ import annotations

import pytest

from hashelld.model.ids import Millis
from hashelld.wire.features import DEFAULT_DELAY
from tests.sim.links.gateways import isolate, see_gateway, with_address
from tests.sim.scenarios.steps import finish, leave, other, say, settled, shots, stand_alone
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

STANDARD = {"keepalive_ms": 200, "warntime_ms": 1_000, "deadtime_ms": 3_000, "initdead_ms": 30_000}
CALL_MS = 9_000
"""The power is off after two thirds of a call."""
DEFAULT_MS = 10_000


def with_boards(dc: str = "n1") -> SimWorld:
    world = settled(2, timers=STANDARD)
    for number, name in enumerate(world.names):
        board = f"board-{name} stonith:fence_ipmilan params ip=192.0.2.{number + 1} pcmk_host_list={name}"
        say(world, f"configure primitive {board} --force")
    say(world, "configure delete fencing --force")
    while world.dc() != dc:
        world.host(world.dc()).crash_daemon(200)
        world.run(5_000)
    world.run(2_000)
    world.boots_fenced = False
    for name in world.names:
        world.host(name).agents.slow_ms[other(world, name), "reboot"] = CALL_MS
    return world


def assert_wins(world: SimWorld, winner: str) -> None:
    world.run(70_000)
    assert shots(world) == [(winner, other(world, winner))]
    assert [name for name in world.names if world.host(name).is_powered] == [winner]


@pytest.mark.parametrize("dc", ["n1", "n2"])
@pytest.mark.parametrize("deaf", ["n1", "n2"])
@pytest.mark.parametrize("later_ms", [0, 2_600, None], ids=["both ways", "one way first", "one way"])
def test_the_first_node_wins_however_the_link_fails(dc: str, deaf: str, later_ms: Millis | None) -> None:
    world = with_boards(dc)
    world.cut_way(other(world, deaf), deaf)
    if later_ms is not None:
        world.run(later_ms)
        world.cut_way(deaf, other(world, deaf))
    assert_wins(world, "n1")


@pytest.mark.parametrize(("isolated", "winner"), [(("n1",), "n2"), (("n2",), "n1"), (("n1", "n2"), "n1")])
def test_a_node_that_has_lost_its_gateway_still_loses(isolated: tuple[str, ...], winner: str) -> None:
    world = with_address()
    world.boots_fenced = False
    see_gateway(world, *world.names)
    world.isolate("n1")
    isolate(world, *isolated)
    assert_wins(world, winner)


@pytest.mark.parametrize("older", ["n1", "n2"])
@pytest.mark.parametrize("deaf", ["n1", "n2"])
def test_with_a_daemon_of_the_previous_release_the_deaf_node_wins_as_before(older: str, deaf: str) -> None:
    world = with_boards()
    world.downgrade(older, without=DEFAULT_DELAY)
    world.host(older).crash_daemon(200)
    world.run(5_000)
    assert "default delay" not in str(say(world, "stonith"))
    world.cut_way(other(world, deaf), deaf)
    assert_wins(world, deaf)


@pytest.mark.parametrize(("lost", "delay_ms"), [("n1", DEFAULT_MS), ("n2", 0)])
def test_the_delay_is_shown_as_long_as_it_is(lost: str, delay_ms: Millis) -> None:
    world = with_boards()
    table = say(world, "stonith")
    for rows in (table.rows, table.told):
        [shown] = (row[-1] for row in rows if row[0] == lost)
        assert shown.endswith("if it is lost, n2 first waits 10s (default delay)") == bool(delay_ms)
    [loss] = (one for one in say(world, "cluster readiness").losses if one.name == lost)
    assert [wait.ms for wait in loss.waits if wait.what == "fencing"] == [delay_ms + 1_000]
    cut_ms = world.timeline.now
    world.host(lost).power_cut()
    stand_alone(world, other(world, lost))
    [(called_ms, *_)] = world.checkers.fencings
    assert called_ms - cut_ms == pytest.approx(world.deadtime_ms + delay_ms, abs=300)
    finish(world, within_ms=120_000)


def test_a_fencing_that_a_user_asks_for_does_not_wait() -> None:
    world = with_boards("n2")
    asked_ms = world.timeline.now
    say(world, "stonith fence n1 --yes")
    stand_alone(world, "n2")
    assert shots(world) == [("n2", "n1")]
    assert world.timeline.now - asked_ms < CALL_MS + 2_000


def test_a_clean_leave_does_not_wait() -> None:
    world = with_boards()
    leave(world, "n1")
    stand_alone(world, "n2", within_ms=5_000)
    assert shots(world) == []
