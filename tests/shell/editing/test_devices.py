"""Fencing devices that cannot tell which nodes they fence."""

from __future__ import annotations

import pytest

from hashell.editing.checks.agents import verify_agents
from hashell.language.lower import read_cib
from hashelld.model.agents.metadata import AdvisedAction, Metadata, Parameter


NODES = "node node1\nnode node2\nproperty stonith-enabled=true\n"


def agent(*names: str, lists: bool = False) -> Metadata:
    actions = ("on", "off", "reboot", "status", "monitor", *(("list",) if lists else ()))
    return Metadata(
        agent="x",
        parameters=tuple(Parameter(name=name) for name in names),
        actions=tuple(AdvisedAction(name=name) for name in actions),
    )


AGENTS = {
    "fence_ipmilan": agent("ip", "plug", "port_as_ip"),
    "fence_virsh": agent("ip", "plug", lists=True),
    "fence_apc": agent("ip", "plug"),
    "fence_dummy": agent("ip"),
    "fence_heuristics_ping": agent("ping_targets"),
}


def codes(text: str, nodes: str = NODES) -> list[tuple[str, str, str]]:
    cib, found = read_cib(nodes + text)
    assert found == []
    return [(d.severity.value, d.code, d.object) for d in verify_agents(cib, lambda one: AGENTS.get(one.type))]


VAGUE = [("warning", "vague-device", "a")]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("primitive a stonith:fence_ipmilan params ip=1", VAGUE),
        ("primitive a stonith:fence_dummy params ip=1", VAGUE),
        ("primitive a stonith:fence_ipmilan params ip=1 pcmk_host_list=node1", []),
        ("primitive a stonith:fence_ipmilan params ip=1 pcmk_host_map=node1:1", []),
        ("primitive a stonith:fence_ipmilan params ip=1 pcmk_host_check=none", []),
        ("primitive a stonith:fence_ipmilan params port_as_ip=1", []),
        ("primitive a stonith:fence_virsh params ip=1", []),
        ("primitive a stonith:fence_apc params ip=1", []),
        ("primitive a stonith:fence_heuristics_ping params ping_targets=1", []),
        ("primitive a stonith:fence_ipmilan params ip=1\nfencing_topology node1: a", []),
        ("primitive a stonith:fence_ipmilan params ip=1\nlocation l a -inf: node1", []),
        ("primitive a stonith:fence_ipmilan params ip=1\nlocation l a 100: node1", VAGUE),
        (
            "primitive a stonith:fence_apc params ip=1 pcmk_host_check=dynamic",
            [("objection", "bad-value", "a")],
        ),
    ],
)
def test_devices_that_answer_alike_for_every_node(text, expected):
    assert codes(text) == expected


def test_with_one_node_there_is_nothing_to_tell_apart():
    assert codes("primitive a stonith:fence_ipmilan params ip=1", "node node1\n") == []
