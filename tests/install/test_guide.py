"""Each block of hashell-guide(7) is run on Debian 13 as it is written, with the addresses and names of a world."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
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


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "debootstrap", "git", "ipmi_sim", "ipmitool")]
FAILOVER_LIMIT_S = 60.0
RETURN_LIMIT_S = 120.0
PUT_BACK_LIMIT_S = 5.0
HIDDEN = "find $(dpkg -L hashell) /etc/hashell /etc/hashell/hashelld.toml -maxdepth 0 ! -perm -o+r"
"""Lists the files that other users need, and cannot read."""
OTHER_KEY = "ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519"
FIREWALLS = {
    "ufw": "ufw limit ssh; ufw --force enable",
    "firewalld": """systemctl enable --now firewalld
        firewall-cmd --permanent --zone=internal --change-interface={interface}; firewall-cmd --reload""",
}
"""As an administrator has set them up."""


def log_of(host: Host) -> str:
    return host.run("journalctl", "-u", "hashelld", "--no-pager").out


def revive(lan: Lan, bmcs: Bmcs, is_over: threading.Event) -> None:
    """Boot node2 when its power is on again, after the fencing agent has answered: real machines boot more slowly."""
    first, second, *_ = lan.hosts.values()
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


@contextmanager
def machines(folder: Path, system: Debian, user: str, world: World, count: int = 2) -> Iterator[Lan]:
    """For the user, root may not log in."""
    with Lan(folder, world.names[:count], system, world) as lan:
        first, *others = lan.hosts.values()
        for host in lan.hosts.values():
            host.boot()
            host.run("sh", "-ec", CHOOSE_CIPHER).ok()
            set_world_up(host, world)
        for host in others:
            trust(first, host)
        if user != "root":
            for host in lan.hosts.values():
                host.run("apt-get", "install", "-q", "-y", "sudo").ok()
                sudo_user.hand_over(host)
            first.run("sh", "-ec", f"cp /root/hashell*.deb {sudo_user.HOME}").ok()
        yield lan


def test_the_guide(memory: Path, bare13: Debian) -> None:
    with machines(memory / "lan", bare13, "root", IPV6) as lan, Bmcs(lan, memory / "power") as bmcs:
        follow_guide(lan, bmcs, "root")


@pytest.mark.parametrize("firewall", FIREWALLS)
def test_the_guide_and_later_changes_with_sudo_behind_a_firewall(memory: Path, bare13: Debian, firewall: str) -> None:
    """Root has a key for something else. Each refused login would bring OpenSSH 10 closer to a lockout."""
    with machines(memory / firewall, bare13, sudo_user.USER, SMALL, 3) as lan:
        first, second, third = lan.hosts.values()
        assert first.run("ssh", "-V").err.startswith("OpenSSH_10")
        first.run("sh", "-ec", f"cp {sudo_user.HOME}/.ssh/known_hosts /root/.ssh; {OTHER_KEY}").ok()
        for host in lan.hosts.values():
            host.run("apt-get", "install", "-q", "-y", firewall).ok()
            host.run("sh", "-ec", FIREWALLS[firewall].format(interface=lan.world.interface)).ok()
            host.run("sh", "-ec", opening_ports(firewall)).ok()

        def sudo(line: str) -> Ran:
            return sudo_user.as_user(first, f"sudo hashell --yes {line}").ok()

        with Bmcs(lan, memory / f"power-{firewall}") as bmcs:
            follow_guide(lan, bmcs, sudo_user.USER)
            sudo("cluster rolling 'for n in $(seq 12); do echo $n; sleep 0.5; done; touch /srv/patched'")
            with ThreadPoolExecutor() as pool:
                booted = pool.submit(boot_when_off, second)
                sudo(f"cluster rolling --reboot true {second.name}")
                booted.result()
            sudo("cluster reconfigure --timers vm")
            told = "".join(sudo(f"cluster run 'echo {number} >>/srv/patched'").err for number in range(7))
            assert ("ufw limit ssh" in told) == (firewall == "ufw")
            assert [host.run("cat", "/srv/patched").out.split() for host in (first, second)] == [list("0123456")] * 2
            assert "has joined, and votes" in sudo(f"cluster add {third.name}={third.address} --ssh").out
        for host in (second, third):
            log = host.run("journalctl", "-t", "sshd", "-t", "sshd-session").ok().out
            assert (log.count("authenticating user root") <= 1, "drop connection" in log) == (True, False), log
        if firewall != "ufw":
            sudo_user.as_user(first, f"for _ in 1 2 3 4; do ssh -o BatchMode=yes root@{second.address} true; done")
            assert "PerSourcePenalties" in sudo("cluster run true").err


def opening_ports(firewall: str) -> str:
    """The commands of the guide's table."""
    (row,) = (line for line in GUIDE.splitlines() if line.startswith(f"| {firewall} |"))
    commands = [one.replace("=public", "=internal") for one in re.findall(r"`([^`]+)`", row)]
    return "\n".join(f"{commands[0]} {one}" if one.startswith("--") else one for one in commands)


def boot_when_off(host: Host) -> None:
    wait_until(lambda: not host.pid, RETURN_LIMIT_S, f"{host.name} has shut down", 0.2)
    host.cut_power()
    host.boot()


def follow_guide(lan: Lan, bmcs: Bmcs, user: str) -> None:
    """For the user, each line has sudo before it."""
    first, second, *_ = lan.hosts.values()

    def typed(block: str) -> Ran:
        if user == "root":
            return first.run("bash", "-c", f"cd /root\n{script(block, addresses)}")
        return sudo_user.as_user(first, script(re.sub(r"(?m)^(?=\S)", "sudo ", block), addresses))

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
    for host in (first, second):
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
