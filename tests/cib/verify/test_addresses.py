"""What a commit refuses in an ocf:hashell:Address."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import hashelld
from hashell.language.lower import read_cib
from hashelld.cib.diagnostic import errors
from hashelld.cib.verify.configuration import verify


VIP = "primitive vip ocf:hashell:Address"
ON_A = "params rule #uname eq a"
OF_IPADDR2 = """
    ip nic cidr_netmask broadcast proto iflabel lvs_support lvs_ipv6_addrlabel lvs_ipv6_addrlabel_value mac
    clusterip_firewall clusterip_hash_seed clusterip_table clusterip_chain clusterip_mac_mangle unique_clone_address
    arp_interval arp_count arp_count_refresh arp_bg arp_sender send_arp_opts flush_routes run_arping nodad noprefixroute
    preferred_lft network_namespace check_link_status clusterip_hash
"""
"""The parameters that IPaddr2 has had from resource-agents 4.12 to June 2026."""


def refusals(text: str) -> list[str]:
    cib, mistakes = read_cib(text)
    assert not mistakes
    return [found.message for found in errors(verify(cib))]


@pytest.mark.parametrize(
    "text",
    [
        f"{VIP} params ip=10.0.0.9 cidr_netmask=255.255.255.0 nic=eth0:web broadcast=+ lvs_support=false",
        f"{VIP} params ip=fe80::9 nic=eth0 cidr_netmask=64 preferred_lft=0 nodad=yes",
        f"{VIP} params ip=fd00::9 lvs_ipv6_addrlabel=true lvs_ipv6_addrlabel_value=7",
        f"{VIP} params ip=10.0.0.9 lvs_ipv6_addrlabel=true",
        f"{VIP} {ON_A} ip=10.0.0.9 params rule #uname eq b ip=10.0.1.9",
        f"{VIP} params ip=10.0.0.9 proto=kernel check_link_status=false",
        f"{VIP} params ip=10.0.0.9 proto=77 check_link_status=yes watch_link=true",
        f"{VIP} params ip=secret://address",
        f"{VIP}\ngroup web vip params ip=10.0.0.9",
        "rsc_template any ocf:hashell:Address params nic=eth0\nprimitive vip @any params ip=fe80::9",
        f"{VIP} params ip=10.0.0.9 nic=lo cidr_netmask=32\nclone all vip",
    ],
)
def test_what_can_start_is_accepted(text: str):
    assert refusals(text) == []


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (VIP, "ip is missing"),
        (f"{VIP} params ip=10.0.0.9/24", "as cidr_netmask"),
        (f"{VIP} params ip=010.0.0.9", "is not an IPv4 or IPv6 address"),
        (f"{VIP} params ip=224.0.0.9", "cannot be the address of a host"),
        (f"{VIP} params ip=fe80::9", "needs the parameter nic"),
        (f"{VIP} params ip=10.0.0.9 cidr_netmask=33", "expects 1 to 32"),
        (f"{VIP} params ip=10.0.0.9 cidr_netmask=0.0.0.255", "expects 1 to 32"),
        (f"{VIP} params ip=10.0.0.9 nic=../eth0", "name of an interface"),
        (f"{VIP} params ip=10.0.0.9 nic=eth0 iflabel=elevenchars", "longer than 15"),
        (f"{VIP} params ip=10.0.0.9 broadcast=all", "expects an IPv4 address"),
        (f"{VIP} params ip=10.0.0.9 arp_count=0", "whole number from 1"),
        (f"{VIP} params ip=fd00::9 preferred_lft=never", "whole number from 0"),
        (f"{VIP} params ip=fd00::9 lvs_ipv6_addrlabel_value=-1", "whole number from 0"),
        (f"{VIP} params ip=10.0.0.9 watch_link=maybe", "true or false"),
        (f"{VIP} params ip=10.0.0.9 check_link_status=maybe", "true or false"),
        (f"{VIP} params ip=10.0.0.9 check_link_status=true watch_link=false", "their values differ"),
        (f"{VIP} params ip=10.0.0.9 proto=mine", "a standard name"),
        (f"{VIP} params ip=10.0.0.9 proto=256", "up to 255"),
        (f"{VIP} params ip=10.0.0.9 lvs_support=true", "use ocf:heartbeat:IPaddr2"),
        (f"{VIP} params ip=10.0.0.9 {ON_A} network_namespace=blue", "use ocf:heartbeat:IPaddr2"),
        ("rsc_template any ocf:hashell:Address params arp_sender=x\nprimitive vip @any params ip=::9", "arp_sender"),
        (f"{VIP} params ip=10.0.0.9\ngroup web vip\nclone all web", "to several nodes"),
    ],
)
def test_what_cannot_work_is_refused(text: str, words: str):
    (found,) = refusals(text)
    assert words in found


def test_each_parameter_of_ipaddr2_is_offered_or_refused():
    agent = (Path(hashelld.__file__).parent / "agents/ocf/hashell/Address").read_text()
    offered = set(re.findall(r'<parameter name="(\w+)"', agent))
    assert offered - set(OF_IPADDR2.split()) == {"watch_link"}
    for name in set(OF_IPADDR2.split()) - offered:
        (found,) = refusals(f"{VIP} params ip=10.0.0.9 {name}=1")
        assert f"what {name} asks for: use ocf:heartbeat:IPaddr2" in found


@pytest.mark.parametrize(
    ("host", "what"),
    [
        ("10.0.0.9", "the floating address of 'vip'"),
        ("10.0.1.9", "the floating address of 'old'"),
        ("fd00:0::9", "the floating address of 'six'"),
        ("10.0.0.255", "the address of a whole network"),
        ("10.0.0.0", "the address of a whole network"),
        *((host, "") for host in ("10.0.0.254", "10.0.1.8", "10.0.1.255", "fd00::")),
    ],
)
def test_a_ping_node_that_can_witness_nothing_is_objected_to(host: str, what: str):
    cib, _ = read_cib(f"""
        {VIP} params ip=10.0.0.9 cidr_netmask=24 meta ping-nodes="10.0.0.1 {host}"
        primitive old ocf:heartbeat:IPaddr2 params ip=10.0.1.9 cidr_netmask=31
        primitive six ocf:heartbeat:IPv6addr params ipv6addr=fd00::9 cidr_netmask=64""")
    found = [(one.is_objection, one.message) for one in verify(cib) if one.code == "bad-address"]
    expected = [(True, f"vip: ping-nodes has '{host}', which is {what} and is never asked")]
    assert found == (expected if what else [])
