"""Upgrades of hashell, of libraries and of Debian, and clusters whose nodes have different releases."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from hashelld import __version__
from tests.e2e.released.releases import LAST_RELEASE, TOO_OLD, VERSIONS
from tests.install.debian import BUILD_LIMIT_S, Debian
from tests.install.guide import BLOCKS, ON_DEBIAN_12, blocks_of, script
from tests.install.machines import CHOOSE_CIPHER, Lan, addresses_of, trust
from tests.labs.hosts.bmc import Bmcs
from tests.labs.hosts.client import Probe, Watch
from tests.labs.hosts.netns import Host
from tests.labs.loopback import ROOT
from tests.labs.waiting import wait_until


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "ip", "debootstrap", "git")]

NODES = ("node1", "node2")
LIMIT_S = 120.0
BUILD_RELEASED = """
git -C "$0" archive "$2" ':!tests' | tar -x
DPKG_DEB_COMPRESSOR_LEVEL=0 "$1" -m hashell.packaging
"""
FETCH_DEBIAN_13 = """
echo 'APT::Get::List-Cleanup "false"; Acquire::Retries "0";' >/etc/apt/apt.conf.d/91offline
sed -i s/bookworm/trixie/ /etc/apt/sources.list
apt-get update -q
apt-get full-upgrade -q -y --download-only fence-agents- fence-agents-ipmilan
sed -i s/trixie/bookworm/ /etc/apt/sources.list
"""
"""The machines reach no mirror. Their `apt-get update` warns of that, and keeps these lists."""
NOTE_RUNS = """\
[Service]
ExecStartPre=/bin/sh -c 'date "+%%s.%%N start" >>/root/runs'
ExecStopPost=/bin/sh -c 'date "+%%s.%%N stop" >>/root/runs'
"""
UNITS = {"app": "Requires=needed.service", "needed": "", "part": "PartOf=app.service", "unrelated": ""}
UPDATE_LIBC = "cd /usr/lib/*-linux-gnu && cp -a libc.so.6 new && mv new libc.so.6 && needrestart -r a -l"


@pytest.fixture(scope="module")
def server12(memory: Path, debian: Debian, package: Path) -> Debian:
    """Debian 12 with all that the guide needs, except hashell. Today's package is in /root."""
    made = debian.copy(memory / "server12")
    made.give(package, f"/root/{package.name}")
    depends = re.sub(r"\(.*?\)|,", "", made.run(f"dpkg-deb --field /root/{package.name} Depends").ok().out.strip())
    made.install(f"{depends} nginx-light fence-agents ipmitool")
    return made


def package_of(release: str, folder: Path) -> Path:
    """Build the package of a release in a new folder."""
    folder.mkdir()
    subprocess.run(["sh", "-ec", BUILD_RELEASED, ROOT, sys.executable, release], cwd=folder, check=True)
    return next(folder.glob("dist/*.deb"))


def sh(host: Host, text: str) -> str:
    return host.run("bash", "-ec", text, limit_s=BUILD_LIMIT_S).ok().out


@pytest.mark.needs("ipmi_sim", "ipmitool")
def test_a_serving_pair_goes_from_the_last_release_on_debian_12_to_debian_13(
    memory: Path, server12: Debian, tmp_path: Path
) -> None:
    rolling, _, leave, come_back, _ = blocks_of((ROOT / "man/hashell-upgrading.7.md").read_text(encoding="utf-8"))
    system = server12.copy(memory / "released")
    system.give(package_of(LAST_RELEASE, tmp_path / "released"), "/root/released.deb")
    system.run(f"apt-get install -q -y /root/released.deb {CHOOSE_CIPHER} {FETCH_DEBIAN_13}").ok()
    with Lan(memory / "upgraded", NODES, system) as lan, Bmcs(lan, memory / "upgraded-power") as bmcs:
        start_serving(lan, bmcs)
        with Probe(lan, 0.1) as probe, Watch(lan) as watch:
            sh(lan["node1"], rolling)
            for host in lan.hosts.values():
                sh(host, "dpkg-deb --fsys-tarfile /root/hashell_*.deb | tar --compare -C / ./usr/lib/hashell/lib")
            for host, other in zip(lan.hosts.values(), reversed(NODES), strict=True):
                host.run("bash", "-c", script(leave, {"node2": host.name}), limit_s=BUILD_LIMIT_S).ok()
                wait_until(lambda host=host: not host.pid, LIMIT_S, f"{host.name} has shut down")
                assert probe.node == other
                host.cut_power()
                host.boot()
                sh(host, script(come_back, {"node2": host.name}))
            sh(lan["node2"], "hashell --wait resource move web node2")
            wait_until(lambda: probe.node == "node2", LIMIT_S, "node2 serves")
            assert watch.most_at_once() == 1
            assert [gap for gap in probe.gaps if gap.length > 20] == []
        runs = sorted(line.split() for host in lan.hosts.values() for line in sh(host, "cat /root/runs").splitlines())
        assert len(runs) >= 7
        assert [event for _, event in runs] == ["start", "stop"] * (len(runs) // 2) + ["start"]
        for host in lan.hosts.values():
            assert sh(host, "dpkg --audit; cut -d . -f 1 /etc/debian_version") == "13\n"
            assert sh(host, "find /usr/lib/hashell -name debian.cpython-313.pyc"), "the modules are compiled anew"
            log = sh(host, "journalctl -u hashelld")
            assert log.count("Started hashelld.service") == 3, "at the beginning, and after each of the two upgrades"
            assert "event=fence.requested" not in log


def start_serving(lan: Lan, bmcs: Bmcs) -> None:
    """Steps 2 to 5 of the guide."""
    for host in lan.hosts.values():
        host.write("/etc/systemd/system/nginx.service.d/runs.conf", NOTE_RUNS)
        host.boot()
    trust(lan["node1"], lan["node2"])
    words = {**addresses_of(lan, bmcs), **ON_DEBIAN_12, "--ssh": "--ssh --timers cloud"}
    *preparation, service = BLOCKS[2:6]
    for block in (*preparation, "hashell cluster run 'rm -f /root/runs'", service):
        sh(lan["node1"], script(block, words))


def test_the_package_refuses_an_update_that_the_daemon_would_not_survive(
    memory: Path, server12: Debian, tmp_path: Path
) -> None:
    system, secret = server12.copy(memory / "too-old"), "/etc/hashell/secrets/board"
    system.give(package_of(TOO_OLD, tmp_path / "old"), "/root/old.deb")
    system.give(package_of(LAST_RELEASE, tmp_path / "released"), "/root/released.deb")
    with Lan(memory / "refused", ("node1",), system) as lan:
        host = lan["node1"]
        host.boot()
        sh(host, f"apt-get install -y /root/old.deb; hashell cluster init node1={host.address} --timers cloud")
        sh(host, "systemctl start hashelld; hashell cluster wait_for_startup")
        check_refusal(host, "still runs hashelld 0.4.0", installed=TOO_OLD)
        sh(host, "apt-get install -y /root/released.deb")
        check_refusal(host, "still runs hashelld 0.4.0", installed=LAST_RELEASE)

        sh(host, f"umask 077; mkdir -p $(dirname {secret}); echo s3cret | iconv -t UTF-16 >{secret}")
        sh(host, "systemctl restart hashelld")
        check_refusal(host, f"are in UTF-16, which is no longer read:\n{secret}\n", installed=LAST_RELEASE)

        sh(host, f"echo s3cret >{secret}; apt-get install -y /root/hashell_*.deb; systemctl restart hashelld")
        assert f"hashell {__version__}, hashelld {__version__}" in host.shell("version").ok().out


def check_refusal(host: Host, reason: str, installed: str) -> None:
    """Today's package is refused, and the installed release is whole and works."""
    refused = host.run("sh", "-c", "apt-get install -y /root/hashell_*.deb 2>&1")
    assert (refused.code, reason in refused.out.replace("\r", "")) == (100, True), refused.out
    assert sh(host, "dpkg --audit; dpkg --verify hashell") == ""
    assert f"hashell {VERSIONS[installed]}, hashelld " in host.shell("version").ok().out


def test_nodes_with_debian_12_and_13_set_each_other_up(memory: Path, server12: Debian, bare13: Debian) -> None:
    """The first attempt fails, because apt may not install a library on node2. Later, libc is updated there."""
    with Lan(memory / "mixed", (*NODES, "third"), server12, node2=bare13) as lan:
        first, second, third = lan.hosts.values()
        second.write("/etc/apt/preferences", "Package: python3-zmq\nPin: version *\nPin-Priority: -1\n")
        for name, line in UNITS.items():
            second.write(f"/etc/systemd/system/{name}.service", f"[Unit]\n{line}\n[Service]\nExecStart=sleep 1h\n")
        for host in (first, second, third):
            host.boot()
        trust(first, second)
        trust(second, first)
        trust(second, third)
        sh(first, "apt-get install -y /root/hashell_*.deb")
        init = f"cluster init node1={first.address} node2={second.address} --ssh --timers cloud".split()
        assert "Depends: python3-zmq" in first.shell(*init).err
        sh(second, "rm /etc/apt/preferences")
        first.shell(*init).ok()
        check_needrestart(second)
        second.shell("cluster", "add", "--arbiter", f"third={third.address}").ok()
        sh(third, "dpkg --verify hashell")
        check_removal(second)


def check_needrestart(host: Host) -> None:
    sh(host, "apt-get install -y needrestart; systemctl start part unrelated")
    lines = "primitive app systemd:app\nlocation off app resource-discovery=never -inf: node1"
    host.shell(
        "--wait", "--force", "-f", "-", text=f"configure\nproperty stonith-enabled=false\n{lines}\ncommit\n"
    ).ok()
    before = {unit: sh(host, f"systemctl show -P MainPID {unit}") for unit in ("hashelld", *UNITS)}
    assert "0\n" not in before.values()
    sh(host, UPDATE_LIBC)
    assert [unit for unit, pid in before.items() if sh(host, f"systemctl show -P MainPID {unit}") != pid] == [
        "unrelated"
    ]


def check_removal(host: Host) -> None:
    """A systemctl that is newer than the running systemd cannot ask it to disable a unit."""
    newer = '#!/bin/sh\n[ "$1" != disable ] && exec /usr/bin/systemctl "$@"\n'
    host.run("sh", "-c", "cat >/usr/sbin/systemctl && chmod 755 /usr/sbin/systemctl", text=newer).ok()
    sh(host, "apt-get purge -y hashell")
    assert sh(host, "systemctl show -P MainPID hashelld; find /etc /usr/lib -name '*hashell*'") == "0\n"
