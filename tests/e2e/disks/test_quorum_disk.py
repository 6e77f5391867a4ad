"""The quorum disk on a real block device that fails."""

from __future__ import annotations

import mmap
import subprocess
from pathlib import Path

import pytest

from hashelld.core.effects import DiskRound
from hashelld.core.events import DiskFailed, DiskRead
from hashelld.io.qdisk import QuorumDisk
from hashelld.wire.sector import DiskHeader, image
from tests.e2e.disks.small_disk import small_disk
from tests.needs import SYSTEM_PATH


pytestmark = [pytest.mark.slow, pytest.mark.needs("root", "mkfs.ext4", "losetup")]
LOSETUP = ("env", f"PATH={SYSTEM_PATH}", "losetup")


def test_a_device_that_fails_is_not_read_from_the_page_cache(tmp_path: Path) -> None:
    data = image(DiskHeader(uuid="u", cluster="c", places=2, interval_ms=500, tko=8, created_ms=0))
    with small_disk(tmp_path / "disk", "ext4") as disk:
        (disk.outside / "image").write_bytes(data)
        device = subprocess.check_output(
            [*disk.prefix, *LOSETUP, "-f", "--show", f"{disk.path}/image"], text=True
        ).strip()
        with Path(device).open("rb") as opened, mmap.mmap(opened.fileno(), len(data), prot=mmap.PROT_READ) as cached:
            subprocess.run([*LOSETUP, "--detach", device], check=True)  # The kernel does it when the device is closed.
            assert cached[:] == data  # Pages that a program has mapped stay in the cache.
            quorum_disk = QuorumDisk(device)
            assert isinstance(quorum_disk.do(DiskRound(token=1)), DiskRead)
            disk.lose_device()
            for token in (2, 3):  # The second one opens the device again.
                assert quorum_disk.do(DiskRound(token=token)) == DiskFailed(token, "Input/output error")
