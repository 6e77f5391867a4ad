"""A cluster that has enough processor time at rest comes back after a cut. `tests/e2e/load/` has real daemons."""

from __future__ import annotations

import pytest

from hashell.language.lower import read_cib
from hashelld.cib.edit import Put
from tests.sim.scenarios.steps import finish, settled
from tests.sim.timers.steps import timers_of


NAMES = [f"r{number}" for number in range(60)]


@pytest.mark.release
def test_repeats_do_not_crowd_out_the_work() -> None:
    world = settled(3, stonith=False, timers=timers_of("vm"))
    text = "".join(f"primitive {name} ocf:heartbeat:Dummy op monitor interval=30s\n" for name in NAMES)
    world.committed(world.dc(), *map(Put, read_cib(text)[0].objects))
    finish(world)
    for host in world.hosts.values():
        host.cpu_percent = 2
    world.partition(*([name] for name in world.names))
    world.until(lambda: not any(map(world.active_on, NAMES)), 60_000, "everything has stopped")
    world.heal()
    notes: list[str] = []
    world.on_note.append(lambda _, note: notes.append(note.event))
    world.until(lambda: all(map(world.active_on, NAMES)), 150_000, "everything runs")
    assert (notes.count("dc.elected"), notes.count("peer.lost")) == (1, 0)
