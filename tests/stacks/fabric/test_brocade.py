"""The example of FABRIC DEVICES in hashell-fencing(7), as it is printed."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from tests.labs.hosts.netns import command
from tests.labs.stacks.servers import HashelldLab, Lab
from tests.labs.stacks.stack import LIMIT_S
from tests.labs.waiting import wait_until
from tests.manual.pages import examples_of
from tests.stacks.fabric import switch
from tests.stacks.sbd.lab import making
from tests.tidy.sources import ROOT


NEEDS = ("fence_brocade", "losetup", "mkfs.ext4", "heartbeat:Filesystem")
pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, *NEEDS)]
SWITCH = f"""\
ip address add 10.0.0.8/32 dev eth0
useradd --non-unique --uid 0 --gid 0 --home-dir / --shell /usr/local/bin/switch admin
echo admin:s3cret | chpasswd
sed -i 's/^AuthenticationMethods.*/PermitRootLogin yes/' /etc/ssh/sshd_config
systemctl restart ssh
touch {switch.LOG}
"""
NODE = "ip route add 10.0.0.8 dev eth0\nmkdir -p /data\n"
WRITE = ("dd", "if=/dev/zero", "of=/data/block", "bs=4k", "count=1", "oflag=direct", "conv=notrunc,fsync")


@contextmanager
def paths_to_one_disk(image: Path) -> Iterator[list[str]]:
    command("mkfs.ext4", "-q", "-e", "remount-ro", str(image), "32M")
    with ExitStack() as exits:
        paths = []
        for _ in switch.PORTS:
            paths.append(command("losetup", "--find", "--show", str(image)).strip())
            exits.callback(command, "losetup", "--detach", paths[-1])
        yield paths


def connect(lab: Lab, paths: list[str]) -> None:
    lab.laptop.write("/usr/local/bin/switch", f"#!/usr/bin/python3\n{Path(switch.__file__).read_text()}", 0o755)
    lab.laptop.run("sh", "-ec", SWITCH).ok()
    for port, name, path in zip(switch.PORTS, lab.names, paths, strict=True):
        lab.laptop.run("sh", "-ec", making(f"/dev/port{port}", path)).ok()
        lab.run(name, "sh", "-ec", NODE + making("/dev/sdb1", path)).ok()


def test_a_lost_node_is_cut_off_before_the_failover_and_let_in_at_its_return(tmp_path: Path) -> None:
    page = (ROOT / "man/hashell-fencing.7.md").read_text()
    example = next(examples_of(page.partition("## FABRIC DEVICES")[2])).text
    with paths_to_one_disk(tmp_path / "disk") as paths, HashelldLab(tmp_path) as lab:
        connect(lab, paths)

        def changes() -> list[str]:
            return lab.laptop.run("cat", switch.LOG).ok().out.splitlines()

        # The lost node keeps its mount, so that only the switch protects the data.
        lab.configure("property no-quorum-policy=freeze\nrsc_defaults resource-stickiness=1000\n")
        assert "warning" not in lab.shell("node1", "configure", "load", "update", "-", text=example).ok().err
        lab.configure("location first data inf: node3\nlocation second data 100: node2\n")
        wait_until(lambda: switch.is_mounted(paths[2]), LIMIT_S, "node3 mounts the disk")
        lab.shell("node1", "configure", "delete", "first").ok()
        lab.await_idle(*lab.names)
        lab.shell("node1", "cluster", "health", "--fencing").ok()
        lab.run("node3", *WRITE).ok()

        lab.cut("node3")
        wait_until(lambda: lab.run("node2", "test", "-s", "/data/block").code == 0, LIMIT_S, "node2 has the data")
        assert changes() == ["off 3, mounted: 3"]
        assert lab.run("node3", *WRITE).code != 0
        lab.run("node2", *WRITE).ok()

        lab.mend()
        wait_until(lambda: len(changes()) > 1, LIMIT_S, "the port is opened", 1)
        assert changes()[1:] in (["on 3, mounted: 2"], ["on 3, mounted:"])
        lab.shell("node1", "resource", "move", "data", "node3").ok()
        wait_until(lambda: lab.run("node3", "test", "-s", "/data/block").code == 0, LIMIT_S, "node3 has the data")
        lab.run("node3", *WRITE).ok()
        assert lab.fenced == []

        lab.laptop.run("chpasswd", text="admin:another\n").ok()
        assert "the login fails" in lab.shell("node1", "--json", "cluster", "health", "--fencing", "--local").out
