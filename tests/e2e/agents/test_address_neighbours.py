"""A floating address does no harm to its network: it is not the node's source, and nobody else has it unnoticed."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing

import msgspec
import pytest
from msgspec.structs import replace

from hashell.client.zmq import ZmqClient
from hashell.cluster.deep_check.messages import NodeReport
from hashell.cluster.deep_check.plan import DeepCheckPlan
from hashell.cluster.deep_check.verdict import judge
from hashell.settings import CHECK_NODE, SOCKET_DEFAULT
from hashelld.model.ids import NodeId
from hashelld.wire.client import CibIs, GetCib, GetStatus, StatusIs, view_of
from tests.labs.hosts.netns import Host, Network, file_of, ip
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip")]

TIMERS = {"keepalive": "500ms", "warntime": "2s", "deadtime": "4s", "initdead": "120s", "restart_grace": "120s"}
LIMIT_S = 60.0
OWN, FIRST, SECOND, V6 = "10.211.56.1", "10.211.56.24", "10.211.56.25", "fd56::24"
STRANGER = "02:00:00:00:00:99"
CONFIGURATION = f"""
property stonith-enabled=false
primitive first ocf:hashell:Address params ip={FIRST} nic=eth1 cidr_netmask=24 op monitor interval=1h
primitive second ocf:hashell:Address params ip={SECOND} nic=eth1 cidr_netmask=24 iflabel=b op monitor interval=1h
primitive v6 ocf:hashell:Address params ip={V6} nic=eth1 cidr_netmask=64 nodad=true op monitor interval=1h
group web first second v6
location home web 200: node1
"""


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    """The addresses are on a second network, without heartbeats. The client is in it, too."""
    with Network(tmp_path_factory.mktemp("neighbours")) as made:
        made.share_key()
        ip(made.switch, "link add br1 up type bridge forward_delay 0 mcast_snooping 0")
        for host in made.hosts.values():
            host.write("/etc/hashell/hashelld.toml", file_of(host, made.hosts, "two_node = true", TIMERS))
            host.boot()
        for number, namespace in enumerate((made["node1"].namespace, made["node2"].namespace, made.client), start=1):
            ip(made.switch, f"link add to-{number} master br1 up type veth peer eth1 netns {namespace}")
            ip(namespace, f"link set eth1 address {STRANGER if number == 3 else f'02:00:00:00:00:0{number}'} up")
            ip(namespace, f"address add 10.211.56.{number}/24 dev eth1")
            ip(namespace, f"address add fd56::{number}/64 dev eth1 nodad")
        for host in made.hosts.values():
            host.start_daemon()
        load = ("configure", "load", "update", "-")
        wait_until(lambda: made["node1"].shell(*load, text=CONFIGURATION).code == 0, LIMIT_S, "the commit", 0.5)
        yield made


@pytest.fixture
def node1(network: Network) -> Host:
    """It has the addresses, and watches them."""
    host = network["node1"]
    host.shell("resource", "cleanup").ok()
    await_all(host)
    host.shell("--wait", "resource", "start", "web").ok()
    return host


def await_all(host: Host) -> None:
    wait_until(lambda: all(map(host.has, (FIRST, SECOND, V6))), LIMIT_S, f"{host.name} has the addresses", 0.1)


def log(host: Host) -> str:
    return host.path("/var/lib/hashell/log").read_text()


def told(host: Host) -> tuple[StatusIs, CibIs]:
    with closing(ZmqClient(f"/proc/{host.pid}/root{SOCKET_DEFAULT}")) as client:
        status, cib = client.ask(GetStatus()), client.ask(GetCib())
    assert isinstance(status, StatusIs)
    assert isinstance(cib, CibIs)
    return status, cib


def source(host: Host, to: str = "10.211.56.3") -> str:
    return json.loads(ip(host.namespace, f"-json route get {to}"))[0]["prefsrc"]


def after_own(host: Host) -> str:
    return ip(host.namespace, "-4 -brief address show eth1").partition(f" {OWN}/")[2]


def test_addresses_wait_for_the_own_ones_although_they_need_no_route(node1: Host):
    stops = log(node1).count("operation=stop")
    ip(node1.namespace, "address flush dev eth1 scope global")
    let_pass(1.2)
    assert not any(map(node1.has, (FIRST, SECOND, V6)))
    ip(node1.namespace, f"address add {OWN}/24 dev eth1")
    ip(node1.namespace, "address add fd56::1/64 dev eth1 nodad")
    await_all(node1)
    assert (source(node1), source(node1, "fd56::3"), log(node1).count("operation=stop")) == (OWN, "fd56::1", stops)


def test_addresses_leave_a_node_whose_own_one_stays_away(network: Network, node1: Host):
    added = log(node1).count(f"added {FIRST}")
    ip(node1.namespace, "-4 address flush dev eth1")
    await_all(network["node2"])
    assert log(node1).count(f"added {FIRST}") == added
    assert not node1.has(FIRST)
    ip(node1.namespace, f"address add {OWN}/24 dev eth1")
    await_all(node1)
    assert source(node1) == OWN


def test_addresses_make_way_for_an_own_one_that_comes_after_them(node1: Host):
    stops = log(node1).count("operation=stop")
    node1.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/eth1/promote_secondaries").ok()
    ip(node1.namespace, f"address delete {OWN}/24 dev eth1")
    node1.run("sh", "-c", "echo 0 >/proc/sys/net/ipv4/conf/eth1/promote_secondaries").ok()
    ip(node1.namespace, f"address add {OWN}/24 dev eth1")
    wait_until(lambda: source(node1) == OWN, LIMIT_S, "the own address is the source", 0.1)
    await_all(node1)
    assert ("eth1:b" in ip(node1.namespace, "address show"), log(node1).count("operation=stop")) == (True, stops)


def test_an_address_that_has_made_way_outlasts_the_later_one(node1: Host):
    promote = "echo {} >/proc/sys/net/ipv4/conf/eth1/promote_secondaries"
    node1.run("sh", "-c", promote.format(1)).ok()
    ip(node1.namespace, f"address delete {OWN}/24 dev eth1")
    node1.run("sh", "-c", promote.format(0)).ok()
    ip(node1.namespace, "address add 10.211.56.9/24 dev eth1")
    wait_until(lambda: source(node1) == "10.211.56.9", LIMIT_S, "the later address is the source", 0.1)
    await_all(node1)
    ip(node1.namespace, "address delete 10.211.56.9/24 dev eth1")
    has_stayed = node1.has(FIRST) and node1.has(SECOND)
    ip(node1.namespace, f"address add {OWN}/24 dev eth1")
    wait_until(lambda: source(node1) == OWN, LIMIT_S, "the own address is the source", 0.1)
    assert has_stayed


def test_an_address_that_a_route_names_as_its_source_keeps_its_place_and_the_route(node1: Host):
    node1.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/eth1/promote_secondaries").ok()
    ip(node1.namespace, f"address delete {OWN}/24 dev eth1")
    ip(node1.namespace, f"route add 10.211.99.0/24 via 10.211.56.3 src {FIRST}")
    ip(node1.namespace, f"address add {OWN}/24 dev eth1")
    wait_until(lambda: SECOND in after_own(node1), LIMIT_S, "the other address has made way", 0.1)
    assert FIRST in ip(node1.namespace, "route show 10.211.99.0/24")
    ip(node1.namespace, "route delete 10.211.99.0/24")
    node1.shell("--wait", "resource", "restart", "web").ok()
    assert source(node1) == OWN


def adding(address: str, more: str = "") -> tuple[str, ...]:
    return ("configure", "primitive", "new", "ocf:hashell:Address", "params", f"ip={address}", *more.split())


@pytest.mark.parametrize(("address", "more"), [("10.211.56.3", ""), ("fd56::3", ""), ("10.211.56.3", "nic=eth1")])
def test_an_address_of_another_machine_is_refused(node1: Host, address: str, more: str):
    ran = node1.shell(*adding(address, more))
    assert (ran.code, STRANGER in ran.err, "--force" in ran.err, node1.has(address)) == (1, True, True, False)


def test_a_change_is_refused_alike_and_a_dry_run_warns(node1: Host):
    change = ("resource", "param", "second", "set", "ip", "10.211.56.3")
    assert STRANGER in node1.shell(*change).err
    ran = node1.shell("--dry-run", *change).ok()
    assert STRANGER in ran.out + ran.err
    assert node1.has(SECOND)


def test_an_address_that_would_not_start_is_only_warned_of(node1: Host):
    ran = node1.shell(*adding("10.211.56.3", "meta target-role=Stopped")).ok()
    node1.shell("configure", "delete", "new").ok()
    assert STRANGER in ran.out + ran.err


def test_an_address_that_a_node_has_is_taken_over(network: Network, node1: Host):
    """As keepalived has it with `use_vmac`."""
    namespace = network["node2"].namespace
    ip(namespace, "link add vrrp link eth1 address 00:00:5e:00:01:07 up type macvlan")
    ip(namespace, "address add 10.211.56.30/24 dev vrrp")
    wait_until(lambda: "00:00:5e:00:01:07" in told(node1)[0].checks[NodeId("node2")].hardware, LIMIT_S, "the report")
    ran = node1.shell(*adding("10.211.56.30")).ok()
    node1.shell("--force", "--wait", "configure", "delete", "new").ok()
    ip(namespace, "link delete vrrp")
    assert "another machine" not in ran.out + ran.err


ANSWERS_ALL = """
import socket
raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
raw.bind(("eth1", 0x806))
own = raw.getsockname()[4]
print(flush=True)
for _ in range(100):
    asked = raw.recv(42)
    raw.send(asked[6:12] + own + asked[12:21] + b"\\2" + own + asked[38:42] + asked[22:32])
"""


@pytest.mark.parametrize(
    ("address", "more"),
    [("10.211.56.31", ""), ("10.211.66.31", "nic=eth1"), ("10.211.66.0", "nic=eth1 cidr_netmask=32")],
)
def test_a_router_that_answers_for_every_address_has_none(network: Network, node1: Host, address: str, more: str):
    words = ["ip", "netns", "exec", network.client, sys.executable, "-c", ANSWERS_ALL]
    with subprocess.Popen(words, stdout=subprocess.PIPE) as proxy:
        try:
            assert proxy.stdout is not None
            proxy.stdout.readline()
            ran = node1.shell("--dry-run", *adding(address, more)).ok()
        finally:
            proxy.kill()
    assert STRANGER not in ran.out + ran.err


def test_a_machine_with_addresses_outside_of_the_network_is_no_proxy(network: Network, node1: Host):
    for host in (30, 31):
        ip(network.client, f"address add 10.211.66.{host}/32 dev eth1")
    assert STRANGER in node1.shell(*adding("10.211.66.31", "nic=eth1 cidr_netmask=32")).err


def test_a_user_without_raw_sockets_adds_an_address(node1: Host):
    without = ("setpriv", "--bounding-set=-net_raw", sys.executable, "-m", "hashell", "--dry-run")
    node1.run(*without, *adding("10.211.56.3")).ok()


def duplicates(host: Host) -> list[str]:
    return [one["text"] for one in host.status()["findings"] if one["kind"] == "duplicate"]


def test_a_duplicate_is_reported_after_a_move_until_it_is_gone(network: Network, node1: Host):
    node2, held = network["node2"], (f"{FIRST}/24 dev eth1", f"{V6}/64 dev eth1 nodad")
    for one in held:
        ip(network.client, f"address add {one}")
    node1.shell("--wait", "node", "standby", "node1").ok()
    await_all(node2)
    wait_until(lambda: len(duplicates(node1)) == 2, LIMIT_S, "the findings", 0.2)
    assert all(STRANGER in text for text in duplicates(node1))
    assert "another machine" in node1.shell("check").out
    assert "event=address.duplicate resource=first" in log(node2)
    for one in held:
        ip(network.client, f"address delete {one}")
    wait_until(lambda: not duplicates(node1), LIMIT_S, "the findings have gone", 0.2)
    node1.shell("node", "online", "node1").ok()
    await_all(node1)
    assert "event=address.duplicate resource=second" not in log(node1) + log(node2)


def deep_findings(network: Network) -> dict[str, str]:
    """The parts of `readiness --deep`, without ssh between them."""
    status, cib = told(network["node1"])
    requests = DeepCheckPlan(view_of(status, cib.cib), {}).requests(b"key", is_pacemaker=False)
    texts = {node: msgspec.json.encode(replace(one, tasks=())).decode() for node, one in requests.items()}
    answers = {node: network[node].shell(CHECK_NODE, text=text).ok().out for node, text in texts.items()}
    reports = {node: msgspec.json.decode(text, type=NodeReport) for node, text in answers.items()}
    check = judge({node: replace(one, tasks=()) for node, one in requests.items()}, reports)
    return {one.resources[0]: one.text for one in check.findings}


def test_the_deep_check_asks_for_running_and_stopped_addresses(network: Network, node1: Host):
    stopped = "primitive new ocf:heartbeat:IPaddr2 params ip=10.211.56.40 meta target-role=Stopped"
    node1.shell("--force", "configure", *stopped.split()).ok()
    ip(network["node2"].namespace, f"address add {FIRST}/32 dev lo")  # As behind a load balancer.
    network["node2"].run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore").ok()
    assert deep_findings(network) == {}
    held = (f"{SECOND}/24 dev eth1", "10.211.56.40/24 dev eth1", f"{V6}/64 dev eth1 nodad")
    for one in held:
        ip(network.client, f"address add {one}")
    found = deep_findings(network)
    for one in held:
        ip(network.client, f"address delete {one}")
    assert {name for name, text in found.items() if STRANGER in text} == {"second", "new", "v6"} == set(found)
    assert not any(FIRST in text for text in duplicates(node1))
    ip(network["node2"].namespace, f"address delete {FIRST}/32 dev lo")
    node1.shell("--force", "configure", "delete", "new").ok()


def test_force_adds_it_anyway(node1: Host):
    node1.shell("--force", *adding("10.211.56.3")).ok()
    node1.shell("--force", "--wait", "configure", "delete", "new").ok()
