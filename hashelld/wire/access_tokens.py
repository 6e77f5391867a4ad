"""Access tokens: whoever presents one to the daemon acts as its owner. The daemon keeps hashes of them only."""

from typing import Final

import msgspec


HOUR_MS: Final = 3_600_000
SESSION_MS: Final = 8 * HOUR_MS
"""A token is valid for a working day, unless the user asks for another time."""
VALID_MS_MIN: Final = 60_000
"""A user could hardly use a token that ends sooner."""
VALID_MS_MAX: Final = 366 * 24 * HOUR_MS
"""Every token ends, so that a forgotten one does not stay valid."""


class AccessToken(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True):
    """What is known of an access token. It does not contain the token itself."""

    id: str
    """Names the token in lists and in the log."""
    user: str
    made_ms: int
    ends_ms: int
    """Wall-clock milliseconds, like `made_ms`."""
    purpose: str = ""
    """What it is for, in the user's words. Sign-ins have none."""
    session_ms: int = 0
    """If it is for a link: how long the token is valid that replaces this one at its first use."""


class MakeToken(msgspec.Struct, frozen=True, omit_defaults=True, kw_only=True, tag="make-token"):
    """Make an access token for the caller. Answer: `TokenIs`.

    A connection that presented a token may not make others, so that a stolen one ends in time.
    """

    for_ms: int = SESSION_MS
    """How long it is valid, between `VALID_MS_MIN` and `VALID_MS_MAX`."""
    user: str = ""
    """Its owner. Only root may name somebody else."""
    purpose: str = ""
    is_link: bool = False
    """It can be used once, within minutes. The answer to `UseToken` then has the token that is valid `for_ms`."""


class UseToken(msgspec.Struct, frozen=True, tag="use-token"):
    """From now on, this connection belongs to the token's owner, with the rights that the owner has now.

    Answer: `TokenIs`. When the token ends or is revoked, everything is refused on this connection (code `token`).
    """

    token: str


class ListTokens(msgspec.Struct, frozen=True, tag="list-tokens"):
    """Get the valid access tokens of the caller; root gets those of all users. Answer: `TokensAre`."""


class RevokeToken(msgspec.Struct, frozen=True, tag="revoke-token"):
    """End an access token of the caller; root may end everybody's. Answer: `Done`."""

    id: str


TokenRequest = MakeToken | UseToken | ListTokens | RevokeToken


class TokenIs(msgspec.Struct, frozen=True, omit_defaults=True, tag="token"):
    """An access token. `token` is empty if the caller has it already."""

    about: AccessToken
    token: str = ""


class TokensAre(msgspec.Struct, frozen=True, tag="tokens"):
    """Access tokens, the oldest first."""

    tokens: tuple[AccessToken, ...]


TokenAnswer = TokenIs | TokensAre
