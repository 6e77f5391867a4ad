"""When the disk of the store counts as unable to take a write."""

from __future__ import annotations

import os

import pytest

from hashelld.io.stored.room import disk_flaw, flaw_in


def disk(size_mib=1000, free_mib=500, inodes=100, free_inodes=50, flags=0):
    return os.statvfs_result((4096, 1 << 20, size_mib, size_mib, free_mib, inodes, inodes, free_inodes, flags, 255))


@pytest.mark.parametrize(
    ("figures", "flaw"),
    [
        pytest.param(disk(), "", id="room"),
        pytest.param(disk(flags=os.ST_RDONLY), "is read-only", id="read-only"),
        pytest.param(disk(free_mib=15), "is full", id="full"),
        pytest.param(disk(free_mib=16), "", id="a small share of a large disk"),
        pytest.param(disk(size_mib=20, free_mib=1), "", id="enough of a small disk"),
        pytest.param(disk(free_inodes=0), "has no free inodes", id="no inodes"),
        pytest.param(disk(inodes=0, free_inodes=0), "", id="inodes are not counted"),
    ],
)
def test_a_disk_is_judged_by_its_figures(figures, flaw):
    assert flaw_in(figures, "/state") == (flaw and f"the disk of /state {flaw}")


def test_a_directory_that_is_gone_cannot_be_used(tmp_path):
    assert "cannot be used" in disk_flaw(str(tmp_path / "gone"))
