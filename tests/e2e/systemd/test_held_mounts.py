"""On two servers, a disk that a sandbox still holds is free before the other server mounts it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from tests.labs.hosts.netns import Host, command
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import loop_devices, making


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs(*HashelldLab.needs, "losetup", "mkfs.ext4", "heartbeat:Filesystem"),
]
LIMIT_S = 120
FILES = {
    "srv-data.mount": "[Mount]\nWhat=/dev/data\nWhere=/srv/data\nType=ext4\n",
    "srv-view.mount": "[Mount]\nWhat=/srv/data\nWhere=/srv/view\nType=none\nOptions=bind\n",
    "sandbox.service": "[Service]\nExecStart=/usr/bin/unshare -m sleep 1000\n",
    "container.service": "[Service]\nRestart=always\n"
    "ExecStart=/usr/bin/unshare -m sh -c 'mount --bind /srv/data /srv/volume; exec sleep 1000'\n",
}
AGENTS = {
    "Filesystem": "ocf:heartbeat:Filesystem params device=/dev/data directory=/srv/data fstype=ext4",
    "unit": "systemd:srv-data.mount",
}


def prepare(host: Host) -> None:
    for name, text in FILES.items():
        host.write(f"{UNITS}/{name}", text)


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[HashelldLab]:
    with loop_devices(tmp_path, 1) as (device,):
        command("mkfs.ext4", "-q", device)
        at_boot = making("/dev/data", device) + "mkdir -p /srv/data /srv/view /srv/volume\n"
        with HashelldLab(tmp_path, Setup(names=("node1", "node2"), prepare=prepare, at_boot=at_boot)) as made:
            yield made


def places(lab: HashelldLab, node: str) -> set[str]:
    """Where any process of the host sees the disk."""
    found = set()
    for table in Path(f"/proc/{lab[node].pid}/root/proc").glob("[0-9]*/mounts"):
        with suppress(OSError):
            found |= {line.split()[1] for line in table.read_text().splitlines() if line.startswith("/dev/data ")}
    return found


@pytest.mark.parametrize("agent", AGENTS)
def test_a_move_frees_the_disk_without_a_fencing(lab: HashelldLab, agent: str) -> None:
    lab.configure(f"primitive db {AGENTS[agent]} op monitor interval=20s\nlocation home db 100: node2\n")
    lab.await_idle()
    lab.run("node2", "systemctl", "start", "sandbox", "container").ok()
    wait_until(lambda: places(lab, "node2") == {"/srv/data", "/srv/volume"}, LIMIT_S, "the container has its volume")
    lab.shell("node1", "resource", "move", "db", "node1").ok()
    wait_until(lambda: places(lab, "node1"), LIMIT_S, "node1 has mounted the disk")
    assert (places(lab, "node2"), lab.fenced) == (set(), [])


def test_of_a_mount_unit_and_its_bind_mount_the_last_frees_the_disk_and_the_nodes_own_mount_stays(
    lab: HashelldLab,
) -> None:
    def order(*words: str) -> set[str]:
        lab.shell("node1", "--force", "resource", *words).ok()
        lab.await_idle()
        return places(lab, "node2")

    lab.run("node2", "mount", "/dev/data", "/srv/data").ok()
    view = "primitive view systemd:srv-view.mount\nlocation near view inf: node2\n"
    lab.shell("node1", "--force", "configure", "load", "update", "-", text=view).ok()
    lab.await_idle()
    assert places(lab, "node2") == {"/srv/data", "/srv/view"}
    assert order("stop", "view") == {"/srv/data"}

    lab.configure(f"primitive db {AGENTS['unit']}\nlocation home db inf: node2\n")
    assert order("start", "view") == {"/srv/data", "/srv/view"}
    lab.run("node2", "sh", "-ec", "mount --bind /srv/data /srv/volume; systemctl start sandbox").ok()
    assert order("stop", "view") == {"/srv/data", "/srv/view", "/srv/volume"}
    assert (order("stop", "db"), lab.fenced) == (set(), [])
