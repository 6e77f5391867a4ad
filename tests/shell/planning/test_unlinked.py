"""What a question about the resource a can leave out."""

from __future__ import annotations

import pytest

from hashell.planning.explain import explain
from hashell.planning.unlinked import unlinked, without
from hashelld.cib.view import ClusterView
from hashelld.model.ids import ResourceId
from hashelld.policy.active import whereabouts
from tests.build import cluster


DUMMY = "ocf:hashell:Dummy"


def view_with(*lines: str, state: str = "") -> ClusterView:
    resources = (f"primitive {name} {DUMMY}" for name in "bcda")
    return cluster("\n".join(["cluster nodes=n1,n2", *(f"  {line}" for line in (*resources, *lines)), state]))


@pytest.mark.parametrize(
    ("line", "state", "left_out"),
    [
        ("location l a 100: n1", "", {"b", "c", "d"}),
        ("group g b c", "", {"g", "d"}),
        ("order o a b", "", {"c", "d"}),
        ("rsc_ticket k T: b loss-policy=fence", "", {"c", "d"}),
        ("primitive power stonith:fence_dummy meta target-role=Stopped", "", {"b", "c", "d"}),
        ("location l a 100: n1", "failed b start on n1 count=0", {"c", "d"}),
        (f"primitive inside {DUMMY} meta container=a", "", set()),
    ],
)
def test_what_has_a_bearing_on_the_resource_stays(line: str, state: str, left_out: set[str]) -> None:
    assert unlinked(view_with(line, state=state), ["a"]).keys() == left_out


def test_an_explanation_counts_the_load_of_unlinked_resources() -> None:
    assert explain(view_with(), ResourceId("a")).planned_on == ("n2",)


def test_what_is_left_out_of_a_view_does_not_run_on_as_deleted() -> None:
    view = view_with(state="active a on n1\nactive b on n2")
    assert [one.resource for one in whereabouts(without(view, unlinked(view, ["a"])))] == ["a"]
