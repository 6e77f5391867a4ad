"""Importing complete clusters."""

from __future__ import annotations

import tomllib
from textwrap import indent

import msgspec
import pytest

from hashell.language.format import format_cib
from hashell.language.lower import read_cib
from hashell.migration.account import Fate
from hashell.migration.heartbeat.translate import HeartbeatFiles, read
from hashelld.cib.verify.configuration import verify
from hashelld.config.file import parse, to_settings
from hashelld.policy.plan import plan
from tests.build import cluster
from tests.policy.render import render
from tests.shell.migration.heartbeat.clusters import ADDRESSES, FENCED, MANAGED, SHARED_FOLDER, UNICAST, imported, small


def test_two_web_servers_become_a_group_with_a_preferred_node():
    assert (
        imported(SHARED_FOLDER).configuration
        == """\
node node1
node node2
primitive ip-10.211.55.24 ocf:hashell:Address \\
\tparams ip=10.211.55.24 cidr_netmask=24 nic=eth0 broadcast=10.211.55.255 iflabel=0 watch_link=false \\
\top start interval=0 timeout=60s \\
\top stop interval=0 timeout=60s \\
\top monitor interval=10s timeout=20s
primitive httpd lsb:httpd \\
\top start interval=0 timeout=60s \\
\top stop interval=0 timeout=60s \\
\top monitor interval=10s timeout=20s
group group1 ip-10.211.55.24 httpd
location prefer-node1-group1 group1 100: node1
property cib-bootstrap-options: \\
\tstonith-enabled=false
rsc_defaults rsc-options: \\
\tresource-stickiness=0
"""
    )


@pytest.mark.parametrize("files", [SHARED_FOLDER, UNICAST, FENCED])
def test_the_imported_configuration_is_valid(files):
    text = imported(files, {"node1": "192.0.2.11", "node2": "192.0.2.12"}).configuration
    cib, found = read_cib(text)
    assert found == []
    assert [d for d in verify(cib) if d.is_error] == []
    assert format_cib(cib) == text


def test_hashelld_toml_of_two_nodes():
    assert tomllib.loads(imported(SHARED_FOLDER).toml) == {
        "node": {"name": "node1"},
        "cluster": {
            "name": "linux-ha",
            "key": "/etc/hashell/cluster.key",
            "port": 5409,
            "keepalive": "1s",
            "warntime": "15s",
            "deadtime": "32s",
            "initdead": "32s",
        },
        "nodes": [
            {"name": "node1", "addresses": ["10.211.55.45"]},
            {"name": "node2", "addresses": ["10.211.55.46"]},
        ],
        "quorum": {"two_node": True, "ping": {"addresses": ["10.211.55.1"]}},
        "log": {"file": "/var/log/ha-log"},
    }


def test_ping_nodes_and_groups_are_imported():
    assert any("ping becomes [quorum.ping]" in notice for notice in imported(SHARED_FOLDER).notices)
    found = imported(UNICAST, {"node1": "192.0.2.11", "node2": "192.0.2.12"})
    assert tomllib.loads(found.toml)["quorum"]["ping"] == {
        "addresses": [],
        "timeout": "5s",
        "groups": {"gws": ["192.0.2.1", "192.0.2.2"]},
    }
    assert any("deadping becomes the timeout" in notice for notice in found.notices)


def test_duplicate_ping_nodes_and_cluster_nodes_are_left_out():
    ping = "ping 10.211.55.1 10.211.55.1 10.211.55.46\nping_group up 10.211.55.1 10.211.55.45 192.0.2.9\n"
    found = small(f"{ping}ping_group us 10.211.55.45\n")
    asked = tomllib.loads(found.toml)["quorum"]["ping"]
    assert asked == {"addresses": [], "groups": {"up": ["10.211.55.1", "192.0.2.9"]}}
    assert sum("it is not used as a ping node" in notice for notice in found.notices) == 2


@pytest.mark.parametrize("files", [SHARED_FOLDER, UNICAST, FENCED])
def test_the_daemon_accepts_the_imported_file(files):
    found = imported(files, {"node1": "192.0.2.11", "node2": "192.0.2.12"})
    settings = to_settings(parse(found.toml, "/etc/hashell/hashelld.toml", "node1"))
    assert settings.founding.two_node
    assert (settings.ping is not None) is ("[quorum.ping]" in found.toml)


def test_missing_fencing_is_reported_as_unsafe():
    assert any("UNSAFE" in notice for notice in imported(SHARED_FOLDER).notices)


def test_two_groups_with_arguments_and_a_continuation():
    text = imported(UNICAST, {"node1": "192.0.2.11", "node2": "192.0.2.12"}).configuration
    assert "group group1 Delay ip-192.0.2.21 httpd\n" in text
    assert "params startdelay=1 stopdelay=0 mondelay=0" in text, "by default, its monitor sleeps past its timeout"
    assert "params startdelay=1 stopdelay=0" in text
    assert "location prefer-node1-group1 group1 100: node1\n" in text
    assert "group group2 ip-192.0.2.22 Filesystem d1\n" in text
    assert 'params device="/dev/vg0/ldap" directory="/srv/ldap" fstype=ext4 options=noatime' in text
    assert "primitive d1 Dummy" in text


def test_timers_and_port_are_imported():
    table = tomllib.loads(imported(UNICAST, {"node1": "192.0.2.11", "node2": "192.0.2.12"}).toml)["cluster"]
    assert table["port"] == 6940
    assert [table[name] for name in ("keepalive", "warntime", "deadtime", "initdead")] == [
        "250ms",
        "1500ms",
        "3500ms",
        "30s",
    ]


@pytest.mark.parametrize("known", [{"node1": "192.0.2.11"}, {"node2": "192.0.2.12"}])
def test_the_last_unknown_node_gets_the_remaining_ucast_address(known):
    nodes = tomllib.loads(imported(UNICAST, known).toml)["nodes"]
    assert nodes == [
        {"name": "node1", "addresses": ["192.0.2.11"]},
        {"name": "node2", "addresses": ["192.0.2.12"]},
    ]


def test_unknown_addresses_are_an_error():
    found = read(UNICAST, "node1", {})
    assert any("the address of node 'node2' is unknown: add node2=ADDRESS to the command" in e for e in found.errors)


def test_two_nodes_with_the_same_address_are_refused():
    found = read(SHARED_FOLDER, "node1", {"node1": "127.0.1.1", "node2": "127.0.1.1"})
    assert any("node1, node2 have the same address 127.0.1.1" in e for e in found.errors)


def test_node_names_become_lower_case_and_fencing_is_imported():
    found = imported(FENCED, host="Node1")
    assert [node["name"] for node in tomllib.loads(found.toml)["nodes"]] == ["node1", "node2"]
    assert 'params hostlist="node1 node2" pcmk_host_list="node1 node2"' in found.configuration
    assert "primitive fence-null stonith:null" in found.configuration
    assert "\tstonith-enabled=true\n" in found.configuration
    assert any("UNSAFE: stonith:null is only for tests" in notice for notice in found.notices)


def test_resources_in_a_cib_are_not_imported():
    found = imported(MANAGED)
    assert found.configuration == ""
    assert [node["name"] for node in tomllib.loads(found.toml)["nodes"]] == ["node1"]
    assert any("load its XML" in notice for notice in found.notices)


def test_resources_in_a_cib_beside_ha_cf_are_upgraded():
    clone = '<master_slave id="ms"><primitive id="data" class="ocf" type="Stateful"/></master_slave>'
    cib = f"<cib><configuration><crm_config/><resources>\n{clone}</resources></configuration></cib>"
    found = imported(msgspec.structs.replace(MANAGED, cib=cib))
    assert "clone ms data" in found.configuration
    assert "stonith-enabled=false" in found.configuration
    assert any(notice.startswith("cib.xml: line 2: <master_slave>") for notice in found.notices)
    broken = read(msgspec.structs.replace(MANAGED, cib="<cib>\n<x/></cib>"), "node1", ADDRESSES)
    assert any(error.startswith("cib.xml:2: <x>") for error in broken.errors)


def test_lines_of_ha_cf_that_are_not_imported_cause_notices():
    found = imported(UNICAST, {"node1": "192.0.2.11", "node2": "192.0.2.12"})
    for name in ("udpport", "ping_group", "deadping", "respawn"):
        line = next(n for n, text in enumerate((UNICAST.ha_cf or "").splitlines(), 1) if text.startswith(name))
        assert any(notice.startswith(f"ha.cf:{line}:") for notice in found.notices), name
    without_effect = {line.word for line in found.lines if line.fate is Fate.NO_EFFECT and line.file == "ha.cf"}
    assert without_effect == {"use_logd", "logfacility", "apiauth"}


def test_without_auto_failback_resources_stay():
    files = msgspec.structs.replace(SHARED_FOLDER, ha_cf=f"{SHARED_FOLDER.ha_cf}auto_failback off\n")
    assert "\tresource-stickiness=INFINITY\n" in imported(files).configuration


@pytest.mark.parametrize(
    ("line", "loss"),
    [
        ("stonith external/ipmi /etc/ha.d/ipmi.conf", "write them into a line 'stonith_host * TYPE PARAMETERS'"),
        ("stonith_host * vacuum 1", "stonith_host: the stonith device 'vacuum' is not supported"),
        ("respawn hacluster /usr/lib/heartbeat/dopd", "respawn: hashelld does not start dopd: DRBD"),
        ("failfast root /opt/guard --key k", "failfast: hashelld does not start guard: make a systemd unit"),
    ],
)
def test_fencing_and_programs_that_are_left_out_are_losses(line: str, loss: str):
    found = small(f"{line}\n")
    assert len(found.losses) == 1
    assert found.losses[0].startswith("ha.cf:4: ")
    assert loss in found.losses[0]
    assert ("stonith-enabled=true" in found.configuration) is line.startswith("stonith")


def test_the_watchdog_is_kept():
    assert tomllib.loads(small("watchdog /dev/watchdog1\ndeadtime 8\n").toml)["watchdog"] == {
        "mode": "device",
        "device": "/dev/watchdog1",
        "timeout": "20s",
    }


def test_defaults_and_changed_quorum_are_told():
    told = "\n".join(small().notices)
    assert "keepalive 1s, warntime 15s, deadtime 30s and initdead 30s: heartbeat's defaults" in told
    assert "udpport: hashelld uses port 5409, not 694" in told
    assert "two_node is set" in told
    files = msgspec.structs.replace(SHARED_FOLDER, ha_cf=f"{SHARED_FOLDER.ha_cf}node node3\n")
    assert "more than half of the 3 nodes" in "".join(imported(files, {**ADDRESSES, "node3": "10.211.55.47"}).notices)


def test_the_old_keys_appear_nowhere():
    found = imported(SHARED_FOLDER)
    everything = found.toml + found.configuration + "".join(found.notices)
    assert "HI!@@@" not in everything
    assert "Hello!" not in everything


def test_nothing_is_imported_if_there_are_errors():
    found = read(HeartbeatFiles(ha_cf=None, authkeys=None), "node1", ADDRESSES)
    assert (found.toml, found.configuration) == ("", "")
    assert len(found.errors) == 3


def test_two_node_is_not_set_for_three_nodes():
    files = msgspec.structs.replace(SHARED_FOLDER, ha_cf=f"{SHARED_FOLDER.ha_cf}node node3\n")
    found = imported(files, {**ADDRESSES, "node3": "10.211.55.47"})
    assert list(tomllib.loads(found.toml)["quorum"]) == ["ping"]


def test_a_device_in_a_stonith_host_line_for_one_host_is_banned_from_the_others():
    found = small("stonith_host node1 external/ssh node2\nstonith_host node2 external/ssh node1\n")
    assert "location fence-ssh-not-on-node2 fence-ssh -inf: node2" in found.configuration
    assert "location fence-ssh-2-not-on-node1 fence-ssh-2 -inf: node1" in found.configuration


@pytest.mark.parametrize(
    ("line", "parameter"),
    [
        ("rps10 /dev/ttyS1 node2 0", 'serial_to_targets="/dev/ttyS1 node2 0"'),
        ("wti_nps 10.0.0.2 two words", 'password="two words"'),
    ],
)
def test_the_last_parameter_of_a_stonith_device_is_the_rest_of_its_line(line: str, parameter: str):
    assert parameter in small(f"stonith_host node1 {line}\n").configuration


def test_the_last_applicable_stonith_host_line_wins():
    found = small("stonith_host * ssh node1\nstonith_host * meatware node1 node2\n")
    assert "stonith:ssh" not in found.configuration
    assert "primitive fence-meatware stonith:meatware" in found.configuration
    assert any("a later stonith_host line replaces this one" in notice for notice in found.notices)


@pytest.mark.parametrize(("first", "second", "place"), [(1, 0, "node1"), (1, 1, "node2"), (0, 0, "node2")])
def test_with_ipfail_a_group_follows_the_ping_node_and_otherwise_stays(first: int, second: int, place: str):
    lines = "auto_failback off\nping 10.0.0.254\nrespawn hacluster /usr/lib/heartbeat/ipfail\n"
    text = small(lines, haresources="node1 web\n").configuration.replace("\\\n", "")
    for node, value in (("node1", first), ("node2", second)):
        text = text.replace(f"node {node}\n", f"node {node} attributes check-ping-10.0.0.254={value}\n")
    view = cluster(f"cluster nodes=node1,node2\n{indent(text, '  ')}active web on node2\n")
    assert f"web@{place}" in render(plan(view), view.now_ms).splitlines()[-1]
