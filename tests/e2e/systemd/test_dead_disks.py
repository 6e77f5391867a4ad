"""The stop of a unit gets time to save its data, unless it has failed and the device with its data is dead."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.labs.hosts.netns import Host, command
from tests.labs.hosts.server import UNITS
from tests.labs.stacks.servers import HashelldLab
from tests.labs.stacks.stack import Setup
from tests.labs.waiting import let_pass, wait_until
from tests.stacks.sbd.lab import loop_devices, making


pytestmark = [pytest.mark.slow, pytest.mark.needs(*HashelldLab.needs, "losetup", "mkfs.ext4", "mkfs.xfs")]

SAVES = "[Service]\nExecStart=/bin/sleep 10000\nExecStop=/bin/sleep {span_s}\nExecStop=/bin/touch /run/saved-%N\n"
SLOW, ON_DEAD = SAVES.format(span_s=25), "[Unit]\nRequiresMountsFor=/srv/dead\n"
FAILING = {
    "healthy": SLOW + "WorkingDirectory=/srv\n",
    "full": SLOW + "WorkingDirectory=/srv/full\n",
    "logging": SLOW + "LogsDirectory=dead\n",
    "second": SLOW + "StateDirectory=second\n" + ON_DEAD,
    "passing": SLOW + "[Unit]\nRequiresMountsFor=/srv/passing\n",
    "written": SLOW + ON_DEAD,
}
"""These units need the resource `base`."""
FILES = FAILING | {
    "planned": SLOW + ON_DEAD,
    "doomed": SAVES.format(span_s=80) + "RuntimeDirectory=doomed\nLogsDirectory=doomed\nPrivateTmp=yes\n" + ON_DEAD,
}
MOUNT = "[Mount]\nWhat=/srv/dead\nWhere=/srv/bound\nOptions=bind\n"
MOUNT_ALL = """
mount /dev/data /srv/dead; mount --bind /srv/dead /var/log/dead
mount /dev/passing /srv/passing; mount -t tmpfs -o size=1m full /srv/full
"""
BREAK_ALL = """
cp /dev/zero /srv/full
xfs_io -x -c shutdown /srv/passing && xfs_io -x -c shutdown /srv/dead && rm /dev/data
"""


def configuration() -> str:
    lines = [f"primitive {name} ocf:heartbeat:Dummy op monitor interval=1s" for name in ("base", "last")]
    lines += ["primitive bound systemd:srv-bound.mount", "group service bound last doomed"]
    for name in FILES:
        timeout = "op stop timeout=60s" if name == "written" else ""
        lines.append(f"primitive {name} systemd:{name} op monitor interval=20s {timeout}")
    lines += [f"order {name}-order Mandatory: base {name}" for name in FAILING]
    lines += [f"location {name}-home {name} 100: node2" for name in (*FAILING, "planned", "base", "service")]
    return "\n".join(lines)


def prepare(host: Host) -> None:
    host.write(f"{UNITS}/srv-bound.mount", MOUNT)
    for name, text in FILES.items():
        host.write(f"{UNITS}/{name}.service", text)


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[HashelldLab]:
    """node2 runs all units. Its /srv/dead is dead, /srv/passing has shut down on a sound device, /srv/full is full."""
    with loop_devices(tmp_path, 2) as (dead, passing):
        command("mkfs.ext4", "-q", dead)
        command("mkfs.ext4", "-q", passing)
        at_boot = making("/dev/data", dead) + making("/dev/passing", passing)
        at_boot += "mkdir -p /srv/dead /srv/passing /srv/full /var/log/dead\n"
        with HashelldLab(tmp_path, Setup(names=("node1", "node2"), prepare=prepare, at_boot=at_boot)) as made:
            made.run("node2", "sh", "-ec", MOUNT_ALL).ok()
            made.configure(configuration())
            made.await_idle()
            made.run("node2", "sh", "-c", BREAK_ALL).ok()
            yield made


def test_only_the_failed_unit_with_its_data_on_a_dead_device_and_no_timeout_loses_its_time(lab: HashelldLab) -> None:
    saved = [f"/run/saved-{name}" for name in (*FAILING, "planned")]
    lab.shell("node1", "resource", "stop", "planned").ok()
    lab.run("node2", "rm", "/run/resource-agents/Dummy-base.state").ok()
    wait_until(lambda: lab.fenced or lab.run("node2", "ls", *saved).code == 0, 120, "all have saved", 1)
    assert not lab.fenced
    lab.shell("node1", "--force", "resource", "stop", *FAILING).ok()
    lab.shell("node1", "--force", "node", "standby", "node2").ok()
    let_pass(20)
    assert not lab.fenced
    lab.run("node2", "rm", "/run/resource-agents/Dummy-last.state").ok()
    wait_until(lambda: lab.run("node1", "systemctl", "is-active", "doomed").code == 0, 30, "doomed has moved", 1)
    assert lab.fenced == ["node2"]
