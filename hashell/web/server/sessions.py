"""Who is signed in. A key from a link opens one session; of keys and sessions only hashes are kept."""

from __future__ import annotations

from collections.abc import Callable
from hashlib import sha256
from hmac import compare_digest, digest
from typing import Final, Protocol

import msgspec

from hashell.client.port import Client
from hashell.errors import Refused
from hashell.status.monitoring.crowd import crowded_out


VALID_S: Final = 8 * 3600.0
SESSIONS_MAX: Final = 200
KEY_BYTES: Final = 32


class Person(msgspec.Struct, frozen=True, kw_only=True):
    """Somebody who uses the pages or the API."""

    user: str
    connect: Callable[[], Client]
    """Opens a connection to the cluster that has this person's rights."""
    valid_s: float = VALID_S
    """How long the person stays signed in at most."""
    has_token: bool = False
    """The rights end with the token, or with the account of its owner. Only the daemon knows when."""


class SignInMethod(Protocol):
    """Decides who may sign in. It may ask the cluster, and is not called in the event loop."""

    takes_passwords: bool
    """Can people sign in with name and password?"""

    def with_password(self, user: str, password: str, address: str) -> Person:
        """Who has this name and password; `Refused` says why the sign-in fails."""

    def leave(self, person: Person) -> None:
        """Somebody has signed out."""

    def enter(self, key: str) -> Person | None:
        """Whose key from a link this is; None if it is not valid, or not any more."""

    def bearer(self, token: str) -> Person | None:
        """Whose access token a program presented; None if it is not valid."""


class OwnSignIn:
    """Signs in whoever has one of the keys that this process printed, as the user of this process."""

    def __init__(self, person: Person) -> None:
        self.takes_passwords = False
        self._person = person
        self._keys: set[bytes] = set()
        self.used: Callable[[], object] = lambda: None
        """Is called when somebody has signed in, for then a new key is needed."""

    def admit(self, key: str) -> None:
        """Accept a key once."""
        self._keys.add(_hash(key))

    def enter(self, key: str) -> Person | None:
        """The user of this process, if the key was not used before."""
        found = _hash(key)
        if found not in self._keys:
            return None
        self._keys.discard(found)
        self.used()
        return self._person

    def bearer(self, token: str) -> Person | None:
        """Nobody: access tokens belong to the service."""
        return None

    def with_password(self, user: str, password: str, address: str) -> Person:
        """Nobody: this process cannot check passwords."""
        raise Refused("Sign in with the link that hashell web has printed.")

    def leave(self, person: Person) -> None:
        """The user of this process stays the same."""


class SignedIn(msgspec.Struct, frozen=True):
    """One session of a browser."""

    person: Person
    token: str
    """Every form has to send it back, so that other sites cannot forge one."""
    ends_s: float

    def is_own(self, token: str) -> bool:
        """Is this the token of the session?"""
        return compare_digest(self.token.encode(), token.encode())


class Sessions:
    """The sessions of all browsers, by the hash of the id in their cookie. Times are monotonic seconds."""

    def __init__(self, secret: bytes) -> None:
        self._secret = secret
        self._known: dict[bytes, SignedIn] = {}

    def open(self, now_s: float, session_id: str, person: Person) -> SignedIn:
        """Begin a session. Beyond `SESSIONS_MAX` the oldest one of the user with the most ends."""
        key = _hash(session_id)
        token = digest(self._secret, key, "sha256").hex()
        self._known = {other: one for other, one in self._known.items() if one.ends_s > now_s}
        while len(self._known) >= SESSIONS_MAX:
            del self._known[crowded_out({other: one.person.user for other, one in self._known.items()})]
        self._known[key] = made = SignedIn(person, token, now_s + person.valid_s)
        return made

    def find(self, now_s: float, session_id: str) -> SignedIn | None:
        """The session with this id; None if there is none, or if it has ended."""
        found = self._known.get(_hash(session_id))
        return found if found is not None and now_s < found.ends_s else None

    def people(self, now_s: float) -> set[Person]:
        """Everybody who is signed in."""
        return {one.person for one in self._known.values() if now_s < one.ends_s}

    def close(self, session_id: str) -> None:
        """Sign out."""
        self._known.pop(_hash(session_id), None)


def _hash(text: str) -> bytes:
    return sha256(text.encode()).digest()
