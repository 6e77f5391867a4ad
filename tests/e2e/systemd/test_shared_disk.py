"""On two servers, the units of a shared disk start only on the node that has the disk."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.labs.hosts.netns import FLOATING, Host, command
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import loop_devices, making


pytestmark = [
    pytest.mark.slow,
    pytest.mark.release,
    pytest.mark.needs(*HashelldLab.needs, "losetup", "mkfs.ext4", "heartbeat:Filesystem"),
]
NODES = ("node1", "node2")
LIMIT_S = 120
SERVER = "[Service]\nExecStartPre=/bin/sh -c 'echo %N >>/srv/data/starts'\nExecStart=/bin/sleep 1000\n"
BIND = (
    "configure primitive view ocf:heartbeat:Filesystem"
    " params device=/srv/data directory=/srv/view fstype=none options=bind --group db"
)
RECIPE = ("script", "run", "shared-disk", "id=db", "device=/dev/data", "directory=/srv/data", f"ip={FLOATING}")


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/first.service", SERVER)
    host.write(f"{UNITS}/second.service", SERVER.replace("/srv/data", "/srv/view"))


def starts(lab: HashelldLab) -> dict[str, list[str]]:
    """On a node without the disk, this reads the directory below the mount point."""
    return {node: lab.run(node, "cat", "/srv/data/starts").out.split() for node in NODES}


def test_one_command_adds_each_unit_and_none_writes_beside_the_disk(tmp_path: Path) -> None:
    with loop_devices(tmp_path, 1) as (device,):
        command("mkfs.ext4", "-q", device)
        at_boot = making("/dev/data", device) + "mkdir -p /srv/data /srv/view\n"
        with HashelldLab(tmp_path, Setup(names=NODES, prepare=prepare, at_boot=at_boot)) as lab:
            assert "systemd:third" in lab.shell("node1", *RECIPE, "unit=third").err
            lab.run("node2", "systemctl", "start", "first").ok()
            for unit in ("first", "first.service"):
                refused = lab.shell("node1", *RECIPE, f"unit={unit}")
                assert (refused.code, f"on node2: systemd runs {unit}" in refused.err) == (1, True), refused.err
            lab.run("node2", "sh", "-ec", "systemctl stop first; rm /srv/data/starts").ok()

            said = lab.shell("node1", "--wait", *RECIPE, "unit=first").ok().err
            other, holder = sorted(NODES, key=starts(lab).__getitem__)
            assert starts(lab) == {holder: ["first"], other: []}

            lab.shell("node1", "--wait", *BIND.split()).ok()
            (hint,) = re.findall(r"hashell (resource create .*)", said)
            hint = hint.replace("NAME", "more").replace("UNIT", "second")
            lab.shell("node1", "--wait", *hint.split()).ok()
            assert starts(lab) == {holder: ["first", "second"], other: []}

            lab.shell("node1", "resource", "move", "db", other).ok()
            moved = {holder: [], other: ["first", "second"] * 2}
            wait_until(lambda: starts(lab) == moved, LIMIT_S, "both units have followed the disk")
            assert lab.fenced == []
