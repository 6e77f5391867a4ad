"""What all requests share: who is signed in, their clients, the open pages, and the address of the server."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from typing import Final, TypeVar

import msgspec

from hashell.errors import Refused
from hashell.grammar.scope import AgentSource
from hashell.web.server.hub import Hub, in_thread
from hashell.web.server.sessions import KEY_BYTES, Person, Sessions, SignedIn, SignInMethod
from hashell.web.server.sign_in_limit import SignInLimit
from hashell.web.server.user_client import UserClient


READERS: Final = 4
ACTORS: Final = 8
"""So many commands can run at the same time; some wait for the cluster."""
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

    @property
    def cookie(self) -> str:
        """The name of the cookie. Browsers send one to every port of a machine, so it contains the port."""
        return "__Host-hashell" if self.is_tls else f"hashell-{self.port}"


class Limits(msgspec.Struct, frozen=True, kw_only=True):
    """What one browser may cost."""

    beat_s: float = 5.0
    """So often an open page hears that it is current."""
    slow_s: float = 15.0
    """A browser that has not read for so long is dropped."""
    streams_max: int = 200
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
        self._acting = 0
        self._agents = agents
        self._user_clients: dict[Person, UserClient] = {}
        self._bearers: dict[bytes, tuple[float, Person]] = {}

    def find(self, cookie: str) -> SignedIn | None:
        """The session of a browser."""
        return self.sessions.find(time.monotonic(), cookie) if cookie else None

    async def sign_in(self, key: str) -> str:
        """The cookie of a new session; empty if the key is not valid."""
        person = await self._at_tokens.ask(lambda: self.sign_in_method.enter(key))
        return "" if person is None else self._open(person)

    async def sign_in_with(self, user: str, password: str, address: str) -> str:
        """The cookie of a new session; `Refused` says why there is none. Wrong passwords take some seconds."""
        return self._open(
            await self._at_passwords.ask(lambda: self.sign_in_method.with_password(user, password, address))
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

    async def bearer(self, token: str) -> Person | None:
        """Who presented an access token."""
        key, now_s = sha256(token.encode()).digest(), time.monotonic()
        self._bearers = {other: one for other, one in self._bearers.items() if one[0] > now_s}
        if key in self._bearers:
            return self._bearers[key][1]
        person = await self._at_tokens.ask(lambda: self.sign_in_method.bearer(token))
        if person is not None and len(self._bearers) < CACHED_BEARERS_MAX:
            self._bearers[key] = (now_s + BEARER_S, person)
        return person

    def user_client(self, person: Person) -> UserClient:
        """The client of somebody who is signed in."""
        if person not in self._user_clients:
            self._user_clients[person] = UserClient(person, self._agents, lambda: self.hub.changes)
        return self._user_clients[person]

    async def act(self, do: Callable[[], A]) -> A:
        """Run a command in a thread; refused while too many run."""
        if self._acting >= ACTORS:
            raise Refused("Too many commands are running; nothing was done. Try again when one has finished.")
        self._acting += 1
        try:
            return await in_thread(self._actors, do)
        finally:
            self._acting -= 1

    def tidy_up(self) -> None:
        """Close the connections of users who have not asked for some time, and forget those who have gone."""
        here = self.sessions.people(time.monotonic()) | {person for _until, person in self._bearers.values()}
        for person, user_client in list(self._user_clients.items()):
            self._actors.submit(user_client.rest if person in here else user_client.close)
            if person not in here:
                del self._user_clients[person]

    def close(self) -> None:
        """End all streams and close all connections."""
        self.hub.lost()
        self.readers.shutdown(wait=False, cancel_futures=True)
        self._password_threads.shutdown(wait=False, cancel_futures=True)
        self._actors.shutdown(wait=False, cancel_futures=True)
