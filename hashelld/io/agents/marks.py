"""Marks what an agent starts, so that this daemon or a later one can tell to which resource a process belongs.

A process inherits the mark twice, because servers drop one or the other: as a variable, and as the name of an empty
file in memory that it has open. hashelld-architecture(7) says why this is no control group, subreaper or pid file.
"""

from __future__ import annotations

import ctypes
import os
from contextlib import suppress
from hashlib import blake2b
from typing import Final

from hashelld.config.reading import content_of
from hashelld.model.ids import ResourceId


MARK_HANDLE: Final = 123
"""Shells and scripts take the lowest numbers, 63 and below, 255 and below, or a round number."""
_VARIABLE: Final = "HASHELL_MARK"
_NAME: Final = "hashell-"
_MFD_CLOEXEC: Final = 1
_LIBC: Final = ctypes.CDLL(None)


def mark_of(state: str, resource: ResourceId) -> str:
    """The mark of a resource. The state directory tells the daemons of one machine apart."""
    return blake2b(os.fsencode(f"{state}\0{resource}"), digest_size=12).hexdigest()


def mark_variables(mark: str) -> dict[str, str]:
    """What a marked agent has in its environment. LVM's commands would warn of the open file."""
    return {_VARIABLE: mark, "LVM_SUPPRESS_FD_WARNINGS": "1"}


def open_mark(mark: str) -> int | None:
    """The file that a marked agent gets as `MARK_HANDLE`; None if the system cannot make it."""
    create = getattr(_LIBC, "memfd_create", None)  # Portable builds of Python lack `os.memfd_create`.
    handle: int = -1 if create is None else create(f"{_NAME}{mark}".encode(), _MFD_CLOEXEC)
    return None if handle < 0 else handle


def read_mark(pid: int) -> str:
    """The mark of a process; empty if it has none. This can block while the process hangs in the kernel."""
    with suppress(OSError):
        name = os.readlink(f"/proc/{pid}/fd/{MARK_HANDLE}")  # noqa: PTH115 - a Path costs more than the call
        if name.startswith(prefix := f"/memfd:{_NAME}"):
            return name.removeprefix(prefix).partition(" ")[0]
    with suppress(OSError):
        rest = (b"\0" + content_of(f"/proc/{pid}/environ")).partition(f"\0{_VARIABLE}=".encode())[2]
        return rest.partition(b"\0")[0].decode(errors="replace")
    return ""
