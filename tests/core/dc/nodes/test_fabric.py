"""Which nodes are cut off by fabric devices: what the log records, and what the DC does."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashelld.cib.document import Cib
from hashelld.cib.view import NodeView
from hashelld.core.dc.nodes.fabric import FabricPaths
from hashelld.core.log import LEFT, advance
from hashelld.model.agents.device import DIGESTS_ALL, UNFENCED
from hashelld.model.history import NodeStatus
from hashelld.model.ids import NO_INCARNATION, Epoch, Incarnation, NodeId, ResourceId, Version
from hashelld.wire.client import GetStatus, StatusIs
from hashelld.wire.log import (
    Change,
    Checkpoint,
    Confirmation,
    Departure,
    Electorate,
    Entry,
    Founding,
    Path,
    PathChange,
    PathState,
)
from tests.core.alone import ROOT, Alone


N1, N2, SWITCH, DISK = NodeId("n1"), NodeId("n2"), ResourceId("switch"), ResourceId("disk")
FIRST, SECOND = Incarnation(1, "a"), Incarnation(2, "b")
CONFIGURATION = """\
primitive switch stonith:fence_ifmib params pcmk_status_action=none
primitive data ocf:heartbeat:Dummy meta fencing-device=switch
property stonith-enabled=true
"""


def folded(*changes: Change) -> Checkpoint:
    """The state after these entries of the log."""
    state: Checkpoint | None = None
    founding = Founding("c", Electorate(votes={N1: 1}), Cib())
    for serial, change in enumerate((founding, *changes), start=1):
        version = Version(Epoch(1, N1), serial)
        state = advance(state, Entry(version=version, change=change, previous="", document="", at_ms=0))
    assert state is not None
    return state


def changed(state: PathState | None, *devices: ResourceId, node: NodeId = N2) -> PathChange:
    return PathChange(node=node, incarnation=FIRST, devices=devices or (SWITCH,), state=state)


def test_the_last_change_of_a_path_counts():
    found = folded(changed(PathState.UNCERTAIN, SWITCH, DISK), changed(PathState.CUT))
    assert found.paths == {N2: {SWITCH: Path(FIRST, PathState.CUT), DISK: Path(FIRST, PathState.UNCERTAIN)}}


def test_open_paths_are_not_recorded():
    assert folded(changed(PathState.CUT), changed(PathState.RESTORING), changed(None)).paths == {}
    assert list(folded(changed(PathState.CUT), changed(PathState.CUT, node=N1), changed(None)).paths) == [N1]


def test_a_node_that_gets_access_back_no_longer_counts_as_off():
    """The next DC must not rely on a confirmation that is about to become wrong."""
    off = Confirmation(node=N2, incarnation=FIRST, by="disk")
    assert folded(off, changed(PathState.CUT)).off == {N2: FIRST}
    assert folded(off, changed(PathState.RESTORING)).off == {}
    assert folded(off, changed(PathState.RESTORING, node=N1)).off == {N2: FIRST}
    left = folded(Departure(N2, FIRST), changed(PathState.RESTORING))
    assert (left.off, left.off_by) == ({N2: FIRST}, {N2: LEFT})


def test_a_lost_node_is_cut_off_from_the_storage_of_resources_that_it_may_run():
    """The node was never heard, so it may run anything. It is cut off, but does not count as off."""
    rig = Alone(CONFIGURATION, absent=["n2"])
    rig.wait(150)
    applied = rig.node.state.log.applied
    assert applied is not None
    assert applied.paths == {N2: {SWITCH: Path(NO_INCARNATION, PathState.CUT)}}
    assert applied.off == {}
    states = [(fields["target"], fields["state"]) for fields in rig.noted("path.changed")]
    assert states == [("n1", "confirming"), ("n1", "open"), ("n2", "uncertain"), ("n2", "cut")]
    assert "data" in rig.node.machines.lrm.active()
    answer = rig.ask(ROOT, GetStatus())
    assert isinstance(answer, StatusIs)
    assert [(one.operation, one.level, one.ok) for one in answer.fenced] == [
        ("on", "resource", True),
        ("off", "resource", True),
    ]
    assert any("n2 is lost; switch only cut off its storage" in notice for notice in answer.notices)
    attributes = rig.node.machines.lrm.attributes()
    assert attributes[UNFENCED] != "0"
    assert attributes[DIGESTS_ALL].startswith("switch:fence_ifmib:")


def test_nodes_are_unfenced_again_when_the_device_gets_other_parameters():
    rig = Alone(CONFIGURATION)
    before = len(rig.noted("unfence.begun"))
    rig.configure("primitive switch stonith:fence_ifmib params pcmk_status_action=none ip=10.0.0.7\n")
    assert len(rig.noted("unfence.begun")) == before + 1


LOST = NodeView(node=N2, unclean=True, status=NodeStatus(node=N2))


@pytest.mark.parametrize(
    ("state", "cut", "can_cut"),
    [
        (PathState.UNCERTAIN, (), (SWITCH,)),
        (PathState.CUT, (SWITCH,), ()),
        (PathState.RESTORING, (), ()),
        (PathState.CONFIRMING, (), ()),
        (None, (), (SWITCH,)),
    ],
)
def test_what_the_policy_engine_sees_of_a_lost_node(state, cut, can_cut):
    """While a node may be using a device itself, a success of that device proves nothing."""
    rig = Alone(CONFIGURATION, absent=["n2"])
    cluster_nodes = _cluster_nodes(rig)
    change = PathChange(node=N2, incarnation=NO_INCARNATION, devices=(SWITCH,), state=state)
    cluster_nodes.replication.order(change, 0)
    rig.wait(2)
    shown = FabricPaths(rig.node.state, rig.node.machines.fencer.agents).shown(LOST)
    assert (shown.cut, shown.can_cut) == (cut, can_cut)
    assert shown.closed == ((SWITCH,) if state not in (None, PathState.CONFIRMING) else ())


def test_a_failed_device_is_not_tried_again_before_the_others():
    node = Alone(CONFIGURATION, absent=["n2"]).node
    paths = FabricPaths(node.state, node.machines.fencer.agents)
    paths.failed(N2, SWITCH)
    assert paths.shown(LOST).can_cut == ()
    paths.settled(N2)
    assert paths.shown(LOST).can_cut == (SWITCH,)


def test_a_node_that_restarted_is_cut_off_again():
    rig = Alone(CONFIGURATION, absent=["n2"])
    _cluster_nodes(rig).replication.order(changed(PathState.CUT), 0)
    rig.wait(2)
    shown = FabricPaths(rig.node.state, rig.node.machines.fencer.agents).shown(LOST)
    assert (shown.cut, shown.can_cut, shown.closed) == ((), (SWITCH,), (SWITCH,))


def test_an_online_node_is_shown_only_its_closed_paths():
    rig = Alone(CONFIGURATION, absent=["n2"])
    _cluster_nodes(rig).replication.order(changed(PathState.CUT), 0)
    rig.wait(2)
    shown = FabricPaths(rig.node.state, rig.node.machines.fencer.agents).shown(
        replace(LOST, unclean=False, online=True)
    )
    assert (shown.cut, shown.can_cut, shown.closed) == ((), (), (SWITCH,))


def _cluster_nodes(rig: Alone):
    assert rig.node.role.dc is not None
    return rig.node.role.dc.nodes
