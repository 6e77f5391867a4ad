"""A failing seed is made shorter, and the rest still fails in the same way."""

from __future__ import annotations

import pytest

from tests.sim.faults.guards import Guard
from tests.sim.modes import Mode
from tests.sim.runs import Verdict, run_seed
from tests.sim.shrink import RATES, Diet, kind_of, shrink, told


pytestmark = pytest.mark.gate


def test_a_failure_gets_shorter() -> None:
    """A seed fails without a guard; most of its disturbances have nothing to do with the failure."""

    def run(diet: Diet) -> Verdict:
        return run_seed(1, 5, guard=Guard.QUORUM_GATE, diet=diet)

    first = run(Diet())
    shrunk = shrink(run)
    assert shrunk is not None
    assert kind_of(shrunk.verdict) == kind_of(first)
    assert len(shrunk.verdict.deeds) - len(shrunk.diet.deeds) <= len(first.deeds)
    assert shrunk.diet.rates | shrunk.diet.deeds
    assert run(shrunk.diet).trace_hash == shrunk.verdict.trace_hash, "the shorter run cannot be replayed"
    assert shrunk.verdict.failure in told(shrunk)


def test_a_run_that_passes_is_not_shrunk() -> None:
    tried: list[Diet] = []

    def run(diet: Diet) -> Verdict:
        tried.append(diet)
        return run_seed(7, 3, Mode.PLAIN, disturbed_ms=2_000, diet=diet)

    assert shrink(run) is None
    assert tried == [Diet()]


def test_only_the_faults_that_cause_the_failure_are_left() -> None:
    """Two of ten disturbances together with packet loss cause the failure."""

    def run(diet: Diet) -> Verdict:
        left = set(range(10)) - diet.deeds
        fails = {3, 8} <= left and "loss" not in diet.rates
        deeds = tuple((number, number * 1_000, "_deed") for number in range(10))
        failure = "Violation: invariant 2: it is lost" if fails else ""
        return Verdict(
            seed=1,
            nodes=3,
            mode=Mode.PLAIN,
            steps=1,
            trace_hash=0,
            virtual_ms=1,
            cpu_s=0.0,
            failure=failure,
            deeds=deeds,
        )

    shrunk = shrink(run)
    assert shrunk is not None
    assert shrunk.diet == Diet(rates=frozenset(RATES) - {"loss"}, deeds=frozenset(range(10)) - {3, 8})
    assert told(shrunk).splitlines()[1:3] == ["    3.000 deed", "    8.000 deed"]
