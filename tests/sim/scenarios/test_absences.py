"""A daemon ends and leaves something behind: resources that run on in maintenance, or that wait for it."""

from __future__ import annotations

from random import Random

import pytest

from hashell.outcomes import Message, StatusReport
from hashelld.cib.edit import Put
from hashelld.core.events import Terminate
from hashelld.core.log import COMPACT_AT
from hashelld.core.settings import Watchdog
from hashelld.model.ids import NodeId
from hashelld.model.incident import LOST
from hashelld.model.node import Node
from tests.searches import tiered
from tests.sim.checks.convergence import calm
from tests.sim.configuration import primitive, with_attribute
from tests.sim.scenarios.steps import commit_many, finish, leave, other, say, settled, shots, starts, status_of
from tests.sim.snapshots import built_once
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

LONG_MS = 40_000
"""Far longer than a lost node is waited for."""


def moved(world: SimWorld, resource: str, to: str) -> None:
    """The resource runs on this node, and has no reason to be there."""
    say(world, f"configure location there {resource} inf: {to} --wait")
    say(world, "configure rsc_defaults resource-stickiness=100 --wait")
    say(world, "configure delete there --wait")


def end(world: SimWorld, name: str) -> int:
    """Stop a daemon, which stays away. Returns when that began."""
    began_ms = world.timeline.now
    world.host(name).is_wanted = False
    leave(world, name, 10_000)
    return began_ms


def come_back(world: SimWorld, name: str) -> None:
    world.host(name).is_wanted = True
    world.host(name).start_daemon()
    world.run(15_000)


def plans(world: SimWorld) -> int:
    return world.timeline.tail(100_000).count("plan.made")


@built_once
def in_maintenance(nodes: int, *, stonith: bool = True, is_dc: bool = False) -> tuple[SimWorld, str]:
    world = settled(nodes, stonith=stonith)
    away = world.dc() if is_dc else other(world, world.dc())
    moved(world, "alpha", away)
    say(world, f"node maintenance {away} --wait")
    return world, away


@pytest.mark.option("node maintenance")
@pytest.mark.parametrize("is_dc", [False, True])
@pytest.mark.parametrize("stonith", [True, False])
@pytest.mark.parametrize("nodes", [2, 3])
def test_a_daemon_ends_in_maintenance_and_its_resources_run_on(nodes: int, *, stonith: bool, is_dc: bool) -> None:
    world, away = in_maintenance(nodes, stonith=stonith, is_dc=is_dc)
    began_ms = end(world, away)
    world.run(LONG_MS)
    world.committed(world.dc(), Put(primitive("late")))
    world.until(lambda: bool(world.active_on("late")), 5_000, "the other nodes go on working")
    status = status_of(world, world.dc())
    assert [(one.node, one.has_history) for one in status.unknown] == [(away, True)]
    assert not any(view.unclean for view in status.nodes)
    assert not [one for one in world.daemon(world.dc()).node.state.incidents.all() if one.kind == LOST]
    come_back(world, away)
    say(world, f"node ready {away} --wait")
    assert world.active_on("alpha") == [away]
    assert (shots(world), starts(world, "alpha", began_ms)) == ([], [])
    finish(world)


@pytest.mark.parametrize("nodes", [2, 3])
def test_a_node_that_is_still_away_when_its_maintenance_ends_is_fenced_first(nodes: int) -> None:
    world, away = in_maintenance(nodes)
    end(world, away)
    world.run(LONG_MS)
    say(world, f"node ready {away} --force")
    world.until(lambda: world.active_on("alpha") not in ([], [away]), LONG_MS, "alpha runs elsewhere")
    assert [target for _, target in shots(world)] == [away]


def test_a_node_that_crashes_in_maintenance_is_fenced() -> None:
    """Nobody knows what it did last. That holds even if an earlier daemon of it has ended in this maintenance."""
    world, away = in_maintenance(3)
    end(world, away)
    come_back(world, away)
    world.host(away).power_cut()
    world.until(lambda: [target for _, target in shots(world)] == [away], LONG_MS, "it is fenced")


def test_later_dcs_know_that_a_daemon_has_ended_in_maintenance() -> None:
    """The log is compacted meanwhile, and all other daemons restart one after the other."""
    world, away = in_maintenance(5)
    began_ms = end(world, away)
    commit_many(world, world.dc(), COMPACT_AT + 10)
    for name in world.names:
        if name != away:
            end(world, name)
            come_back(world, name)
    world.run(LONG_MS)
    assert (shots(world), starts(world, "alpha", began_ms), world.active_on("alpha")) == ([], [], [away])


def test_a_record_does_not_outlast_an_interruption_of_the_maintenance() -> None:
    """The node may have come back in between, unseen by the holder of the record, and started anything."""
    world, away = in_maintenance(3)
    end(world, away)
    world.run(2_000)
    absences = world.daemon(world.dc()).node.state.absences
    assert absences.left_running(NodeId(away)) is not None
    say(world, "configure property maintenance-mode=true")
    say(world, f"node ready {away}")
    say(world, f"node maintenance {away}")
    assert absences.left_running(NodeId(away)) is None


def test_a_node_in_maintenance_ends_without_a_dc_too() -> None:
    world, away = in_maintenance(3)
    for name in (*(name for name in world.names if name != away), away):
        end(world, name)
    assert world.active_on("alpha") == [away]


@pytest.mark.parametrize("is_dc", [False, True])
def test_a_node_that_cannot_leave_causes_no_loop_of_plans(*, is_dc: bool) -> None:
    world = settled(3)
    kept = world.dc() if is_dc else other(world, world.dc())
    moved(world, "alpha", kept)
    say(world, "resource unmanage alpha")
    world.daemon(kept).take(Terminate())
    world.run(10_000)
    before = plans(world)
    world.run(10_000)
    assert plans(world) == before
    assert world.host(kept).daemon is not None
    world.host(kept).is_wanted = False
    say(world, f"node maintenance {kept}")
    world.until(lambda: world.host(kept).daemon is None, 5_000, "it leaves as the message says")
    assert world.active_on("alpha") == [kept]


def test_a_node_whose_watchdog_is_relied_on_does_not_end_in_its_own_maintenance() -> None:
    world = settled(3, watchdog=Watchdog(timeout_ms=2_000, stop_budget_ms=3_000))
    kept = other(world, world.dc())
    moved(world, "alpha", kept)
    say(world, f"node maintenance {kept} --wait")
    world.daemon(kept).take(Terminate())
    world.run(5_000)
    assert world.host(kept).daemon is not None
    assert any("rely on its watchdog" in line for line in status_of(world, world.dc()).blocked)


def disturb(world: SimWorld, random: Random) -> None:
    """One thing that an administrator does, or that happens."""
    name = random.choice(world.names)
    host, dcs = world.host(name), world.dcs()
    what = random.choice(("maintenance", "maintenance", "ready", "standby", "end", "end", "start", "crash", "cut"))
    if what in ("maintenance", "ready", "standby") and dcs:
        attribute = "standby" if what == "standby" else "maintenance"
        value = "on" if what == "maintenance" or (what == "standby" and random.random() < 1 / 3) else None
        world.commit(dcs[0], with_attribute(world.known_cib, name, attribute, value))
    elif what == "end" and host.daemon is not None:
        host.is_wanted = random.random() < 1 / 3
        host.daemon.take(Terminate())
    elif what == "start" and host.daemon is None and world.is_powered(name):
        host.is_wanted = True
        host.start_daemon()
    elif what == "crash" and host.daemon is not None:
        host.crash_daemon(random.choice((200, 6_000)))
    elif what == "cut":
        world.isolate(name)
        world.run(random.choice((300, 8_000)))
        world.heal()


@pytest.mark.parametrize("seed", [0, 1, *tiered(range(2, 6))])
def test_nothing_runs_twice_while_daemons_end_in_maintenance(seed: int) -> None:
    """The simulator checks this after every step."""
    random, world = Random(seed), settled((2, 3, 5)[seed % 3], seed=seed)
    say(world, f"configure property shutdown-lock={str(seed % 2 == 0).lower()} shutdown-lock-limit=20s")
    for _ in range(40):
        disturb(world, random)
        world.run(random.choice((0, 20, 300, 3_000, 9_000)))
    calm(world)
    world.until(lambda: len(world.dcs()) == 1, LONG_MS, "there is a DC")
    world.run(LONG_MS)
    world.committed(world.dc(), *(Put(Node(id=name)) for name in world.names))
    finish(world)


@built_once
def locked(nodes: int = 3, *, is_dc: bool = False, more: str = "") -> tuple[SimWorld, str]:
    """A cluster from which the node of `stack` has just left."""
    world = settled(nodes)
    away = world.dc() if is_dc else other(world, world.dc())
    moved(world, "stack", away)
    say(world, f"configure property shutdown-lock=true {more} --wait")
    end(world, away)
    return world, away


@pytest.mark.option("shutdown-lock")
@pytest.mark.parametrize("is_dc", [False, True])
@pytest.mark.parametrize("nodes", [2, 3])
def test_locked_resources_wait_for_their_node(nodes: int, *, is_dc: bool) -> None:
    world, away = locked(nodes, is_dc=is_dc)
    world.run(LONG_MS)
    assert world.active_on("disk") == world.active_on("service") == []
    come_back(world, away)
    assert world.active_on("service") == [away]
    say(world, f"node standby {away} --wait")
    assert world.active_on("service") not in ([], [away]), "the lock has ended"


def test_locks_outlast_the_dc() -> None:
    world, away = locked(5)
    for name in world.names:
        if name != away:
            end(world, name)
            come_back(world, name)
    assert world.active_on("disk") == []
    come_back(world, away)
    assert world.active_on("service") == [away]


@pytest.mark.option("shutdown-lock-limit")
def test_a_lock_ends_at_its_limit() -> None:
    world, _ = locked(more="shutdown-lock-limit=30s")
    world.run(25_000)
    assert world.active_on("disk") == []
    world.until(lambda: bool(world.active_on("service")), 8_000, "it starts elsewhere")


@pytest.mark.parametrize(
    "line",
    ["resource refresh stack {away}", "resource cleanup stack {away}", "configure property shutdown-lock=false"],
)
def test_the_administrator_releases_a_lock(line: str) -> None:
    world, away = locked()
    world.run(5_000)
    say(world, "resource cleanup")
    world.run(5_000)
    assert world.active_on("disk") == []
    say(world, line.format(away=away))
    world.until(lambda: bool(world.active_on("service")), 5_000, "it starts elsewhere")


@pytest.mark.parametrize("line", ["resource refresh stack {away}", "resource refresh {away}"])
def test_the_shell_says_that_it_has_released_a_lock(line: str) -> None:
    world, away = locked()
    world.run(5_000)
    said = say(world, line.format(away=away))
    assert isinstance(said, Message)
    assert said.text.startswith("Released the shutdown lock of ")
    assert "service" in said.text


def test_status_gives_no_wrong_advice_while_a_daemon_is_away_in_maintenance() -> None:
    world, away = in_maintenance(3)
    end(world, away)
    world.run(5_000)
    report = say(world, "status")
    assert isinstance(report, StatusReport)
    commands = [finding.command for finding in report.findings]
    assert f"cluster start {away}" in commands
    assert not [command for command in commands if command.startswith("resource manage")]


def test_the_resources_of_a_lost_node_are_not_locked() -> None:
    world = settled(3)
    lost = other(world, world.dc())
    moved(world, "stack", lost)
    say(world, "configure property shutdown-lock=true --wait")
    world.host(lost).is_wanted = False
    world.host(lost).power_cut()
    world.until(lambda: world.active_on("service") not in ([], [lost]), LONG_MS, "it starts elsewhere")
