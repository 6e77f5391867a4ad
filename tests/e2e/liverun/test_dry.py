"""Promises hold in plans around resources that cannot stop."""

from __future__ import annotations

import pytest

from tests.e2e.liverun.dry import failure_of
from tests.searches import tiered
from tests.sim.faults.guards import Guard, without


@pytest.mark.gate
@pytest.mark.parametrize("seed", tiered(range(1, 41)))
def test_seeds(seed: int) -> None:
    assert failure_of(seed) == ""


@pytest.mark.release
@pytest.mark.parametrize(
    "seed",
    [
        90,  # One instance has to stay for a stuck one, and needs another clone.
        131,  # An instance that cannot be demoted is to stop.
        372,  # The promoted role is to move away from a stuck group.
        755,  # The probe of the promoted instance fails, and then its stop.
        1111,  # A cleanup on the source of a migration that did not go on.
        1244,  # The stop on the source fails after a migration.
        62002021,  # A member of a cloned group cannot start, because a later one has to stay.
        63000032,  # A promoted instance has to stay, and the instance that it must run with is stuck.
    ],
)
def test_known_seeds(seed: int) -> None:
    assert failure_of(seed) == ""


def test_a_missing_guard_is_found() -> None:
    with without(Guard.UNDER_WAY):
        assert any("invariant A" in failure_of(seed) for seed in range(1, 41))
