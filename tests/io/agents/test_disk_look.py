"""The program that looks at the disks of a resource, on real file systems."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from hashelld.agents.disk_look import invocation
from tests.e2e.disks.small_disk import SmallDisk, small_disk


REAL = pytest.mark.needs("root", "mkfs.ext4", "mkfs.xfs", "losetup")
EIO, EROFS = "Input/output error", "Read-only file system"


def look(*paths: Path, pid: int | None = None, prefix: tuple[str, ...] = (), is_for_stop: bool = False) -> str:
    argv = invocation(map(str, paths), pid, is_for_stop=is_for_stop).argv
    return subprocess.run([*prefix, *argv], capture_output=True, text=True, check=True, timeout=60).stdout


@contextmanager
def server_in(disk: SmallDisk, folder: Path) -> Iterator[int]:
    """A process with this working directory. Like a hardened unit, it has a mount namespace of its own."""
    script = ("unshare", "--mount", "sh", "-c", 'cd "$0"; echo; read -r _', str(folder))
    with subprocess.Popen([*disk.prefix, *script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
        assert server.stdout.readline()
        yield server.pid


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
        with server_in(disk, disk.path) as pid:
            assert look(disk.path, pid=pid, prefix=disk.prefix) == ""
            fault(disk)
            assert look(pid=pid, prefix=disk.prefix) == f"{disk.path}: {error}"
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


@contextmanager
def data_disk(folder: Path, kind: str) -> Iterator[SmallDisk]:
    with small_disk(folder / "data", kind) as disk:
        (disk.outside / "table").write_bytes(bytes(8192))
        yield disk


def shut_down_and_emptied(disk: SmallDisk) -> None:
    disk.empty_device()
    disk.lose_device()


def hide_device(disk: SmallDisk) -> None:
    disk.run("mount", "-t", "tmpfs", "none", "/dev")


def unplug(disk: SmallDisk) -> None:
    disk.lose_device()
    hide_device(disk)


@REAL
@pytest.mark.parametrize("kind", ["xfs", "ext4"])
@pytest.mark.parametrize(
    ("fault", "cause"),
    [(SmallDisk.empty_device, "has no blocks"), (shut_down_and_emptied, "has no blocks"), (unplug, "is gone")],
)
def test_for_a_stop_a_device_that_fails_is_named(
    tmp_path: Path, kind: str, fault: Callable[[SmallDisk], None], cause: str
) -> None:
    with data_disk(tmp_path, kind) as disk, server_in(disk, disk.path) as pid:
        assert look(disk.path, pid=pid, prefix=disk.prefix, is_for_stop=True) == ""
        fault(disk)
        for found in (
            look(tmp_path / "missing", disk.path, disk.path / "unread/deep", prefix=disk.prefix, is_for_stop=True),
            look(pid=pid, prefix=disk.prefix, is_for_stop=True),
        ):
            assert re.fullmatch(rf"{disk.path}: {EIO}, and /dev/loop\d+ {cause}", found)


@REAL
def test_for_a_stop_a_device_that_returns_errors_is_named(tmp_path: Path) -> None:
    with small_disk(tmp_path / "storage", "xfs") as storage:
        data = tmp_path / "data"
        script = 'mkfs.ext4 -q "$0/image" 8M; mount --mkdir -o loop "$0/image" "$1"; echo 1 >"$1/table"; sync -f "$1"'
        storage.run("sh", "-ec", script, str(storage.path), str(data))
        storage.lose_device()
        assert look(data, prefix=storage.prefix, is_for_stop=True).endswith(" cannot be read")


@REAL
@pytest.mark.parametrize(
    ("kind", "fault"), [("xfs", SmallDisk.lose_device), ("ext4", SmallDisk.lose_device), ("ext4", SmallDisk.abort)]
)
def test_for_a_stop_a_failed_file_system_on_a_device_that_works_is_not_dead(
    tmp_path: Path, kind: str, fault: Callable[[SmallDisk], None]
) -> None:
    with data_disk(tmp_path, kind) as disk:
        with disk.unreadable():
            fault(disk)
            assert look(disk.path, prefix=disk.prefix, is_for_stop=True) != ""
        assert look(disk.path, prefix=disk.prefix, is_for_stop=True) == ""
        assert look(disk.path, prefix=disk.prefix) != "", "a held service on it serves nobody"


@REAL
def test_for_a_stop_a_device_that_was_renamed_or_is_forbidden_is_not_dead(tmp_path: Path) -> None:
    with data_disk(tmp_path, "ext4") as disk:
        script = """
        number=$(stat -c '%Hr %Lr' "$0")
        mount -t tmpfs none /dev; mknod "$0" b $number; mknod /dev/old b $number
        mount --mkdir /dev/old "$1"; rm /dev/old
        """
        device = subprocess.check_output([*disk.prefix, "findmnt", "-no", "SOURCE", disk.path], text=True).strip()
        renamed = tmp_path / "renamed"
        disk.run("sh", "-ec", script, device, str(renamed))
        disk.lose_device()
        assert look(renamed, prefix=disk.prefix, is_for_stop=True) == ""
        os.truncate(f"{disk.path}.image", 0)
        disk.run("losetup", "--set-capacity", device)
        assert look(renamed, prefix=disk.prefix, is_for_stop=True) != ""
        disk.run("chmod", "0", device)  # In the /dev of this test.
        without_rights = ("setpriv", "--bounding-set=-dac_override,-dac_read_search")
        assert look(renamed, prefix=(*disk.prefix, *without_rights), is_for_stop=True) == ""


@REAL
def test_for_a_stop_a_working_file_system_without_a_device_file_is_not_dead(tmp_path: Path) -> None:
    with data_disk(tmp_path, "ext4") as disk:
        hide_device(disk)
        assert look(disk.path, prefix=disk.prefix, is_for_stop=True) == ""


@REAL
@pytest.mark.parametrize(("home", "may_save"), [("", True), ("/", False), ("/usr/lib", False)])
def test_for_a_stop_no_other_disk_with_data_may_work(tmp_path: Path, home: str, *, may_save: bool) -> None:
    with data_disk(tmp_path, "ext4") as disk, server_in(disk, tmp_path / home) as pid:
        disk.empty_device()
        assert (look(disk.path, pid=pid, prefix=disk.prefix, is_for_stop=True) == "") == may_save
        assert look(disk.path, tmp_path, prefix=disk.prefix, is_for_stop=True) == ""


@REAL
@pytest.mark.parametrize("folder", ["/var/log", "/var/cache"])
def test_a_disk_for_logs_or_a_cache_neither_counts_as_dead_nor_as_working(tmp_path: Path, folder: str) -> None:
    with data_disk(tmp_path, "ext4") as disk:
        disk.empty_device()
        assert look(Path(folder), disk.path, prefix=disk.prefix, is_for_stop=True) != ""
        disk.run("mount", "--bind", str(disk.path), folder)
        for is_for_stop in (False, True):
            assert look(Path(folder), Path(folder, "table"), prefix=disk.prefix, is_for_stop=is_for_stop) == ""
