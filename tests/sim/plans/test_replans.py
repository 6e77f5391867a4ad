"""Plans are replaced after single actions, and every promise about the order of actions is kept.

Each checker of `sequence` finds a violation when the guard against it is removed.
"""

from __future__ import annotations

import re

import pytest

from tests.searches import tiered
from tests.sim.faults.guards import Guard
from tests.sim.modes import Mode
from tests.sim.runs import run_seed


pytestmark = pytest.mark.gate

DISTURBED_MS = 20_000
SEEDS_MAX = 40


def failure_of(seed: int, nodes: int, guard: Guard | None = None, mode: Mode = Mode.PLAIN) -> str:
    return run_seed(seed, nodes, mode, guard=guard, is_replanned=True, disturbed_ms=DISTURBED_MS).failure


def check(seed: int, nodes: int, mode: Mode = Mode.PLAIN) -> None:
    failure = failure_of(seed, nodes, mode=mode)
    assert not failure, f"python -m tests.sim --replans --seed {seed} --nodes {nodes} --mode {mode.value}\n{failure}"


@pytest.mark.parametrize("seed", tiered([*range(1, 7), *range(1011, 1041)]))
def test_seeds(seed: int) -> None:
    check(seed, 2 + seed % 3)


@pytest.mark.release
@pytest.mark.parametrize(
    ("seed", "nodes", "mode"),
    [
        (1008, 2, Mode.PLAIN),  # What a resource must run with is on different nodes.
        (1026, 2, Mode.PLAIN),  # An instance is still starting on the node that leaves.
        (1039, 3, Mode.PLAIN),  # The promoted role moves away from a resource that need not run with it.
        (61000030, 4, Mode.PING),  # The same, because of the stickiness of a colocated resource.
        (30000152, 2, Mode.TIE_BREAKER),  # The instance to which the promoted role moves has to start first.
        (12000004, 2, Mode.WAIT_FOR_ALL),  # What needs a resource may still run where a daemon has just restarted.
        (30010004, 2, Mode.SHRINKING_ARBITER),  # The last node leaves, and the arbiter hands the DC role to it.
    ],
)
def test_known_seeds(seed: int, nodes: int, mode: Mode) -> None:
    check(seed, nodes, mode)


@pytest.mark.release
@pytest.mark.parametrize(("seed", "nodes"), [(27101131, 2), (27102082, 2), (27101121, 3)])
def test_seeds_in_which_a_cloned_group_starts_soon_after_a_daemon(seed: int, nodes: int) -> None:
    assert not run_seed(seed, nodes, Mode.PLAIN, is_replanned=True).failure


@pytest.mark.parametrize(
    ("guard", "words", "nodes", "first"),
    [
        (Guard.BEHIND_UNDER_WAY, "promotes .*, which is promoted on", 4, 58),
        (Guard.UNDER_WAY, "A3: .* starts .* before", 3, 1),
        (Guard.UNDER_WAY, "A3: .* stops or demotes .*, which .* need", 3, 1),
        (Guard.UNDER_WAY, "A4: .* starts .* before", 4, 1),
        (Guard.UNDER_WAY, "A4: .* stops .* before", 2, 18),
        (Guard.ONE_AGENT, "A5: .* during its", 4, 1),
    ],
)
def test_a_missing_guard_is_found_when_plans_are_replaced(guard: Guard, words: str, nodes: int, first: int) -> None:
    """The search begins with the seed `first`. A change of the core can move the seeds that have a violation."""
    assert any(re.search(words, failure_of(seed, nodes, guard)) for seed in range(first, first + SEEDS_MAX))
