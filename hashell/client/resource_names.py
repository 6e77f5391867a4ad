"""The names of resources for completion in bash, in the fastest way.

It speaks ZeroMQ's protocol (ZMTP 3.0) on the daemon's socket, and searches the bytes of the answer, or the text of a
CIB file, for names without decoding them. If anything is unusual, it gives up and the ordinary completion runs.
"""

from __future__ import annotations

import os
import re
import stat
import time

from hashell.client.zmtp import Connection, NotZmtp, TooLong


TIMEOUT_S = 2.0
HEAD_BYTES = 64 * 1024 * 1024
ASK = b"\x93\1\1\x81\xa4type\xa7get-cib"
"""`Ask(PROTOCOL, 1, GetCib())`."""
TOLD = b"\x93\1\1\x84\xa4type\xa3cib"
"""How the answer begins."""
_ENCODED = re.compile(
    rb"\xa4type(?:\xa9primitive|\xa5group|\xa5clone|\xa6bundle).*?(?<!\xc2)\xa2id(?:([\xa0-\xbf])|\xd9(.))", re.DOTALL
)
_WRITTEN = re.compile(r'<(?:primitive|group|clone|master|bundle)\s[^<>]*?\bid="([^"<>]*)"')
_UNUSUAL = ("<!--", "<![", "<!DOCTYPE", "='")


def names_of_file(path: str) -> list[str] | None:
    """The resources in a CIB file in XML; None if the file must be parsed properly."""
    try:
        with open(path, encoding="utf-8") as file:  # noqa: PTH123 - pathlib costs more than all of this
            text = file.read(HEAD_BYTES)
    except (OSError, ValueError):
        return None
    if path.endswith(".crm") or any(mark in text for mark in _UNUSUAL):
        return None
    return _WRITTEN.findall(text)


def names_of_daemon(path: str) -> list[str] | None:
    """The resources in a daemon's configuration; None if there is no quick answer."""
    try:
        entry = os.stat(path)  # noqa: PTH116 - as above
        if not stat.S_ISSOCK(entry.st_mode) or entry.st_uid not in (0, os.getuid()):
            return None
        connection = Connection(path, TIMEOUT_S)
        try:
            connection.greet(time.monotonic() + TIMEOUT_S)
            connection.send(ASK, TIMEOUT_S)
            return names_in(bytes(connection.receive(time.monotonic() + TIMEOUT_S)))
        finally:
            connection.close()
    except (OSError, ValueError, NotZmtp, TooLong):
        return None


def names_in(answer: bytes) -> list[str] | None:
    """The resources in an encoded `CibIs`; None for any other answer."""
    if not answer.startswith(TOLD):
        return None
    names = []
    for found in _ENCODED.finditer(answer):
        short, long = found.groups()
        length = short[0] & 0x1F if short else long[0]
        names.append(answer[found.end() : found.end() + length].decode())
    return names
