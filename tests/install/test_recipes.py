"""Debian 13, with its real units, gets each recipe as the manual says. Then only the cluster starts a service."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashell.cluster.recipes.catalog import BUILT_IN
from tests.databases.manual import PASSWORD, commands_under
from tests.install.debian import Debian
from tests.install.guide import BLOCKS, blocks_of
from tests.install.machines import Lan, trust
from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.netns import Host
from tests.labs.loopback import ROOT
from tests.labs.waiting import wait_until
from tests.labs.worlds import USUAL


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "debootstrap", "git", "ipmi_sim", "ipmitool")]
LIMIT_S = 180.0
PACKAGES = (
    "postgresql resource-agents perl resource-agents-paf mariadb-server '?name(^mariadb-.*-compat$)' redis-server "
    "valkey-server haproxy apache2 drbd-utils psmisc nfs-kernel-server booth-pacemaker"
)
OFFLINE = "cp /var/cache/apt/archives/resource-agents-paf_*.deb ."
REDIS = commands_under("REDIS").replace("run redis ip=10.0.0.9", "run redis id=cache ip=10.0.0.10")
VALKEY = re.sub("(?<!script run )redis", "valkey", REDIS)
PAIR = (
    *(block for block in BLOCKS if "nginx" in block),
    commands_under("POSTGRESQL", "Two nodes: pgsql"),
    VALKEY,
    """
    hashell cluster run 'apt-get install -y --no-install-recommends haproxy && systemctl disable --now haproxy'
    hashell script run haproxy ip=10.0.0.11
    hashell script run virtual-ip id=vip ip=10.0.0.12
    hashell script run weak-bond id=together first=vip second=web
    """,
)
STOPPED = (
    "hashell configure rsc_defaults target-role=Stopped",
    blocks_of((ROOT / "man/hashell-drbd.7.md").read_text(encoding="utf-8"))[0].replace("drbd app", "drbd"),
    """
    hashell cluster run 'apt-get install -y --no-install-recommends apache2 nfs-kernel-server booth-pacemaker'
    hashell cluster run 'systemctl disable --now apache2 nfs-server pacemaker corosync'
    hashell script run web-server id=shop ip=10.0.0.13
    hashell script run filesystem id=media device=nas:/media directory=/srv/media fstype=nfs
    hashell --force script run shared-disk device=/dev/disk/by-id/wwn-0x6001 directory=/srv/shared ip=10.0.0.14
    hashell --force script run nfs device=/dev/vdc directory=/srv/nfs ip=10.0.0.15 clients=10.0.0.0/24
    hashell --force script run drbd resource=r0 directory=/srv/data ip=10.0.0.16 unit=app
    hashell --force script run booth-site ip=10.0.0.17
    """,
)
"""These lack a disk, a kernel module, another site or a free port here. A boot could start them all the same."""
THREE = (
    commands_under("POSTGRESQL", "Three nodes: PAF").replace("apt-get download resource-agents-paf", OFFLINE),
    commands_under("MARIADB GALERA").replace("run galera ip=10.0.0.9", "run galera id=sql ip=10.0.0.11"),
    REDIS,
)


@pytest.fixture(scope="module")
def system(memory: Path, bare13: Debian) -> Debian:
    made = bare13.copy(memory / "recipes")
    made.run(f"apt-get install -q -y --download-only --no-install-recommends {PACKAGES}").ok()
    return made


@contextmanager
def cluster_of(count: int, system: Debian, folder: Path) -> Iterator[Lan]:
    """A cluster with fencing, and without services."""
    with Lan(folder / f"recipes-{count}", USUAL.names[:count], system) as lan:
        first, *others = lan.hosts.values()
        for host in lan.hosts.values():
            host.boot()
        for host in others:
            trust(first, host)
        members = " ".join(f"{name}={host.address}" for name, host in lan.hosts.items())
        with Bmcs(lan, folder / f"recipes-power-{count}") as bmcs:
            type_in(first, f"apt-get install -y ./hashell_*.deb; hashell cluster init {members} --timers cloud --ssh")
            type_in(first, "hashell cluster run 'apt-get install -y fence-agents-ipmilan'")
            first.shell("configure", "load", "update", "-", text=bmcs.devices()).ok()
            yield lan


def type_in(host: Host, *blocks: str) -> None:
    """Only the network and the password are replaced. The guide's address is that of the lab's client."""
    for block in blocks:
        text = block.replace("10.0.0.100", USUAL.floating).replace("10.0.0.", USUAL.network.removesuffix("0/24"))
        print(host.run("bash", "-ec", f"exec 2>&1; cd /root\n{text.replace('PASSWORD', PASSWORD)}").ok().out)


def uncontrolled(host: Host) -> list[str]:
    """What the cluster says that a boot would start, or has started, after it has asked all nodes."""
    checked = host.shell("cluster", "readiness", "--deep").out
    print(checked)
    assert "validation fails" not in checked
    findings = json.loads(host.shell("status", "--json").out)["findings"]
    return [one["text"] for one in findings if one["label"] in ("ENABLED", "STRAY")]


def await_promoted(host: Host, *resources: str) -> None:
    def promoted() -> set[str]:
        instances = json.loads(host.shell("status", "--json").out)["instances"]
        return {one["resource"].partition(":")[0] for one in instances if one["role"] == "Promoted"}

    wait_until(lambda: promoted() >= set(resources), LIMIT_S, f"{resources} are promoted", 1.0)


def ask_valkey(host: Host, statements: str) -> list[str]:
    client = ("valkey-cli", "--no-auth-warning", "--pass", PASSWORD, "-h", USUAL.address(10))
    return host.run("timeout", "10", *client, text=statements).out.split()


def test_the_walks_have_each_recipe() -> None:
    walked = set(re.findall(r"script run (\S+)", "".join((*PAIR, *STOPPED, *THREE))))
    assert {path.stem for path in Path(BUILT_IN).glob("*.crm")} - walked == {"ipmi-fencing"}


def test_a_pair(system: Debian, memory: Path) -> None:
    with cluster_of(2, system, memory) as lan:
        first, second = lan.hosts.values()
        type_in(first, *PAIR)
        await_promoted(first, "db", "cache")
        assert uncontrolled(first) == []
        _valkey_fails_over(lan)
        type_in(first, "hashell tools install bin crm_mon; bin/crm_mon -1; hashell demo --script failover")
        type_in(first, *STOPPED)
        assert uncontrolled(first) == []
        for unit in ("valkey-server", "nginx", "apache2", "nfs-server"):
            second.run("systemctl", "enable", unit).ok()
            assert "hashell-guard" in second.run("systemctl", "cat", unit).ok().out, unit
        assert uncontrolled(first) == []
        second.run("systemctl", "enable", "drbd").ok()
        wait_until(lambda: any("drbd" in text for text in uncontrolled(first)), LIMIT_S, "ENABLED for drbd", 1.0)


def _valkey_fails_over(lan: Lan) -> None:
    """The node of the primary is lost with a write that the replica has confirmed, and returns."""
    first, second = lan.hosts.values()
    state = ("node", "attribute", second.name, "show", "cache-data-status")
    wait_until(lambda: re.search("CURRENT|LATEST", first.shell(*state).out), LIMIT_S, "node2 has the data", 1.0)
    type_in(first, "hashell --wait resource move cache-ha node2")
    state = ("node", "attribute", first.name, "show", "cache-data-status")
    wait_until(lambda: "CURRENT" in first.shell(*state).out, LIMIT_S, "node1 is a current replica", 1.0)
    assert ask_valkey(first, "SET kept yes\nWAIT 1 5000\n") == ["OK", "1"]
    second.cut_power()
    wait_until(lambda: first.has(USUAL.address(10)), LIMIT_S, "node1 has the address", 1.0)
    assert ask_valkey(first, "GET kept\nSET later yes\n") == ["yes", "OK"]
    second.boot()
    wait_until(lambda: ask_valkey(first, "SET last yes\nWAIT 1 1000\n") == ["OK", "1"], LIMIT_S, "node2 follows", 1.0)
    assert uncontrolled(first) == []


def test_three_nodes(system: Debian, memory: Path) -> None:
    with cluster_of(3, system, memory) as lan:
        first = lan["node1"]
        type_in(first, *THREE)
        await_promoted(first, "db", "sql", "cache")
        assert uncontrolled(first) == []
