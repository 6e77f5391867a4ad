"""Which nodes a device can fence: by its lists, or by what it answers."""

from __future__ import annotations

import pytest

from hashelld.cib.document import Cib
from hashelld.model.administration import Topology
from hashelld.model.agents.abilities import ASSUMED, PLUGIN, Abilities, abilities_of
from hashelld.model.agents.metadata import parse_metadata
from hashelld.model.constraint import Location
from hashelld.model.ids import ConstraintId, NodeId, ResourceId
from hashelld.model.resource import Agent
from hashelld.model.rule import AttributeTest, Rule
from hashelld.takeover.devices import levels_for, why_none
from hashelld.takeover.hosts import Caller, Check, Reach, reach_of
from tests.core.fencing.fencing_rig import FENCE_X, TARGET, asked_device, cib, described, level


BOTH = (Check.LIST, Check.STATUS)
LISTING = abilities_of(parse_metadata(described("on", "off", "reboot", "status", "list")))
SILENT = abilities_of(parse_metadata(described("off", "monitor")))
IPMI = abilities_of(parse_metadata(described("on", "off", "status", parameters=("ip", "plug", "port_as_ip"))))
PLUGLESS = abilities_of(parse_metadata(described("on", "off", "status", parameters=("ip",))))


def reach(parameters: dict[str, str], abilities: Abilities = ASSUMED, agent: Agent = FENCE_X) -> Reach | None:
    return reach_of(agent, abilities, parameters, TARGET)


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({"pcmk_host_list": "node2 node3"}, "node3"),
        ({"pcmk_host_list": "node2,node3"}, "node3"),
        ({"pcmk_host_list": "node2;NODE3"}, "node3"),
        ({"pcmk_host_list": "node2"}, None),
        ({"pcmk_host_map": "node2:2;node3:3,4"}, "3,4"),
        ({"pcmk_host_map": "node2:2 Node3:3"}, "3"),
        ({"pcmk_host_map": "node3=vm"}, "vm"),
        ({"pcmk_host_map": r"node2:2;node3:my\ vm\;1"}, "my vm;1"),
        ({"pcmk_host_map": "node2:2"}, None),
        ({"pcmk_host_map": "node2:2", "pcmk_host_list": "node3"}, "node3"),
        ({"pcmk_host_map": "node3:3", "pcmk_host_list": "node2"}, "3"),
        ({"pcmk_host_list": "node2", "pcmk_host_check": "none"}, "node3"),
        ({"pcmk_host_map": "node3:3", "pcmk_host_check": "none"}, "3"),
        ({"pcmk_host_check": "static-list"}, None),
        ({"pcmk_host_check": "guess"}, None),
    ],
)
def test_a_list_in_the_configuration_is_enough(parameters, expected):
    assert reach(parameters, LISTING) == (None if expected is None else Reach(expected))


@pytest.mark.parametrize(
    ("parameters", "abilities", "expected"),
    [
        ({}, LISTING, BOTH),
        ({}, ASSUMED, (Check.STATUS,)),
        ({}, SILENT, ()),
        ({"pcmk_host_list": ""}, LISTING, BOTH),
        ({"pcmk_status_action": "none"}, ASSUMED, ()),
        ({"hostlist": "node2"}, ASSUMED, (Check.STATUS,)),
        ({"pcmk_host_check": "Dynamic-List"}, ASSUMED, (Check.LIST,)),
        ({"pcmk_host_check": "dynamic-list", "pcmk_host_list": "node2"}, LISTING, (Check.LIST,)),
        ({"pcmk_host_check": "status"}, LISTING, (Check.STATUS,)),
        ({"pcmk_host_check": "status"}, SILENT, (Check.STATUS,)),
    ],
)
def test_other_devices_are_asked(parameters, abilities, expected):
    found = reach(parameters, abilities)
    assert found is not None
    assert found.checks == expected


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({"hostname": "node3"}, Reach("node3")),
        ({"hostname": "node2"}, None),
        ({"hostlist": "node1 node3"}, Reach("node3")),
        ({"hostlist": "node1,node2"}, None),
        ({}, Reach("node3", (Check.LIST,))),
        ({"pcmk_host_check": "status"}, Reach("node3", (Check.LIST,))),
    ],
)
def test_a_plugin_of_cluster_glue_lists_its_nodes(parameters, expected):
    assert reach(parameters, PLUGIN, Agent("stonith", "", "external/ipmi")) == expected


@pytest.mark.parametrize(
    ("parameters", "abilities", "is_guess"),
    [
        ({}, IPMI, True),
        ({"port_as_ip": "1"}, IPMI, False),
        ({"pcmk_host_list": "node3"}, IPMI, False),
        ({}, PLUGLESS, True),
        ({}, LISTING, False),
        ({}, ASSUMED, False),
    ],
)
def test_some_devices_give_the_same_answer_for_every_node(parameters, abilities, is_guess):
    found = reach(parameters, abilities)
    assert found is not None
    assert found.is_guess == is_guess


# One device for each node, and no lists.

ONE_EACH = (asked_device("for2", ip="2"), asked_device("for3", ip="3"))


def used(document: Cib, by: str = "node2") -> list[str]:
    caller = Caller(NodeId(by), lambda _: IPMI)
    return [device.id for found in levels_for(document, TARGET, caller) for device in found]


def away(device: str, node: str, score: str = "-inf") -> Location:
    return Location(id=ConstraintId(f"l-{device}"), resource=ResourceId(device), node=NodeId(node), score=score)


def test_if_nothing_tells_devices_apart_none_is_used():
    document = cib(*ONE_EACH)
    assert used(document) == []
    why = why_none(document, TARGET, Caller(NodeId("node2"), lambda _: IPMI), has_to_end=False)
    assert why.startswith("it is not known which of for2 for3 fences node3: set pcmk_host_list in each")
    assert used(cib(ONE_EACH[1])) == ["for3"]


def test_a_device_that_is_kept_away_from_its_node_is_for_that_node():
    places = (away("for2", "Node2"), away("for3", "node3", "-INFINITY"))
    assert used(cib(*ONE_EACH, *places)) == ["for3"]
    assert used(cib(*ONE_EACH, away("for2", "node2", "-100"))) == []


def test_the_place_may_be_written_as_a_rule():
    named = Rule(conditions=(AttributeTest(attribute="#uname", operation="eq", value="node2"),), score="-INFINITY")
    place = Location(id=ConstraintId("l"), resource=ResourceId("for2"), rules=(named,))
    assert used(cib(*ONE_EACH, place)) == ["for3"]


def test_the_topology_tells_devices_apart():
    levels = Topology(levels=(level(1, "for3", target=TARGET), level(1, "for2", target=NodeId("node2"))))
    assert used(cib(*ONE_EACH, levels)) == ["for3"]
