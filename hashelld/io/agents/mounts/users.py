"""Finds the processes that use a file system, also through a mount that was detached and is in no table."""

from __future__ import annotations

import ctypes
import errno
import os
import re
import struct
from collections.abc import Container
from contextlib import suppress
from typing import Final

from hashelld.config.reading import text_in
from hashelld.io.agents.journal import open_files
from hashelld.wire.started import SeenMount


_STATX: Final = getattr(ctypes.CDLL(None, use_errno=True), "statx", None)
_AT_FDCWD, _AT_STATX_DONT_SYNC = -100, 0x4000
_STATX_BYTES: Final = 256
_DEVICE: Final = struct.Struct("136xII")
"""`stx_dev_major` and `stx_dev_minor`."""
_MAPPED: Final = re.compile(r"^\S+ \S+ \S+ (\S+) ", re.MULTILINE)


def uses(pid: int, seen: SeenMount, mount_ids: Container[int]) -> bool:
    """Does the process have a file of it open or mapped, or its directory there? `mount_ids` are its known mounts."""
    links = [link for link, target in open_files(pid).items() if target.startswith("/")]
    links += [f"/proc/{pid}/cwd", f"/proc/{pid}/root"]
    return any(_is_on(link, seen, mount_ids) for link in links) or _has_mapped(pid, seen)


def _is_on(link: str, seen: SeenMount, mount_ids: Container[int]) -> bool:
    """Each subvolume of btrfs tells another number, and an XFS that has shut down tells none."""
    try:
        number = _number_of(link)
    except OSError as failure:
        return failure.errno == errno.EIO and _mount_id(link) in mount_ids
    if seen.kind == "btrfs":
        return number.startswith("0:") and _mount_id(link) in mount_ids
    return number == seen.number


def _number_of(link: str) -> str:
    """Unlike `os.stat`, this does not ask the server of a network share, which may be gone."""
    found = ctypes.create_string_buffer(_STATX_BYTES)
    if _STATX is None:
        device = os.stat(link).st_dev  # noqa: PTH116 - a Path costs more than the call
        return f"{os.major(device)}:{os.minor(device)}"
    if _STATX(_AT_FDCWD, os.fsencode(link), _AT_STATX_DONT_SYNC, 0, found) != 0:
        raise OSError(ctypes.get_errno(), link)
    return "{}:{}".format(*_DEVICE.unpack_from(found))


def _mount_id(link: str) -> int:
    """The mount through which the file was opened; 0 if that cannot be read.

    The daemon opens only directories for this, and only for an instant: `Filesystem` ends whoever has a file open.
    """
    with suppress(OSError):
        if "/fd/" in link:
            return _mount_id_in(link.replace("/fd/", "/fdinfo/"))
        handle = os.open(link, os.O_PATH | os.O_CLOEXEC)
        try:
            return _mount_id_in(f"/proc/self/fdinfo/{handle}")
        finally:
            os.close(handle)
    return 0


def _mount_id_in(path: str) -> int:
    return next((int(line.split()[1]) for line in text_in(path).splitlines() if line.startswith("mnt_id:")), 0)


def _has_mapped(pid: int, seen: SeenMount) -> bool:
    major, minor = map(int, seen.number.split(":"))
    with suppress(OSError):
        return f"{major:02x}:{minor:02x}" in _MAPPED.findall(text_in(f"/proc/{pid}/maps"))
    return False
