"""What `cluster readiness` says of the loss of a link, a fencing device or an arbiter is what then happens."""

from __future__ import annotations

import pytest

from hashell.outcomes.readiness import Survival
from tests.sim.machines.qdisk import Path
from tests.sim.modes import GATEWAY, Mode
from tests.sim.readiness.clusters import NETWORK, running, switch_off
from tests.sim.readiness.trial import Trial, foreseen, loss_of, readiness_of, really, watched
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate


def cluster(nodes: int, mode: Mode = Mode.PLAIN, more: str = "", *, stonith: bool = True) -> SimWorld:
    """With web on n1, and one device for all nodes."""
    world = SimWorld(nodes, mode=mode, stonith=stonith)
    text = f"""
        primitive web ocf:heartbeat:Dummy op monitor interval=5s
        location home web 100: n1
        primitive pw stonith:fence_sim params pcmk_host_list="{" ".join(world.names)}" op monitor interval=2s
        property stonith-enabled={str(stonith).lower()} {more}
    """
    return running("\n".join(line.strip() for line in text.splitlines()), world)


def lose_node(world: SimWorld, name: str) -> Trial:
    readiness = readiness_of(world)
    loss = loss_of(readiness, name)
    said = foreseen(world, readiness, loss)
    switch_off(world, name)
    trial = watched(world, loss, said)
    assert trial.said == trial.happened
    assert trial.is_near
    return trial


def lose_network(world: SimWorld) -> Trial:
    readiness = readiness_of(world)
    loss = loss_of(readiness, NETWORK)
    said = foreseen(world, readiness, loss)
    world.partition(*([name] for name in world.names))
    return watched(world, loss, said)


@pytest.mark.parametrize(
    ("nodes", "mode", "more", "is_up"),
    [
        (3, Mode.PLAIN, "", False),
        (3, Mode.PLAIN, "no-quorum-policy=freeze", True),
        (2, Mode.TIE_BREAKER, "", True),
        (2, Mode.DISK, "", True),
        (3, Mode.ARBITER, "", False),
    ],
)
def test_the_only_network_fails(nodes: int, mode: Mode, more: str, is_up: bool) -> None:
    trial = lose_network(cluster(nodes, mode, more))
    assert trial.said == trial.happened
    assert bool(trial.happened) is is_up
    assert trial.loss.survival is Survival.WEAKENED


def test_a_pair_without_fencing_runs_services_twice_when_its_network_fails() -> None:
    trial = lose_network(cluster(2, stonith=False))
    assert "services run twice" in trial.loss.text
    assert trial.happened == {("web", "n1", False), ("web", "n2", False)}


def test_a_failed_device_stops_nothing_but_then_no_node_takes_over() -> None:
    world = cluster(3)
    before, loss = really(world), loss_of(readiness_of(world), "pw")
    assert (loss.survival, loss.text) == (Survival.WEAKENED, "n1, n2 and n3 could not be fenced")
    for host in world.hosts.values():
        host.agents.broken |= {(name, "reboot") for name in world.names}
        host.agents.slow_ms["", "monitor"] = 10**6  # A call of the device that names no node never ends.
    world.run(150_000)
    assert "pw has failed" in readiness_of(world).notes
    assert really(world) == before
    trial = lose_node(world, "n1")
    assert (trial.loss.text, trial.happened) == ("no device can fence n1: pw has failed", set())


@pytest.mark.parametrize(
    ("nodes", "mode", "name"), [(3, Mode.ARBITER, "n3"), (2, Mode.DISK, "quorum-disk"), (2, Mode.PING, GATEWAY)]
)
def test_an_arbiter_lets_a_node_take_over_and_without_it_none_does(nodes: int, mode: Mode, name: str) -> None:
    assert lose_node(cluster(nodes, mode), "n1").happened == {("web", "n2", False)}
    world = cluster(nodes, mode)
    loss = loss_of(readiness_of(world), name)
    assert (loss.survival, loss.text) == (Survival.WEAKENED, "nothing would take over if n1 or n2 were lost, too")
    before = really(world)
    if world.qdisk is not None:
        world.qdisk.set_path(Path.FAILS, *world.names)
    elif world.pings is not None:
        world.lose_gateway(*world.names)
    else:
        switch_off(world, name)
    assert watched(world, loss, before).happened == before
    trial = lose_node(world, "n1")
    assert trial.loss.fails
    assert not trial.happened
