"""The variables with which Pacemaker's tools work on something else than the cluster of this machine.

Whoever sets one counts on the cluster staying as it is. So each is followed or refused, never ignored.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Final

from hashell.errors import NoSuch, Refused


SHADOW: Final = "CIB_shadow"
SHADOW_FOLDER: Final = "CIB_shadow_dir"
FILE: Final = "CIB_file"
_SERVER: Final = ("CIB_server", "CIB_port")
_USER: Final = "CIB_user"
_UNLIMITED: Final = ("root", "hacluster")


def shadow_named(environment: Mapping[str, str]) -> str:
    """The shadow that takes the place of the cluster; empty if there is none."""
    return environment.get(SHADOW, "")


def file_named(environment: Mapping[str, str]) -> str | None:
    """The CIB file that takes the place of the cluster, unless a shadow does. It must exist."""
    file = None if shadow_named(environment) else environment.get(FILE) or None
    if file and not os.path.exists(file):
        raise NoSuch(f"{FILE} names {file}, which does not exist.")
    return file


def refuse_others(environment: Mapping[str, str]) -> None:
    """Raise `Refused` if the variables name another cluster, or another user's rights."""
    server = next((name for name in _SERVER if environment.get(name)), "")
    if server and not (shadow_named(environment) or environment.get(FILE)):
        raise Refused(f"{server} is not carried out: run the command on a node by ssh, or unset the variable.")
    user = environment.get(_USER)
    if user and user not in _UNLIMITED and user != _own_name():
        raise Refused(f"{_USER} is not carried out: run the command as {user}, or unset the variable.")


def shadow_folder(environment: Mapping[str, str]) -> str:
    """Where Pacemaker's tools keep this user's shadows, and where their callers look; empty for a user without home."""
    if folder := environment.get(SHADOW_FOLDER):
        return folder
    if _own_name() in _UNLIMITED:
        return "/var/lib/pacemaker/cib"
    home = environment.get("HOME") or os.path.expanduser("~")
    return f"{home}/.cib" if home.startswith("/") else ""


def _own_name() -> str:
    import pwd

    try:
        return pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return ""
