"""Each block of hashell-guide(7) is run on Debian 13 as it is written, with the test's addresses."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.install.debian import Debian
from tests.install.guide import BLOCKS, GUIDE, script
from tests.install.machines import CHOOSE_CIPHER, Lan, addresses_of, trust
from tests.labs.hosts import sudo_user
from tests.labs.hosts.bmc import PASSWORD, USER, Bmcs
from tests.labs.hosts.client import Probe
from tests.labs.hosts.netns import command
from tests.labs.loopback import Ran
from tests.labs.waiting import wait_until


FAILOVER_LIMIT_S = 60.0
RETURN_LIMIT_S = 120.0


def revive(lan: Lan, bmcs: Bmcs, is_over: threading.Event) -> None:
    """Boot node2 when its power is on again, after the fencing agent has answered: real machines boot more slowly."""
    first, second = lan["node1"], lan["node2"]
    while not is_over.wait(0.2):
        is_fenced = "event=fence.done" in first.run("journalctl", "-u", "hashelld", "--no-pager").out
        if is_fenced and bmcs.of["node2"][0].is_on and not second.pid:
            second.boot()
            return


@pytest.fixture
def lan(memory: Path, bare13: Debian, user: str) -> Iterator[Lan]:
    with Lan(memory / f"lan-{user}", ("node1", "node2"), bare13) as made:
        for host in made.hosts.values():
            host.boot()
            host.run("sh", "-ec", CHOOSE_CIPHER).ok()
        trust(made["node1"], made["node2"])
        yield made


@pytest.mark.slow
@pytest.mark.needs("root", "ip", "debootstrap", "git", "ipmi_sim", "ipmitool")
@pytest.mark.parametrize("user", ["root", sudo_user.USER])
def test_the_guide(lan: Lan, memory: Path, user: str) -> None:
    """For the user, each line has sudo before it. Root then has no key, and may not log in."""
    first = lan["node1"]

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
                assert answer in lan.hosts
            else:
                typed(block).ok()
        for host in lan.hosts.values():
            assert "lost" not in host.run("journalctl", "-u", "hashelld", "--no-pager").out
        is_over = threading.Event()
        reviver = threading.Thread(target=revive, args=(lan, bmcs, is_over))
        reviver.start()
        try:
            with Probe(lan) as probe:
                ran = typed(failover).ok()
                assert "crash-test fence: passed" in ran.out
                wait_until(lambda: probe.node == "node1", FAILOVER_LIMIT_S, "the client hears from node1")
                assert [node for _, node in probe.answers][-2:] == ["node2", "node1"]
        finally:
            is_over.set()
            reviver.join(RETURN_LIMIT_S)
