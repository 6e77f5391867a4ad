"""The socket for shells: a ROUTER on ipc://. The kernel says which user is at the other end."""

from __future__ import annotations

import os
import pwd
import socket
import stat
from collections.abc import Iterator
from contextlib import suppress
from grp import getgrgid, getgrnam
from pathlib import Path
from typing import Final

import msgspec
import zmq

from hashelld.config.limits import (
    CLIENT_QUEUE_MAX,
    CLIENT_RECEIVE_QUEUE_MAX,
    CLIENT_REQUESTS_PER_TURN_MAX,
    HANDSHAKE_MS,
)
from hashelld.core.events import ClientAsked, ClientGone
from hashelld.io.accounts import why_closed
from hashelld.io.clock import Clock
from hashelld.io.handshakes import MONITORED, Handshakes
from hashelld.io.places import SilentConnections, why_full
from hashelld.io.sockets import Context, Opened
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.access_tokens import TokenIs, UseToken
from hashelld.wire.client import ASK_BYTES_MAX, PROTOCOL, Answer, Refused, Request, Tell
from hashelld.wire.codec import ProtocolError, decode_ask, encode_tell
from hashelld.wire.log import Author


GROUP: Final = "haclient"
DAEMON_USER: Final = "hacluster"
"""Pacemaker's own user. Access rights do not restrict it, just like root."""
_NO_MEMBER: Final = f"user {{}} may not talk to hashelld; only root and members of the group {GROUP} may"
_NAMELESS: Final = "uid "
"""Before the number of a user who has no name."""
_PROBE_S: Final = 1.0
"""How long a connection to an old socket may take. The kernel accepts or refuses it, not the daemon."""


class SocketTaken(Exception):
    """The socket for shells cannot be created. The text says why."""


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


def is_permitted(credentials: Credentials) -> bool:
    """root, the daemon's own user, and members of the group haclient may talk to the daemon."""
    if credentials.uid in (0, os.geteuid()):
        return True
    try:
        group = getgrnam(GROUP).gr_gid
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


class _Client:
    """The connection of one shell."""

    __slots__ = ("author", "credentials", "handle", "is_permitted", "owner")

    def __init__(self, handle: int, credentials: Credentials | None, node: NodeId) -> None:
        self.handle = handle
        self.credentials = credentials
        self.is_permitted = credentials is not None and is_permitted(credentials)
        self.author = author_of(credentials, node)
        self.owner = ""
        """The owner of the access token that it has presented."""


class ClientSocket:
    """Receives the requests of shells and sends the answers."""

    def __init__(self, context: Context, path: str, node: NodeId, handshake_ms: Millis = HANDSHAKE_MS) -> None:
        """Without a path, no shell can connect."""
        self.dropped = 0
        self.unread = 0
        self.refused = 0
        self._node = node
        self._clients: dict[bytes, _Client] = {}
        self._by_handle: dict[int, bytes] = {}
        self._open: set[int] = set()
        self._silent = SilentConnections(path)
        self._path = path
        if path:
            _prepare(path)
        self._router = context.socket(zmq.ROUTER)
        self._router.set(zmq.LINGER, 0)
        self._router.set(zmq.MAXMSGSIZE, ASK_BYTES_MAX)
        self._router.set(zmq.HANDSHAKE_IVL, handshake_ms)
        self._router.set(zmq.SNDHWM, CLIENT_QUEUE_MAX)
        self._router.set(zmq.RCVHWM, CLIENT_RECEIVE_QUEUE_MAX)
        self._router.set(zmq.ROUTER_MANDATORY, 1)
        self._monitor = self._router.get_monitor_socket(MONITORED)
        self._handshakes = Handshakes(self._monitor, ignores_hung_up=True, span_ms=handshake_ms)
        self._now: Millis = 0
        if path:
            self._bind(path)

    def _bind(self, path: str) -> None:
        mask = os.umask(0o117)
        try:
            self._router.bind(f"ipc://{path}")
        except zmq.ZMQError as failure:
            self.close()
            raise SocketTaken(f"{path}: {failure.strerror}") from failure
        finally:
            os.umask(mask)
        _give_to_group(path)

    @property
    def socket(self) -> Opened:
        """For the poller."""
        return self._router

    @property
    def monitor(self) -> Opened:
        """For the poller: readable when a connection was opened or closed."""
        return self._monitor

    @property
    def broken(self) -> int:
        """The number of connections that sent nothing for too long, or did not speak ZeroMQ."""
        return self._handshakes.broken

    def receive(self, now: Millis = 0) -> Iterator[ClientAsked | ClientGone]:
        """Yield requests and closed connections, a limited number at a time."""
        self._now = now
        yield from self._ended()
        for _ in range(CLIENT_REQUESTS_PER_TURN_MAX):
            try:
                frames = self._router.recv_multipart(zmq.NOBLOCK, copy=False)
            except zmq.Again:
                return
            # The kernel reuses the handle of a closed connection. Read the close before the handle means a new one.
            yield from self._ended()
            yield from self._on_frames(frames)

    def send(self, client: bytes, ticket: int, answer: Answer) -> None:
        """Send an answer. It is lost if the shell has gone or does not read it."""
        try:
            data = encode_tell(Tell(PROTOCOL, ticket, answer))
        except ProtocolError as failure:
            data = encode_tell(Tell(PROTOCOL, ticket, Refused("invalid", f"the answer is too long: {failure}")))
        try:
            self._router.send_multipart((client, data), zmq.NOBLOCK)
        except zmq.ZMQError:
            self.unread += 1

    def sign_in(self, client: bytes, ticket: int, answer: TokenIs) -> None:
        """From now on, this connection belongs to the owner of this token, if the owner may talk to the daemon."""
        known = self._clients.get(client)
        if known is None:
            return
        known.owner = answer.about.user
        refused = self._as_owner(known)
        others = [one.author for one in self._clients.values() if one is not known]
        if full := why_full(known.author, others):
            # It must neither take a place of the owner, nor go on as the user of its process.
            known.is_permitted, known.owner, known.author = False, "", author_of(known.credentials, self._node)
        self.send(client, ticket, refused or (Refused("busy", full) if full else answer))

    def close(self, linger_ms: int = 0) -> None:
        """Give queued answers a moment to leave, close the socket, and remove its file."""
        self._router.disable_monitor()
        self._monitor.close()
        is_bound = bool(self._router.get(zmq.LAST_ENDPOINT))
        self._router.close(linger=linger_ms)
        if is_bound:
            with suppress(OSError):  # Its disk has failed. The next daemon removes it.
                Path(self._path).unlink()

    def _ended(self) -> Iterator[ClientGone]:
        for handle, is_begun in self._handshakes.read(self._now):
            if is_begun:
                self._open.add(handle)
                self._silent.add(handle)
                continue
            self._silent.discard(handle)
            self._open.discard(handle)
            client = self._by_handle.pop(handle, None)
            if client is not None:
                del self._clients[client]
                yield ClientGone(client)

    def _on_frames(self, frames: list[zmq.Frame]) -> Iterator[ClientAsked | ClientGone]:
        if len(frames) != 2:
            self.dropped += 1
            return
        name = frames[0].bytes
        try:
            ask = decode_ask(frames[1].bytes)
        except ProtocolError as failure:
            self.dropped += 1
            self.send(name, 0, Refused("invalid", f"invalid request: {failure}"))
            return
        known = self._clients.get(name)
        handle, credentials = int(frames[1].get(zmq.SRCFD)), _credentials_of(frames[1])
        if known is not None and (known.handle, known.credentials) != (handle, credentials):
            # Shells choose their routing ids, so a new one may have the id of an old one.
            yield from self._forget(name)
            known = None
        holder = self._by_handle.get(handle, name)
        if holder != name:
            yield from self._forget(holder)  # The other connection with this handle has already ended.
        client = known or _Client(handle, credentials, self._node)
        refused = (None if known else self._welcome(name, client)) or self._refusal(client, ask.request)
        if refused is not None:
            self.send(name, ask.ticket, refused)
        else:
            yield ClientAsked(name, ask.ticket, client.author, ask.request)
            if handle not in self._open:
                yield from self._forget(name)

    def _refusal(self, client: _Client, request: Request) -> Refused | None:
        if client.owner:
            return self._as_owner(client)
        if client.is_permitted or isinstance(request, UseToken):
            return None
        self.refused += 1
        return Refused("permission", _NO_MEMBER.format(client.author.user))

    def _as_owner(self, client: _Client) -> Refused | None:
        """Give a connection the rights that the owner of its token has at this moment, or say why there are none."""
        owner = _credentials_of_user(client.owner, 0 if client.credentials is None else client.credentials.pid)
        client.author = author_of(owner, self._node)
        if owner is None or not is_permitted(owner):
            why = _NO_MEMBER.format(client.owner)
        # Many machines lock root's password, and leave root all its rights.
        elif owner.uid != 0 and (closed := why_closed(client.owner, Clock().wall_ms())):
            why = f"the account of {client.owner} is {closed}"
        else:
            return None
        self.refused += 1
        return Refused("token", why)

    def _welcome(self, name: bytes, client: _Client) -> Refused | None:
        if full := why_full(client.author, [one.author for one in self._clients.values()]):
            return Refused("busy", full)
        self._clients[name] = client
        self._by_handle[client.handle] = name
        self._silent.discard(client.handle)
        return None

    def _forget(self, name: bytes) -> Iterator[ClientGone]:
        client = self._clients.pop(name)
        self._by_handle.pop(client.handle, None)
        yield ClientGone(name)


def _credentials_of(frame: zmq.Frame) -> Credentials | None:
    try:
        address = frame.get("Peer-Address")
    except zmq.ZMQError:
        return None
    return read_credentials(address) if isinstance(address, str) else None


def _groups_of(credentials: Credentials) -> frozenset[int]:
    """The process's own group, and all groups of its user."""
    try:
        user = pwd.getpwuid(credentials.uid)
    except (KeyError, OverflowError):
        return frozenset({credentials.gid})
    return frozenset({credentials.gid, *os.getgrouplist(user.pw_name, user.pw_gid)})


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


def _credentials_of_user(name: str, pid: int) -> Credentials | None:
    """What the kernel would say about a process of this user; None if there is no such user any more."""
    number = name.removeprefix(_NAMELESS)
    if number != name and number.isdecimal():
        return Credentials(int(number), int(number), pid)
    try:
        user = pwd.getpwnam(name)
    except (KeyError, ValueError):
        return None
    return Credentials(user.pw_uid, user.pw_gid, pid)


def _prepare(path: str) -> None:
    """Create the directory, and remove a socket that a dead daemon left behind."""
    directory = Path(path).parent
    try:
        if not directory.exists():
            directory.mkdir(mode=0o700, parents=True, exist_ok=True)  # Another instance may start at this moment.
            _give_to_group(str(directory))
        _check_directory(directory)
        if os.path.lexists(path):
            _remove_stale(path)
    except OSError as failure:
        raise SocketTaken(f"{path}: {failure.strerror} (choose another path with [node] socket)") from failure


def _check_directory(directory: Path) -> None:
    status = directory.stat()
    is_shared = bool(status.st_mode & stat.S_IWOTH) and not status.st_mode & stat.S_ISVTX
    if is_shared or status.st_uid not in (0, os.geteuid()):
        raise SocketTaken(
            f"{directory}: other users could replace the socket (the directory must belong to root, with mode 0750)"
        )


def _remove_stale(path: str) -> None:
    if not stat.S_ISSOCK(os.lstat(path).st_mode):
        raise SocketTaken(f"{path}: exists but is not a socket (remove it, or choose another path with [node] socket)")
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as probe:
        probe.settimeout(_PROBE_S)
        try:
            probe.connect(path)
        except (ConnectionRefusedError, FileNotFoundError):
            Path(path).unlink(missing_ok=True)
            return
    raise SocketTaken(
        f"{path}: another hashelld is using this socket (stop it, or choose another path with [node] socket)"
    )


def _give_to_group(path: str) -> None:
    """Give the group haclient access, if the group exists and the daemon runs as root."""
    if os.geteuid() != 0:
        return
    try:
        group = getgrnam(GROUP).gr_gid
    except KeyError:
        return
    is_directory = stat.S_ISDIR(os.lstat(path).st_mode)
    os.chown(path, -1, group, follow_symlinks=False)
    if is_directory:
        Path(path).chmod(0o750)
