"""Reads the header of an SBD disk, past the kernel's cache.

A small process does the reading, and stays for as long as the disk is watched. A thread that hangs in a read cannot be
killed: the daemon could then not end, and would keep its ports and its store from the next one.
"""

from __future__ import annotations

import os
import socket
import struct
import sys
from contextlib import suppress
from typing import Final

from msgspec.structs import replace

from hashelld.io.agents.spawning import spawn
from hashelld.wire.self_check import SbdDisk


_MAGIC: Final = b"SBD_SBD_"
_HEADER: Final = struct.Struct(">8s8xI8xIB16s")
"""The magic, the watchdog's timeout and msgwait in seconds, the minor version and, from 1 on, the uuid."""
_READER: Final = f"""# hashell: reads the header of an SBD disk
import mmap, os, sys
block = mmap.mmap(-1, 4096)
while os.read(0, 1):
    try:
        with open(os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECT), "rb", 0) as disk:
            head = block[: disk.readinto(block)]
    except OSError:
        head = b""
    os.write(1, head[:{_HEADER.size}].ljust({_HEADER.size}))
"""
"""It is text, and no file: an update of the package must not change it under a running daemon."""


class DiskReader:
    """One disk. `read` waits for as long as the disk hangs."""

    def __init__(self, path: str) -> None:
        self._last = SbdDisk(path=path)
        self._process: tuple[int, socket.socket] | None = None

    def read(self) -> SbdDisk:
        """What the disk says now. Without a header it counts as unreadable, as it does for sbd."""
        head = self._head() or self._head()  # Somebody may have killed the process.
        self._last = header_of(self._last.path, head) or replace(self._last, is_readable=False)
        return self._last

    def _head(self) -> bytes:
        with suppress(OSError, ValueError):
            _, channel = self._process = self._process or self._start()
            channel.send(b"?", socket.MSG_NOSIGNAL)
            if head := channel.recv(_HEADER.size, socket.MSG_WAITALL):
                return head
        self.close()
        return b""

    def _start(self) -> tuple[int, socket.socket]:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            argv = (sys.executable, "-I", "-S", "-c", _READER, self._last.path)
            return spawn(argv, os.environ, [theirs.fileno()] * 3), socket.socket(fileno=ours.detach())

    def close(self) -> None:
        """End the process by closing its input. The end of the daemon does the same."""
        if self._process is not None:
            (pid, channel), self._process = self._process, None
            channel.close()
            with suppress(ChildProcessError):
                os.waitpid(pid, 0)


def header_of(path: str, head: bytes) -> SbdDisk | None:
    """What the first bytes of a disk say; None if they are no header of sbd."""
    if len(head) < _HEADER.size or not head.startswith(_MAGIC):
        return None
    _, watchdog_s, msgwait_s, minor, raw = _HEADER.unpack_from(head)
    uuid = "-".join(part.hex() for part in struct.unpack("4s2s2s2s6s", raw)) if minor else ""
    return SbdDisk(path=path, is_readable=True, uuid=uuid, msgwait_ms=msgwait_s * 1000, watchdog_ms=watchdog_s * 1000)
