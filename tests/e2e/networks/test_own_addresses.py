"""Two daemons speak from their own addresses, while these and others come and go. One lab serves all tests."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.hosts.netns import NET, Host, Network, command, file_of, ip
from tests.labs.hosts.pair import Pair
from tests.labs.waiting import stays, wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip")]

TIMERS = {"keepalive": "200ms", "warntime": "1s", "deadtime": "3s", "initdead": "60s", "restart_grace": "60s"}
LIMIT_S = 60.0
LOST_AFTER_S = 4.0
ONE, TWO, CHANGED = f"{NET}.45", f"{NET}.46", f"{NET}.56"
ONE6, TWO6, FLOATING6 = "fd55::1", "fd55::2", "fd55::3"
"""The kernel prefers the source that is most like the destination: for node2, that is the floating address."""


class Lab:
    """A test gives the nodes their addresses in hashelld.toml, and starts the daemons."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.one, self.two = network["node1"], network["node2"]
        self._commits = 0

    def reset(self) -> None:
        """Boot both hosts anew. Each has an IPv4 and an IPv6 address."""
        for host, address in ((self.one, ONE6), (self.two, TWO6)):
            if host.pid:
                host.cut_power()
            for file in host.path("/var/lib/hashell").glob("hashelld.sqlite*"):
                file.unlink()
            host.write("/var/lib/hashell/log", "")
            host.boot()
            ip(host.namespace, f"address add {address}/64 dev eth0 nodad")
            host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries").ok()

    def start(self, one: tuple[str, ...], two: tuple[str, ...]) -> None:
        for host in (self.one, self.two):
            text = file_of(host, self.network.hosts, "two_node = true", TIMERS)
            for old, new in ((ONE, one), (TWO, two)):
                text = text.replace(f'"{old}"', ", ".join(f'"{address}"' for address in new))
            host.write("/etc/hashell/hashelld.toml", text)
            host.start_daemon()

    def signal(self, host: Host, number: int) -> int:
        pid = Pair(self.network).daemon_pid(host.name)
        os.kill(pid, number)
        return pid

    def commit(self, text: str = "") -> None:
        """Wait until both nodes store a commit, for which messages have to go both ways."""
        self._commits += 1
        text += f"\nproperty stonith-enabled=false\nrsc_defaults resource-stickiness={self._commits}\n"
        wait_until(lambda: len(Pair(self.network).online(self.two)) == 2, LIMIT_S, "both nodes are online", 0.1)
        load = ("configure", "load", "update", "-")
        wait_until(lambda: self.two.shell(*load, text=text).code == 0, LIMIT_S, "the commit", 0.5)

    def has_lost_nobody(self) -> bool:
        return "event=peer.lost" not in log(self.one) + log(self.two)


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    with Network(tmp_path_factory.mktemp("own")) as made:
        made.share_key()
        yield made


@pytest.fixture
def lab(network: Network) -> Iterator[Lab]:
    made = Lab(network)
    made.reset()
    yield made
    print(network.logs())


def log(host: Host) -> str:
    return host.path("/var/lib/hashell/log").read_text()


def await_log(host: Host, event: str, times: int = 1) -> None:
    wait_until(lambda: log(host).count(f"event={event}") >= times, LIMIT_S, f"{host.name} logs {event}")


def sources(host: Host, kinds: str = "tu") -> set[str]:
    """The local addresses of the host's connected sockets: t for TCP, u for UDP."""
    lines = command("ip", "netns", "exec", host.namespace, "ss", f"-Hn{kinds}", "state", "established").splitlines()
    return {line.split()[-2].rpartition(":")[0].strip("[]").removeprefix("::ffff:") for line in lines}


def socket_of(host: Host) -> socket.socket:
    """A TCP socket for IPv6 in the host's network."""
    code = "import socket as s; made = s.socket(s.AF_INET6); s.send_fds(s.socket(fileno=0), [b'.'], [made.fileno()])"
    here, there = socket.socketpair()
    with here, there:
        inside = ["ip", "netns", "exec", host.namespace, sys.executable, "-c", code]
        subprocess.run(inside, stdin=there, check=True, timeout=LIMIT_S)
        made = socket.socket(fileno=socket.recv_fds(here, 1, 1)[1][0])
    made.settimeout(LIMIT_S)
    return made


def test_the_old_address_can_be_removed_after_a_change(lab: Lab):
    """The daemons start as `cluster reconfigure` leaves them: node2 has the new address beside the old one."""
    ip(lab.two.namespace, f"address add {CHANGED}/24 dev eth0")
    lab.start((ONE,), (CHANGED,))
    lab.commit()
    before = sources(lab.two)
    ip(lab.two.namespace, f"address delete {TWO}/24 dev eth0")
    stays(lab.has_lost_nobody, LOST_AFTER_S, "no node is lost")
    lab.commit()
    assert before == sources(lab.two) == {CHANGED}


@pytest.mark.parametrize(("given", "others"), [("", ONE6), ("lvs_ipv6_addrlabel=false", FLOATING6)])
def test_a_floating_ipv6_address_is_not_the_source_after_a_restart(lab: Lab, given: str, others: str):
    def has_it(host: Host) -> bool:
        return FLOATING6 in ip(host.namespace, "address show -tentative")

    lab.start((ONE6,), (TWO6,))
    lab.commit(
        f"primitive vip ocf:hashell:Address params ip={FLOATING6} nodad=true {given}\nlocation l vip 1000: node1"
    )
    wait_until(lambda: has_it(lab.one), LIMIT_S, "node1 has the address")
    assert f"src {others} " in ip(lab.one.namespace, f"route get {TWO6}"), "the source of other programs"
    pid = lab.signal(lab.one, signal.SIGKILL)
    wait_until(lambda: not Path(f"/proc/{pid}").exists(), LIMIT_S, "the daemon has ended")
    lab.one.start_daemon()
    await_log(lab.two, "peer.restarted")
    lab.commit()
    assert sources(lab.one) == {ONE6}
    with socket_of(lab.two) as server, socket_of(lab.one) as replica:
        server.bind((TWO6, 0))
        server.listen()
        replica.connect(server.getsockname())
        with server.accept()[0] as accepted:
            assert accepted.getpeername()[0] == others
            lab.commit("location l vip 1000: node2")
            wait_until(lambda: has_it(lab.two), LIMIT_S, "node2 has the address")
            if others == ONE6:
                accepted.settimeout(LIMIT_S)
                accepted.sendall(b"!")
                assert replica.recv(1) == b"!", "the connection of another program outlives the move"
    assert FLOATING6 not in ip(lab.one.namespace, "addrlabel list")
    assert lab.has_lost_nobody()


def test_the_addresses_of_two_links_come_and_go(lab: Lab):
    one, two = lab.one, lab.two

    def await_both_links() -> None:
        wait_until(lambda: sources(one, "t") == {ONE6, ONE}, LIMIT_S, "node1 is connected over both links", 0.1)
        wait_until(lambda: "LINK" not in two.shell("status").out, LIMIT_S, "node2 misses no link", 0.5)

    ip(two.namespace, "address flush dev eth0 scope global")
    lab.start((ONE6, ONE), (TWO6, TWO))
    await_log(two, "io.address-missing", 2)
    ip(two.namespace, f"address add {TWO}/24 dev eth0")
    lab.commit()
    assert f"node2 does not have its address {TWO6}" in two.shell("status").out
    lab.signal(two, signal.SIGUSR1)
    await_log(two, "io.keys-read")

    ip(two.namespace, f"address add {TWO6}/64 dev eth0")  # It is tentative at first.
    await_log(two, "io.address-present", 2)
    await_both_links()
    ip(two.namespace, f"address delete {TWO}/24 dev eth0")
    await_log(two, "io.address-missing", 3)
    lab.commit()

    ip(two.namespace, f"address add {TWO}/24 dev eth0")
    await_log(two, "io.address-present", 3)
    ip(two.namespace, "link set eth0 down")  # This removes the IPv6 address.
    ip(two.namespace, "link set eth0 up")
    await_log(two, "io.address-missing", 4)
    lab.commit()
    ip(two.namespace, f"address add {TWO6}/64 dev eth0 nodad")
    await_both_links()
    assert lab.has_lost_nobody()
