"""What the client reads beside the CIB: votes, fencing history, earlier configurations."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from hashell.client.pacemaker.corosync import read_votes
from hashell.client.pacemaker.fencing_history import events_in
from hashell.client.pacemaker.history import Archive
from hashell.client.pacemaker.setup import setup_of
from hashell.client.pacemaker.snapshot import Snapshot, version_of
from hashell.client.port import Ended
from hashell.errors import Refused
from hashelld.cib.edit import Put
from hashelld.cib.view import NodeView
from hashelld.cib.xml.read import read_configuration
from hashelld.cib.xml.tree import read_tree
from hashelld.model.history import ActionResult, NodeStatus, OpStatus
from hashelld.model.ids import NodeId, ResourceId
from hashelld.policy.pending import pending_operations
from tests.build import configuration


PAIR = """
totem {
    cluster_name: web
}
nodelist {
    # The first node counts twice.
    node {
        ring0_addr: 10.0.0.1
        name: node1
        quorum_votes: 2
    }
    node {
        ring0_addr: 10.0.0.2
    }
}
quorum {
    two_node: 1
    device {
        model: net
        votes: 1
    }
}
"""
FENCED = """
<pacemaker-result>
  <list name="fencing history" count="3">
    <fence_event action="reboot" target="node3" client="stonith_admin.71" origin="node1" status="success"
        delegate="node2" completed="2026-12-21 07:59:12.500000Z"/>
    <fence_event action="off" target="node2" client="x" origin="node1" status="failed" exit-reason="no route"
        completed="2026-12-21 07:58:00Z"/>
    <fence_event action="reboot" target="node1" client="x" origin="node2" status="pending"/>
  </list>
</pacemaker-result>
"""
CIB = (
    '<cib epoch="{epoch}" admin_epoch="0" num_updates="0" cib-last-written="Mon Dec 21 07:55:14 2026"'
    ' update-user="{user}" update-client="cibadmin" update-origin="node1"><configuration><crm_config/><nodes/>'
    "<resources>{resources}</resources><constraints/></configuration><status/></cib>"
)
DUMMY = '<primitive id="{name}" class="ocf" provider="pacemaker" type="Dummy"/>'


def test_votes_and_modes():
    votes = read_votes(PAIR)
    assert votes.cluster == "web"
    assert votes.voters == {"node1": 2, "10.0.0.2": 1}
    assert votes.modes == ("two_node", "wait_for_all")
    assert (votes.device, votes.device_votes) == ("net", 1)


@pytest.mark.parametrize("text", ["", "}}}", "nodelist {", "quorum {\n two_node\n}", "\0"])
def test_a_damaged_file_has_no_votes(text: str):
    assert read_votes(text).voters == {}


def test_fencing_actions_are_told_oldest_first():
    done, under_way = events_in(Ended(code=0, out=FENCED))
    assert [(one.target, one.by, one.ok, one.reason) for one in done] == [
        ("node2", "node1", False, "no route"),
        ("node3", "node2", True, ""),
    ]
    assert done[1].ended_ms - done[0].ended_ms == 72_000
    assert under_way == ("node1 is being fenced (reboot)",)


@pytest.mark.parametrize("out", ["", "Segmentation fault", "<a/>"])
def test_without_xml_there_is_no_fencing_history(out: str):
    assert events_in(Ended(code=1, out=out)) == ((), ())


def snapshot_of(text: str) -> Snapshot:
    root = read_tree(text)
    return Snapshot(root, read_configuration(root, is_strict=True), version_of(root))


def test_earlier_configurations_tell_who_changed_what_even_before_the_newest_is_written(tmp_path: Path):
    web, both = DUMMY.format(name="web"), DUMMY.format(name="web") + DUMMY.format(name="db")
    (tmp_path / "cib-1.raw").write_text(CIB.format(epoch=1, user="root", resources=""))
    (tmp_path / "cib-2.raw").write_text(CIB.format(epoch=2, user="anna", resources=web))
    (tmp_path / "cib-3.raw").write_text("<cib")
    (tmp_path / "cib.xml").write_text(CIB.format(epoch=2, user="anna", resources=web))
    unwritten = snapshot_of(CIB.format(epoch=4, user="eve", resources=both))
    found = Archive(tmp_path).entries(10, unwritten).entries
    assert [entry.version.serial for entry in found] == [1, 2, 4]
    assert [entry.author.user for entry in found if entry.author] == ["root", "anna", "eve"]
    assert [edit.object.id for edit in found[-1].edits if isinstance(edit, Put)] == ["db"]
    assert [entry.version.serial for entry in Archive(tmp_path).entries(1, unwritten).entries] == [4]


def test_a_commit_has_the_time_of_its_first_copy(tmp_path: Path):
    """The copy of second 20 is of another commit with the same version, which was lost with the DC."""
    for second, epoch, name in ((10, 1, "old"), (20, 2, "lost"), (30, 2, "web"), (40, 2, "web"), (50, 3, "db")):
        text = CIB.format(epoch=epoch, user="root", resources=DUMMY.format(name=name)).replace(":14 ", f":{second} ")
        path = tmp_path / ("cib.xml" if epoch == 3 else f"cib-{second}.raw")
        path.write_text(text)
        os.utime(path, (second, second))
    found = Archive(tmp_path).entries(2, snapshot_of(text)).entries
    assert [entry.at_ms // 1000 % 60 for entry in found] == [30, 50]


def test_a_pending_operation_is_under_way_with_the_timeout_of_the_configuration():
    cib = configuration("primitive db Dummy op start timeout=90s\nprimitive web Dummy\nop_defaults timeout=45s")
    begun = tuple(
        ActionResult(resource=ResourceId(name), operation="start", status=OpStatus.PENDING, started_ms=7_000)
        for name in ("db", "web", "removed")
    )
    view = NodeView(node=NodeId("node1"), online=True, status=NodeStatus(node=NodeId("node1"), operations=begun))
    found = [(one.resource, one.began_ms, one.timeout_ms) for one in pending_operations(cib, [view], 9_000)]
    assert found == [("db", 7_000, 90_000), ("web", 7_000, 45_000), ("removed", 7_000, 0)]


def test_a_missing_history_is_refused(tmp_path: Path):
    with pytest.raises(Refused, match="No such file"):
        Archive(tmp_path / "none").entries(10, snapshot_of(CIB.format(epoch=1, user="root", resources="")))


def test_timers_links_and_the_quorum_device_of_corosync():
    node = "node {{\nname: n{0}\nnodeid: {0}\nring0_addr: 10.0.0.{0}\nring1_addr: 10.0.1.{0}\n}}\n"
    device = "device {\nmodel: net\nnet {\nalgorithm: lms\n}\n}\n"
    nodes = "".join(map(node.format, (1, 2, 3)))
    votes = read_votes(f"totem {{\ntoken: 1000\n}}\nnodelist {{\n{nodes}}}\nquorum {{\n{device}}}\n")
    link = "LINK ID {} udp\n\tstatus:\n\t\tnodeid:  1:\tlocalhost\n\t\tnodeid:  2:\tconnected\n\t\tnodeid:  3:\t{}\n"
    links = link.format(0, "connected") + link.format(1, "disconnected")
    setup = setup_of(votes, NodeId("n1"), links, "   0   2   Qdevice\n")
    assert (setup.timers.deadtime_ms, setup.timers.membership_ms) == (1650, 1980)
    assert [(one.address, one.silent) for one in setup.links] == [("10.0.0.1", ()), ("10.0.1.1", ("n3",))]
    assert setup.electorate.votes == {"n1": 1, "n2": 1, "n3": 1, "qdevice": 2}
    assert setup.is_arbiter_heard
    assert not setup_of(votes, NodeId("n1"), "", "   0   0   Qdevice (votes 2)\n").is_arbiter_heard
