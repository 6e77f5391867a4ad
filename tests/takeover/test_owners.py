"""A device that always switches the same machine is used for one node only."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

from hashell.language.lower import read_cib
from hashelld.model.agents.abilities import ASSUMED, Abilities
from hashelld.model.resource import Agent
from hashelld.takeover.devices import levels_for, path_devices
from hashelld.takeover.hosts import Caller, assume


LISTING = replace(ASSUMED, actions=ASSUMED.actions | {"list"})
DESCRIBED = {
    "fence_virsh": LISTING,
    "fence_pve": replace(LISTING, parameters=frozenset({"nodename"})),
    "fence_ipmilan": replace(ASSUMED, parameters=frozenset({"port_as_ip"})),
    "fence_tcp": replace(ASSUMED, argument="port", parameters=frozenset({"nodename"})),
    "fence_old": replace(ASSUMED, argument="port"),
}
ALL = "pcmk_host_list=a,b,c"
NUMBERED = "f pve plug=101 | g pve plug=102"
BANS = "location lf f -inf: a | location lg g rule -inf: #uname eq b"


def abilities(agent: Agent) -> Abilities:
    return DESCRIBED.get(agent.type) or assume(agent)


def used(text: str, nodes: str = "abc") -> str:
    """Each node with each device that some caller uses for it. `f pve plug=1` is short for a primitive."""
    lines = [f"node {node}" for node in nodes]
    for line in text.split(" | "):
        name, rest = line.split(" ", 1)
        lines.append(f"primitive {name} stonith:fence_{rest}" if len(name) == 1 else line)
    cib, problems = read_cib("\n".join(lines))
    assert not problems
    found = set()
    for node in cib.nodes:
        for caller in (Caller(one.id, abilities) for one in cib.nodes if one != node):
            levels = (*levels_for(cib, node.id, caller), path_devices(cib, node.id, caller))
            found |= {f"{node.id}:{device.id}" for level in levels for device in level}
    return " ".join(sorted(found))


@pytest.mark.parametrize("nodes", ["ab", "abc"])
@pytest.mark.parametrize(
    ("text", "expected"),
    [
        # The plug is the name of a node.
        ("f virsh plug=a | g virsh plug=B", "a:f b:g"),
        ("f virsh port=a | g xvm domain=b", "a:f b:g"),
        (f"f virsh plug=a {ALL}", "a:f"),
        ("f sbd plug=a", "a:f"),
        ("f virsh plug=a | g virsh plug=b | fencing_topology f g", "a:f b:g"),
        ("f virsh plug=a | location l f -inf: b", "a:f"),
        (f"primitive f stonith:external/ipmi ipaddr=x hostname=b {ALL}", "b:f"),
        ("f virsh plug=far | node far:remote", "far:f"),
        # Lists.
        ("f pve plug=101 pcmk_host_list=a | g pve plug=102 pcmk_host_list=B", "a:f b:g"),
        ("f pve plug=101 pcmk_host_list=a,a.example.org", "a:f"),
        ("f apc plug=1,2 pcmk_host_map=a:x", "a:f"),
        ('f pve plug=102 pcmk_host_map="a:101;b:102"', "b:f"),
        ("f virsh plug=a pcmk_host_map=b:a", "b:f"),
        ("f apc ip=left plug=1 pcmk_host_list=a | g apc ip=right plug=1 pcmk_host_list=b", "a:f b:g"),
        ("f redfish ip=x systems-uri=/1 pcmk_host_list=a | g redfish ip=x systems-uri=/2 pcmk_host_list=b", "a:f b:g"),
        ("f pve plug=1 pcmk_host_list=a | g pve plug=1 pcmk_host_list=b meta target-role=Stopped", "a:f"),
        ("f pve plug=1 pcmk_host_list=a | g pve plug=1 pcmk_host_list=gone", "a:f"),
        ("f pve plug=1 pcmk_host_list=a | g pve plug=1 pcmk_host_list=b | fencing_topology f", "a:f"),
        ("f xvm domain=x pcmk_host_list=a pcmk_host_map=b:y", "a:f b:f"),
        ("f mpath key=1 pcmk_host_list=a | g brocade plug=2 pcmk_host_list=b", "a:f b:g"),
        *((f"f pve plug=1 pcmk_host_list=a pcmk_host_check={word}", "a:f") for word in ("none", "status")),
        # Levels and bans.
        (f"{NUMBERED} | fencing_topology a: f b: g", "a:f b:g"),
        (f"{NUMBERED} | fencing_topology pattern:^a f,g", "a:f a:g"),
        (f"f pve plug=1 {ALL} | fencing_topology b: f | location l f -inf: a", "b:f"),
        (f"{NUMBERED} | {BANS}", "a:f b:g"),
        (f"f ipmilan ip=x | g ilo4 ip=y | {BANS}", "a:f b:g"),
        (f"{NUMBERED} | {BANS} | node far:remote | location l f -inf: far", "a:f b:g"),
        ("rsc_template t stonith:fence_virsh plug=a | primitive f @t | primitive g @t params plug=b", "a:f b:g"),
        # The node is unclear.
        (NUMBERED, ""),
        ("f pve plug=101", ""),
        ("f old port=1 | g xvm domain=x | h openstack uuid=1 | i redfish ip=x systems_uri=/1", ""),
        ("f ipmilan ip=x | g ilo4 ip=y", ""),
        (f"f pve plug=101 {ALL} | g ipmilan ip=x {ALL} | h ipmilan port_as_ip=1 plug=x {ALL}", ""),
        (f"f brocade plug=1 {ALL} | g mpath key=1 {ALL} | h scsi key=1 {ALL}", ""),
        ('f pve plug=9 pcmk_host_map="a:1;b:2"', ""),
        (f"f x vm=1 pcmk_host_argument=vm {ALL}", ""),
        *((f"f virsh plug=1 pcmk_host_argument={word}", "") for word in ("none", "nodename", "plug")),
        *((f"f pve plug=1 pcmk_host_check={word}", "") for word in ("none", "status", "dynamic-list")),
        (f"{NUMBERED} | fencing_topology f g", ""),
        ("f pve plug=1 | fencing_topology a: f b: f", ""),
        ("f pve plug=1 | location l f -inf: a | location m f -inf: b", ""),
        ("f virsh plug=a pcmk_host_list=b", ""),
        ("f pve plug=1 pcmk_host_list=a delay=5 | g pve port=1 pcmk_host_list=b", ""),
        ("f ipmilan ip=x pcmk_host_list=a | g ipmilan ip=x pcmk_host_list=b", ""),
    ],
)
def test_a_fixed_plug_counts_for_one_node(text: str, expected: str, nodes: str) -> None:
    assert used(text, nodes) == expected


@pytest.mark.parametrize(
    "device",
    [
        "virsh ip=x",
        "virsh plug=dynamic",
        "virsh uuid=1",
        "virsh plug=1 pcmk_host_argument=port",
        "virsh plug=guest pcmk_host_argument=ip",
        "pve nodename=host",
        'xvm domain=x pcmk_host_map="a:x;b:y;c:z"',
        "compute domain=example.org",
        "tcp port=8080",
        "old port=8080 pcmk_host_argument=vm",
        "old port=8080 pcmk_host_argument=nodename",
        "ipmilan port_as_ip=1",
        "ipmilan ip=x pcmk_host_argument=ipport",
        "mpath pcmk_host_argument=key",
        "dummy plug=1",
        "sbd devices=/dev/x",
        "scsi plug=a",
        "kdump port=7410 nodename=a",
        "legacy plugin=apcmastersnmp port=161",
    ],
)
def test_a_device_that_is_told_the_node_fences_all(device: str) -> None:
    assert used(f"f {device} {ALL}") == "a:f b:f c:f"


def test_the_port_of_a_plugin_is_no_plug() -> None:
    assert used("primitive f stonith:apcmastersnmp ipaddr=x port=161") == "a:f b:f c:f"
