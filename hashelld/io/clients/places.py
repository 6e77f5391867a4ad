"""How many connections each user may have, so that nobody can shut out root, the agents or other users."""

from __future__ import annotations

import os
import socket
import struct
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from typing import Final

from hashelld.config.limits import CLIENTS_MAX, SILENT_AT_ONCE_MAX, USER_CLIENTS_MAX, USERS_CLIENTS_MAX
from hashelld.wire.log import Author


_UCRED: Final = struct.Struct("iII")


def why_full(author: Author, others: Collection[Author]) -> str:
    """Why this user gets no further connection; empty if there is room. `others` has the user of each other one."""
    owners = _owners()
    if author.uid in owners:
        is_full = sum(one.uid in owners for one in others) >= CLIENTS_MAX
        return f"{CLIENTS_MAX} shells and agents are connected, which is the maximum" if is_full else ""
    if sum(one.uid == author.uid for one in others) >= USER_CLIENTS_MAX:
        return f"{USER_CLIENTS_MAX} shells of {author.user} are connected, which is the maximum: close one"
    if sum(one.uid not in owners for one in others) >= USERS_CLIENTS_MAX:
        return f"{USERS_CLIENTS_MAX} shells of users other than root are connected, which is the maximum"
    return ""


class SilentConnections:
    """Connections that have asked for nothing yet, or were refused. Each still takes an open file of the daemon.

    libzmq accepts them in its own thread, and cannot close a single one. So the excess is shut down behind its back.
    """

    __slots__ = ("_of_user", "_path", "_users")

    def __init__(self, path: str) -> None:
        self._path = path
        self._users: dict[int, int] = {}
        """The user of each handle."""
        self._of_user: dict[int, set[int]] = {}

    def add(self, handle: int) -> None:
        """Count a new connection, or end it if its user has too many."""
        self.discard(handle)
        if (uid := self._user_of(handle)) is None or uid in _owners():
            return
        own = self._of_user.setdefault(uid, set())
        if len(own) < SILENT_AT_ONCE_MAX:
            own.add(handle)
            self._users[handle] = uid
            return
        with suppress(OSError):
            self._shut_down(handle, uid)

    def discard(self, handle: int) -> None:
        """A connection has ended, or was admitted."""
        if (uid := self._users.pop(handle, None)) is not None:
            self._of_user[uid].discard(handle)

    def _user_of(self, handle: int) -> int | None:
        """None if the connection has ended. By now its handle may belong to any other file."""
        with suppress(OSError), _borrowed(handle) as connection:
            if connection.getsockname() == self._path:
                return int(_UCRED.unpack(connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _UCRED.size))[1])
        return None

    def _shut_down(self, handle: int, uid: int) -> None:
        copy = os.dup(handle)  # No other thread can give the copy to another file.
        try:
            if self._user_of(copy) == uid:
                with _borrowed(copy) as connection:
                    connection.shutdown(socket.SHUT_RDWR)
        finally:
            os.close(copy)


@contextmanager
def _borrowed(handle: int) -> Iterator[socket.socket]:
    """`socket.fromfd` would leak its copy of a file that is no socket, and closing a file can wait for its disk."""
    connection = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM, 0, handle)
    try:
        yield connection
    finally:
        connection.detach()


def _owners() -> tuple[int, int]:
    """Root, and the user who runs the daemon and its agents."""
    return 0, os.geteuid()
