"""ocf:hashell:Address in three daemons. The addresses are on a second network, which carries no heartbeats."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator

import pytest

from tests.labs.hosts.netns import Network, file_of, ip
from tests.labs.hosts.pair import Pair
from tests.labs.waiting import let_pass, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip")]

NAMES = ("node1", "node2", "node3")
TIMERS = {"keepalive": "500ms", "warntime": "2s", "deadtime": "6s", "initdead": "120s", "restart_grace": "120s"}
LIMIT_S = 120.0
V4, V6 = "10.211.56.24", "fd56::24"
CONFIGURATION = f"""
property stonith-enabled=false
primitive v4 ocf:hashell:Address params ip={V4} iflabel=web op monitor interval=1h
primitive v6 ocf:hashell:Address params ip={V6} nodad=true op monitor interval=1h
group web v4 v6
location first web 200: node1
location second web 100: node2
"""
"""No monitor comes by itself while a test runs."""


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    folder = tmp_path_factory.mktemp("address")
    with Network(folder, NAMES) as made:
        made.share_key()
        ip(made.switch, "link add br1 up type bridge forward_delay 0 mcast_snooping 0")
        for number, host in enumerate(made.hosts.values(), start=1):
            host.write("/etc/hashell/hashelld.toml", file_of(host, made.hosts, "", TIMERS))
            host.boot()
            ip(made.switch, f"link add to-{host.name} master br1 up type veth peer eth1 netns {host.namespace}")
            ip(host.namespace, "link set eth1 up")
            ip(host.namespace, f"address add 10.211.56.{number}/24 dev eth1")
            ip(host.namespace, f"address add fd56::{number}/64 dev eth1 nodad")
            host.start_daemon()
        load = ("configure", "load", "update", "-")
        wait_until(lambda: made["node1"].shell(*load, text=CONFIGURATION).code == 0, LIMIT_S, "the commit", 0.5)
        yield made


def log(network: Network, name: str) -> str:
    return network[name].path("/var/lib/hashell/log").read_text()


def await_only(network: Network, *names: str) -> None:
    """Wait until these nodes have both addresses, and the others have none."""

    def is_so() -> bool:
        shown = {name: ip(network[name].namespace, "-o address show") for name in NAMES}
        return all((f" {one}/" in shown[name]) == (name in names) for name in NAMES for one in (V4, V6))

    wait_until(is_so, LIMIT_S, f"the addresses are on {names}", 0.1)


def await_idle(network: Network) -> None:
    """Wait until node1 has the addresses, and watches them."""
    await_only(network, "node1")
    network["node1"].shell("--wait", "resource", "start", "web").ok()


def await_more(network: Network, name: str, text: str, before: str) -> None:
    wait_until(lambda: log(network, name).count(text) > before.count(text), LIMIT_S, f"{name} logs {text}")


def test_the_daemon_sets_the_addresses_and_moves_them(network: Network):
    await_only(network, "node1")
    assert "eth1:web" in ip(network["node1"].namespace, "address show")
    network["node1"].shell("node", "standby", "node1").ok()
    await_only(network, "node2")
    network["node1"].shell("node", "online", "node1").ok()
    await_only(network, "node1")


def stops(network: Network) -> int:
    return sum(log(network, name).count("operation=stop") for name in NAMES)


@pytest.mark.parametrize(("resource", "address"), [("v4", f"{V4}/24"), ("v6", f"{V6}/64")])
def test_a_removed_address_is_put_back_and_nothing_restarts(network: Network, resource: str, address: str):
    await_idle(network)
    stopped = stops(network)
    for _ in range(2):
        before = log(network, "node1")
        ip(network["node1"].namespace, f"address delete {address} dev eth1")
        await_more(network, "node1", f"event=address.restored resource={resource}", before)
        await_only(network, "node1")
    assert "eth1:web" in ip(network["node1"].namespace, "address show")
    assert stops(network) == stopped


def test_a_floating_address_comes_back_behind_the_own_one(network: Network):
    """A network manager removes all addresses, and has to wait for DHCP."""
    await_idle(network)
    namespace, before, stopped = network["node1"].namespace, log(network, "node1"), stops(network)
    ip(namespace, "-4 address flush dev eth1")
    let_pass(0.5)
    ip(namespace, "address add 10.211.56.1/24 dev eth1")
    await_more(network, "node1", "event=address.restored resource=v4", before)
    assert "src 10.211.56.1 " in ip(namespace, "route get 10.211.56.2")
    assert stops(network) == stopped


def test_an_address_that_keeps_being_removed_fails(network: Network):
    await_idle(network)
    host = network["node1"]

    def remove() -> bool:
        ip(host.namespace, f"address delete {V4}/24 dev eth1", check=False)
        return "it keeps being removed" in log(network, "node1")

    wait_until(remove, LIMIT_S, "the monitor fails", 0.1)
    host.shell("--wait", "resource", "cleanup").ok()


def test_an_unmanaged_address_is_left_to_the_administrator(network: Network):
    await_idle(network)
    host = network["node1"]
    host.shell("--wait", "resource", "unmanage", "web").ok()
    before = log(network, "node1")
    ip(host.namespace, f"address delete {V4}/24 dev eth1")
    await_more(network, "node1", f"{V4} is not on this node", before)
    assert not host.has(V4)
    host.shell("resource", "manage", "web").ok()
    await_only(network, "node1")
    host.shell("--wait", "resource", "cleanup").ok()


def test_a_node_without_quorum_does_not_put_back_what_it_keeps_frozen(network: Network):
    await_idle(network)
    host = network["node1"]
    host.shell("configure", "property", "no-quorum-policy=freeze").ok()
    before, (switch, port) = log(network, "node1"), host.wire
    ip(switch, f"link set {port} down")
    await_more(network, "node1", "event=quorum.lost", before)
    ip(host.namespace, f"address delete {V4}/24 dev eth1")
    await_more(network, "node1", f"{V4} is not on this node", before)
    assert not host.has(V4)
    ip(switch, f"link set {port} up")
    wait_until(lambda: host.shell("--wait", "resource", "cleanup").code == 0, LIMIT_S, "node1 has joined", 0.5)
    host.shell("configure", "property", "no-quorum-policy=stop").ok()


@pytest.mark.parametrize("where", ["switch", "node"])
def test_a_link_that_is_away_for_a_moment_costs_nothing(network: Network, where: str):
    await_idle(network)
    host, before, stopped = network["node1"], log(network, "node1"), stops(network)
    namespace, link = (network.switch, "to-node1") if where == "switch" else (host.namespace, "eth1")
    ip(namespace, f"link set {link} down")
    await_more(network, "node1", "event=watch.noticed resource=v4", before)
    let_pass(0.3)
    ip(namespace, f"link set {link} up")
    ip(host.namespace, "address replace fd56::1/64 dev eth1 nodad")  # IPv6 addresses go with the interface.
    await_only(network, "node1")
    let_pass(2)  # An alarm right after the end of the monitor would not be logged.
    assert stops(network) == stopped


def test_a_link_that_is_mostly_away_fails(network: Network):
    await_idle(network)

    def flap() -> bool:
        ip(network.switch, "link set to-node1 up")
        let_pass(0.1)
        ip(network.switch, "link set to-node1 down")
        return network["node2"].has(V4) or stops(network) > stopped

    stopped = stops(network)
    wait_until(flap, LIMIT_S, "the address is stopped", 1.5)
    ip(network.switch, "link set to-node1 up")
    network["node1"].shell("--wait", "resource", "cleanup").ok()


def test_the_addresses_follow_the_links_and_outlive_a_restart_of_the_switch(network: Network):
    await_idle(network)
    ip(network.switch, "link set to-node1 down")
    await_only(network, "node2")
    before = log(network, "node3")
    for name in ("node3", "node2"):
        ip(network.switch, f"link set to-{name} down")
    await_more(network, "node3", "eth1 has no carrier", before)
    await_only(network)
    ip(network.switch, "link set to-node3 up")
    await_only(network, "node3")
    for name in ("node2", "node1"):
        ip(network.switch, f"link set to-{name} up")
        await_only(network, name)


def test_a_new_daemon_finds_the_addresses_and_watches_them(network: Network):
    await_only(network, "node1")
    host, before = network["node1"], log(network, "node1")
    os.kill(Pair(network).daemon_pid("node1"), signal.SIGKILL)
    wait_until(lambda: host.shell("status").code != 0, LIMIT_S, "the daemon has ended")
    host.start_daemon()
    await_more(network, "node1", "resource=v4 operation=probe", before)
    assert log(network, "node1").count('text="removed') == before.count('text="removed')
    ip(host.namespace, f"address delete {V4}/24 dev eth1")
    await_only(network, "node1")


def test_a_start_that_times_out_is_followed_by_a_stop(network: Network):
    host, before = network["node1"], log(network, "node1")
    text = (
        "primitive slow ocf:hashell:Address params ip=10.211.56.25 arp_bg=false arp_count=9999 op start timeout=1s"
        " meta keep-trying=false\n"
        "location only-first slow rule -inf: #uname ne node1\n"
    )
    host.shell("configure", "load", "update", "-", text=text).ok()
    await_more(network, "node1", "resource=slow operation=stop", before)
    assert "timed out after 1s" in log(network, "node1")
    assert not host.has("10.211.56.25")


def test_the_refresh_of_the_first_monitor_does_not_end_the_announcements_of_the_start(network: Network):
    address, wrong, neighbour = "10.211.56.26", "02:00:00:00:00:99", network["node2"].namespace
    text = (
        f"primitive long ocf:hashell:Address params ip={address} arp_count=9999 arp_count_refresh=1"
        " op monitor interval=1h\nlocation only long inf: node1\n"
    )
    network["node1"].shell("--wait", "configure", "load", "update", "-", text=text).ok()
    let_pass(1)
    ip(neighbour, f"neighbour replace {address} lladdr {wrong} dev eth1 nud stale")
    wait_until(lambda: wrong not in ip(neighbour, f"neighbour show {address}"), 20, "another announcement")
    network["node1"].shell("--force", "--wait", "configure", "delete", "long").ok()


def test_the_shell_calls_the_agent_as_a_program(network: Network):
    await_only(network, "node1")
    assert "watch_link" in network["node1"].shell("ra", "info", "Address").ok().out
    network["node1"].shell("ra", "validate", "Address", f"ip={V4}").ok()
    assert "no interface eth7" in network["node1"].shell("ra", "validate", "Address", f"ip={V4}", "nic=eth7").err
