"""A deleted node leaves nothing behind in the fencing."""

import pytest

from hashell.editing.nodes import delete_node
from hashell.language.lower import read_cib
from hashelld.cib.edit import EditRefused, apply
from hashelld.model.ids import NodeId


NODES = "node node1\nnode node30\n"
PDU = "primitive pdu stonith:fence_apc params ip=192.0.2.9 "
BOARD = "primitive board stonith:fence_ipmilan params ip=192.0.2.3 "


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (BOARD + "pcmk_host_list=NODE3\nlocation away board -inf: node3", ""),
        (BOARD + "\nlocation away board -inf: node3", ""),
        (BOARD + "\nfencing_topology node3: board", ""),
        (BOARD + 'pcmk_host_list="node1 node3"', BOARD + 'pcmk_host_list="node1 node3"'),
        (PDU + 'pcmk_host_list="node1,node3,node30"', PDU + 'pcmk_host_list="node1,node30"'),
        (PDU + 'pcmk_host_map="node3:1,2;node1:node3;node30:4"', PDU + 'pcmk_host_map="node1:node3;node30:4"'),
        (PDU + "pcmk_host_list=node3 pcmk_host_map=node1:1", PDU + "pcmk_host_map=node1:1"),
        (PDU + 'pcmk_delay_base="node1:5s;node3:0s"', PDU + "pcmk_delay_base=node1:5s"),
        (PDU + "\nfencing_topology node1: pdu node3: pdu", PDU + "\nfencing_topology node1: pdu"),
    ],
)
def test_own_devices_go_and_shared_ones_forget_the_node(before: str, after: str) -> None:
    cib = read_cib(f"{NODES}node node3\n{before}")[0]
    assert apply(cib, delete_node(cib, NodeId("node3"), cascade=False)).objects == read_cib(NODES + after)[0].objects


def test_the_constraint_of_a_service_needs_cascade() -> None:
    cib = read_cib("node node3\nprimitive web ocf:hashell:Dummy\nlocation home web 10: node3")[0]
    with pytest.raises(EditRefused, match="home"):
        delete_node(cib, NodeId("node3"), cascade=False)
