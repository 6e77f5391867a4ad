"""The program that looks at the disks of a resource, on real file systems."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from hashelld.agents.disk_look import invocation
from tests.e2e.disks.small_disk import SmallDisk, small_disk


REAL = pytest.mark.needs("root", "mkfs.ext4", "mkfs.xfs", "losetup")
EIO, EROFS = "Input/output error", "Read-only file system"


def look(*paths: Path, pid: int | None = None, prefix: tuple[str, ...] = ()) -> str:
    argv = invocation(map(str, paths), pid).argv
    return subprocess.run([*prefix, *argv], capture_output=True, text=True, check=True, timeout=60).stdout


def test_what_is_missing_or_no_file_has_no_error(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / "loop").symlink_to("loop")
    (tmp_path / "empty").touch()
    names = ("", "missing", "pipe", "loop", "empty", "empty/below", "x" * 300)
    assert look(*(tmp_path / name for name in names), Path("/dev/null"), Path("/proc/self/mem"), pid=1 << 30) == ""


@REAL
@pytest.mark.parametrize(
    ("kind", "fault", "error"),
    [
        ("xfs", SmallDisk.lose_device, EIO),
        ("xfs", SmallDisk.empty_device, EIO),
        ("ext4", SmallDisk.lose_device, EIO),
        ("ext4", SmallDisk.empty_device, EIO),
        ("ext4", SmallDisk.abort, EROFS),
    ],
)
def test_a_dead_disk_is_named(tmp_path: Path, kind: str, fault: Callable[[SmallDisk], None], error: str) -> None:
    with small_disk(tmp_path / "data", kind) as disk:
        (disk.outside / "table").write_bytes(bytes(8192))
        (tmp_path / "link").symlink_to(disk.path / "table")
        script = ("sh", "-c", 'cd "$0"; echo; read -r _', str(disk.path))
        with subprocess.Popen([*disk.prefix, *script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
            assert server.stdout.readline()
            assert look(disk.path, pid=server.pid, prefix=disk.prefix) == ""
            fault(disk)
            assert look(pid=server.pid, prefix=disk.prefix) == f"{disk.path}: {error}"
        for path in (disk.path, disk.path / "table"):
            assert look(tmp_path / "missing", path, prefix=disk.prefix) == f"{path}: {error}"
        assert look(tmp_path, prefix=disk.prefix) == "", "the folder above it is on another disk"


@REAL
@pytest.mark.parametrize("kind", ["xfs", "ext4"])
def test_a_file_system_that_has_shut_down_is_found_without_a_file(tmp_path: Path, kind: str) -> None:
    with small_disk(tmp_path / "data", kind) as disk:
        assert look(disk.path, prefix=disk.prefix) == ""
        disk.lose_device()
        assert look(disk.path, prefix=disk.prefix) == f"{disk.path}: {EIO}"


@REAL
def test_a_full_frozen_forbidden_or_read_only_disk_is_not_dead(tmp_path: Path) -> None:
    with small_disk(tmp_path / "data", "ext4") as disk:
        paths = disk.path, disk.path / "filler"
        disk.take_free_blocks()
        assert look(*paths, prefix=disk.prefix) == ""
        with disk.frozen():
            assert look(*paths, prefix=disk.prefix) == ""
        disk.outside.chmod(0)
        without_rights = ("setpriv", "--bounding-set=-dac_override,-dac_read_search")
        assert look(*paths, prefix=(*disk.prefix, *without_rights)) == ""
        disk.make_read_only()
        assert look(*paths, prefix=disk.prefix) == ""


@pytest.mark.needs("root")
def test_a_file_system_that_is_read_only_by_design_is_not_dead(tmp_path: Path) -> None:
    with small_disk(tmp_path / "data") as disk:
        disk.run("env", "-C", str(disk.path), "sh", "-c", "mkdir a b c && mount -t overlay -o lowerdir=a:b none c")
        assert look(disk.path / "c", prefix=disk.prefix) == ""
