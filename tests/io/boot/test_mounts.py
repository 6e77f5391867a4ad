"""fstab and mount units mount the device of a resource, however they spell it."""

from __future__ import annotations

import os
import stat
import subprocess
from pathlib import Path

import pytest

from hashelld.model.agents.units import path_of_unit, unit_of_path
from tests.io.boot.trees import OWN, Tree, service
from tests.labs.waiting import wait_until


UUID = "0b7e1c52-7f0e-4d3a-9a55-3c1d2e4f5a6b"
FS = "Filesystem device=/dev/sdb1 directory=/srv/shared"
LINKS = (f"by-uuid/{UUID}", "by-label/my\\x20data", "by-partuuid/1f-01", "by-id/wwn-0x5-part1")
SPELLINGS = ["/dev/sdb1", f"UUID={UUID}", f'UUID="{UUID}"', "LABEL=my\\040data", "PARTUUID=1f-01", "ID=wwn-0x5-part1"]


@pytest.fixture
def disks(tree: Tree) -> Tree:
    for link in LINKS:
        tree.link(f"/dev/disk/{link}", "../../sdb1")
    return tree


@pytest.mark.parametrize("device", ["/dev/sdb1", f"-U {UUID}", "--label my data", f"/dev/disk/{LINKS[3]}"])
@pytest.mark.parametrize("source", [*SPELLINGS, f"/dev/disk/{LINKS[0]}"])
def test_the_device_counts_at_any_mount_point(disks: Tree, device: str, source: str) -> None:
    disks.write("/etc/fstab", f"{source}\t/mnt  ext4 ro,nofail 0 0\n/dev/sdb2 /home ext4 defaults\n")
    assert len(disks.starters(f"Filesystem 'device={device}' directory=/srv/shared")) == 1


@pytest.mark.parametrize(
    ("device", "line", "is_mounted"),
    [
        ("/dev/drbd0", f"UUID={UUID} /srv/shared/ ext4 defaults 0 0", True),
        ("/dev/vg-1/data", "/dev/mapper/vg--1-data /mnt xfs", True),
        ("/dev/mapper/vg-data", "/dev/vg/data /mnt xfs", True),
        ("/dev/vg/data", "/dev/vg/home /mnt xfs", False),
        ("nas:/export/a", "nas:/export/a/ /mnt nfs _netdev", False),
        ("tmpfs", "tmpfs /mnt tmpfs", False),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 noauto 0 0", False),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 defaults,noauto\r", False),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 noauto,auto", True),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 noauto_da_alloc", True),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 noauto,x-systemd.automount", True),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 noauto,x-systemd.wanted-by=multi-user.target", True),
        ("/dev/sdb1", "/dev/sdb1 /srv/shared ext4 x-systemd.required-by=app.service", False),
        ("/dev/sdb1", " #/dev/sdb1 /srv/shared ext4 defaults", False),
        ("/dev/sdb1", "/dev/sdb10 /srv/shared2 ext4 defaults", False),
    ],
)
def test_a_line_of_fstab(tree: Tree, device: str, line: str, is_mounted: bool) -> None:
    tree.write("/etc/fstab", b"# caf\xe9\n" + f"{line}\n".encode())
    assert bool(tree.starters(f"Filesystem device={device} directory=/srv/shared")) is is_mounted


@pytest.mark.parametrize("folder", ["/srv/shared", "/srv/a.b[1]\\040it's|$x"])
def test_the_advice_takes_only_that_line_out(tree: Tree, folder: str) -> None:
    kept = f"/dev/sda1 / ext4 defaults 0 1\n/dev/sdc {folder}2 ext4 defaults\n"
    tree.write("/etc/fstab", f"{kept}/dev/sdb1\t{folder} ext4 defaults 0 0\n")
    tree.link("/run/systemd/generator/local-fs.target.requires/srv-shared.mount", "../srv-shared.mount")
    tree.write("/run/systemd/generator/srv-shared.mount", "SourcePath=/etc/fstab\nWhat=/dev/sdb1")
    (starter,) = tree.starters(FS)
    assert starter.name == "the mount of /dev/sdb1 in /etc/fstab"
    command = starter.mend.removeprefix("run ").removesuffix("/etc/fstab") + "etc/fstab"
    subprocess.run(["/bin/sh", "-c", command], cwd=tree.root, check=True)
    assert tree.path("/etc/fstab").read_text().startswith(f"{kept}#")
    assert tree.starters(FS) == ()


def test_a_mount_unit_and_its_automount(disks: Tree) -> None:
    disks.write(f"{OWN}/mnt.mount", f"[Mount]\nWhat=/dev/disk/by-uuid/{UUID}\nWhere=/mnt\n")
    assert disks.mends(FS) == []
    disks.enable("mnt.automount", "[Automount]\nWhere=/mnt")
    assert disks.mends(FS) == ["run systemctl disable mnt.automount"]
    disks.enable("mnt.mount", by="local-fs.target")
    assert (
        disks.mends(FS) == disks.mends("heartbeat:Filesystem 1=/dev/sdb1 2=/srv") == ["run systemctl disable mnt.mount"]
    )


def test_noauto_does_not_hold_against_a_script_that_asks_for_the_mount(tree: Tree) -> None:
    tree.write("/etc/fstab", "/dev/sdb1 /srv/shared ext4 noauto 0 0\n")
    for line in ("mount /srv/shared", "mount -t ext4 /dev/sdb1 /mnt"):
        tree.write("/etc/rc.local", f"#!/bin/sh\n{line}\n")
        assert tree.mends(FS) == ["remove its start from /etc/rc.local"]


@pytest.mark.parametrize(
    ("setting", "is_mounted"),
    [
        ("ExecStart=/bin/mount /dev/sdb1 /mnt -o noatime", True),
        ("ExecStart=/bin/sh -c 'mount -o ro /dev/sdb1 /mnt 2> /dev/null'", True),
        ("ExecStart=/bin/mount /dev/sdb1", True),
        (f"ExecStart=/bin/mount -U {UUID} /mnt", True),
        ("ExecStartPre=-/bin/mount -o ro /mnt\nExecStart=/opt/app", True),
        ("ExecStart=/bin/mount -o remount,ro /srv/shared", False),
        ("ExecStart=/bin/mount -a", False),
    ],
)
def test_a_unit_runs_mount(disks: Tree, setting: str, is_mounted: bool) -> None:
    disks.write("/etc/fstab", "/dev/sdb1 /mnt ext4 noauto 0 0\n")
    disks.enable("app.service", setting)
    assert disks.mends(FS) == (["run systemctl disable app.service"] if is_mounted else [])


def test_a_mount_that_another_generator_makes_counts(tree: Tree) -> None:
    tree.write("/run/systemd/generator/tank.mount", "SourcePath=/etc/zfs/zfs-list.cache/tank\nWhat=tank")
    tree.link("/run/systemd/generator/local-fs.target.wants/tank.mount", "../tank.mount")
    assert tree.starters("systemd:tank.mount")


def test_a_resource_that_is_a_line_of_fstab_keeps_its_line(tree: Tree) -> None:
    tree.write("/etc/fstab", "/dev/sdb1 /srv/shared ext4 defaults 0 0\n")
    assert tree.mends("systemd:srv-shared.mount") == [
        "give /srv/shared the option noauto in /etc/fstab, and no x-systemd option"
    ]
    tree.write("/etc/fstab", "/dev/sdb1 /srv/shared ext4 noauto 0 0\n")
    assert tree.mends("systemd:srv-shared.mount") == []
    tree.write("/etc/fstab", "/dev/sdb1 /srv/shared ext4 noauto 0 0\n/dev/sdb1 /mnt ext4 defaults\n")
    assert len(tree.mends("systemd:srv-shared.mount")) == 1


@pytest.mark.needs("root")
def test_a_device_is_also_known_by_its_number_and_by_the_disks_below_it(tree: Tree) -> None:
    for name, minor in (("mapper/mpatha", 1), ("dm-1", 1), ("sdb", 2), ("sdc", 3)):
        os.mknod(tree.path(f"/dev/{name}"), stat.S_IFBLK, os.makedev(4000, minor))
    tree.write("/sys/dev/block/4000:1/slaves/sdb")
    for name, is_same in (("dm-1", True), ("sdb", True), ("sdc", False)):
        tree.write("/etc/fstab", f"/dev/{name} /mnt ext4 defaults\n# {is_same}{name}")
        assert bool(tree.starters("Filesystem device=/dev/mapper/mpatha directory=/srv")) is is_same


@pytest.mark.needs("mkfs.ext4")
def test_the_device_is_asked_if_udev_has_not_seen_its_file_system(tree: Tree) -> None:
    image = tree.path("/srv/disk.img")
    tree.write("/sbin/blkid", '#!/bin/sh\nexec /sbin/blkid "$@"\n')
    subprocess.run(["/sbin/mkfs.ext4", "-q", "-U", UUID, "-L", "my data", image, "1M"], check=True)
    for source, is_same in ((f"UUID={UUID}", True), ("LABEL=my\\040data", True), ("LABEL=other", False)):
        tree.write("/etc/fstab", f"{source} /mnt ext4 defaults\n")
        assert bool(tree.starters("Filesystem device=/srv/disk.img directory=/srv/shared")) is is_same


@pytest.mark.slow
def test_disks_that_hang_are_waited_for_once_and_leave_no_process(tree: Tree) -> None:
    pids = tree.path("/pids")
    tree.write("/sbin/blkid", f"#!/bin/sh\necho $$ >>{pids}\nexec /bin/sleep 20\n")
    tree.write("/etc/fstab", f"UUID={UUID} /mnt ext4 nofail\n")
    for name in "ab":
        tree.write(f"/{name}.img")
    assert tree.watch.starters([service(f"Filesystem device=/{name}.img directory=/{name}") for name in "ab"]) == {}
    (pid,) = pids.read_text().split()
    wait_until(lambda: not Path(f"/proc/{pid}").exists(), 10, "the end of blkid")


@pytest.mark.needs("systemctl")
@pytest.mark.parametrize("path", ["/", "/srv/shared", "/srv/my-data/a b", "/.snap/é:1_.x"])
def test_mount_units_are_named_as_systemd_names_them(path: str) -> None:
    said = subprocess.run(["systemd-escape", "-p", "--suffix=mount", path], capture_output=True, text=True, check=True)
    assert unit_of_path(path) == said.stdout.strip()
    assert path_of_unit(unit_of_path(path)) == path
