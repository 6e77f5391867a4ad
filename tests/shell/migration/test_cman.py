"""cluster.conf of cman and rgmanager: services, domains, recovery and fencing."""

from __future__ import annotations

from pathlib import Path

import pytest

from hashell.errors import Refused
from hashelld.model.constraint import Location
from tests.shell.migration.convert import Made, convert


TWO = ("n1=10.0.0.1", "n2=10.0.0.2")
PORTS = ('port="1"', 'port="2"')
HEAD = '<cluster name="shop"><cman two_node="1" expected_votes="1"/>'


def fenced(*ports: str, method: str = '<method name="1"><device name="pdu" {}/></method>') -> str:
    nodes = "".join(
        f'<clusternode name="n{at}" nodeid="{at}"><fence>{method.format(port)}</fence></clusternode>'
        for at, port in enumerate(ports, start=1)
    )
    device = '<fencedevice name="pdu" agent="fence_apc" ipaddr="10.0.0.9" login="a" passwd="b"/>'
    second = '<fencedevice name="ilo" agent="fence_ilo" ipaddr="10.0.0.8"/>'
    return f"<clusternodes>{nodes}</clusternodes><fencedevices>{device}{second}</fencedevices>"


def cluster(tmp_path: Path, rm: str = "", fencing: str = "") -> Made:
    text = f"{HEAD}{fencing or fenced(*PORTS)}<rm>{rm}</rm></cluster>"
    return convert(tmp_path, "cman", text, *TWO)


def test_children_of_a_service_start_by_type_and_inner_ones_after_their_parents(tmp_path: Path):
    rm = """<resources><ip address="10.0.0.50/24"/></resources>
    <service name="web" autostart="0"><apache name="httpd" config_file="conf/a.conf" server_root="/srv/"/>
    <script name="job" file="/etc/init.d/job"/><ip ref="10.0.0.50/24"/>
    <fs name="data" device="/dev/sdb1" mountpoint="/data" fstype="xfs"><mysql name="db"/></fs></service>"""
    made = cluster(tmp_path, rm)
    assert "group web data db ip-10.0.0.50 job httpd" in made.text
    assert "target-role=Stopped" in made.text
    assert 'configfile="/srv/conf/a.conf"' in made.text


DOMAIN = """<failoverdomains><failoverdomain name="d" ordered="{}" restricted="1" nofailback="{}">
<failoverdomainnode name="n2" priority="1"/></failoverdomain></failoverdomains>
<service name="vip" domain="d" recovery="{}"><ip address="10.0.0.50"/></service>"""


@pytest.mark.parametrize(
    ("ordered", "nofailback", "stickiness"), [("1", "0", "0"), ("1", "1", "INFINITY"), ("0", "0", "INFINITY")]
)
def test_failover_domains(tmp_path: Path, ordered: str, nofailback: str, stickiness: str):
    made = cluster(tmp_path, DOMAIN.format(ordered, nofailback, "relocate").replace(' restricted="1"', ""))
    assert f"meta migration-threshold=1 failure-timeout=60s resource-stickiness={stickiness}" in made.text


def test_a_restricted_domain_bans_the_other_nodes(tmp_path: Path):
    made = cluster(tmp_path, DOMAIN.format("1", "0", "relocate"))
    assert {one.node: one.score for one in made.cib.constraints if isinstance(one, Location)} == {
        "n1": "-inf",
        "n2": "1000",
    }


def test_a_disabled_service_stays_stopped_after_a_failure(tmp_path: Path):
    assert "on-fail=stop" in cluster(tmp_path, DOMAIN.format("1", "0", "disable")).text


def test_services_that_exclude_or_need_others(tmp_path: Path):
    rm = """<service name="a"><ip address="10.0.0.11"/></service>
    <service name="b" exclusive="1" depend="service:a" depend_mode="soft"><ip address="10.0.0.12"/></service>"""
    made = cluster(tmp_path, rm)
    assert "colocation b-without-a -inf: b a" in made.text
    assert "order a-before-b a b symmetrical=false" in made.text


def test_a_virtual_machine_is_no_group(tmp_path: Path):
    made = cluster(tmp_path, '<vm name="guest" path="/vms"/>')
    assert 'primitive guest VirtualDomain \\\n\tparams config="/vms/guest.xml"' in made.text


def test_one_device_for_nodes_that_differ_in_the_plug(tmp_path: Path):
    made = cluster(tmp_path)
    assert "primitive pdu stonith:fence_apc" in made.text
    assert 'ip=10.0.0.9 username=a password=b pcmk_host_map="n1:1;n2:2"' in made.text
    assert "stonith-enabled=true" in made.text


@pytest.mark.parametrize(
    ("agent", "attributes", "params"),
    [
        ("fence_xvm", 'domain="vm{}"', "ipaddr=10.0.0.9"),
        ("fence_virt", 'port="vm{0}" domain="vm{0}"', "ipaddr=10.0.0.9"),
        ("fence_vmware_soap", 'uuid="vm{0}" port="name{0}"', "ip=10.0.0.9"),
        ("fence_lpar", 'partition="vm{}"', "ip=10.0.0.9"),
        ("fence_drac5", 'module_name="vm{}"', "ip=10.0.0.9"),
        ("fence_compute", 'port="vm{}" domain="example"', "ip=10.0.0.9 domain=example"),
    ],
)
def test_each_old_name_of_the_target_becomes_the_plug(tmp_path: Path, agent: str, attributes: str, params: str):
    fencing = fenced(attributes.format(1), attributes.format(2)).replace("fence_apc", agent)
    made = cluster(tmp_path, fencing=fencing.replace(' login="a" passwd="b"', ""))
    assert f'stonith:{agent} params {params} pcmk_host_map="n1:vm1;n2:vm2" op ' in made.words


def test_several_methods_become_levels(tmp_path: Path):
    method = '<method name="1"><device name="ilo"/></method><method name="2"><device name="pdu" {}/></method>'
    made = cluster(tmp_path, fencing=fenced(*PORTS, method=method))
    assert "fencing_topology n1: ilo pdu n2: ilo pdu" in " ".join(made.text.replace("\\\n", " ").split())


def test_what_cannot_be_taken_over_is_named(tmp_path: Path):
    rm = """<service name="s" domain="none"><ip address="10.0.0.11"/><ip ref="10.9.9.9"/>
    <script name="y" file="/opt/y"/></service>"""
    notices = cluster(tmp_path, rm).notices
    for part in ("no failoverdomain 'none'", "no ip '10.9.9.9'", "script /opt/y"):
        assert part in notices


def test_files_that_are_no_cluster_conf(tmp_path: Path):
    with pytest.raises(Refused, match=r"old.conf:1: <cib> is not <cluster>"):
        convert(tmp_path, "cman", "<cib/>")
    with pytest.raises(Refused, match=r"old.conf:1"):
        convert(tmp_path, "cman", "<cluster>")


def pair(tmp_path: Path, elements: str, fencing: str = "") -> Made:
    return convert(tmp_path, "cman", f"<cluster>{elements}{fencing or fenced(*PORTS)}</cluster>", *TWO)


def test_a_pair_gets_two_node_and_the_default_token_and_is_told_so(tmp_path: Path):
    made = pair(tmp_path, "")
    assert (made.toml["quorum"], made.toml["cluster"]["deadtime"]) == ({"two_node": True}, "12400ms")
    assert "two_node is set, although the file does not have it" in made.notices
    assert "token and consensus: the old cluster waited up to 12000 ms" in made.notices


def test_name_port_token_votes_and_links(tmp_path: Path):
    nodes = '<clusternode name="n1" votes="2"/><clusternode name="n2"><altname name="10.1.0.2"/></clusternode>'
    text = f'<cluster name="c"><cman port="7"/><totem token="30000"/><clusternodes>{nodes}</clusternodes></cluster>'
    made = convert(tmp_path, "cman", f'\n  <?xml version="1.0"?>{text}', *TWO)
    assert {"name": "c", "port": 7, "deadtime": "32400ms"}.items() <= made.toml["cluster"].items()
    assert made.toml["nodes"][0]["votes"] == 2
    assert "n1 has the majority" in made.notices
    assert "old.conf:2: name: no link is known to be in the network of 10.1.0.2" in made.notices


PINGS = '<heuristic program="ping -c1 10.0.0.253" interval="2"/><heuristic program="ping 10.0.0.254 -c1"/>'


def test_a_quorum_disk_votes_instead_of_two_node(tmp_path: Path):
    disk = f'<quorumd device="/dev/q" interval="2" tko="9" min_score="2">{PINGS}<heuristic program="x"/></quorumd>'
    made = pair(tmp_path, f'<cman expected_votes="3"/>{disk}')
    assert made.toml["quorum"] == {
        "disk": {"path": "/dev/q", "interval": "2s", "tko": 9},
        "ping": {"addresses": ["10.0.0.253", "10.0.0.254"], "require": 2, "interval": "2s"},
    }
    assert "cluster qdisk create /dev/q --cluster hashell --interval 2s --tko 9" in made.notices
    assert "only a ping of one address" in made.notices


def test_the_label_of_a_quorum_disk_does_not_tell_its_path(tmp_path: Path):
    made = pair(tmp_path, '<quorumd label="q"/>')
    assert "REPLACE" in made.toml["quorum"]["disk"]["path"]
    assert "label: this does not identify the device" in made.notices


def test_two_node_excludes_a_quorum_disk(tmp_path: Path):
    made = pair(tmp_path, '<cman two_node="1"/><quorumd device="/dev/q"/>')
    assert made.toml["quorum"] == {"two_node": True}
    assert "an arbiter is safer" in made.notices


@pytest.mark.parametrize(
    ("devices", "written"),
    [
        ('<device name="pdu" {} action="off"/>', 'pcmk_reboot_action=off pcmk_host_map="n1:1;n2:2"'),
        ('<device name="pdu" {0} option="off"/><device name="pdu" {0} option="on"/>', "password=b pcmk_host_map"),
        ('<device name="pdu" {}/><device name="ilo"/>', "fencing_topology n1: pdu,ilo n2: pdu,ilo"),
    ],
)
def test_the_devices_of_a_method(tmp_path: Path, devices: str, written: str):
    assert written in pair(tmp_path, "", fenced(*PORTS, method=f"<method>{devices}</method>")).words


@pytest.mark.parametrize(
    ("second", "written"),
    [
        ("", "plug=1 pcmk_host_list=n1"),
        ('port="my vm"', 'plug="my vm" pcmk_host_list=n2'),
        ('port="2" delay="5"', "delay=5 plug=2 pcmk_host_list=n2"),
    ],
)
def test_nodes_that_differ_in_more_than_a_plain_plug_get_a_device_each(tmp_path: Path, second: str, written: str):
    made = pair(tmp_path, "", fenced('port="1"', second))
    assert written in made.words
    assert "ilo" not in made.words


def test_unfencing_and_a_clean_start(tmp_path: Path):
    fencing = fenced(*PORTS).replace("</fence>", '</fence><unfence><device name="pdu" action="on"/></unfence>')
    made = pair(tmp_path, '<fence_daemon clean_start="1"/>', fencing)
    assert "meta provides=unfencing" in made.words
    assert "startup-fencing=false" in made.words
    assert made.notices.startswith("old.conf:1: clean_start: UNSAFE")


@pytest.mark.parametrize(
    ("agent", "told", "devices"), [("fence_pcmk", "its CIB has the devices", 0), ("fence_manual", "--confirm", 1)]
)
def test_fencing_without_a_device_is_not_switched_off(tmp_path: Path, agent: str, told: str, devices: int):
    made = pair(tmp_path, "", fenced(*PORTS).replace("fence_apc", agent))
    assert "stonith-enabled=true" in made.words
    assert made.words.count("stonith:") == devices
    assert told in made.notices
    assert "had no fencing" not in made.notices
