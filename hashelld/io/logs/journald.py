"""Sends log lines to systemd's journal with their fields, so that `journalctl HASHELL_RESOURCE=vip` finds them."""

from __future__ import annotations

import os
import socket
from typing import Final

from hashelld.core.effects import Level, Note


SOCKET: Final = "/run/systemd/journal/socket"
_PRIORITIES: Final = {Level.DEBUG: 7, Level.INFO: 6, Level.WARNING: 4, Level.ERROR: 3}


class Journald:
    """The journal, if stderr leads there. The socket is non-blocking: a line that does not fit is lost."""

    def __init__(self, path: str = SOCKET, *, instance: str = "") -> None:
        self._identifier = f"hashelld@{instance}" if instance else "hashelld"
        self._path = path
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_CLOEXEC | socket.SOCK_NONBLOCK)

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()

    def send(self, note: Note, line: str) -> None:
        """Send a line and the fields that it is made of; raises OSError."""
        fields = {"MESSAGE": line, "PRIORITY": _PRIORITIES[note.level], "SYSLOG_IDENTIFIER": self._identifier}
        fields |= {"HASHELL_EVENT": note.event}
        fields |= {f"HASHELL_{_name(name)}": value for name, value in note.fields.items()}
        self._socket.sendto(b"".join(_field(name, str(value)) for name, value in fields.items()), self._path)


def leads_to_journal(handle: int, stream: str) -> bool:
    """Does this file descriptor lead to the journal? systemd writes its device and inode into $JOURNAL_STREAM."""
    try:
        found = os.fstat(handle)
    except OSError:
        return False
    return stream == f"{found.st_dev}:{found.st_ino}"


def _name(text: str) -> str:
    """Field names have capital letters, digits and underscores."""
    return "".join(letter if letter.isascii() and letter.isalnum() else "_" for letter in text).upper()


def _field(name: str, value: str) -> bytes:
    """`NAME=VALUE`, or with the length of the value if it has several lines."""
    data = value.encode(errors="replace")
    if b"\n" in data:
        return name.encode() + b"\n" + len(data).to_bytes(8, "little") + data + b"\n"
    return name.encode() + b"=" + data + b"\n"
