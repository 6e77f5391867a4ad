"""A node that is back before it counts as off is not fenced again for what it ran before its reboot."""

from __future__ import annotations

import pytest

from hashelld.model.ids import Millis
from tests.sim.features.tickets.steps import GUARDED, owner, runs
from tests.sim.machines.network import MESSAGES
from tests.sim.options.trial import WATCHDOG, WATCHED, Trial, web
from tests.sim.scenarios.steps import shots
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def reboots_quickly(world: SimWorld, node: str, boot_ms: Millis) -> None:
    """Boot the node so long after a device has cut its power."""
    host = world.host(node)
    world.boots_fenced = False
    world.checkers.excused.add(host.name)
    world.until(lambda: not host.is_powered, 60_000, f"{node} is fenced")
    world.run(boot_ms)
    host.boot()
    world.boots_fenced = True


@pytest.mark.parametrize("boot_ms", [50, 200, 300])
@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("cause", ["expired grant", "failed stop"])
def test_it_is_fenced_once(cause: str, nodes: int, boot_ms: Millis) -> None:
    world = owner(nodes, 10, policy="fence" if cause == "expired grant" else "stop")
    node = runs(world)
    world.host(node).agents.broken.add((GUARDED, "stop"))
    reboots_quickly(world, node, boot_ms)
    world.run(30_000)
    assert [target for _, target in shots(world)] == [node]
    assert not world.active_on(GUARDED)


def test_it_is_fenced_again_if_it_never_reports() -> None:
    world = owner(3, 10, policy="fence")
    node = runs(world)
    reboots_quickly(world, node, 200)
    for peer in world.peers_of(world.host(node).name):
        world.cut_way(node, peer, (MESSAGES,))
    world.until(lambda: len(shots(world)) == 2, 60_000, "the node that cannot report is fenced")


def test_a_dc_that_is_elected_after_its_boot_does_not_fence_it_again() -> None:
    trial = Trial(web(WATCHED), nodes=5)
    world = trial.world
    trial.agents("n2").broken.add(("web", "stop"))
    trial.crash("web", "n2", rest_ms=0)
    reboots_quickly(world, "n2", 200)
    trial.agents("n2").broken.clear()
    world.host("n1").crash_daemon(200)
    world.run(30_000)
    assert (trial.fenced(), trial.places("web")) == (["reboot n2"], "n2")


@pytest.mark.parametrize("boot_ms", [200, 2_000, 5_000])
@pytest.mark.parametrize("joins_after_ms", [0, 500])
def test_its_watchdog_resets_it_once(boot_ms: Millis, joins_after_ms: Millis) -> None:
    """The DC waits for the watchdog, and hears the new daemon before that wait is over."""
    trial = Trial(f"property stonith-watchdog-timeout=-1\n{web(WATCHED)}", watchdog=WATCHDOG)
    world, host = trial.world, trial.world.host("n2")
    trial.delete("fencing")
    host.agents.broken.add(("web", "stop"))
    world.checkers.excused.add(host.name)
    trial.crash("web", "n2", rest_ms=0)
    world.until(lambda: not host.is_powered, 60_000, "n2 is reset")
    host.agents.broken.clear()
    host.is_wanted = False
    world.run(boot_ms)
    host.is_wanted = True
    world.cut_way("n2", "n1", (MESSAGES,))
    host.boot()
    world.run(joins_after_ms)
    world.heal()
    world.run(30_000)
    assert ([node for _, node in world.resets], trial.places("web")) == (["n2"], "n2")
