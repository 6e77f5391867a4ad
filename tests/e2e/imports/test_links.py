"""A real keepalived in two networks keeps both, and a new cluster is told of its second one."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from hashell.cluster.config_files import addresses_in
from tests.e2e.imports.lab import NAMES, PRIORITIES, KeepalivedPair
from tests.labs.hosts.netns import FLOATING, Host, ip, ip_lines
from tests.labs.stacks.stack import LIMIT_S, LOOK_S, Setup
from tests.labs.waiting import wait_until
from tests.shell.migration.keepalived.files import block
from tests.stacks.sbd.lab import NewMachines


pytestmark = pytest.mark.slow
INNER = {"node1": "198.51.100.1", "node2": "198.51.100.2"}
INNER_FLOATING = "198.51.100.10"
ROUTER = f"""\
vrrp_sync_group gate {{{{
    group {{{{
        inner
        outer
    }}}}
}}}}
vrrp_instance inner {{{{
    interface eth1
    virtual_router_id 1
    priority {{priority}}
    virtual_ipaddress {{{{
        {INNER_FLOATING}/24
    }}}}
}}}}
vrrp_instance outer {{{{
    interface eth0
    virtual_router_id 2
    priority {{priority}}
    virtual_ipaddress {{{{
        {FLOATING}/24
    }}}}
}}}}
"""


def connect_inner(lab: NewMachines) -> None:
    """Give the hosts eth1, on a switch of its own. The bridge `wrong` is a VLAN with nothing in it."""
    switch = lab.network.switch
    ip(switch, "link add inner up type bridge forward_delay 0 mcast_snooping 0")
    ip(switch, "link add wrong arp off up type bridge")  # With ARP, it would answer for the switch's addresses.
    for name in NAMES:
        namespace = lab[name].namespace
        ip_lines(
            switch, f"link add in-{name} type veth peer eth1 netns {namespace}", f"link set in-{name} master inner up"
        )
        ip_lines(namespace, "link set eth1 up", f"address add {INNER[name]}/24 dev eth1")


def assert_two_links(lab: NewMachines) -> None:
    for name in NAMES:
        written = addresses_in(lab[name].path("/etc/hashell/hashelld.toml").read_text())
        assert written == {one: (lab[one].address, INNER[one]) for one in NAMES}


def status_of(lab: NewMachines) -> str:
    return lab.shell("node2", "status").out


class RouterPair(KeepalivedPair):
    def start_old(self) -> None:
        connect_inner(self)
        super().start_old()

    def _prepare(self, host: Host) -> None:
        host.write("/etc/keepalived/keepalived.conf", ROUTER.format(priority=PRIORITIES[host.name]))


@pytest.mark.needs(*RouterPair.needs)
def test_a_router_keeps_its_one_master_when_either_network_goes_silent(tmp_path: Path) -> None:
    with RouterPair(tmp_path) as pair:
        moved = pair.move("--yes").ok()
        assert_two_links(pair)
        assert f"resource meta ip-{INNER_FLOATING} set ping-nodes HOST" in moved.out + moved.err
        assert f"ip-{FLOATING} set ping-nodes" not in moved.out + moved.err, "the outer network has a gateway"
        for port, bridge, address in (("in-node2", "inner", INNER["node2"]), ("port2", "near", pair["node2"].address)):
            ip(pair.network.switch, f"link set {port} master wrong")
            wait_until(
                lambda a=address: f"not heard over link {a} " in status_of(pair), LIMIT_S, "the link is silent", LOOK_S
            )
            assert pair.is_idle(*NAMES)
            assert (pair.serving(), [name for name in NAMES if pair[name].has(INNER_FLOATING)]) == (
                ["node1"],
                ["node1"],
            )
            ip(pair.network.switch, f"link set {port} master {bridge}")
            wait_until(lambda: "not heard" not in status_of(pair), LIMIT_S, "the link is back", LOOK_S)


@pytest.mark.needs(*NewMachines.needs)
def test_the_advice_of_init_makes_the_second_network_a_link(tmp_path: Path) -> None:
    with NewMachines(tmp_path, Setup(names=NAMES)) as lab:
        connect_inner(lab)
        told = lab.shell("node1", "cluster", "init", *(f"{name}={lab[name].address}" for name in NAMES), "--ssh").ok()
        lab.run("node1", "sh", "-ec", f"{told.out.splitlines()[-1]} --yes").ok()
        assert_two_links(lab)
        lab.await_idle(*NAMES)


class InnerPair(RouterPair):
    """VRRP speaks only on eth1, and a notify script makes the import leave the carrier to a check."""

    def serving(self) -> list[str]:
        return [name for name in NAMES if self[name].has(INNER_FLOATING)]

    def _prepare(self, host: Host) -> None:
        lines = f"interface eth1; virtual_router_id 7; priority {PRIORITIES[host.name]}; notify_fault /bin/true"
        addresses = block("virtual_ipaddress", f"{INNER_FLOATING}/24")
        host.write("/etc/keepalived/keepalived.conf", block("vrrp_instance front", f"{lines}; {addresses}"))


@pytest.mark.needs(*InnerPair.needs)
def test_the_address_leaves_a_master_in_the_wrong_vlan_after_the_advice_is_followed(tmp_path: Path) -> None:
    with InnerPair(tmp_path) as pair:
        ip(pair.network.switch, "address add 198.51.100.254/24 dev inner")
        moved = pair.move("--yes").ok()
        (advice,) = re.findall(r"hashell (resource meta \S+ set ping-nodes) HOST", moved.out + moved.err)
        pair.give(*advice.split(), "198.51.100.254").ok()
        ip(pair.network.switch, "link set in-node1 master wrong")
        pair.await_serving("node2")
        assert pair.fenced == []
