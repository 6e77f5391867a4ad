"""A plan holds until the view has changed or the wake time is reached."""

from __future__ import annotations

import msgspec
import pytest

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


DATE = "date gt 2026-11-23T11:00:00Z"
DUE = {
    "a date in the parameters": f"""\
cluster nodes=n1,n2 now=2026-11-23T10:00:00
  primitive web ocf:heartbeat:apache params 2: rule {DATE} port=81 params 1: port=80
ran web on n1 port=80
""",
    "a date in the parameters of a resource that is to start": f"""\
cluster nodes=n1,n2 now=2026-11-23T10:00:00
  primitive web ocf:heartbeat:apache params 2: rule {DATE} port=81 params 1: port=80
""",
    "the failure-timeout of a probe, which has no fail count": """\
cluster nodes=n1,n2
  primitive web ocf:heartbeat:apache meta failure-timeout=1h
  location only web -inf: n2
failed web monitor on n1 interval=0 rc=6 count=0 ago=1s
did web stop on n1
""",
}


@pytest.mark.parametrize("description", DUE.values(), ids=DUE)
def test_it_plans_again_when_time_alone_changes_the_plan(description):
    view = cluster(description)
    made, due = make_plan(view), later(view, 3_602_000)
    assert make_plan(due).transition.actions != made.transition.actions
    assert holds_for(view, made, later(view, 3_598_000))
    assert not holds_for(view, made, due)
