"""A node without quorum stops or demotes its active resources in the right order."""

from __future__ import annotations

from hashell.planning.explain import explain
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.no_quorum import all_probes, as_without_dc, demote_everything, independent_of, stop_everything
from tests.build import cluster


NODE = NodeId("n1")


def stops(text: str) -> list[tuple[str, tuple[int, ...]]]:
    view = cluster(text)
    transition = stop_everything(view.cib, view.nodes[0].status, NODE)
    assert all(action.node == NODE and action.operation == "stop" for action in transition.actions)
    assert all(first < at for at, action in enumerate(transition.actions) for first in action.after)
    return [(action.resource or "", action.after) for action in transition.actions]


def test_nothing_is_active():
    assert stops("cluster nodes=n1\n  primitive a ocf:heartbeat:Dummy") == []


def test_groups_and_orders_are_kept():
    found = stops("""
cluster nodes=n1,n2
  primitive a ocf:heartbeat:Dummy
  primitive b ocf:heartbeat:Dummy
  primitive c ocf:heartbeat:Dummy
  group g a b
  order o g c
group g on n1
active c on n1
""")
    assert [name for name, _ in found] == ["c", "b", "a"]
    assert found[1][1] == (0,)
    assert 1 in found[2][1]


def test_failed_and_starting_resources_are_stopped_too():
    found = stops("""
cluster nodes=n1,n2 fencing=yes
  primitive a ocf:heartbeat:Dummy
  primitive b ocf:heartbeat:Dummy
  primitive c ocf:heartbeat:Dummy
active a on n1
failed a stop on n1 rc=1
pending b start on n1
pending c stop on n1
""")
    assert [name for name, _ in found] == ["fencer", "a", "b", "c"]


def test_removed_resources_are_stopped():
    text = (
        "cluster nodes=n1\n  primitive a ocf:heartbeat:Dummy\n  property stop-orphan-resources=false\nactive old on n1"
    )
    assert stops(text) == [("old", ())]


def test_unmanaged_resources_stay():
    assert stops("cluster nodes=n1\n  primitive a ocf:heartbeat:Dummy meta is-managed=false\nactive a on n1") == []
    text = "cluster nodes=n1\n  primitive a ocf:heartbeat:Dummy\n  property maintenance-mode=true\nactive a on n1"
    assert stops(text) == []


def test_a_pending_probe_does_not_count_as_active():
    assert stops("cluster nodes=n1\n  primitive a ocf:heartbeat:Dummy\nunknown a on n1\npending a monitor on n1") == []


def downs(text: str) -> list[str]:
    view = cluster(text)
    transition = demote_everything(view.cib, view.nodes[0].status, NODE)
    assert all(first < at for at, action in enumerate(transition.actions) for first in action.after)
    return [f"{action.operation} {action.resource}" for action in transition.actions]


ROLES = """
cluster nodes=n1,n2 fencing=yes
  primitive db ocf:heartbeat:Stateful
  clone dbs db meta promotable=true
  primitive web ocf:heartbeat:Dummy
  primitive disk ocf:heartbeat:Dummy
"""


def test_demote_leaves_promotable_instances_running_unpromoted():
    assert downs(ROLES + "promoted db on n1\nactive web on n1") == ["stop fencer", "demote db", "stop web"]
    assert downs(ROLES + "active db on n1") == ["stop fencer"]


def test_an_unpromoted_instance_stops_if_a_resource_that_it_needs_stops():
    """The disk has no roles, so it stops, and the resource ordered after it stops too."""
    text = ROLES.replace("active disk", "") + "  order o disk dbs\npromoted db on n1\nactive disk on n1"
    found = downs(text)
    assert found.index("demote db") < found.index("stop db") < found.index("stop disk")


def test_demote_stops_clones_without_roles():
    text = "cluster nodes=n1,n2\n  primitive a ocf:heartbeat:Dummy\n  clone as a\nactive a on n1"
    assert downs(text) == ["stop a"]


def test_with_ignore_nothing_starts_without_a_dc_and_what_runs_goes_on():
    view = cluster("""
cluster nodes=n1,n2 quorum=no
  property no-quorum-policy=ignore
  primitive a ocf:heartbeat:Dummy
  primitive b ocf:heartbeat:Dummy
active a on n1
""")
    assert explain(view, ResourceId("b")).planned_on
    found = explain(as_without_dc(view), ResourceId("b"))
    assert found.planned_on == ()
    assert "quorum" in found.summary
    assert explain(as_without_dc(view), ResourceId("a")).running_on == (NODE,)


def test_a_node_probes_everything_that_a_dc_would_probe_there():
    view = cluster("""
cluster nodes=n1,n2
  primitive a ocf:heartbeat:Dummy meta target-role=Stopped
  primitive b ocf:heartbeat:Dummy
  primitive elsewhere ocf:heartbeat:Dummy
  primitive same ocf:heartbeat:Dummy
  primitive own ocf:heartbeat:Dummy
  group g a b
  clone anonymous same
  clone unique own meta globally-unique=true clone-max=2
  location never elsewhere resource-discovery=never -inf: n1
""")
    probes = all_probes(view.cib, NODE, 0)
    assert sorted(probe.label for probe in probes) == [
        f"{name}_monitor_0@n1" for name in ("a", "b", "own:0", "own:1", "same")
    ]


def test_only_the_stops_that_come_after_an_unknown_resource_wait():
    view = cluster("""
cluster nodes=n1
  primitive a ocf:heartbeat:Dummy
  primitive b ocf:heartbeat:Dummy
  primitive c ocf:heartbeat:Dummy
  primitive d ocf:heartbeat:Dummy
  group g a b c d
group g on n1
""")
    left = independent_of(stop_everything(view.cib, view.nodes[0].status, NODE), frozenset({ResourceId("b")}))
    assert [(action.resource, action.after) for action in left.actions] == [("d", ()), ("c", (0,))]
