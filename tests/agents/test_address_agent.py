"""ocf:hashell:Address as a program, on a host with one neighbour. Both are network namespaces."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import hashelld
from hashelld.io.clock import Clock
from hashelld.model.addresses.floating import RESTORE, WAITS_UNTIL, Restore
from tests.io.build import until
from tests.labs.hosts.netns import command, ip
from tests.labs.loopback import environment
from tests.labs.waiting import let_pass


pytestmark = pytest.mark.needs("root", "ip")

ADDRESS = ("/bin/sh", str(Path(hashelld.__file__).parent / "agents/ocf/hashell/Address"))
IPADDR2 = ("/usr/lib/ocf/resource.d/heartbeat/IPaddr2",)
HARDWARE = "02:00:00:00:00:01"
LIMIT_MS = 60_000
PLACED = "nic=eth0 cidr_netmask=24"
DUMMY, VXLAN = "ifb", "vxlan id 3 dstport 4789"
"""Kinds of interfaces. Not every kernel has `dummy`; an `ifb` has the same flags. A `vxlan` has ARP."""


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

    def places(self, address: str) -> list[str]:
        """The interfaces that have an address."""
        return sorted(one["on"] for one in self.shown(address))

    def add_link(self, kind: str) -> None:
        """Give the host the interface `other`, which is up."""
        ip(self.host, "tuntap add other mode tun" if kind == "tun" else f"link add other type {kind}")
        ip(self.host, "link set other up")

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


@pytest.mark.parametrize(
    ("kind", "copy", "given"),
    [
        (DUMMY, "10.9.0.9/32", "cidr_netmask=32"),
        (DUMMY, "10.9.0.9/24", ""),
        (DUMMY, "10.9.0.9/24", "nic=eth0"),
        (DUMMY, "fd09::9/128", "cidr_netmask=128"),
        ("tun", "10.9.0.9/28", ""),
        ("tun", "fd09::9/64", "cidr_netmask=64"),
        (VXLAN, "10.9.0.9/32", "cidr_netmask=32"),
        (VXLAN, "fd09::9/112", ""),
        (VXLAN, "fd09::9/128", "nic=eth0 cidr_netmask=128"),
    ],
)
def test_a_copy_on_another_interface_is_not_the_resource(cable: Cable, kind: str, copy: str, given: str):
    address = copy.partition("/")[0]
    given = f"ip={address} nodad=true {given}"
    cable.add_link(kind)
    ip(cable.host, f"address add {copy} dev other")
    assert [cable.call(one, given)[0] for one in ("monitor", "start")] == [7, 0]
    assert cable.places(address) == ["eth0", "other"]
    ip(cable.host, "link set eth0 down")  # Now only the copy has a route.
    assert [cable.call(one, given)[0] for one in ("stop", "start")] == [0, 1]
    assert cable.places(address) == ["other"]


@pytest.mark.needs("heartbeat:IPaddr2")
def test_beside_a_copy_each_agent_stops_what_the_other_has_started(cable: Cable):
    given = "ip=10.9.0.9 cidr_netmask=32"
    cable.add_link(DUMMY)
    ip(cable.host, "address add 10.9.0.9/32 dev other")
    for starter, stopper in ((IPADDR2, ADDRESS), (ADDRESS, IPADDR2)):
        assert [cable.call(one, given, starter)[0] for one in ("monitor", "start")] == [7, 0]
        assert cable.places("10.9.0.9") == ["eth0", "other"]
        assert cable.call("stop", given, stopper)[0] == 0
        assert cable.places("10.9.0.9") == ["other"]


def test_copies_do_not_vouch_for_each_other_and_stay_when_the_network_has_gone(cable: Cable):
    cable.add_link(DUMMY)
    for copy in ("10.9.0.8/24", "10.9.0.9/24"):
        ip(cable.host, f"address add {copy} dev other")
    ip(cable.host, "address add 10.9.0.9/24 dev lo")
    ip(cable.host, "address add fd09::9/64 dev other")
    ip(cable.host, "link set eth0 down")
    for address, places in (("10.9.0.9", ["lo", "other"]), ("fd09::9", ["other"])):
        assert [cable.call(one, f"ip={address}")[0] for one in ("start", "stop")] == [1, 0]
        assert cable.places(address) == places


def test_the_kind_of_an_interface_and_of_its_master_is_read(cable: Cable):
    """That is how a VRF and its ports are known. Not every kernel has VRFs."""
    cable.add_link("bridge")
    ip(cable.host, "link set eth0 master other")
    code = "from hashelld.io.addresses.netlink import link; print(link('eth0').driver, link('eth0').master_driver)"
    assert command("ip", "netns", "exec", cable.host, sys.executable, "-c", code) == "veth bridge\n"


def test_a_tunnel_into_the_network_gets_the_address(cable: Cable):
    cable.add_link(DUMMY)
    ip(cable.host, "address add 10.9.0.17/28 dev other")
    assert cable.call("start", "ip=10.9.0.20")[0] == 0
    assert cable.places("10.9.0.20") == ["other"]
    ip(cable.host, "address add 10.9.0.21/28 dev other")  # As an older daemon does.
    assert [cable.call("stop", f"ip={one}")[0] for one in ("10.9.0.20", "10.9.0.21")] == [0, 0]
    assert cable.places("10.9.0.20") + cable.places("10.9.0.21") == []


@pytest.mark.parametrize("first", ["start", "monitor"])
@pytest.mark.parametrize(("address", "own", "prefix"), [("10.9.0.9", "10.9.0.1/24", 32), ("fd09::9", "fd09::1/64", 64)])
def test_a_stop_finds_its_address_after_the_network_has_moved(
    cable: Cable, first: str, address: str, own: str, prefix: int
):
    """With `monitor`, an older daemon has added the address, and a newer one has probed it."""
    given = f"ip={address} cidr_netmask={prefix} nodad=true"
    if first == "monitor":
        ip(cable.host, f"address add {address}/{prefix} dev eth0")
    assert cable.call(first, given)[0] == 0
    cable.add_link(VXLAN)
    ip(cable.host, f"address delete {own} dev eth0")
    ip(cable.host, f"address add {own} dev other")
    assert [cable.call(one, given)[0] for one in ("monitor", "stop")] == [0, 0]
    assert cable.places(address) == []
    assert (cable.folder / f"Address-{address}-{prefix}").read_text() == ""


@pytest.mark.parametrize("change", ["link set eth0 down", "address delete 10.9.0.1/24 dev eth0"])
def test_a_stop_finds_the_address_of_an_older_daemon_without_a_route(cable: Cable, change: str):
    ip(cable.host, "address add 10.9.0.9/32 dev eth0")
    ip(cable.host, change)
    assert cable.call("stop", "ip=10.9.0.9 cidr_netmask=32")[0] == 0
    assert cable.places("10.9.0.9") == []


def test_a_stop_finds_its_address_on_a_renamed_interface(cable: Cable):
    assert cable.call("start", "ip=10.9.0.9 nic=eth0")[0] == 0
    ip(cable.host, "link set eth0 down")
    ip(cable.host, "link set eth0 name lan")
    assert cable.call("stop", "ip=10.9.0.9 nic=eth0")[0] == 0
    assert cable.places("10.9.0.9") == []


def test_a_probe_records_the_place_although_a_parameter_is_wrong(cable: Cable):
    ip(cable.host, "address add 10.9.0.9/24 dev eth0")
    assert cable.call("monitor", "ip=10.9.0.9 arp_count=many")[0] == 1
    assert (cable.folder / "Address-10.9.0.9").read_text().endswith("/24\n")


def test_it_starts_and_stops_if_its_place_cannot_be_recorded(cable: Cable):
    (cable.folder / "Address-10.9.0.9").mkdir()
    code, said = cable.call("start", "ip=10.9.0.9")
    assert (code, "WARNING: cannot write" in said, cable.places("10.9.0.9")) == (0, True, ["eth0"])
    assert (cable.call("stop", "ip=10.9.0.9")[0], cable.places("10.9.0.9")) == (0, [])


def test_proto_chooses_among_the_routes(cable: Cable):
    cable.add_link(VXLAN)
    ip(cable.host, "address add 10.8.0.1/24 dev other")  # An interface loses its routes with its last address.
    ip(cable.host, "route add 10.9.0.0/28 dev other proto static")
    for proto, place in (("", "other"), ("kernel", "eth0"), ("4", "other")):
        assert cable.call("start", f"ip=10.9.0.9 proto={proto}")[0] == 0
        assert cable.places("10.9.0.9") == [place]
        assert cable.call("stop", "ip=10.9.0.9 proto=mistake")[0] == 0
    code, said = cable.call("start", "ip=10.9.0.9 proto=bgp")
    assert (code, "no route with proto=bgp" in said, cable.places("10.9.0.9")) == (1, True, [])


@pytest.mark.parametrize("given", ["nic=eth0 cidr_netmask=64", "nic=eth0"])
def test_a_start_says_that_ipv6_is_disabled(cable: Cable, given: str):
    given = f"ip=fd09::9 {given}"
    cable.setting("ipv6/conf/eth0/disable_ipv6", "1")
    code, said = cable.call("start", given)
    assert (code, "IPv6 is disabled on eth0" in said) == (1, True)
    assert cable.call("stop", given) == (0, "")


def test_a_start_says_that_only_the_route_is_missing(cable: Cable):
    ip(cable.host, "route delete 10.9.0.0/24")
    code, said = cable.call("start", "ip=10.9.0.9")
    assert (code, "eth0 is in the network of 10.9.0.9, but has no route to it" in said) == (1, True)


def test_a_start_says_that_the_mtu_is_too_small_for_ipv6(cable: Cable):
    ip(cable.host, "link set eth0 mtu 1000")
    code, said = cable.call("start", "ip=fd09::9 nic=eth0 cidr_netmask=64")
    assert (code, "eth0 has no IPv6: its MTU is below 1280" in said) == (1, True)


def test_a_start_says_that_the_interface_has_the_address_with_another_prefix(cable: Cable):
    ip(cable.host, "address add fd09::9/128 dev eth0")
    code, said = cable.call("start", "ip=fd09::9")
    assert (code, "cannot add fd09::9/64 to eth0: it already has fd09::9/128" in said) == (1, True)


def test_a_refusal_has_the_step_and_the_kernels_own_words(cable: Cable):
    ip(cable.host, "link add other type vxlan id 3 dstport 4789")
    ip(cable.host, "link add rival type vxlan id 4 dstport 4789 gbp")
    ip(cable.host, "link set rival up")
    code, said = cable.call("start", "ip=10.8.0.9 nic=other cidr_netmask=24 watch_link=false")
    assert (code, said) == (1, "ocf-exit-reason:cannot set other up: Address already in use\n")
    code, said = cable.call("start", "ip=::1 nic=eth0 cidr_netmask=128")
    assert (code, "cannot add ::1/128 to eth0: " in said) == (1, True)
    by_ip = subprocess.run(
        ["ip", "-n", cable.host, "address", "add", "::1/128", "dev", "eth0"],
        capture_output=True,
        text=True,
        check=False,
    )
    assert said.rpartition("eth0: ")[2].strip() in by_ip.stderr


def test_only_a_lack_of_rights_is_called_so(cable: Cable):
    code, said = cable.call("start", "ip=10.9.0.9", ("setpriv", "--bounding-set=-net_admin", *ADDRESS))
    assert (code, "needs root" in said) == (4, True)


def test_without_a_carrier_it_fails_but_can_be_stopped(cable: Cable):
    assert cable.call("start", "ip=10.9.0.9")[0] == 0
    ip(cable.neighbour, "link set eth0 down")
    assert cable.call("monitor", "ip=10.9.0.9") == (1, "ocf-exit-reason:eth0 has no carrier\n")
    assert cable.call("monitor", "ip=10.9.0.9 watch_link=false")[0] == 0
    assert [cable.call("monitor", f"ip=10.9.0.9 check_link_status={one}")[0] for one in ("true", "false")] == [1, 0]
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
        ("ip=10.9.0.9 cidr_netmask=22", 1, "cidr_netmask=22 does not fit 10.9.0.0/24 on eth0: remove cidr_netmask"),
        ("ip=fd09::9 cidr_netmask=24", 1, "cidr_netmask=24 does not fit fd09::/64 on eth0"),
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


def terms(wait_ms: int = 30_000) -> tuple[str, ...]:
    """The agent, called as the daemon calls a monitor that may put the address back."""
    return ("env", f"{WAITS_UNTIL}={Clock().now() + wait_ms}", f"{RESTORE}={Restore.ALLOWED}", *ADDRESS)


def start_and_flush(cable: Cable, *addresses: str) -> None:
    for one in addresses:
        assert cable.call("start", f"ip={one} {PLACED}")[0] == 0
    ip(cable.host, "-4 address flush dev eth0")


def test_nothing_waits_where_the_node_has_never_had_an_address(cable: Cable):
    """Another floating address is none of its own."""
    ip(cable.host, "-4 address flush dev eth0")
    start_and_flush(cable, "10.9.0.8", "10.9.0.9")
    assert cable.call("monitor", f"ip=10.9.0.9 {PLACED}", terms())[0] == 0


def test_a_service_does_not_stay_down_for_an_own_address_that_never_returns(cable: Cable):
    start_and_flush(cable, "10.9.0.9")
    given = f"ip=10.9.0.9 {PLACED} CRM_meta_timeout=300"
    assert (cable.call("monitor", given, terms(1_500))[0], cable.places("10.9.0.9")) == (7, [])
    assert cable.call("start", given)[0] == 1  # So that another node is tried.
    code, said = cable.call("start", given)
    assert (code, "has lost its own address" in said, cable.places("10.9.0.9")) == (0, True, ["eth0"])
    assert cable.call("stop", given)[0] == 0
    assert "has lost" not in cable.call("start", given)[1]


def test_a_start_waits_for_the_own_address_that_the_probe_has_seen(cable: Cable):
    assert cable.call("monitor", f"ip=10.9.0.9 {PLACED}")[0] == 7
    ip(cable.host, "-4 address flush dev eth0")
    with ThreadPoolExecutor(1) as pool:
        started = pool.submit(cable.call, "start", f"ip=10.9.0.9 {PLACED}")
        let_pass(1.2)
        ip(cable.host, "address add 10.9.0.1/24 dev eth0")
    assert (started.result()[0], cable.shown("10.9.0.9")[0].get("secondary")) == (0, True)


def test_a_monitor_puts_back_neither_what_was_stopped_nor_what_another_host_has(cable: Cable):
    given = "ip=fd09::9 CRM_meta_interval=10000"
    assert [cable.call(one, f"{given} nodad=true")[0] for one in ("start", "stop")] == [0, 0]
    assert cable.call("monitor", given, terms())[0] == 7
    assert cable.call("start", f"{given} nodad=true")[0] == 0
    ip(cable.host, "address delete fd09::9/64 dev eth0")
    ip(cable.neighbour, "address add fd09::9/64 dev eth0 nodad")
    code, said = cable.call("monitor", given, terms())
    assert (code, "another host has fd09::9" in said, cable.places("fd09::9")) == (7, True, [])


@pytest.mark.parametrize(("wait_ms", "code", "places"), [(30_000, 0, ["eth0"]), (-1, 7, [])])
def test_the_permission_to_put_back_lapses(cable: Cable, wait_ms: int, code: int, places: list[str]):
    assert cable.call("start", "ip=10.9.0.9")[0] == 0
    ip(cable.host, "address delete 10.9.0.9/24 dev eth0")
    assert (cable.call("monitor", "ip=10.9.0.9", terms(wait_ms))[0], cable.places("10.9.0.9")) == (code, places)
