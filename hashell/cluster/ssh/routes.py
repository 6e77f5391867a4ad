"""A login, and where the user's settings lead it."""

from __future__ import annotations

import os
import socket
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

import msgspec

from hashell.client.output import collected
from hashell.client.port import Ended, Programs
from hashell.cluster.ssh.options import SSH, is_too_old, ssh_options
from hashell.cluster.ssh.users import SshUser


_OPTIONS: Final = (
    "BatchMode=yes",
    "ConnectTimeout=5",
    "ControlMaster=no",
    "ServerAliveInterval=5",
    "ServerAliveCountMax=24",
)
"""ssh fails rather than asks for a password: a spinner may be on the terminal, or nobody may be there. It uses a
connection that the user shares, but opens none for others: it could not end while they use that. A machine that reboots
or loses its power leaves the connection open: ssh notices that as soon as the machine is back, or after two minutes of
silence."""
_ASK_S: Final = 60.0


class Login(msgspec.Struct, frozen=True):
    """One way to call ssh for a node."""

    user: SshUser
    host: str
    options: tuple[str, ...] = ()

    def words(self, options: Sequence[str] = (), *, is_old: bool = False, flags: Sequence[str] = ()) -> tuple[str, ...]:
        """The call of ssh up to its destination, without the user's prefix."""
        return (SSH, *flags, *ssh_options(*options, *_OPTIONS, *self.options, is_old=is_old), destination(self.host))


class Server(msgspec.Struct, frozen=True):
    """The sshd that a login reaches."""

    host: str
    port: str
    proxy: str

    def is_at(self, other: Server, address: str) -> bool:
        """Are both the same, if each stands for the node with this address? Its name may lead to another machine."""
        if (self.port, self.proxy) != (other.port, other.proxy):
            return False
        return self.host == other.host or (self._leads_to(address) and other._leads_to(address))

    def _leads_to(self, address: str) -> bool:
        with suppress(OSError, UnicodeError):
            return self.host == address or socket.getaddrinfo(self.host, None)[0][4][0] == address
        return False


class Route(msgspec.Struct, frozen=True, kw_only=True):
    """What ssh makes of a login."""

    server: Server
    remote_user: str
    is_old: bool = False
    """See `is_too_old`."""


def destination(host: str) -> str:
    """The word for ssh: HOST or USER@HOST."""
    user = os.environ.get("HASHELL_SSH_USER", "")
    return f"{user}@{host}" if user else host


def route_of(programs: Programs, login: Login) -> Route | None:
    """Ask ssh, which connects to nothing for that. None if it does not tell, or if the user shares a connection."""
    asked = _ask(programs, login, "-G", is_old=False)
    if is_old := is_too_old(asked.err):
        asked = _ask(programs, login, "-G", is_old=True)
    settings = settings_in(asked.out)
    if asked.code != 0 or (server := server_in(settings)) is None:
        return None
    if "controlpath" in settings and _ask(programs, login, "-O", "check", is_old=is_old).code == 0:
        return None
    return Route(server=server, remote_user=settings.get("user", ""), is_old=is_old)


def settings_in(printed: str) -> dict[str, str]:
    """Read the output of `ssh -G`."""
    return {name: value for name, _, value in (line.partition(" ") for line in printed.splitlines())}


def server_in(settings: dict[str, str]) -> Server | None:
    """The server that these settings name."""
    proxy = settings.get("proxyjump") or settings.get("proxycommand", "")
    return Server(settings["hostname"], settings["port"], proxy) if settings.keys() >= {"hostname", "port"} else None


def _ask(programs: Programs, login: Login, *flags: str, is_old: bool) -> Ended:
    process = programs.start((*login.user.prefix, *login.words(is_old=is_old, flags=flags)))
    if process is None:
        return Ended(code=None)
    with process:
        return collected(process, SSH, timeout_s=_ASK_S)
