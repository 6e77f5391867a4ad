"""Configurations that are accepted, and whose plans could take for ever or overflow the stack."""

from __future__ import annotations

import pytest

from hashelld.io.plans.effort import bounded
from hashelld.policy.plan import plan
from tests.build import cluster


pytestmark = pytest.mark.gate


def primitives(count: int) -> list[str]:
    return [f"primitive r{number} ocf:heartbeat:Dummy" for number in range(count)]


def ties(count: int, score: str, *steps: int) -> list[str]:
    pairs = [(low, low + step) for low in range(count) for step in steps if low + step < count]
    return [*primitives(count), *(f"colocation c{low}-{high} {score}: r{low} r{high}" for low, high in pairs)]


SHAPES = {
    "a set that keeps apart": ([*primitives(40), f"colocation c -inf: {' '.join(f'r{n}' for n in range(40))}"], 3),
    "each with the next two": (ties(60, "inf", 1, 2), 60),
    "each with all others": (ties(30, "10", *range(1, 30)), 30),
    "a long chain": (ties(800, "inf", 1), 800),
    "a million instances": ([*primitives(1), "clone c r0 meta clone-max=1000000"], 3),
    "thousands of unique ones": ([*primitives(1), "clone c r0 meta clone-max=4000 globally-unique=true"], 3),
}


@pytest.mark.release
@pytest.mark.parametrize("name", SHAPES)
def test_it_is_planned(name: str) -> None:
    lines, placed = SHAPES[name]
    view = cluster("cluster nodes=n1,n2,n3\n" + "".join(f"  {line}\n" for line in lines))
    assert len(bounded(lambda: plan(view), 30_000).placement) == placed
