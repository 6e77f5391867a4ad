"""What earlier commands have learnt about the logins to a machine. It is kept until this machine reboots.

It only orders and paces the logins, so a lost or outdated file does no harm. Root keeps the files in
/run/hashell-ssh, and other users in $XDG_RUNTIME_DIR.
"""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Final
from urllib.parse import quote

import msgspec

from hashell.files import NotWritten, Writing, make_folder, write_file
from hashelld.config.reading import content_of


_NAME: Final = "hashell-ssh"


class LoginHistory(msgspec.Struct, kw_only=True):
    """Times are those of `time.monotonic`, which all processes share."""

    user: str | None = None
    """The user whose ssh has logged in last; empty for that of the process."""
    spellings: dict[str, tuple[str, ...]] = {}
    """For each name or address, the host and the options with which that has worked."""
    opened_s: tuple[float, ...] = ()
    """When the latest connections were opened."""
    penalty_ends_s: float = 0.0
    """When sshd will have forgotten the refused logins."""
    pause_ends_s: float | None = None
    """The end of the last pause for a lockout, unless that is known to have helped."""


def history_folder() -> str:
    """Where this user keeps the histories; empty if there is no such place."""
    runtime = "/run" if os.geteuid() == 0 else os.environ.get("XDG_RUNTIME_DIR", "")
    return runtime and f"{runtime}/{_NAME}"


def load_history(folder: str, machine: str) -> LoginHistory:
    """The history of a machine; an empty one if there is none."""
    if folder:
        with suppress(OSError, ValueError, msgspec.DecodeError):
            return msgspec.json.decode(content_of(_path(folder, machine)), type=LoginHistory)
    return LoginHistory()


def save_history(folder: str, machine: str, history: LoginHistory) -> None:
    """Keep it for later commands, if that is possible."""
    if folder:
        with suppress(NotWritten):
            make_folder(folder, 0o700)
            write_file(_path(folder, machine), msgspec.json.encode(history), Writing.INSTALL, is_cache=True)


def _path(folder: str, machine: str) -> Path:
    return Path(folder, f"{quote(machine, safe='')}.json")
