"""Signs in the owners of access tokens: the daemon knows whose a token is, and gives its connection their rights."""

from __future__ import annotations

import time
from contextlib import closing
from threading import Condition

import msgspec

from hashell.client.port import Client
from hashell.client.zmq import ZmqClient
from hashell.errors import HashellError, Refused, SignedOut
from hashell.web.access.ask import token_for
from hashell.web.access.values import SOCKET
from hashell.web.server.sessions import VALID_S, Person
from hashelld.wire.access_tokens import AccessToken, RevokeToken
from hashelld.wire.client import GetStatus, StatusIs


class TokenConnector(msgspec.Struct, frozen=True):
    """Opens connections that belong to the owner of a token."""

    daemon: str
    token: str

    def __call__(self) -> ZmqClient:
        """A new connection. It presents the token before its first request."""
        return ZmqClient(self.daemon, self.token)


class TokenSignIn:
    """Sign-in to the service, which has no rights of its own."""

    takes_passwords = True

    def __init__(self, daemon: str, passwords: str = SOCKET) -> None:
        self._daemon = daemon
        self._passwords = passwords
        self._people: dict[Person, float] = {}
        """Who signed in, and until when their tokens are valid, in seconds since 1970."""
        self._came = Condition()
        self._is_closed = False

    def enter(self, key: str) -> Person | None:
        """Whose link this is. Only links may be used in an address, because they work once."""
        found = self._signed_in(key)
        if found is None or found[1] == key:
            return None
        return self._add(*found)

    def bearer(self, token: str) -> Person | None:
        """Whose access token a program presented."""
        found = self._signed_in(token)
        return self._add(*found) if found is not None and found[1] == token else None

    def with_password(self, user: str, password: str, address: str) -> Person:
        """Who has this name and password; `Refused` says why the sign-in fails."""
        token = token_for(user, password, address, self._passwords)
        try:
            return self._add(*self._presented(token))
        except SignedOut as ended:
            raise Refused(str(ended)) from None

    def leave(self, person: Person) -> None:
        """Somebody signed out: the token ends, too."""
        self._forget(person)
        assert isinstance(person.connect, TokenConnector), "everybody signed in here"
        client = person.connect()
        try:
            client.ask(RevokeToken(client.sign_in().id))
        except HashellError:
            pass  # It ends by itself.
        finally:
            client.close()

    def connect(self) -> Client:
        """A connection of somebody who is signed in, to follow the cluster. It waits until somebody is.

        All pages depend on it, so users who may read nothing, or have no connection left, are passed over.
        """
        while True:
            with self._came:
                self._came.wait_for(lambda: self._people or self._is_closed)
                people = list(reversed(self._people))
            if not people:
                return ZmqClient(self._daemon)  # The server ends.
            person = next(filter(self._may_follow, people), people[0])
            if person in self._people:
                return person.connect()  # If it is of no use, the caller finds out, and tries again later.

    def _may_follow(self, person: Person) -> bool:
        with closing(person.connect()) as client:
            try:
                return isinstance(client.ask(GetStatus()), StatusIs)
            except SignedOut:
                self._forget(person)
                return False
            except HashellError as error:
                return not isinstance(error, Refused)  # Without a daemon, nobody else would do better.

    def close(self) -> None:
        """Nobody waits any longer in `connect`."""
        with self._came:
            self._is_closed = True
            self._came.notify_all()

    def _forget(self, person: Person) -> None:
        with self._came:
            self._people.pop(person, None)

    def _signed_in(self, token: str) -> tuple[AccessToken, str] | None:
        """The owner of a token, and the token that is valid from now on."""
        try:
            return self._presented(token)
        except SignedOut:
            return None

    def _presented(self, token: str) -> tuple[AccessToken, str]:
        if not token:  # A client without a token would act for the user of this process.
            raise SignedOut("There is no access token.")
        client = ZmqClient(self._daemon, token)
        try:
            return client.sign_in(), client.daemon.token
        finally:
            client.close()

    def _add(self, about: AccessToken, token: str) -> Person:
        entrance, ends_s, now_s = TokenConnector(self._daemon, token), about.ends_ms / 1000, time.time_ns() / 1e9
        with self._came:
            self._people = {one: until_s for one, until_s in self._people.items() if now_s < until_s}
            known = next((one for one in self._people if one.connect == entrance), None)
            person = known or Person(
                user=about.user, connect=entrance, valid_s=min(VALID_S, ends_s - now_s), has_token=True
            )
            self._people[person] = ends_s
            self._came.notify_all()
        return person
