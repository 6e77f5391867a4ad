"""Properties of every plan: it is acyclic, leaves nothing to do, and does not depend on names."""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from hashelld.cib.view import ClusterView, NodeView, Stack
from hashelld.cib.xml.status import read_view
from hashelld.cib.xml.tree import XmlRefused
from hashelld.model.action import ActionKind
from hashelld.policy.graph import Transition
from hashelld.policy.plan import plan
from hashelld.policy.simulate import carry_out
from tests.properties.cib_xml import NOW_S, cib_xml
from tests.properties.clusters import Theme, clusters
from tests.properties.effort import few
from tests.properties.plans import ROUNDS_MAX, becomes_idle, labels
from tests.properties.shapes import Clone, Cluster, Group, Location, Past, Primitive, renamed, subjects_of


RECORDED = Path(os.environ.get("PACEMAKER_CASES", "none"))
"""The folder cts/scheduler/xml of Pacemaker's source, which no package installs."""
CASES = Path(__file__).parent.parent / "cases" / "xml"
FEW = few(60)
WHOSE = st.sampled_from(["pacemaker's", "our own"])
"""Whose daemons wrote the history: some histories are treated differently in a cluster of hashelld."""


def view_of(cluster: Cluster, whose: str = "pacemaker's") -> ClusterView:
    """The cluster as Pacemaker would record it, or as hashelld would."""
    view = read_view(cib_xml(cluster), NOW_S * 1000)
    return view if whose == "pacemaker's" else made_ours(view)


def made_ours(view: ClusterView) -> ClusterView:
    """Without Pacemaker's digests, which cover other values than those of hashelld."""
    return replace(view.under(Stack.HASHELLD), nodes=tuple(map(_without_digests, view.nodes)))


def _without_digests(node: NodeView) -> NodeView:
    results = tuple(replace(result, digest="") for result in node.status.operations)
    return replace(node, status=replace(node.status, operations=results))


def edges(transition: Transition) -> list[tuple[str, str]]:
    """Which action waits for which, by label."""
    known = [action.label for action in transition.actions]
    return sorted((known[first], action.label) for action in transition.actions for first in action.after)


def assert_acyclic(transition: Transition) -> None:
    """Actions wait for earlier ones only."""
    for at, action in enumerate(transition.actions):
        assert all(0 <= first < at for first in action.after), action.label


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_actions_wait_for_earlier_ones_only(cluster: Cluster, whose: str):
    assert_acyclic(plan(view_of(cluster, whose)))


@pytest.mark.parametrize("path", sorted(CASES.glob("*.xml")), ids=lambda path: path.stem)
def test_plans_of_the_example_clusters_are_acyclic_and_leave_nothing_to_do(path: Path):
    view = made_ours(read_view(path.read_text(), NOW_S * 1000))
    transition = plan(view)
    assert_acyclic(transition)
    assert labels(plan(carry_out(view, transition))) == []


@pytest.mark.skipif(
    not RECORDED.is_dir(), reason="needs PACEMAKER_CASES=FOLDER: cts/scheduler/xml of Pacemaker's source"
)
def test_plans_of_recorded_clusters_are_acyclic_and_leave_nothing_to_do():
    never_idle = []
    for path in sorted(RECORDED.glob("*.xml")):
        try:
            view = read_view(path.read_text(encoding="utf-8"), NOW_S * 1000)
        except XmlRefused:
            continue
        assert_acyclic(plan(view))
        if not becomes_idle(made_ours(view)):
            never_idle.append(path.stem)
    assert never_idle == []


@pytest.mark.gate
@FEW
@given(clusters(*Theme, is_healthy=True), WHOSE)
def test_a_healthy_cluster_has_nothing_to_do_after_its_plans(cluster: Cluster, whose: str):
    view = view_of(cluster, whose)
    for _round in range(ROUNDS_MAX):
        view = carry_out(view, plan(view))
    assert labels(plan(view)) == []


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_every_cluster_becomes_idle(cluster: Cluster, whose: str):
    """Also if a resource failed or is not managed, or a node cannot be fenced."""
    assert becomes_idle(view_of(cluster, whose))


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_equal_views_give_equal_plans(cluster: Cluster, whose: str):
    assert plan(view_of(cluster, whose)) == plan(view_of(cluster, whose))


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_names_matter_only_by_their_order(cluster: Cluster, whose: str):
    """Names decide between equal choices, so their order counts."""
    one, other = plan(view_of(cluster, whose)), plan(view_of(renamed(cluster, "x"), whose))
    assert sorted(re.sub(r"\bx(?=[a-z]\d)", "", label) for label in labels(other)) == labels(one)
    assert len(edges(one)) == len(edges(other))


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE, st.data())
def test_the_order_of_constraints_of_different_resources_does_not_matter(
    cluster: Cluster, whose: str, data: st.DataObject
):
    turned = list(cluster.constraints)
    for at in range(len(turned) - 1):
        if not subjects_of(turned[at]) & subjects_of(turned[at + 1]) and data.draw(st.booleans()):
            turned[at], turned[at + 1] = turned[at + 1], turned[at]
    one, other = plan(view_of(cluster, whose)), plan(view_of(cluster.but(constraints=tuple(turned)), whose))
    assert labels(one) == labels(other)
    assert edges(one) == edges(other)


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_an_unrelated_stopped_resource_changes_nothing(cluster: Cluster, whose: str):
    """A stopped resource is not a load for a node, and no action waits for it."""
    past = {host.name: Past.ABSENT for host in cluster.hosts}
    unrelated = Primitive("unrelated", {"target-role": "Stopped"}, past)
    place = Location("unrelated-place", "unrelated", "100", cluster.hosts[0].name)
    wider = cluster.but(things=(*cluster.things, unrelated), constraints=(*cluster.constraints, place))
    mine, theirs = plan(view_of(wider, whose)), plan(view_of(cluster, whose))
    assert [label for label in labels(mine) if not label.startswith("stranger_")] == labels(theirs)


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_actions_run_only_on_online_nodes(cluster: Cluster, whose: str):
    view = view_of(cluster, whose)
    online = {node.node for node in view.nodes if node.online and not node.unclean}
    for action in plan(view).actions:
        assert action.kind in {ActionKind.FENCE, ActionKind.PSEUDO} or action.node in online


@pytest.mark.gate
@FEW
@given(clusters(*Theme), WHOSE)
def test_a_resource_stops_before_it_starts_elsewhere(cluster: Cluster, whose: str):
    children = [thing.child for thing in cluster.things if isinstance(thing, Clone)]
    cloned = {part.name for child in children for part in (child.members if isinstance(child, Group) else (child,))}
    transition = plan(view_of(cluster, whose))
    earlier: list[set[int]] = []
    for action in transition.actions:
        earlier.append(set(action.after).union(*(earlier[first] for first in action.after)))
        if action.operation == "start" and action.kind is ActionKind.RESOURCE and action.resource not in cloned:
            stops = {
                at
                for at, other in enumerate(transition.actions)
                if other.resource == action.resource and other.operation == "stop"
            }
            assert stops <= earlier[-1], f"{action.label} does not wait for a stop"
