"""Whether the administrator has closed an account in /etc/shadow. A token must not outlast its owner's account."""

from __future__ import annotations

import ctypes
import os
import struct
from typing import Final


_DAY_MS: Final = 86_400_000
_TEXT_BYTES: Final = 4_096
_LIBC: Final = ctypes.CDLL(None)
_ENTRY: Final = struct.Struct("PP7l")
"""`struct spwd`: name, password, six numbers of days, and flags. -1 means that a field is empty."""


def why_closed(user: str, wall_ms: int) -> str:
    """`locked` or `expired`; empty if the account is open, or if this process cannot tell.

    An account that never had a password is not locked: `useradd` makes those of programs with a `!` alone.
    """
    entry, text = ctypes.create_string_buffer(_ENTRY.size), ctypes.create_string_buffer(_TEXT_BYTES)
    found = ctypes.c_void_p()
    _LIBC.getspnam_r(os.fsencode(user), entry, text, ctypes.c_size_t(_TEXT_BYTES), ctypes.byref(found))
    if found.value is None:
        return ""
    _, pointer, changed, _, valid, _, grace, expires, _ = _ENTRY.unpack(entry.raw)
    password, today = ctypes.string_at(pointer) if pointer else b"", wall_ms // _DAY_MS
    if password.startswith(b"!") and password.strip(b"!*"):
        return "locked"
    is_unused = changed > 0 and valid >= 0 and grace >= 0 and today > changed + valid + grace
    return "expired" if is_unused or 0 <= expires <= today else ""
