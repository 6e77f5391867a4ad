"""Reads a file up to a limit. The daemon and the shell read all whole files here: any path can lead to /dev/zero.

Every command that reads a file imports this module, so it does without pathlib.
"""

from __future__ import annotations

import errno
import os
import stat
from collections.abc import Callable
from typing import Final


BYTES_MAX: Final = 64 << 20
_PIECE_BYTES: Final = 1 << 16


class TooLong(OSError):
    """There is more than may be read. Whoever handles a file that cannot be read handles this, too."""

    def __init__(self, limit: int) -> None:
        super().__init__(errno.EMSGSIZE, f"longer than {limit} bytes")

    def __str__(self) -> str:
        return str(self.strerror)


def content_of(path: str | os.PathLike[str], limit: int = BYTES_MAX, *, takes_pipe: bool = False) -> bytes:
    """The content of a file; raises `OSError`.

    `takes_pipe` is for a path that the user has named, such as `<(command)`. At any other, nobody may ever write.
    """
    try:
        handle = os.open(path, os.O_RDONLY | os.O_NOCTTY | (0 if takes_pipe else os.O_NONBLOCK))
    except ValueError:
        raise OSError(errno.EINVAL, "no file can have this name") from None
    try:
        if not takes_pipe and stat.S_ISFIFO(os.fstat(handle).st_mode):
            raise OSError(errno.EINVAL, "it is a pipe, not a file")
        return all_of(lambda size: os.read(handle, size), limit)
    finally:
        os.close(handle)


def text_in(path: str | os.PathLike[str], limit: int = BYTES_MAX) -> str:
    """The text of a file that a program or the kernel has written; raises `OSError`."""
    return content_of(path, limit).decode(errors="replace")


def start_of(path: str, size: int) -> bytes:
    """The first bytes of a file, with a single read; raises `OSError`."""
    handle = os.open(path, os.O_RDONLY | os.O_NOCTTY | os.O_NONBLOCK)
    try:
        return os.read(handle, size)
    finally:
        os.close(handle)


def end_of(path: str | os.PathLike[str], size: int) -> str:
    """The last bytes of a log, as text; raises `OSError`."""
    handle = os.open(path, os.O_RDONLY | os.O_NOCTTY | os.O_NONBLOCK)
    try:
        return os.pread(handle, size, max(0, os.fstat(handle).st_size - size)).decode(errors="replace")
    finally:
        os.close(handle)


def all_of(read: Callable[[int], bytes], limit: int = BYTES_MAX) -> bytes:
    """What a stream or a socket gives until it ends; raises `TooLong`."""
    content = bytearray()
    while piece := read(min(_PIECE_BYTES, limit + 1 - len(content))):
        content += piece
        if len(content) > limit:
            raise TooLong(limit)
    return bytes(content)
