"""The socket for shells: a ROUTER on ipc://. The kernel says which user is at the other end."""

from __future__ import annotations

import os
import socket
import stat
import struct
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import suppress
from grp import getgrnam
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
from hashelld.io.calls import Call, Calls
from hashelld.io.clients.places import SilentConnections, why_full
from hashelld.io.clients.users import (
    GROUP,
    MONITOR_GROUP,
    NO_MEMBER,
    START_WAIT_MS,
    Credentials,
    Identity,
    Users,
    read_credentials,
)
from hashelld.io.peers.handshakes import MONITORED, Handshakes
from hashelld.io.peers.sockets import Context, Opened
from hashelld.model.ids import Millis, NodeId
from hashelld.wire.access_tokens import TokenIs, UseToken
from hashelld.wire.client import ASK_BYTES_MAX, PROTOCOL, Answer, Refused, Request, Tell
from hashelld.wire.codec import ProtocolError, decode_ask, encode_tell
from hashelld.wire.log import Author


_PROBE_S: Final = 1.0
"""How long a connection to an old socket may take. The kernel accepts or refuses it, not the daemon."""


class SocketTaken(Exception):
    """The socket for shells cannot be created. The text says why."""


class _Client:
    """The connection of one shell."""

    __slots__ = ("author", "credentials", "handle", "lookup", "own", "owner", "waiting")

    def __init__(self, handle: int, credentials: Credentials | None) -> None:
        self.handle = handle
        self.credentials = credentials
        self.own: Identity | None = None
        """The user of its process; None until it is admitted."""
        self.author: Author | None = None
        """The user whose place it takes."""
        self.waiting: deque[tuple[int, Request | TokenIs]] = deque()
        """Requests and a sign-in, with their tickets. The first waits for `lookup`."""
        self.lookup: Call[Identity] | None = None
        self.owner = ""
        """The owner of the access token that it has presented."""


class ClientSocket:
    """Receives the requests of shells and sends the answers."""

    def __init__(
        self,
        context: Context,
        path: str,
        node: NodeId,
        handshake_ms: Millis = HANDSHAKE_MS,
        wake: Callable[[], None] = lambda: None,
    ) -> None:
        """Without a path, no shell can connect. Another thread calls `wake` when it `has_news`."""
        self.dropped = 0
        self.unread = 0
        self.refused = 0
        self.leaves_file = False
        """After a crash the file stays, as it does after SIGKILL, so that the next daemon knows."""
        self._calls = Calls(wake)
        self._late: dict[bytes, _Client] = {}
        """The connections on which something waits."""
        self._clients: dict[bytes, _Client] = {}
        self._by_handle: dict[int, bytes] = {}
        self._open: set[int] = set()
        self._silent = SilentConnections(path)
        self._path = path
        if path:
            self._is_folder_new = _prepare(path)
        self._users = Users(self._calls, node)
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
        self._calls.begin(lambda: _give_to_group(path, with_folder=self._is_folder_new)).wait(START_WAIT_MS)

    def adopt(self, listener: socket.socket) -> None:
        """Accept connections from this socket of `listen_at`, too. That touches no file."""
        self._router.set(zmq.USE_FD, listener.detach())
        self._router.bind(f"ipc://{self._path}")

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

    @property
    def has_news(self) -> bool:
        """Has a lookup ended for which a connection has waited? Then call `receive`."""
        return any(one.lookup is None or one.lookup.has_ended for one in self._late.values())

    def receive(self, now: Millis = 0) -> Iterator[ClientAsked | ClientGone]:
        """Yield requests and closed connections, a limited number at a time."""
        self._now = now
        yield from self._ended()
        for name, client in list(self._late.items()):
            yield from self._serve(name, client)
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
        if known is None or known.own is None:
            return
        known.owner, known.lookup = answer.about.user, None
        known.waiting.appendleft((ticket, answer))
        self._late[client] = known
        self._go_on(client, known)

    def close(self, linger_ms: int = 0) -> None:
        """Give queued answers a moment to leave, close the socket, and remove its file."""
        self._calls.close()
        self._router.disable_monitor()
        self._monitor.close()
        is_bound = bool(self._router.get(zmq.LAST_ENDPOINT))
        self._router.close(linger=linger_ms)
        if is_bound and not self.leaves_file:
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
            if handle in self._by_handle:
                yield from self._forget(self._by_handle[handle])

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
        client = self._clients[name] = known or _Client(handle, credentials)
        self._by_handle[handle] = name
        if len(client.waiting) >= CLIENT_RECEIVE_QUEUE_MAX:
            self.send(name, ask.ticket, Refused("busy", "the name service has not said yet who you are: try again"))
            return
        client.waiting.append((ask.ticket, ask.request))
        self._late[name] = client
        yield from self._serve(name, client)
        if handle not in self._open:
            yield from self._forget(name)

    def _serve(self, name: bytes, client: _Client) -> Iterator[ClientAsked]:
        while client.waiting and (client.lookup is None or client.lookup.has_ended):
            if (asked := self._go_on(name, client)) is not None:
                yield asked

    def _go_on(self, name: bytes, client: _Client) -> ClientAsked | None:
        """Handle the first that waits on a connection, if it is known by now whose it is."""
        lookup = client.lookup = client.lookup or self._look_up(client)
        if not lookup.has_ended:
            return None
        (ticket, request), client.lookup = client.waiting.popleft(), None
        if not client.waiting:
            del self._late[name]
        try:
            refused = self._refusal(client, lookup.result(), request)
        except OSError as failure:
            refused = Refused("busy", f"hashelld cannot look up who you are ({failure.strerror}): try again")
        if refused is not None:
            self.send(name, ticket, refused)
        elif isinstance(request, TokenIs):
            self.send(name, ticket, request)
        else:
            pid = 0 if client.credentials is None else client.credentials.pid
            return ClientAsked(name, ticket, msgspec.structs.replace(lookup.result().author, pid=pid), request)
        return None

    def _look_up(self, client: _Client) -> Call[Identity]:
        if client.owner:
            return self._users.of_owner(client.owner)
        return Call.ended(client.own) if client.own else self._users.of_process(client.credentials)

    def _refusal(self, client: _Client, found: Identity, request: Request | TokenIs) -> Refused | None:
        is_token_refused = bool(client.owner and found.objection)
        full = self._give_place(client, found) if client.own is None or isinstance(request, TokenIs) else ""
        if full and not is_token_refused:
            return Refused("busy", full)
        if is_token_refused or (found.objection and not isinstance(request, UseToken)):
            self.refused += 1
            return Refused("token" if is_token_refused else "permission", found.objection)
        return None

    def _give_place(self, client: _Client, found: Identity) -> str:
        """Count a connection for this user, or say why there is no room."""
        full = why_full(
            found.author, [one.author for one in self._clients.values() if one.author and one is not client]
        )
        if not full:
            client.own, client.author = client.own or found, found.author
            self._silent.discard(client.handle)
        elif client.own is not None:
            # It must neither take a place of the token's owner, nor go on as the user of its process.
            client.owner, client.author = "", client.own.author
            client.own = Identity(client.author, NO_MEMBER.format(client.author.user))
        return full

    def _forget(self, name: bytes) -> Iterator[ClientGone]:
        client = self._clients.pop(name)
        self._by_handle.pop(client.handle, None)
        self._late.pop(name, None)
        if client.own is not None:
            yield ClientGone(name)


def listen_at(path: str) -> socket.socket:
    """A new socket in place of one whose file was deleted. Raises `OSError` or `SocketTaken`, and may hang."""
    is_folder_new = _prepare(path)
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as listener:
        listener.bind(path)
        with suppress(OSError):  # The daemon's own user can connect in any case.
            Path(path).chmod(0o660)
            _give_to_group(path, with_folder=is_folder_new)
        listener.listen()
        return socket.socket(fileno=listener.detach())


def _credentials_of(frame: zmq.Frame) -> Credentials | None:
    try:
        address = frame.get("Peer-Address")
    except zmq.ZMQError:
        return None
    return read_credentials(address) if isinstance(address, str) else None


def _prepare(path: str) -> bool:
    """Create the directory, and remove a socket that a dead daemon left behind. Returns whether the former is new."""
    directory = Path(path).parent
    try:
        if is_new := not directory.exists():
            directory.mkdir(mode=0o700, parents=True, exist_ok=True)  # Another instance may start at this moment.
        _check_directory(directory)
        if os.path.lexists(path):
            _remove_stale(path)
    except OSError as failure:
        raise SocketTaken(f"{path}: {failure.strerror} (choose another path with [node] socket)") from failure
    return is_new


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


def _give_to_group(path: str, *, with_folder: bool) -> None:
    """Give the groups haclient and hashell-monitor access, if they exist and the daemon runs as root."""
    if os.geteuid() != 0:
        return
    try:
        group = getgrnam(GROUP).gr_gid
    except KeyError:
        return
    if with_folder:
        os.chown(Path(path).parent, -1, group, follow_symlinks=False)
        Path(path).parent.chmod(0o750)
    os.chown(path, -1, group, follow_symlinks=False)
    with suppress(KeyError, OSError):  # Without the group, or on a file system without ACLs, only haclient can connect.
        monitors = getgrnam(MONITOR_GROUP).gr_gid
        _share(Path(path), monitors, os.R_OK | os.W_OK)
        if (folder := Path(path).parent).stat().st_gid == group:
            _share(folder, monitors, os.X_OK)


def _share(path: Path, group: int, access: int) -> None:
    """Give a second group access, as `setfacl -m g:GROUP:ACCESS` does. The format is in linux/posix_acl_xattr.h."""
    mode = path.stat().st_mode
    of_owner, of_group, of_others = mode >> 6 & 7, mode >> 3 & 7, mode & 7
    entries = ((1, of_owner, 0), (4, of_group, 0), (8, access, group), (16, of_group, 0), (32, of_others, 0))
    value = struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *one) for one in entries)
    os.setxattr(path, "system.posix_acl_access", value, follow_symlinks=False)
