"""Times of another node's clock, converted to this node's."""

from __future__ import annotations

import pytest

from tests.sim.scenarios.steps import pair, settled


@pytest.mark.parametrize(("jump_ms", "is_converted"), [(0, False), (-90, False), (-400, True), (5_000, True)])
def test_a_clock_that_only_seems_behind_by_a_late_beat_counts_as_equal(jump_ms: int, is_converted: bool) -> None:
    """Otherwise a stop on that node would seem to follow the start elsewhere, and the outage to last 0 ms."""
    world = settled(3)
    dc, member = pair(world)
    world.host(member).jump_wall(jump_ms)
    world.run(2_000)
    own_ms = world.daemon(dc).node.state.own_wall_ms(world.host(member).name, 100_000)
    assert own_ms == (pytest.approx(100_000 - jump_ms, abs=30) if is_converted else 100_000)
