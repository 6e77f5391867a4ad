"""Access tokens of this node: who gets one, for how long, and which connections use them.

Only hashes are kept, in memory and in the store, so nobody can sign in with what the daemon knows.

A connection that presents a token has the groups and rights that its owner has at each request. When the owner's
account is closed, every request on it is refused.
"""

from __future__ import annotations

from collections.abc import Mapping
from hashlib import sha256
from typing import Final

from hashelld.core.effects import KeepTokens, SignIn
from hashelld.core.state import NodeState
from hashelld.model.ids import Millis
from hashelld.wire.access_tokens import (
    VALID_MS_MAX,
    VALID_MS_MIN,
    AccessToken,
    ListTokens,
    MakeToken,
    RevokeToken,
    TokenIs,
    TokenRequest,
    TokensAre,
    UseToken,
)
from hashelld.wire.client import Answer, Done, Refused
from hashelld.wire.log import Author


TOKENS_MAX: Final = 1_000
OF_USER_MAX: Final = 50
LINK_MS: Final = 10 * 60_000
"""A link can be opened for so long. It is a time for people, not for machines."""
PURPOSE_LENGTH_MAX: Final = 100
LOGIN_NAME_LENGTH: Final = 256
REFUSED_NOTED_EVERY_MS: Final = 60_000
"""Refused tokens are logged this often at most, so that guessing does not fill the log."""
ID_LENGTH: Final = 8
_DRAW_BITS: Final = 64
_DRAWS: Final = 4

_ENDED: Final = Refused("token", "you are signed out: the access token has ended, was revoked, or is not of this node")


class AccessTokens:
    """The valid tokens by their hashes, and which connection presented which."""

    def __init__(self, state: NodeState, stored: Mapping[str, AccessToken]) -> None:
        self.revoked = 0
        """How many were revoked. Subscribers are told, so that nobody goes on showing what was read with a token."""
        self._state = state
        self._tokens = dict(stored)
        self._used: dict[bytes, str] = {}
        self._refused = 0
        self._refused_noted_ms: Millis | None = None
        self._noted: set[str] = set()
        """Tokens whose first use since the start was logged. A web page opens connections all the time."""

    def refusal(self, now: Millis, client: bytes) -> Refused | None:
        """Why this connection may ask for nothing any more; None if its token is valid, or if it presented none."""
        used = self._used.get(client)
        return _ENDED if used is not None and self._valid(now, used) is None else None

    def on_gone(self, client: bytes) -> None:
        """A connection ended."""
        self._used.pop(client, None)

    def answer(self, now: Millis, client: bytes, ticket: int, author: Author, request: TokenRequest) -> Answer | None:
        """Answer a request; None if the world answers it, because it knows the accounts of this machine."""
        match request:
            case MakeToken():
                return self._make(now, client, author, request)
            case UseToken():
                return self._use(now, client, ticket, author, request)
            case ListTokens():
                self._forget_ended(now)
                return TokensAre(tuple(one for one in self._tokens.values() if _may_see(author, one)))
            case RevokeToken():
                return self._revoke(now, author, request)

    def _make(self, now: Millis, client: bytes, author: Author, request: MakeToken) -> Answer:
        self._forget_ended(now)
        user = request.user or author.user
        refused = self._objection(client, author, user, request)
        if refused is not None:
            return refused
        wall_ms = now + self._state.wall_offset_ms
        valid_ms = LINK_MS if request.is_link else request.for_ms
        made = self._keep(
            AccessToken(
                id="",
                user=user,
                made_ms=wall_ms,
                ends_ms=wall_ms + valid_ms,
                purpose=request.purpose,
                session_ms=request.for_ms if request.is_link else 0,
            )
        )
        self._note("token.made", made.about, author)
        return made

    def _objection(self, client: bytes, author: Author, user: str, request: MakeToken) -> Refused | None:
        if client in self._used:
            return Refused("permission", "you are signed in with an access token, which cannot make another one")
        if user != author.user and author.uid != 0:
            return Refused("permission", "only root may make an access token for another user")
        if len(user) > LOGIN_NAME_LENGTH or not user.isprintable():
            return Refused("invalid", "this is not the name of a user")
        if not VALID_MS_MIN <= request.for_ms <= VALID_MS_MAX:
            return Refused("invalid", "an access token is valid for at least a minute, and at most 366 days")
        if len(request.purpose) > PURPOSE_LENGTH_MAX or not request.purpose.isprintable():
            return Refused("invalid", f"a purpose has {PURPOSE_LENGTH_MAX} printable characters at most")
        own = [key for key, one in self._tokens.items() if one.user == user]
        sessions = [key for key in own if not self._tokens[key].purpose]
        if len(own) >= OF_USER_MAX and sessions and not request.purpose:
            self._drop(
                min(sessions, key=lambda key: self._tokens[key].made_ms)
            )  # Whoever signs in again and again without signing out is not locked out.
        elif len(own) >= OF_USER_MAX:
            return Refused("busy", f"{user} has {len(own)} access tokens, which is the maximum: revoke one first")
        if len(self._tokens) >= TOKENS_MAX:
            return Refused("busy", f"{TOKENS_MAX} access tokens are valid, which is the maximum: revoke one first")
        return None

    def _use(self, now: Millis, client: bytes, ticket: int, author: Author, request: UseToken) -> Refused | None:
        if client in self._used:
            return Refused("invalid", "this connection has presented an access token already: open another one")
        key = _hash(request.token)
        found = self._valid(now, key)
        if found is None:
            self._count_refusal(now, author)
            return _ENDED
        answer = TokenIs(found)
        if found.session_ms:
            self._drop(key)
            ends_ms = now + self._state.wall_offset_ms + found.session_ms
            answer = self._keep(AccessToken(id="", user=found.user, made_ms=found.made_ms, ends_ms=ends_ms))
            key = _hash(answer.token)
        if key not in self._noted:
            self._noted.add(key)
            self._note("token.used", answer.about, author)
        self._used[client] = key
        self._state.emit(SignIn(client, ticket, answer))
        return None

    def _count_refusal(self, now: Millis, author: Author) -> None:
        """Log the first refusal at once, and more of them together: anybody can send tokens to a web server."""
        self._refused += 1
        if self._refused_noted_ms is None or now - self._refused_noted_ms >= REFUSED_NOTED_EVERY_MS:
            self._state.note("token.refused", times=self._refused, user=author.user, uid=author.uid, pid=author.pid)
            self._refused, self._refused_noted_ms = 0, now

    def _revoke(self, now: Millis, author: Author, request: RevokeToken) -> Answer:
        self._forget_ended(now)
        for key, one in self._tokens.items():
            if one.id == request.id and _may_see(author, one):
                self._drop(key)
                self._state.await_disk()
                self.revoked += 1
                self._note("token.revoked", one, author)
                return Done(f"the access token {one.id} of {one.user} is revoked")
        return Refused("invalid", f"you have no access token '{request.id}'")

    def _valid(self, now: Millis, key: str) -> AccessToken | None:
        found = self._tokens.get(key)
        return found if found is not None and now + self._state.wall_offset_ms < found.ends_ms else None

    def _keep(self, about: AccessToken) -> TokenIs:
        """Draw a token, and store its hash."""
        drawn = (self._state.draw(0, (1 << _DRAW_BITS) - 1) for _ in range(_DRAWS))
        token = "".join(f"{number:0{_DRAW_BITS // 4}x}" for number in drawn)
        key = _hash(token)
        kept = AccessToken(
            id=key[:ID_LENGTH],
            user=about.user,
            made_ms=about.made_ms,
            ends_ms=about.ends_ms,
            purpose=about.purpose,
            session_ms=about.session_ms,
        )
        self._tokens[key] = kept
        self._state.emit(KeepTokens({key: kept}))
        self._state.await_disk()
        return TokenIs(kept, token)

    def _drop(self, *keys: str) -> None:
        for key in keys:
            del self._tokens[key]
            self._noted.discard(key)
        self._state.emit(KeepTokens({}, keys))

    def _forget_ended(self, now: Millis) -> None:
        ended = [key for key in self._tokens if self._valid(now, key) is None]
        if ended:
            self._drop(*ended)

    def _note(self, event: str, about: AccessToken, author: Author) -> None:
        self._state.note(event, token=about.id, owner=about.user, user=author.user, uid=author.uid, pid=author.pid)


def _may_see(author: Author, token: AccessToken) -> bool:
    return author.uid == 0 or token.user == author.user


def _hash(token: str) -> str:
    return sha256(token.encode()).hexdigest()
