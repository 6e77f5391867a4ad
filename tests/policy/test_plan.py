"""A plan holds until the view has changed or the wake time is reached."""

from __future__ import annotations

import msgspec

from hashelld.policy.plan import holds_for, make_plan
from tests.build import cluster


RUNNING = """\
cluster nodes=n1,n2
  primitive web ocf:heartbeat:apache
active web on n1
"""
FAILED = """\
cluster nodes=n1,n2
  primitive web ocf:heartbeat:apache meta migration-threshold=1 failure-timeout=60s
failures web monitor on n1 count=1 ago=20s
active web on n2
"""


def later(view, span_ms):
    return msgspec.structs.replace(view, now_ms=view.now_ms + span_ms)


def holds(planned, view):
    return holds_for(planned, make_plan(planned), view)


def test_a_plan_holds_for_an_equal_view():
    assert holds(cluster(RUNNING), later(cluster(RUNNING), 1_000))


def test_a_changed_view_is_planned_again():
    assert not holds(cluster(RUNNING), cluster(RUNNING + "node n1 standby\n"))


def test_it_plans_again_when_the_wake_time_is_reached():
    view = cluster(FAILED)
    assert holds(view, later(view, 39_000))
    assert not holds(view, later(view, 41_000))


def test_it_plans_again_when_the_clock_was_set_back():
    assert not holds(cluster(RUNNING), later(cluster(RUNNING), -1_000))
