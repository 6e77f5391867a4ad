"""Finds out whether the cluster of this machine is a Pacemaker, without asking it.

Every command of the shell runs this first, so it only looks at files.
"""

from __future__ import annotations

import os
from socket import AF_UNIX, SOCK_STREAM, socket
from typing import Final

from hashelld.config.reading import text_in


_SOCKETS: Final = "/proc/net/unix"
_CIB_SOCKET: Final = "@cib_ro@"
"""Pacemaker listens at this abstract address. The kernel pads the name with more such signs."""
_DAEMONS: Final = ("/usr/sbin/pacemakerd", "/usr/local/sbin/pacemakerd")
_COROSYNC: Final = "/etc/corosync/corosync.conf"
_HASHELLD: Final = "/etc/hashell/hashelld.toml"


def is_the_cluster(hashelld_socket: str) -> bool:
    """Is there no hashelld that answers, but a Pacemaker that runs, or that only has to be started?"""
    has_socket = os.path.exists(hashelld_socket)
    if is_running():
        return not has_socket or not _answers(hashelld_socket)
    return not has_socket and not os.path.exists(_HASHELLD) and os.path.exists(_COROSYNC) and is_installed()


def is_running() -> bool:
    """Does the CIB manager of a Pacemaker listen here? Every user can see this."""
    try:
        return _CIB_SOCKET in text_in(_SOCKETS)
    except OSError:
        return False


def is_installed() -> bool:
    """Is Pacemaker installed here?"""
    return any(map(os.path.exists, _DAEMONS))


def _answers(path: str) -> bool:
    """Does a program listen at this socket? Only asked where both kinds of clusters may run."""
    with socket(AF_UNIX, SOCK_STREAM) as probe:
        try:
            probe.connect(path)
        except OSError:
            return False
    return True
