"""Every guard of the core is needed: without it, the simulator finds a violation with a known seed."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from itertools import count, islice
from typing import Final

import pytest

from tests.sim.checks.violation import Violation
from tests.sim.configuration import with_attribute
from tests.sim.faults.guards import REPLACED, Guard, without, without_disk_wait
from tests.sim.modes import Mode
from tests.sim.runs import faults_of, run_seed
from tests.sim.scenarios.steps import pair, settled
from tests.sim.world import SimWorld


pytestmark = pytest.mark.gate

FOUND_BY: Final[dict[Guard, tuple[int, int, Mode, str]]] = {
    Guard.VOTE_PERSISTENCE: (122, 2, Mode.PLAIN, "are both DC"),
    Guard.EPOCH_CHECK: (81, 4, Mode.SHRINKING, "its disk promises"),
    Guard.FENCE_BEFORE_TAKEOVER: (5, 3, Mode.PLAIN, "which is active on"),
    Guard.QUORUM_GATE: (1, 5, Mode.PLAIN, "with copies on"),
    Guard.PERSIST_BEFORE_ACK: (1, 5, Mode.PLAIN, "with copies on"),
    Guard.MESSAGE_DEADLINE: (1770, 3, Mode.PLAIN, "ms ago"),
    Guard.DISK_MEMORY: (101, 4, Mode.DISK, "had been acknowledged"),
    Guard.DISK_PROMISE: (54, 2, Mode.DISK, "are both DC with number"),
}
"""Where to begin the search (seed, size, mode), and words of the failure (`python -m tests.sim --without GUARD`).

Every change of the core moves the seeds a little.
"""
SEEDS_MAX: Final = 100


def seeds_for(guard: Guard, first: int) -> Iterator[int]:
    """Where to search. Only in some seeds messages are so slow that their deadline matters."""
    seeds = (seed for seed in count(first) if guard is not Guard.MESSAGE_DEADLINE or faults_of(seed).has_slow_ways)
    return islice(seeds, SEEDS_MAX)


@cache
def failure_with_all_guards(seed: int, nodes: int, mode: Mode) -> str:
    with without_disk_wait():
        return run_seed(seed, nodes, mode, has_reforms=False).failure


@pytest.mark.parametrize("guard", FOUND_BY)
def test_a_missing_guard_is_found(guard: Guard) -> None:
    """A seed fails without the guard, and passes with it."""
    first, nodes, mode, words = FOUND_BY[guard]
    seeds = seeds_for(guard, first)
    found = next((s for s in seeds if words in run_seed(s, nodes, mode, guard=guard, has_reforms=False).failure), None)
    assert found is not None, f"nothing found: python -m tests.sim --seeds 500 --without {guard.value}"
    assert not failure_with_all_guards(found, nodes, mode)


LATE_MS: Final = 2_200
"""Later than orders are obeyed, but early enough for the connection to count as working."""


def order_late(world: SimWorld) -> None:
    """Delay a DC's orders to a member, and have everything run there."""
    dc, member = pair(world)
    world.network.lag((world.host(dc).name, world.host(member).name), LATE_MS)
    world.committed(dc, *(with_attribute(world.known_cib, n, "standby", "on") for n in world.names if n != member))
    world.run(15_000)


def test_late_orders_are_obeyed_without_the_deadline() -> None:
    """Other guards refuse nearly all late orders, so a script has to show what this one is for."""
    order_late(settled(3))
    with without(Guard.MESSAGE_DEADLINE), pytest.raises(Violation, match="ms ago"):
        order_late(settled(3))


@pytest.mark.parametrize("guard", Guard)
def test_a_guard_is_restored_after_a_run(guard: Guard) -> None:
    """It is missing only during the run."""
    before = [owner.__dict__[name] for owner, name, _ in REPLACED[guard]]
    with without(guard):
        assert [owner.__dict__[name] for owner, name, _ in REPLACED[guard]] != before
    assert [owner.__dict__[name] for owner, name, _ in REPLACED[guard]] == before
