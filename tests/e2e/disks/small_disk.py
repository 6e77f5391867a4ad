"""A small real file system that a test fills, makes read-only or takes away. It needs root.

It is mounted in a mount namespace of its own, which ends with the test's process at the latest.
"""

from __future__ import annotations

import errno
import fcntl
import itertools
import os
import struct
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.needs import SYSTEM_PATH


_SHUTDOWN, _WITHOUT_FLUSH = 0x8004587D, 2
"""The same for ext4 and XFS: from then on, the file system answers like one whose device is gone."""


class SmallDisk:
    """`path` is where programs see it that are started with `prefix`; the test itself sees it at `outside`."""

    def __init__(self, path: Path, holder: int) -> None:
        self.path = path
        self.prefix = ("nsenter", f"--mount=/proc/{holder}/ns/mnt", "--")
        self.outside = Path(f"/proc/{holder}/root{path}")

    def run(self, *words: str) -> None:
        subprocess.run([*self.prefix, *words], check=True, env={"PATH": SYSTEM_PATH})

    def fill(self) -> None:
        """Leave no free block, nor those that a store has set aside. It must not be writing."""
        for wal in self.outside.glob("state/*-wal"):
            os.truncate(wal, wal.stat().st_size)
        self.take_free_blocks()

    def take_free_blocks(self) -> None:
        with _until_full(), (self.outside / "filler").open("ab", buffering=0) as filler:
            while True:
                filler.write(bytes(4096))

    def use_up_inodes(self) -> None:
        with _until_full():
            for number in itertools.count():
                (self.outside / f"filler-{number}").touch()

    def make_read_only(self) -> None:
        """As an administrator does. No file may be open for writing."""
        self.run("mount", "-o", "remount,ro", str(self.path))

    def abort(self) -> None:
        """ext4 turns read-only, as after an error of its device."""
        self.run("mount", "-o", "remount,abort", str(self.path))

    def lose_device(self) -> None:
        """Every use of the file system fails with EIO."""
        handle = os.open(self.outside, os.O_RDONLY)
        try:
            fcntl.ioctl(handle, _SHUTDOWN, struct.pack("I", _WITHOUT_FLUSH))
        finally:
            os.close(handle)

    def empty_device(self) -> None:
        """The device has no blocks any more. The file system does not know it, and still answers from its cache."""
        self.run("sync", "--file-system", str(self.path))
        os.truncate(f"{self.path}.image", 0)
        self._set_capacity()

    @contextmanager
    def unreadable(self) -> Iterator[None]:
        """For a while, every read past the cache fails. Nothing is damaged unless somebody writes meanwhile."""
        self.run("sync", "--file-system", str(self.path))
        image = Path(f"{self.path}.image")
        content = image.read_bytes()
        self.empty_device()
        try:
            yield
        finally:
            image.write_bytes(content)
            self._set_capacity()

    def _set_capacity(self) -> None:
        self.run("sh", "-c", 'losetup --set-capacity "$(findmnt -n -o SOURCE --mountpoint "$0")"', str(self.path))

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Every write to the ext4 waits, as during a backup. It is thawed even if the test is killed."""
        script = 'trap "" INT TERM; mountpoint -q "$0" && fsfreeze -f "$0" && { echo; read -r _; fsfreeze -u "$0"; }'
        command = [*self.prefix, "sh", "-c", script, str(self.path)]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, env={"PATH": SYSTEM_PATH}, start_new_session=True, **pipes) as holder:
            assert holder.stdout.readline(), "not frozen"
            yield

    def unmount(self) -> None:
        """Files that are open can still be written, but nobody will find them."""
        self.run("umount", "--lazy", str(self.path))

    def repair(self) -> None:
        """Make a tmpfs writable, and make room on it."""
        self.run("mount", "-o", "remount,rw", str(self.path))
        for filler in self.outside.glob("filler*"):
            filler.unlink()


@contextmanager
def small_disk(path: Path, kind: str = "tmpfs") -> Iterator[SmallDisk]:
    """Mount a tmpfs, or an ext4 or XFS on a loop device, at this path."""
    path.mkdir(parents=True, exist_ok=True)
    command = ["unshare", "--mount", "--propagation", "private", "sh", "-c", "echo; read -r _"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={"PATH": SYSTEM_PATH}) as holder:
        assert holder.stdout is not None
        assert holder.stdout.readline(), "no mount namespace"
        disk = SmallDisk(path, holder.pid)
        if kind == "tmpfs":
            disk.run("mount", "-t", "tmpfs", "-o", "size=8m,nr_inodes=200,mode=0755", "tmpfs", str(path))
        else:
            image = f"{path}.image"
            Path(image).write_bytes(b"")
            os.truncate(image, (300 if kind == "xfs" else 16) << 20)
            disk.run(f"mkfs.{kind}", "-q", image)
            disk.run("mount", "-o", "loop" if kind == "xfs" else "loop,errors=remount-ro", image, str(path))
        yield disk


@contextmanager
def _until_full() -> Iterator[None]:
    try:
        yield
    except OSError as failure:
        if failure.errno != errno.ENOSPC:
            raise
