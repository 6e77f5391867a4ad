"""A cluster with a floating address, whose nodes see their gateway or lose it."""

from __future__ import annotations

from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from hashelld.core.events import NetworksSeen
from hashelld.wire.self_check import Network, Reached
from tests.sim.scenarios.steps import settled
from tests.sim.world import SimWorld


REACHED = Network(interface="eth1", resources=("vip",), reached={"192.0.2.1": Reached.BY_PING}, has_outside=True)


def with_address(nodes: int = 2, more: str = "") -> SimWorld:
    world = settled(nodes)
    text = f"primitive vip ocf:heartbeat:IPaddr2 params ip=192.0.2.10 {more} op monitor interval=5s"
    world.committed(world.dc(), *map(Put, read_cib(text)[0].objects))
    world.until(lambda: bool(world.active_on("vip")), what="vip runs")
    world.run(1_000)
    return world


def see_gateway(world: SimWorld, *names: str) -> None:
    for name in names:
        world.daemon(name).take(NetworksSeen(networks=(REACHED,)))
    world.run(200)


def isolate(world: SimWorld, *names: str) -> None:
    for name in names:
        world.daemon(name).take(NetworksSeen(networks=(REACHED,), is_isolated=True))
