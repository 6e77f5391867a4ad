"""Which nodes can be fenced, and which names in host lists are no nodes."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.language.lower import read_cib
from hashelld.cib.document import Cib
from hashelld.cib.view import ClusterView, Stack
from hashelld.model.agents.abilities import Abilities
from hashelld.model.ids import NodeId
from hashelld.model.incident import DISTRUST, Incident
from hashelld.takeover.coverage import Coverage, Means
from hashelld.takeover.distrust import marks_of
from hashelld.takeover.hosts import Caller
from hashelld.wire.client import GetStatus, StatusIs, WatchdogStatus
from hashelld.wire.log import Electorate
from hashelld.wire.setup import Setup, Timers
from tests.shell.memory import MemoryClient


NODES = "node node1\nnode node2\nnode node3\n"
PW = "primitive pw stonith:fence_x params "
ALL = PW + 'pcmk_host_list="node1 node2 node3"'
_STATUS = MemoryClient(NODES).ask(GetStatus())
assert isinstance(_STATUS, StatusIs)
OURS = replace(_STATUS, watchdog=WatchdogStatus())
PACEMAKER = replace(_STATUS, view=ClusterView(cib=Cib()).under(Stack.PACEMAKER))
WATCHED = replace(OURS, watchdog=WatchdogStatus(mode="device", timeout_ms=5_000))


def coverage(text: str, status: StatusIs = OURS) -> Coverage:
    return Coverage(read_cib(NODES + text)[0], status)


def gaps(text: str, status: StatusIs = OURS) -> dict[str, str]:
    return {cover.node: cover.why for cover in coverage(text, status).unfenceable()}


@pytest.mark.parametrize(
    ("text", "nodes", "why"),
    [
        (ALL, "", ""),
        (PW + 'pcmk_host_list="NODE1,node2;node3"', "", ""),
        (PW + 'pcmk_host_list="node1 node2"', "node3", "in no host list"),
        (PW + 'pcmk_host_map="node1:1;node3:2"', "node2", "in no host list"),
        (PW + 'pcmk_host_list=node1 pcmk_host_map="node2:1;node3:2"', "", ""),
        (PW + "pcmk_host_list=node1 pcmk_host_check=none", "", ""),
        (PW + "pcmk_host_list=node1 pcmk_host_check=dynamic-list", "", ""),
        (PW + "pcmk_host_check=static-list", "node1 node2 node3", "in no host list"),
        (PW + "ip=10.0.0.1", "", ""),
        ('primitive pw stonith:external/ssh params hostlist="node1 node2"', "node3", "in no host list"),
        (ALL + " meta target-role=Stopped", "node1 node2 node3", "pw is stopped"),
        (ALL + "\nfencing_topology node2: pw,gone", "node2", "fencing levels"),
        ("primitive pw stonith:fence_heuristics_ping", "node1 node2 node3", "pw does not switch it off"),
        ("", "node1 node2 node3", "no fencing device"),
        ("property stonith-enabled=false", "", ""),
    ],
)
@pytest.mark.parametrize("status", [OURS, PACEMAKER], ids=["hashelld", "pacemaker"])
def test_the_nodes_that_nothing_can_fence_are_named(text: str, nodes: str, why: str, status: StatusIs) -> None:
    found = gaps(text, status)
    assert list(found) == nodes.split()
    assert all(why in reason for reason in found.values())


def test_a_device_without_a_list_is_not_known_to_fence_a_node() -> None:
    assert coverage(PW + "ip=10.0.0.1").of(NodeId("node1")).means is Means.ASKED
    assert coverage(ALL).of(NodeId("node1")).means is Means.DEVICE


def test_only_pacemaker_needs_another_node_on_which_the_device_may_run() -> None:
    text = ALL + "\nlocation only pw rule -inf: #uname ne node1"
    assert gaps(text) == {}
    assert gaps(text, PACEMAKER) == {"node1": "pw may not run on any other node that is online"}


def test_a_watchdog_fences_only_if_the_daemon_has_one_and_nodes_stop_without_quorum() -> None:
    text = PW + "pcmk_host_list=node1\nproperty stonith-watchdog-timeout=10s"
    assert coverage(text, WATCHED).of(NodeId("node2")).means is Means.WATCHDOG
    assert list(gaps(text)) == ["node2", "node3"]
    assert list(gaps(text + " no-quorum-policy=freeze", WATCHED)) == ["node2", "node3"]
    assert gaps(text, PACEMAKER) == {}


def test_with_two_node_it_is_not_enough_to_cut_off_storage() -> None:
    text = ALL.replace("fence_x", "fence_scsi")
    assert gaps(text) == {}
    assert "only cut off" in gaps(text, replace(OURS, quorum=replace(OURS.quorum, two_node=True)))["node1"]


def test_devices_that_the_daemon_cannot_tell_apart_fence_no_node() -> None:
    agents = {"fence_x": Abilities(actions=frozenset({"off", "status"}), parameters=frozenset({"port_as_ip"}))}
    status = replace(OURS, setup=Setup(electorate=Electorate(votes={}), timers=Timers(), agents=agents))
    found = gaps("primitive a stonith:fence_x\nprimitive b stonith:fence_x", status)
    assert found["node1"] == "it is not known which of a and b is its device"


def test_a_fixed_plug_leaves_the_other_nodes_without_a_device() -> None:
    assert gaps(PW + "plug=node1") == dict.fromkeys(("node2", "node3"), "pw does not have its plug or address")
    assert gaps(PW + "plug=101")["node1"] == "it is not known whether pw is its device"


@pytest.mark.parametrize("plug", ["node1", "101"])
def test_pacemaker_would_use_a_fixed_plug_for_every_node(plug: str) -> None:
    found = coverage(f"{PW}plug={plug}", PACEMAKER)
    assert (found.unclear, found.unfenceable()) == ((), ())
    assert [one.nodes for one in found.shared] == [("node1", "node2", "node3")]
    assert coverage(f"{PW}plug={plug} pcmk_host_list=node1", PACEMAKER).shared == ()


def test_a_broken_device_leaves_the_next_level() -> None:
    text = f"{ALL}\n{ALL.replace('pw', 'pdu')}\nfencing_topology node1: pw pdu node2: pw,pdu"
    broken = frozenset({"pw"})
    assert [level[0].id for level in coverage(text).of(NodeId("node1"), broken).levels] == ["pdu"]
    assert coverage(text).of(NodeId("node2"), broken).why == "pw has failed"


def test_the_watchdog_does_not_wait_for_the_timeout_of_a_distrusted_device() -> None:
    node, watchdog = NodeId("node1"), "\nproperty stonith-watchdog-timeout=20s stonith-timeout=60s"
    (mark,) = marks_of(read_cib(NODES + ALL)[0], node, Caller()).values()
    record = Incident(id="d", kind=DISTRUST, at_ms=1, node=node, status=mark)
    status = replace(WATCHED, setup=Setup(electorate=Electorate(votes={}), timers=Timers(), distrusts=(record,)))
    alone_ms = coverage(watchdog, status).of(node).watchdog_ms
    assert coverage(ALL + watchdog, status).of(node).watchdog_ms == alone_ms
    assert coverage(ALL + watchdog, WATCHED).of(node, frozenset({"pw"})).watchdog_ms == alone_ms + 60_000


def test_names_that_are_no_nodes_are_found_in_lists_and_maps() -> None:
    text = PW + 'pcmk_host_list="Node1 far nod3" pcmk_host_map="node2:1;backup:2"\nprimitive far ocf:pacemaker:remote'
    assert [(one.text, one.advice) for one in coverage(text).strangers()] == [
        ("pw: nod3 in pcmk_host_list is not a node", "did you mean 'node3'?"),
        ("pw: backup in pcmk_host_map is not a node", "the nodes are node1, node2 and node3"),
    ]
