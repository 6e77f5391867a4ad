"""What all requests share: who is signed in, their clients, the open pages, and the address of the server."""

from __future__ import annotations

import secrets
import socket
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from ipaddress import IPv4Address, IPv6Address
from typing import Any, Final, TypeVar

import msgspec

from hashell.errors import Failed, Refused
from hashell.grammar.scope import AgentSource
from hashell.interrupts import Interruptible
from hashell.web.server.hub import Hub, in_thread
from hashell.web.server.sessions import KEY_BYTES, Person, Sessions, SignedIn, SignInMethod
from hashell.web.server.sign_in_limit import SignInLimit
from hashell.web.server.user_client import UserClient


READERS: Final = 4
USER_COMMANDS_MAX: Final = 8
"""So many commands of one user can run at the same time; some wait for the cluster."""
ACTORS: Final = 3 * USER_COMMANDS_MAX
USER_STREAMS_MAX: Final = 200
"""Open pages and streams of events. All users together have twice as many."""
PASSWORD_THREADS: Final = 4
"""Passwords have threads of their own, because a wrong one takes some seconds."""
BEARER_S: Final = 60.0
"""An access token is checked again after this time; the daemon itself checks it at every request."""
CACHED_BEARERS_MAX: Final = 200
LOCAL_NAMES: Final = ("localhost", "127.0.0.1", "[::1]")
A = TypeVar("A")


class ServerAddress(msgspec.Struct, frozen=True, kw_only=True):
    """How browsers reach the server."""

    names: tuple[str, ...] = LOCAL_NAMES
    """The names in the address of the page. Others are refused: another site's name may lead here, too."""
    is_tls: bool = False
    port: int = 0
    is_service: bool = False
    """The service is also reached by each address that its machine has, and `--server-name` gives it more names."""

    def is_named(self, name: str) -> bool:
        """May a browser call the server by this name, or address? An address of IPv6 stands in brackets."""
        return name in self.names or (self.is_service and _is_own_address(name))

    @property
    def cookie(self) -> str:
        """The name of the cookie. Browsers send one to every port of a machine, so it contains the port."""
        return "__Host-hashell" if self.is_tls else f"hashell-{self.port}"


def _is_own_address(name: str) -> bool:
    """Addresses come and go with resources, and the service's unit forbids to list them. Only ours can be bound."""
    try:
        address = IPv6Address(name[1:-1]) if name.startswith("[") and name.endswith("]") else IPv4Address(name)
        with socket.socket(socket.AF_INET6 if address.version == 6 else socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.bind((str(address), 0))
    except (ValueError, OSError):
        return False
    return not address.is_multicast


class Limits(msgspec.Struct, frozen=True, kw_only=True):
    """What one browser may cost."""

    beat_s: float = 5.0
    """So often an open page hears that it is current."""
    slow_s: float = 15.0
    """A browser that has not read for so long is dropped."""
    streams_max: int = USER_STREAMS_MAX
    request_s: float = 20.0
    """A request has to arrive within this time, and an unused connection is closed after it."""


class ServerContext:
    """What all requests share."""

    def __init__(
        self,
        sign_in_method: SignInMethod,
        server_address: ServerAddress,
        agents: AgentSource | None = None,
        limits: Limits | None = None,
    ) -> None:
        self.sign_in_method = sign_in_method
        self.server_address = server_address
        self.limits = limits or Limits()
        self.sessions = Sessions(secrets.token_bytes(KEY_BYTES))
        self.readers = ThreadPoolExecutor(READERS, "hashell-web-read")
        self.hub = Hub(self.readers)
        self._actors = ThreadPoolExecutor(ACTORS, "hashell-web-act")
        self._password_threads = ThreadPoolExecutor(PASSWORD_THREADS, "hashell-web-sign_in_method")
        self._at_tokens, self._at_passwords = SignInLimit(self.readers), SignInLimit(self._password_threads)
        self._acting: dict[Interruptible[Any], str] = {}
        """The user of each command that runs."""
        self._agents = agents
        self._user_clients: dict[Person, UserClient] = {}
        self._bearers: dict[bytes, tuple[float, Person]] = {}

    def find(self, cookie: str) -> SignedIn | None:
        """The session of a browser."""
        return self.sessions.find(time.monotonic(), cookie) if cookie else None

    async def sign_in(self, key: str, address: str) -> str:
        """The cookie of a new session; empty if the key is not valid."""
        person = await self._at_tokens.ask(lambda: self.sign_in_method.enter(key), address)
        return "" if person is None else self._open(person)

    async def sign_in_with(self, user: str, password: str, address: str) -> str:
        """The cookie of a new session; `Refused` says why there is none. Wrong passwords take some seconds."""
        return self._open(
            await self._at_passwords.ask(lambda: self.sign_in_method.with_password(user, password, address), address)
        )

    async def sign_out(self, cookie: str) -> None:
        """End a session."""
        found = self.find(cookie)
        self.sessions.close(cookie)
        if found is not None:
            await self.hub.wait_for(lambda: self.sign_in_method.leave(found.person))

    def _open(self, person: Person) -> str:
        cookie = secrets.token_urlsafe(KEY_BYTES)
        self.sessions.open(time.monotonic(), cookie, person)
        return cookie

    async def bearer(self, token: str, address: str) -> Person | None:
        """Who presented an access token."""
        key, now_s = sha256(token.encode()).digest(), time.monotonic()
        self._bearers = {other: one for other, one in self._bearers.items() if one[0] > now_s}
        if key in self._bearers:
            return self._bearers[key][1]
        person = await self._at_tokens.ask(lambda: self.sign_in_method.bearer(token), address)
        if person is not None and len(self._bearers) < CACHED_BEARERS_MAX:
            self._bearers[key] = (now_s + BEARER_S, person)
        return person

    def user_client(self, person: Person) -> UserClient:
        """The client of somebody who is signed in."""
        if person not in self._user_clients:
            self._user_clients[person] = UserClient(person, self._agents, lambda: self.hub.changes)
        return self._user_clients[person]

    def has_room_for_stream(self, person: Person) -> bool:
        """May this user open one more page, or stream of events?"""
        most = self.limits.streams_max
        return self.hub.streams_of(person.user) < most and self.hub.streams < 2 * most

    async def act(self, person: Person, do: Callable[[], A]) -> A:
        """Run a command in a thread; refused while too many run."""
        if [*self._acting.values()].count(person.user) >= USER_COMMANDS_MAX or len(self._acting) >= ACTORS:
            raise Refused("Too many commands are running; nothing was done. Try again when one has finished.")
        command = Interruptible(do, "hashell-web-command")
        self._acting[command] = person.user
        try:
            return await in_thread(self._actors, lambda: _result_of(command))
        finally:
            del self._acting[command]

    def tidy_up(self) -> None:
        """Close the connections of users who have not asked for some time, and forget those who have gone."""
        here = self.sessions.people(time.monotonic()) | {person for _until, person in self._bearers.values()}
        for person, user_client in list(self._user_clients.items()):
            self._actors.submit(user_client.rest if person in here else user_client.close)
            if person not in here:
                del self._user_clients[person]

    def close(self) -> None:
        """Interrupt the commands, so that they clean up. Then end all streams and close all connections."""
        for command in self._acting:
            command.interrupt()
        self.hub.lost()
        self.readers.shutdown(wait=False, cancel_futures=True)
        self._password_threads.shutdown(wait=False, cancel_futures=True)
        self._actors.shutdown(wait=False, cancel_futures=True)


def _result_of(command: Interruptible[A]) -> A:
    try:
        return command.result()
    except KeyboardInterrupt:  # It would end the event loop.
        raise Failed("The command was interrupted, because the web server is stopping.") from None
