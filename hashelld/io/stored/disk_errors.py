"""Errors of files: which of them mean that the disk takes no writes, and how they are told."""

from __future__ import annotations

import errno
from pathlib import Path
from typing import Final


_OF_DISKS: Final = frozenset({errno.ENOSPC, errno.EDQUOT, errno.EROFS, errno.EIO})


def is_disk_error(failure: BaseException | None) -> bool:
    """Is the disk full, read-only or broken?"""
    return getattr(failure, "errno", None) in _OF_DISKS


def failure_text(path: Path, failure: Exception) -> str:
    """The file that an error is about, and the error in the system's words."""
    if isinstance(failure, OSError) and failure.strerror:
        return f"{failure.filename or path}: {failure.strerror}"
    return f"{path}: {failure}"
