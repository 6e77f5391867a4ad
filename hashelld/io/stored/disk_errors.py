"""Errors of files: which of them mean that the disk takes no writes, and how they are told."""

from __future__ import annotations

import errno
from pathlib import Path
from typing import Final

from hashelld.model.dead_disks import ERRORS


_OF_DISKS: Final = ERRORS | {errno.ENOSPC, errno.EDQUOT}


def is_disk_error(failure: BaseException | None) -> bool:
    """Is the disk full, read-only or broken?"""
    return getattr(failure, "errno", None) in _OF_DISKS


def is_broken_disk(failure: OSError) -> bool:
    """Is the disk read-only or broken, and not merely full?"""
    return failure.errno in ERRORS


def failure_text(path: Path, failure: Exception) -> str:
    """The file that an error is about, and the error in the system's words."""
    if isinstance(failure, OSError) and failure.strerror:
        return f"{failure.filename or path}: {failure.strerror}"
    return f"{path}: {failure}"
