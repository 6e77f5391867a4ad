"""The variables by which Pacemaker's programs work on something else than this node's cluster.

Each is carried out or refused. One that was dropped would make a program read or change the live cluster.
"""

from __future__ import annotations

import os
import pwd
from collections.abc import Mapping

from hashell.errors import Refused


def file_of(variables: Mapping[str, str]) -> str:
    """The CIB file that takes the place of the cluster; empty for the live cluster. Raises `Refused`.

    `CIB_passwd` and `CIB_encrypted` only count with a server, and `CIB_shadow_dir` only with a shadow.
    """
    if (user := variables.get("CIB_user")) and user != _own_name():
        raise Refused(f"CIB_user is not carried out: run the command as {user}, or unset the variable.")
    if variables.get("CIB_shadow"):
        raise Refused("CIB_shadow is not carried out: use CIB_file, or unset the variable.")
    if file := variables.get("CIB_file"):
        return file
    for name in ("CIB_server", "CIB_port"):
        if variables.get(name):
            raise Refused(f"{name} is not carried out: run the command on a node by ssh, or unset the variable.")
    return ""


def _own_name() -> str:
    try:
        return pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return ""
