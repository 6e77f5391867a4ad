"""ocf:hashell:Address as a program, on a host with one neighbour. Both are network namespaces."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

import hashelld
from tests.io.build import until
from tests.labs.hosts.netns import command, ip
from tests.labs.loopback import environment


pytestmark = pytest.mark.needs("root", "ip")

ADDRESS = ("/bin/sh", str(Path(hashelld.__file__).parent / "agents/ocf/hashell/Address"))
IPADDR2 = ("/usr/lib/ocf/resource.d/heartbeat/IPaddr2",)
HARDWARE = "02:00:00:00:00:01"
LIMIT_MS = 60_000


class Cable:
    """The host has 10.9.0.1/24 and fd09::1/64 on eth0; its neighbour has 10.9.0.2 and fd09::2."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.host, self.neighbour = (f"hs{os.getpid()}-address-{side}" for side in ("host", "neighbour"))

    def plug(self) -> None:
        for name in (self.host, self.neighbour):
            command("ip", "netns", "add", name)
        ip(self.host, f"link add eth0 address {HARDWARE} type veth peer eth0 netns {self.neighbour}")
        for number, name in enumerate((self.host, self.neighbour), start=1):
            ip(name, "link set lo up")
            ip(name, "link set eth0 up")
            ip(name, f"address add 10.9.0.{number}/24 broadcast + dev eth0")
            ip(name, f"address add fd09::{number}/64 dev eth0 nodad")
        for name in (self.host, self.neighbour):
            until(lambda name=name: "state UP" in ip(name, "link show eth0"), LIMIT_MS)

    def call(self, operation: str, given: str, agent: tuple[str, ...] = ADDRESS) -> tuple[int, str]:
        """The exit code and standard error. `given` is NAME=VALUE…"""
        pairs = (word.split("=", 1) for word in f"arp_count=1 {given}".split())
        variables = {f"OCF_RESKEY_{name}": value for name, value in pairs}
        variables |= {"OCF_ROOT": "/usr/lib/ocf", "OCF_RESOURCE_INSTANCE": "vip", "HA_RSCTMP": str(self.folder)}
        with (self.folder / "stderr").open("w+") as said:
            code = subprocess.call(
                ["ip", "netns", "exec", self.host, *agent, operation],
                env=environment(HASHELL_PYTHON=sys.executable, HA_LOGFACILITY="none", **variables),
                stderr=said,
                timeout=120,
            )
        return code, (self.folder / "stderr").read_text()

    def shown(self, address: str) -> list[dict]:
        """What `ip` says about each place of an address."""
        links = json.loads(ip(self.host, "-json address show"))
        return [one | {"on": link["ifname"]} for link in links for one in link["addr_info"] if one["local"] == address]

    def labels(self) -> dict[str, int]:
        """The labels of single addresses of the network."""
        found = json.loads(ip(self.host, "-json addrlabel list"))
        return {one["address"]: one["label"] for one in found if one["address"].startswith("fd09:")}

    def source(self) -> str:
        """The source of a new IPv6 connection to the neighbour."""
        return json.loads(ip(self.host, "-json route get fd09::2"))[0]["prefsrc"]

    def setting(self, name: str, value: str = "") -> str:
        """Read a file below /proc/sys/net, after writing the value, if there is one."""
        script = f"{f'echo {value} >$0;' if value else ''} cat $0"
        return command("ip", "netns", "exec", self.host, "sh", "-c", script, f"/proc/sys/net/{name}").strip()


@pytest.fixture
def cable(tmp_path: Path) -> Iterator[Cable]:
    made = Cable(tmp_path)
    try:
        made.plug()
        yield made
    finally:
        for name in (made.host, made.neighbour):
            command("ip", "netns", "delete", name, check=False)


@pytest.mark.needs("heartbeat:IPaddr2")
@pytest.mark.parametrize(
    "given",
    [
        "ip=10.9.0.9",
        "ip=10.9.0.9 cidr_netmask=32 iflabel=web",
        "ip=10.9.0.9 cidr_netmask=255.255.255.128 nic=eth0:old broadcast=+",
        "ip=10.8.0.9 cidr_netmask=16 nic=eth0 noprefixroute=true",
        "ip=10.7.0.9 broadcast=10.7.0.77",
        "ip=fd09::9 nodad=true preferred_lft=0",
    ],
)
def test_it_sets_what_ipaddr2_sets_and_each_can_take_over_from_the_other(cable: Cable, given: str):
    address = given.split()[0].removeprefix("ip=")
    ip(cable.host, "route add 10.7.0.0/20 dev eth0")
    ip(cable.host, "route add 10.7.0.0/24 via 10.9.0.2")
    ip(cable.host, "route add 10.0.0.0/8 dev eth0")
    seen = []
    for starter, stopper in ((IPADDR2, ADDRESS), (ADDRESS, IPADDR2)):
        assert cable.call("start", given, starter)[0] == 0
        seen.append(cable.shown(address))
        assert cable.call("monitor", given, stopper)[0] == 0
        assert cable.call("stop", given, stopper)[0] == 0
        assert not cable.shown(address)
    assert len(seen[0]) == 1
    assert seen[1] == seen[0]


@pytest.mark.parametrize(
    ("given", "labels", "source"),
    [
        ("", {"fd09::3": 99}, "fd09::1"),
        ("lvs_ipv6_addrlabel=true lvs_ipv6_addrlabel_value=77", {"fd09::3": 77}, "fd09::1"),
        ("lvs_ipv6_addrlabel=false", {}, "fd09::3"),
    ],
)
def test_an_ipv6_address_does_not_become_a_source(cable: Cable, given: str, labels: dict[str, int], source: str):
    assert cable.call("start", f"ip=fd09::3 nodad=true {given}")[0] == 0
    assert (cable.labels(), cable.source()) == (labels, source)
    assert cable.call("stop", f"ip=fd09::3 {given}")[0] == 0
    assert (cable.labels(), cable.source()) == ({}, "fd09::1")


def test_a_stop_removes_the_label_of_a_lost_address_but_not_the_administrators(cable: Cable):
    ip(cable.host, "addrlabel add prefix fd09::4 label 44")
    for address in ("fd09::3", "fd09::4"):
        assert cable.call("start", f"ip={address} nodad=true")[0] == 0
        ip(cable.host, f"address delete {address}/64 dev eth0")
        assert cable.call("stop", f"ip={address}") == (0, "")
    assert cable.labels() == {"fd09::4": 44}


def test_an_address_that_was_started_without_a_label_runs_and_stops(cable: Cable):
    ip(cable.host, "address add fd09::3/64 dev eth0 nodad")
    assert cable.call("monitor", "ip=fd09::3") == (0, "")
    code, said = cable.call("stop", "ip=fd09::3")
    assert (code, "WARNING" in said, cable.shown("fd09::3")) == (0, False, [])


def test_operations_can_be_repeated(cable: Cable):
    operations = ("monitor", "stop", "validate-all", "start", "start", "monitor", "stop", "monitor", "promote")
    assert [cable.call(one, "ip=FD09:0::9 nodad=1")[0] for one in operations] == [7, 0, 0, 0, 0, 0, 0, 7, 3]


@pytest.mark.parametrize("address", ["10.9.0.9", "fd09::9"])
def test_the_neighbour_learns_the_new_place(cable: Cable, address: str):
    ip(cable.neighbour, f"neighbour replace {address} lladdr 02:00:00:00:00:99 dev eth0 nud stale")
    cable.setting("ipv6/conf/eth0/forwarding", "1")
    assert cable.call("start", f"ip={address}")[0] == 0
    until(lambda: HARDWARE in ip(cable.neighbour, f"neighbour show {address}"), LIMIT_MS)
    assert ("router" in ip(cable.neighbour, f"neighbour show {address}")) == (":" in address)


def test_announcements_go_on_after_the_start(cable: Cable):
    assert cable.call("start", "ip=10.9.0.9 arp_count=600 arp_interval=100")[0] == 0
    ip(cable.neighbour, "neighbour replace 10.9.0.9 lladdr 02:00:00:00:00:99 dev eth0 nud stale")
    until(lambda: HARDWARE in ip(cable.neighbour, "neighbour show 10.9.0.9"), LIMIT_MS)
    assert cable.call("stop", "ip=10.9.0.9")[0] == 0
    until(lambda: not command("ip", "netns", "pids", cable.host), LIMIT_MS)


@pytest.mark.parametrize("given", ["ip=10.9.0.2 run_arping=true", "ip=fd09::2"])
def test_the_address_of_another_host_is_not_taken(cable: Cable, given: str):
    code, said = cable.call("start", given)
    assert (code, "another host has" in said) == (1, True)
    assert not cable.shown(given.split()[0].removeprefix("ip="))


def test_a_stop_keeps_the_other_addresses_of_the_network(cable: Cable):
    for where in ("all", "eth0"):
        cable.setting(f"ipv4/conf/{where}/promote_secondaries", "0")
    for operation, address in (("start", "10.8.0.1"), ("start", "10.8.0.2"), ("stop", "10.8.0.1")):
        assert cable.call(operation, f"ip={address} nic=eth0 cidr_netmask=24")[0] == 0
    assert (len(cable.shown("10.8.0.1")), len(cable.shown("10.8.0.2"))) == (0, 1)
    assert cable.setting("ipv4/conf/eth0/promote_secondaries") == "0"


def test_the_copy_on_lo_of_a_server_behind_a_load_balancer_does_not_count(cable: Cable):
    ip(cable.host, "address add 10.9.0.9/32 dev lo")
    assert [cable.call(one, "ip=10.9.0.9")[0] for one in ("monitor", "start", "stop")] == [7, 0, 0]
    assert [one["on"] for one in cable.shown("10.9.0.9")] == ["lo"]


def test_without_a_carrier_it_fails_but_can_be_stopped(cable: Cable):
    assert cable.call("start", "ip=10.9.0.9")[0] == 0
    ip(cable.neighbour, "link set eth0 down")
    assert cable.call("monitor", "ip=10.9.0.9") == (1, "ocf-exit-reason:eth0 has no carrier\n")
    assert cable.call("monitor", "ip=10.9.0.9 watch_link=false")[0] == 0
    assert [cable.call(one, "ip=10.9.0.9")[0] for one in ("stop", "monitor", "start")] == [0, 7, 1]
    assert not cable.shown("10.9.0.9")


def test_an_interface_that_is_down_is_set_up_only_if_the_link_is_not_watched(cable: Cable):
    given = "ip=10.9.0.9 nic=eth0 cidr_netmask=24"
    ip(cable.host, "link set eth0 down")
    assert cable.call("start", given) == (1, "ocf-exit-reason:eth0 is down\n")
    assert cable.call("start", f"{given} watch_link=false")[0] == 0
    assert ip(cable.host, "link show eth0 up")


@pytest.mark.parametrize(
    ("given", "code", "words"),
    [
        ("ip=10.9.0.256", 6, "is not an IPv4 or IPv6 address"),
        ("ip=10.9.0.9 nic=eth7", 5, "no interface eth7"),
        ("ip=10.6.0.9", 1, "give nic and cidr_netmask"),
        ("ip=10.9.0.9 iflabel=twelve-chars", 5, "longer than 15"),
        ("ip=10.9.0.9 CRM_meta_clone_max=2", 6, "several nodes"),
    ],
)
def test_what_cannot_start_is_stopped_and_no_cause_for_fencing(cable: Cable, given: str, code: int, words: str):
    found, said = cable.call("start", given)
    assert (found, words in said) == (code, True)
    assert [cable.call(one, given)[0] for one in ("monitor", "stop")] == [7, 0]


def test_a_traced_operation_is_written_to_a_file(cable: Cable):
    assert cable.call("start", f"ip=10.9.0.9 trace_ra=1 trace_dir={cable.folder}")[0] == 0
    assert (cable.folder / "Address/vip.start").read_text() == "start vip\nINFO: added 10.9.0.9/24 to eth0\nexit 0\n"
