"""How moves and restarts are counted, and when hashelld is worse than Pacemaker."""

from __future__ import annotations

import pytest

from tests.bench.ordinary.results import OURS, PEER, Copy, Result, is_worse, result_of


CALM, MOVED = Result(outage_s=12.0), Result(moves=1)


def test_parts_that_move_together_are_one_move():
    address, server = [Copy("node1"), Copy("node2")], [Copy("node1", 70), Copy("node2", 70)]
    assert result_of([address, server], 0, 1.5) == Result(moves=1, outage_s=1.5)


def test_a_new_process_on_the_same_host_is_a_restart():
    assert result_of([[Copy("node1")], [Copy("node1", 70), Copy("node1", 95)]], 0, 0.0) == Result(restarts=1)


def test_a_service_that_comes_back_has_moved_twice():
    server = [Copy("node1", 70), Copy("node2", 80), Copy("node2", 85), Copy("node1", 95)]
    assert result_of([server], 1, 9.0) == Result(moves=2, restarts=1, fencings=1, outage_s=9.0)


@pytest.mark.parametrize("ours", [MOVED, Result(restarts=1), Result(fencings=1), Result(outage_s=None)], ids=str)
def test_any_disturbance_is_worse_than_none(ours: Result):
    assert is_worse({OURS: ours, PEER: CALM})


def test_an_outage_that_the_day_itself_causes_is_no_disturbance():
    assert not is_worse({OURS: CALM, PEER: Result()})


def test_only_a_disturbance_by_pacemaker_excuses_one():
    assert not is_worse({OURS: MOVED, PEER: Result(restarts=1)})
    assert is_worse({OURS: MOVED, PEER: None})
    assert is_worse({OURS: MOVED, "a-release": MOVED})


def test_a_day_that_was_not_measured_is_not_worse():
    assert not is_worse({OURS: None, PEER: CALM})
