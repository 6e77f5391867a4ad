"""The recipe `shared-disk` with the real agents, on a loop device."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.labs.hosts.netns import FLOATING
from tests.labs.stacks.hashelld import Hashelld
from tests.labs.stacks.stack import Setup, Stack
from tests.services.address import await_address
from tests.services.disk import Disk, Mounts


pytestmark = [
    pytest.mark.slow,
    pytest.mark.needs("root", "ip", "fence_dummy", "heartbeat:Filesystem", "mkfs.ext4", "losetup", "systemctl"),
]
FOLDER = "/srv/shared"
OWN_FSTAB = "touch /srv/fstab; mount --bind /srv/fstab /etc/fstab"
HOLD = f"cd {FOLDER}; setsid tail -f /dev/null </dev/null >/dev/null 2>&1 3>>held & echo $!"


def refuse_what_would_mount_it_twice(stack: Stack, device: str, recipe: tuple[str, ...]) -> None:
    def refusal(*more: str) -> str:
        ran = stack.shell("node1", *recipe, *more)
        assert ran.code == 1
        return ran.err

    assert f"on node1: {device} holds ext4, not xfs" in refusal("fstype=xfs")
    stack.run("node1", "sh", "-ec", f"mkdir /srv/by-hand; mount {device} /srv/by-hand").ok()
    assert f"on node1: {device} is mounted at /srv/by-hand" in refusal()
    entry = f"UUID=$(blkid -p -o value -s UUID {device}) /srv/by-hand ext4 defaults 0 2"
    stack.run("node1", "sh", "-ec", f'umount /srv/by-hand; echo "{entry}" >/etc/fstab').ok()
    assert f"on node1: /etc/fstab mounts {device}" in refusal()
    stack.run("node1", "sh", "-ec", f'echo "{entry.replace("defaults", "noauto")}" >/etc/fstab').ok()


def test_the_disk_is_never_mounted_twice_and_keeps_its_data(tmp_path: Path) -> None:
    setup = Setup(deadtime_s=5, at_boot=OWN_FSTAB)
    with Disk(tmp_path) as disk, Hashelld(tmp_path, setup) as stack, Mounts(stack, disk.device) as mounts:
        recipe = ("script", "run", "shared-disk", f"device={disk.device}", f"directory={FOLDER}", f"ip={FLOATING}")
        written: list[str] = []

        def arrives(after: str, *, not_on: str = "") -> str:
            holder = await_address(stack, not_on=not_on)
            assert mounts.holders() == (holder,)
            written.append(after)
            stack.run(holder, "sh", "-ec", f"echo {after} >>{FOLDER}/log; sync {FOLDER}/log").ok()
            assert stack.run(holder, "cat", f"{FOLDER}/log").out.split() == written
            return holder

        refuse_what_would_mount_it_twice(stack, disk.device, recipe)
        ran = stack.shell("node1", *recipe, "monitor=2s").ok()
        assert "nothing was checked on node2: ssh: " in ran.err
        first = arrives("start")

        held = stack.run(first, "sh", "-c", HOLD).ok().out.strip()
        stack.run(first, "test", "-e", f"/proc/{held}/cwd/log").ok()
        stack.shell(first, "node", "standby", first).ok()
        second = arrives("move", not_on=first)
        assert stack.run(first, "test", "-e", f"/proc/{held}/cwd").code == 1
        assert stack.fenced == []
        stack.shell(first, "node", "online", first).ok()

        stack.cut_power(second)
        stack.await_fenced(second)
        third = arrives("power-cut", not_on=second)
        stack.boot(second)
        stack.await_idle()
        assert mounts.holders() == (third,)

        stack.cut(third)  # It keeps the disk until it is fenced or gives it up.
        stack.await_fenced(third, since=1)
        arrives("network-cut", not_on=third)
        assert not mounts.twice
