"""The socket of a daemon: its checks, the encoding of messages, and what to say if nobody answers."""

import errno
import os
import stat
import sys
from socket import AF_UNIX, SO_PEERCRED, SOCK_NONBLOCK, SOCK_STREAM, SOL_SOCKET, socket
from typing import Final, get_args

import msgspec

from hashell.client.demo_folder import demo_of, node_of, sockets_of
from hashell.errors import Refused, SignedOut, TimedOut, Unreachable
from hashelld.wire.access_tokens import AccessToken, TokenIs
from hashelld.wire.client import ASK_BYTES_MAX, PROTOCOL, Answer, Ask, MakeCommit, Request, Tell
from hashelld.wire.client import Refused as Denied
from hashelld.wire.undecodable import UNDECODABLE


_PID_BYTES: Final = 4
"""The length of a number in struct ucred; the first one is the pid."""
_MISSING: Final = "does not exist"
_NOBODY: Final = "exists, but no daemon listens"
CONNECT_MS: Final = 2_000
MESSAGE_BYTES_MAX: Final = 64 << 20
NO_TICKET: Final = 0
"""The ticket of an answer to a request that the daemon did not understand."""
CONFIG: Final = "/etc/hashell/hashelld.toml"
"""The file that every node of a cluster has."""


_ANSWERS: Final = {one.__struct_config__.tag: one for one in get_args(Answer)}


class _Envelope(msgspec.Struct, frozen=True, array_like=True):
    """A `Tell` whose answer is not decoded yet."""

    protocol: int
    ticket: int
    answer: msgspec.Raw


class _Tagged(msgspec.Struct, frozen=True):
    """The kind of an answer."""

    type: str


class DaemonSocket:
    """The socket of a daemon.

    Messages are encoded and decoded here, not by `wire.codec`: that module also handles the messages between nodes, and
    importing it would slow down every command.
    """

    def __init__(self, path: str, *, config: str = CONFIG, token: str = "") -> None:
        self.path = path
        self.token = token
        """The access token that is presented on each connection. Without one, the user is that of this process."""
        self.owner: AccessToken | None = None
        """What the daemon said about the token when it was last presented."""
        self._config = config
        self._decoders: dict[str, msgspec.msgpack.Decoder[Answer]] = {}
        """One for each kind of answer that came: to make the decoder of them all would slow down every command."""

    def encoded(self, ticket: int, request: Request) -> bytes:
        """Encode a request; `Refused` if it is too large for a daemon."""
        frame = msgspec.msgpack.encode(Ask(PROTOCOL, ticket, request))
        if len(frame) > ASK_BYTES_MAX:
            raise Refused(
                f"The change is too large for one commit ({len(frame)} bytes; the limit is {ASK_BYTES_MAX >> 20} "
                "MiB): commit it in parts."
            )
        return frame

    def decoded(self, frame: bytes) -> Tell:
        """Decode an answer; `Refused` if it is not valid."""
        if len(frame) > MESSAGE_BYTES_MAX:
            raise Refused(f"hashelld at {self.path} sent more than {MESSAGE_BYTES_MAX} bytes.")
        try:
            told = msgspec.msgpack.decode(frame, type=_Envelope)
            if told.protocol != PROTOCOL:
                raise Refused(
                    f"hashelld at {self.path} speaks protocol {told.protocol}, this shell protocol {PROTOCOL}: "
                    "update the older one."
                )
            answer = self._decoder(told.answer).decode(told.answer)
        except UNDECODABLE as error:
            raise Refused(f"hashelld at {self.path} sent an invalid answer: {error}") from None
        return Tell(told.protocol, told.ticket, answer)

    def _decoder(self, answer: msgspec.Raw) -> msgspec.msgpack.Decoder[Answer]:
        tag = msgspec.msgpack.decode(answer, type=_Tagged).type
        if tag not in self._decoders:
            self._decoders[tag] = msgspec.msgpack.Decoder(_ANSWERS.get(tag, Answer))
        return self._decoders[tag]

    def signed_in(self, answer: Answer) -> None:
        """The answer to the token. The token of a link is valid once, and the answer has the one that replaces it."""
        if isinstance(answer, TokenIs):
            self.owner = answer.about
            self.token = answer.token or self.token
        elif isinstance(answer, Denied):
            raise (SignedOut if answer.code == "token" else Refused)(answer.text)
        else:
            raise Refused(f"hashelld at {self.path} answered {type(answer).__name__} to an access token.")

    def check_owner(self) -> None:
        """Raise `Unreachable` unless the path is a socket that belongs to root or to this user."""
        try:
            found = os.stat(self.path)  # noqa: PTH116 - pathlib would cost every command 4 ms
        except FileNotFoundError:
            raise self.unreachable(_MISSING) from None
        except PermissionError:
            raise self._not_permitted() from None
        except OSError as error:
            raise Unreachable(f"{self.path}: {os.strerror(error.errno or errno.EIO)}") from None
        if not stat.S_ISSOCK(found.st_mode):
            raise Unreachable(f"{self.path} is not a socket. Name the socket of hashelld with --socket.")
        if found.st_uid not in (0, os.getuid()):
            raise Unreachable(f"{self.path} belongs to user {found.st_uid}, not to root or to you, and is not trusted.")

    def pid(self) -> int | None:
        """The id of the process that listens, from the kernel; None if no process listens, or if it is not visible."""
        with socket(AF_UNIX, SOCK_STREAM) as probe:
            try:
                if os.stat(self.path).st_uid not in (0, os.getuid()):  # noqa: PTH116 - as above
                    return None
                probe.connect(self.path)
            except OSError:
                return None
            credentials = probe.getsockopt(SOL_SOCKET, SO_PEERCRED, 3 * _PID_BYTES)
        return int.from_bytes(credentials[:_PID_BYTES], sys.byteorder) or None

    def probe(self) -> None:
        """Raise `Unreachable` unless a trusted daemon listens. ZeroMQ does not tell why it cannot connect."""
        self.check_owner()
        with socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK) as probe:
            try:
                probe.connect(self.path)
            except PermissionError:
                raise self._not_permitted() from None
            except OSError as error:
                raise self.unreachable("does not answer" if error.errno == errno.EAGAIN else _NOBODY) from None

    def _not_permitted(self) -> Unreachable:
        group = _group_with_access(self.path)
        joining = f", or join the group {group} and log in again" if group else ""
        looking = " To only look, as monitoring does, join hashell-monitor instead." if group == "haclient" else ""
        error = Unreachable(f"You have no permission for {self.path}. Become root{joining}.{looking}")
        error.missing_group = group
        return error

    def unreachable(self, problem: str) -> Unreachable:
        """The error for a missing or hung daemon, with advice."""
        if problem not in (_MISSING, _NOBODY):
            advice = (
                "Ask another node. If this one is overloaded, wait. Otherwise kill hashelld (SIGKILL), and start it."
            )
            return Unreachable(f"hashelld at {self.path} runs, but {problem}. {advice}")
        if demo := demo_of(self.path):
            return Unreachable(_missing_in_demo(demo, self.path))
        told = f"No hashelld answers at {self.path} (it {problem})"
        if problem == _NOBODY:
            told += ": the daemon has ended"
        return Unreachable(f"{told}{self._advice(has_run=problem != _MISSING)}")

    def _advice(self, *, has_run: bool) -> str:
        import glob

        from hashell.settings import SOCKET_DEFAULT

        beside = f"{self.path.rpartition('/')[0] or '.'}/hashelld.toml"
        other = "name another socket with --socket."
        if beside != self._config and os.path.exists(beside):
            return f". Start it with hashelld run --config {beside}, or {other}"
        folder, _, name = self.path.rpartition("/")
        if name.startswith("hashelld@"):
            return f". Start it with systemctl start {name.removesuffix('.sock')}, or {other}"
        noted = f"{self._config.rpartition('/')[0]}/reconfigure.json"
        if self.path == SOCKET_DEFAULT and os.path.exists(noted):
            return (
                ". A procedure that restarts all daemons is under way, or was interrupted. If it was, run its "
                "command again, or go back to the old files with hashell cluster reconfigure --back."
            )
        if os.path.exists(self._config):
            whose = "it" if self.path == SOCKET_DEFAULT else "this machine's daemon"
            return f". Start {whose} with hashell cluster start, or {other}"
        instances = glob.glob(f"{glob.escape(folder)}/hashelld@*.sock")  # noqa: PTH207 - as above
        if shells := "".join(f"\n  hashell --socket {path}" for path in sorted(instances)):
            return f". This machine is the arbiter of clusters. To ask one of them:{shells}"
        if has_run:
            return f". Start it again, or {other}"
        return (
            f"{': this machine has no cluster. Create one' if self.path == SOCKET_DEFAULT else '. Create a cluster'} "
            "with hashell cluster init, or try one first with hashell demo. Name another socket with --socket."
        )

    def silence(self, request: Request, what: str) -> Unreachable | TimedOut:
        """The error for a request without an answer; for a commit, the result is then unknown."""
        if isinstance(request, MakeCommit):
            return TimedOut(f"hashelld did not answer the commit {request.id} {what}.")
        return Unreachable(f"hashelld at {self.path} did not answer {what}.")


def _group_with_access(path: str) -> str:
    """The group of the socket, or of the folder that hides it. Empty if that is root's, or has no access either."""
    import grp
    from pathlib import Path

    whole = Path(os.path.realpath(path))
    found = next(one for one in (whole, *whole.parents) if os.path.exists(one)).stat()
    needed = stat.S_IXGRP if stat.S_ISDIR(found.st_mode) else stat.S_IWGRP
    if not found.st_gid or not found.st_mode & needed:
        return ""
    try:
        return grp.getgrgid(found.st_gid).gr_name
    except KeyError:
        return str(found.st_gid)


def _missing_in_demo(demo: str, path: str) -> str:
    sockets, node = sockets_of(demo), node_of(path)
    if not sockets:
        return "The demo has ended. Start a new one with hashell demo."
    if node not in sockets:
        return f"The demo has no node '{node}'. Its nodes are {', '.join(sockets)}."
    others = [f"\n  hashell --socket {one}" for one in sockets.values() if DaemonSocket(one).pid()]
    if not others:
        return "The daemons of all nodes have ended: start them with cluster start --all."
    return f"The daemon of {node} has ended: bring it back with demo revive {node}, or ask another:{''.join(others)}"


def trouble_with(path: str) -> str:
    """Why there is no daemon at this socket, and what to do, as a line; empty if there is a socket."""
    try:
        DaemonSocket(path).check_owner()
    except Unreachable as missing:
        return f"{missing}\n"
    return ""
