"""The work of a plan follows the change: it leaves out the resting resources that the change does not reach."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.view import ClusterView
from hashelld.policy.plan import Planner, make_plan, plan
from hashelld.policy.simulate import carry_out
from tests.build import cluster


def services(more: str = "", count: int = 12, meta: str = "") -> ClusterView:
    """Groups of two that run on the node that they prefer. `meta` is that of the first member of the first one."""
    lines = ["cluster nodes=n1,n2,n3"]
    for at in range(count):
        lines += [f"  primitive a{at} ocf:hashell:Dummy {'' if at else meta}", f"  primitive b{at} ocf:hashell:Dummy"]
        lines += [f"  group g{at} a{at} b{at}", f"  location l{at} g{at} 100: n{at % 3 + 1}"]
    lines += [f"  {line}" for line in more.splitlines()]
    return cluster("\n".join(lines))


def idle(view: ClusterView) -> ClusterView:
    return carry_out(view, plan(view))


def planned_after(before: ClusterView, view: ClusterView) -> set[str]:
    """The outermost resources that the second plan has looked at."""
    planner = Planner()
    planner.plan(before)
    made = planner.plan(view)
    assert made.transition == plan(view)
    return {top.id for top in made.situation.top}


def stopped(more: str = "") -> tuple[ClusterView, ClusterView]:
    """An idle cluster, and the same when a0 is to stop."""
    before = idle(services(more))
    return before, replace(before, cib=services(more, meta="meta target-role=Stopped").cib)


def test_a_stop_is_planned_with_its_group_alone() -> None:
    before, view = stopped()
    assert planned_after(before, view) == {"g0"}
    assert planned_after(view, idle(view)) == {"g0"}


def test_what_constraints_link_is_planned_together() -> None:
    assert planned_after(*stopped("order o Mandatory: b0 g1\ncolocation c -5: a2 g1")) == {"g0", "g1", "g2"}


def test_what_balances_the_load_is_planned_each_time_and_counts_those_that_are_left_out() -> None:
    before, view = stopped("primitive free ocf:hashell:Dummy\nprimitive other ocf:hashell:Dummy")
    assert planned_after(before, view) == {"g0", "free", "other"}
    assert "other_start_0@n1" in [action.label for action in plan(view).actions]


def test_a_date_in_a_location_reaches_only_the_resources_that_it_names() -> None:
    assert planned_after(*stopped("location dated g5 rule 5: date gt 2000-01-01")) == {"g0", "g5"}


@pytest.mark.parametrize(
    "more",
    [
        "property placement-strategy=balanced",
        "location dated /g5/ rule 5: date gt 2000-01-01",
        "primitive inside ocf:hashell:Dummy meta container=a5",
    ],
)
def test_all_is_planned_where_resources_depend_on_each_other_in_other_ways(more: str) -> None:
    assert planned_after(*stopped(more)) >= {f"g{at}" for at in range(12)}


def test_the_earlier_plan_of_the_dc_changes_nothing_in_the_next() -> None:
    before, view = stopped()
    assert make_plan(view, (before, make_plan(before))) == make_plan(view)
