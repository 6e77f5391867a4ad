"""The stop of a unit gets time to save its data, unless a disk that it needs is dead."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.hosts.netns import Host, command
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.labs.waiting import wait_until
from tests.stacks.sbd.lab import loop_devices, making


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "losetup", "mkfs.ext4", "mkfs.xfs")]

SAVES = "[Service]\nExecStart=/bin/sleep 10000\nExecStop=/bin/sleep {span_s}\nExecStop=/bin/touch /run/saved-%N\n"
FILES = {
    "healthy": SAVES.format(span_s=60) + "WorkingDirectory=/srv\n",
    "full": SAVES.format(span_s=60) + "WorkingDirectory=/srv/full\n",
    "written": SAVES.format(span_s=15) + "[Unit]\nRequiresMountsFor=/srv/dead\n",
    "doomed": SAVES.format(span_s=80) + "[Unit]\nRequiresMountsFor=/srv/dead\n",
}
CONFIGURATION = "".join(
    f"primitive {name} systemd:{name} op monitor interval=20s {'op stop timeout=60s' * (name == 'written')}\n"
    f"location {name}-home {name} 100: node2\n"
    for name in FILES
)


def prepare(host: Host) -> None:
    for name, text in FILES.items():
        host.write(f"{UNITS}/{name}.service", text)


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[HashelldLab]:
    """node2 runs all units. Its /srv/dead is dead, and its /srv/full is full."""
    with loop_devices(tmp_path, 1) as (device,):
        command("mkfs.ext4", "-q", device)
        at_boot = making("/dev/data", device) + "mkdir -p /srv/dead /srv/full\n"
        with HashelldLab(tmp_path, Setup(names=("node1", "node2"), prepare=prepare, at_boot=at_boot)) as made:
            made.run("node2", "sh", "-ec", "mount /dev/data /srv/dead; mount -t tmpfs -o size=1m full /srv/full").ok()
            made.configure(CONFIGURATION)
            made.await_idle()
            made.run("node2", "sh", "-c", "cp /dev/zero /srv/full; xfs_io -x -c shutdown /srv/dead").ok()
            yield made


def test_only_the_unit_that_needs_the_dead_disk_and_has_no_timeout_loses_its_time(lab: HashelldLab) -> None:
    others = ("healthy", "full", "written")
    lab.shell("node1", "resource", "stop", *others).ok()
    lab.await_idle()
    assert lab.run("node2", "ls", *(f"/run/saved-{name}" for name in others)).code == 0
    assert "FAILED" not in lab.shell("node1", "status", "full").out
    assert not lab.fenced
    lab.shell("node1", "--force", "node", "standby", "node2").ok()
    wait_until(lambda: lab.run("node1", "systemctl", "is-active", "doomed").code == 0, 45, "doomed has moved", 1)
    assert lab.fenced == ["node2"]
