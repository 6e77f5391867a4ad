"""Each block of hashell-guide(7) is run on Debian 13 as it is written, with the addresses and names of a world."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.install.debian import Debian
from tests.install.guide import BLOCKS, GUIDE, script
from tests.install.machines import CHOOSE_CIPHER, Lan, addresses_of, set_world_up, trust
from tests.labs.hosts import sudo_user
from tests.labs.hosts.bmc import PASSWORD, USER, Bmcs
from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import Host, command
from tests.labs.loopback import Ran
from tests.labs.waiting import stays, wait_until
from tests.labs.worlds import IPV6, SMALL, World


FAILOVER_LIMIT_S = 60.0
RETURN_LIMIT_S = 120.0
PUT_BACK_LIMIT_S = 5.0
HIDDEN = "find $(dpkg -L hashell) /etc/hashell /etc/hashell/hashelld.toml -maxdepth 0 ! -perm -o+r"
"""Lists the files that other users need, and cannot read."""


def log_of(host: Host) -> str:
    return host.run("journalctl", "-u", "hashelld", "--no-pager").out


def revive(lan: Lan, bmcs: Bmcs, is_over: threading.Event) -> None:
    """Boot node2 when its power is on again, after the fencing agent has answered: real machines boot more slowly."""
    first, second = lan.hosts.values()
    while not is_over.wait(0.2):
        is_fenced = "event=fence.done" in log_of(first)
        if is_fenced and bmcs.of[second.name][0].is_on and not second.pid:
            second.boot()
            return


def reconfigure_interface(lan: Lan) -> None:
    """systemd-networkd removes the floating address, which it does not know. The service must not suffer."""
    (active,) = (lan[name] for name in lan.holders())
    main_process = ("systemctl", "show", "--value", "--property=MainPID", "nginx")
    before = active.run(*main_process).ok().out
    active.run("networkctl", "reconfigure", lan.world.interface).ok()
    wait_until(lambda: "event=address.restored" in log_of(active), PUT_BACK_LIMIT_S, "the address is put back", 0.1)
    stays(lambda: lan.holders() == [active.name], 2.0, "the address stays")
    assert active.run(*main_process).ok().out == before


@pytest.fixture
def lan(memory: Path, bare13: Debian, user: str, world: World) -> Iterator[Lan]:
    with Lan(memory / f"lan-{user}", world.names[:2], bare13, world) as made:
        for host in made.hosts.values():
            host.boot()
            host.run("sh", "-ec", CHOOSE_CIPHER).ok()
            set_world_up(host, world)
        trust(*made.hosts.values())
        yield made


@pytest.mark.slow
@pytest.mark.needs("root", "ip", "debootstrap", "git", "ipmi_sim", "ipmitool")
@pytest.mark.parametrize(
    ("user", "world"), [("root", IPV6), (sudo_user.USER, SMALL)], ids=["root-ipv6", "sudo-networkd"]
)
def test_the_guide(lan: Lan, memory: Path, user: str) -> None:
    """For the user, each line has sudo before it. Root then has no key, and may not log in."""
    first, second = lan.hosts.values()

    def typed(block: str) -> Ran:
        if user == "root":
            return first.run("bash", "-c", f"cd /root\n{script(block, addresses)}")
        return sudo_user.as_user(first, script(re.sub(r"(?m)^(?=\S)", "sudo ", block), addresses))

    if user != "root":
        for host in lan.hosts.values():
            host.run("apt-get", "install", "-q", "-y", "sudo").ok()
            sudo_user.hand_over(host)
        first.run("sh", "-ec", f"cp /root/hashell*.deb {sudo_user.HOME}").ok()
    with Bmcs(lan, memory / f"power-{user}") as bmcs:
        addresses = addresses_of(lan, bmcs)
        assert f"user={USER} password={PASSWORD}" in GUIDE
        _build, *blocks, failover = BLOCKS  # The package was built by the first block.
        for block in blocks:
            if "curl" in block:
                text = script(block, addresses)
                answer = command("ip", "netns", "exec", lan.client, "bash", "-c", text).strip()
                assert answer in (first.host_name, second.host_name)
            else:
                typed(block).ok()
        if lan.world.has_networkd:
            reconfigure_interface(lan)
        for host in lan.hosts.values():
            assert "lost" not in log_of(host)
            assert host.run("sh", "-c", HIDDEN).ok().out == ""
        is_over = threading.Event()
        reviver = threading.Thread(target=revive, args=(lan, bmcs, is_over))
        reviver.start()
        try:
            with Probe(lan) as probe:
                ran = typed(failover).ok()
                assert "crash-test fence: passed" in ran.out
                wait_until(lambda: probe.node == first.host_name, FAILOVER_LIMIT_S, "the client hears from node1")
                assert [node for _, node in probe.answers][-2:] == [second.host_name, first.host_name]
        finally:
            is_over.set()
            reviver.join(RETURN_LIMIT_S)
