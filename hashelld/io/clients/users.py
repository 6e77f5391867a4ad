"""Who is at the other end of a connection. A name service may hang, so users and groups are looked up in threads."""

from __future__ import annotations

import ctypes
import os
import pwd
from collections.abc import Callable, Iterator
from functools import partial
from grp import getgrgid, getgrnam
from typing import Final, NamedTuple

import msgspec

from hashelld.config.limits import TURN_SHARE_MS
from hashelld.io.calls import Call, Calls
from hashelld.io.clients.accounts import why_closed
from hashelld.io.clock import Clock
from hashelld.model.ids import NodeId
from hashelld.wire.log import Author


GROUP: Final = "haclient"
MONITOR_GROUP: Final = "hashell-monitor"
"""Its members may connect, and only read, unless they are also in `GROUP`."""
DAEMON_USER: Final = "hacluster"
"""Pacemaker's own user. Access rights do not restrict it, just like root."""
NO_MEMBER: Final = f"user {{}} may not talk to hashelld; only root and members of {GROUP} or {MONITOR_GROUP} may"
_NAMELESS: Final = "uid "
"""Before the number of a user who has no name."""
START_WAIT_MS: Final = 300
"""How long a starting daemon waits for a lookup. It has to be back within `restart_grace`; the lookup goes on."""
_GROUPS_HIGHEST: Final = 65_536
_GETGROUPLIST: Final = ctypes.CDLL(None).getgrouplist
"""`os.getgrouplist` keeps the interpreter's lock, and so would stop all threads."""


class Credentials(msgspec.Struct, frozen=True):
    """What the kernel says about the other end of a connection."""

    uid: int
    gid: int
    pid: int = 0


def read_credentials(address: str) -> Credentials | None:
    """libzmq's `Peer-Address` of an ipc connection, `localhost:UID:GID:PID`; None if it is something else."""
    words = address.split(":")
    if len(words) != 4 or not all(word.isdecimal() for word in words[1:]):
        return None
    return Credentials(int(words[1]), int(words[2]), int(words[3]))


def is_permitted(credentials: Credentials, name: str = GROUP) -> bool:
    """Is this root, the daemon's own user, or a member of the group?"""
    if credentials.uid in (0, os.geteuid()):
        return True
    try:
        group = getgrnam(name).gr_gid
    except KeyError:
        return False
    if credentials.gid == group:
        return True
    return group in _groups_of(credentials)


def author_of(credentials: Credentials | None, node: NodeId) -> Author:
    """Who sent the request, on which node, and in which groups: access rights can be granted to groups."""
    if credentials is None:
        return Author(user="unknown", uid=-1, node=node)
    user = _user_name(credentials.uid)
    is_trusted = credentials.uid in (0, os.geteuid()) or user == DAEMON_USER
    return Author(
        user=user,
        uid=credentials.uid,
        node=node,
        pid=credentials.pid,
        groups=() if is_trusted else tuple(_group_names(_groups_of(credentials))),
        is_trusted=is_trusted,
    )


class Identity(NamedTuple):
    """A user, and why that user may not talk to the daemon."""

    author: Author
    objection: str = ""


class Users:
    """The lookups. All who ask for the same user share one, so a silent name service costs one thread for each user."""

    def __init__(self, calls: Calls, node: NodeId) -> None:
        self._calls, self._node = calls, node
        self._late: dict[Credentials | str | None, Call[Identity]] = {}
        self._names = {os.geteuid(): f"{_NAMELESS}{os.geteuid()}", 0: "root"}
        if own := os.geteuid():
            calls.begin(lambda: self._names.update({own: _user_name(own)})).wait(START_WAIT_MS)

    def of_process(self, credentials: Credentials | None) -> Call[Identity]:
        """The user of a process. Root and the daemon's own user need no lookup, so agents never wait for one."""
        if credentials is not None and (name := self._names.get(credentials.uid)):
            return Call.ended(Identity(Author(user=name, uid=credentials.uid, node=self._node, is_trusted=True)))
        user = credentials and Credentials(credentials.uid, credentials.gid)
        return self._shared(user, partial(_of_process, user, self._node))

    def of_owner(self, name: str) -> Call[Identity]:
        """The owner of an access token, with the groups and rights of this moment."""
        return self._shared(name, partial(_of_owner, name, self._node))

    def _shared(self, key: Credentials | str | None, look_up: Callable[[], Identity]) -> Call[Identity]:
        self._late = {other: call for other, call in self._late.items() if not call.has_ended}
        if key not in self._late:
            self._late[key] = self._calls.begin(look_up)
            self._late[key].wait(TURN_SHARE_MS)
        return self._late[key]


def _of_process(credentials: Credentials | None, node: NodeId) -> Identity:
    author = author_of(credentials, node)
    if credentials and is_permitted(credentials):
        return Identity(author)
    if credentials and is_permitted(credentials, MONITOR_GROUP):
        return Identity(msgspec.structs.replace(author, only_reads=True, is_trusted=False))
    return Identity(author, NO_MEMBER.format(author.user))


def _of_owner(name: str, node: NodeId) -> Identity:
    owner = _credentials_of_user(name)
    author, objection = _of_process(owner, node)
    if objection:
        return Identity(author, NO_MEMBER.format(name))
    # Many machines lock root's password, and leave root all its rights.
    closed = why_closed(name, Clock().wall_ms()) if author.uid else ""
    return Identity(author, closed and f"the account of {name} is {closed}")


def _groups_of(credentials: Credentials) -> frozenset[int]:
    """The process's own group, and all groups of its user."""
    try:
        user = pwd.getpwuid(credentials.uid)
    except (KeyError, OverflowError):
        return frozenset({credentials.gid})
    groups, count = (ctypes.c_uint32 * _GROUPS_HIGHEST)(), ctypes.c_int(_GROUPS_HIGHEST)
    found = _GETGROUPLIST(os.fsencode(user.pw_name), ctypes.c_uint32(user.pw_gid), groups, ctypes.byref(count))
    return frozenset({credentials.gid, *(groups[: count.value] if found >= 0 else ())})


def _group_names(groups: frozenset[int]) -> Iterator[str]:
    for group in sorted(groups):
        try:
            yield getgrgid(group).gr_name
        except (KeyError, OverflowError):
            continue


def _user_name(uid: int) -> str:
    try:
        return pwd.getpwuid(uid).pw_name
    except (KeyError, OverflowError):
        return f"{_NAMELESS}{uid}"


def _credentials_of_user(name: str) -> Credentials | None:
    """What the kernel would say about a process of this user; None if there is no such user any more."""
    number = name.removeprefix(_NAMELESS)
    if number != name and number.isdecimal():
        return Credentials(int(number), int(number))
    try:
        user = pwd.getpwnam(name)
    except (KeyError, ValueError):
        return None
    return Credentials(user.pw_uid, user.pw_gid)
