"""The files of secrets on this machine: read them for agents that are run by hand, check them, write them."""

from __future__ import annotations

import errno
import os
import stat
from typing import Final

from hashell.client.agent_folders import CONFIG, agent_folder
from hashell.files import NotWritten, Writing, make_folder, text_flaw, usual_umask, write_file
from hashelld.model.secrecy.references import (
    SECRET_BYTES_MAX,
    SECRETS_DIR,
    SecretRefused,
    flaw,
    path_of,
    secret_in,
    value_in,
)
from hashelld.model.text import TOML


KEPT_BY_PACEMAKER: Final = "lrm://"
PACEMAKERS_SECRETS: Final = "/var/lib/pacemaker/lrm/secrets"
"""`cibsecret` gives a parameter that value, and keeps the real one in RESOURCE/PARAMETER in this folder."""


def secrets_dir(config: str = CONFIG) -> str:
    """The folder where this machine's hashelld looks for secrets."""
    return agent_folder("secrets", SECRETS_DIR, config)


def secret_flaw(name: str, directory: str | None = None) -> str:
    """Why the file of a secret cannot be used here; empty if it can, or if this user may not read it."""
    try:
        read_secret(name, directory)
    except PermissionError:
        return ""
    except SecretRefused as refusal:
        return str(refusal)
    return ""


def keep_secret(name: str, value: str, directory: str | None = None) -> tuple[str, str]:
    """Write or replace a secret. Returns its path, and why that failed; one of them is empty."""
    try:
        folder = _folder(directory)
        path = path_of(folder, name)
        value_in(value.encode())
        with usual_umask():
            make_folder(folder, 0o700)
        write_file(path, f"{value}\n", Writing.INSTALL)
    except (SecretRefused, NotWritten) as refusal:
        return "", str(refusal)
    return path, ""


def read_secret(name: str, directory: str | None = None) -> str:
    """The value of a secret; `SecretRefused` or `PermissionError` if it cannot be used."""
    path = path_of(_folder(directory), name)
    try:
        handle = os.open(path, os.O_RDONLY | os.O_CLOEXEC | os.O_NOFOLLOW | os.O_NONBLOCK)
    except PermissionError:
        raise
    except OSError as failure:
        raise SecretRefused(f"{path}: {os.strerror(failure.errno or errno.EIO)}") from None
    try:
        found = os.fstat(handle)
        content = os.read(handle, SECRET_BYTES_MAX + 1) if stat.S_ISREG(found.st_mode) else b""
    finally:
        os.close(handle)
    return secret_in(path, content, flaw(found.st_mode, found.st_uid, found.st_size, os.geteuid()))


def _folder(directory: str | None) -> str:
    """This directory, or else the daemon's. If its file is not text, the usual one might hold other passwords."""
    if directory is not None:
        return directory
    if wrong := text_flaw(CONFIG, TOML):
        raise SecretRefused(wrong)
    return secrets_dir()
