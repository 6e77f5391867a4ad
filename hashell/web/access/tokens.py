"""`web link`, `web token`, `web tokens`, `web revoke`: access tokens for browsers and scripts."""

from __future__ import annotations

import pwd
from pathlib import Path

from hashell.errors import Incomplete, NoSuch, Refused, Usage
from hashell.outcomes import Message, Outcome, Table
from hashell.session.session import Session
from hashell.views.times import local_time
from hashell.web.access.values import ADDRESS
from hashelld.config.reading import text_in
from hashelld.model.duration import format_duration
from hashelld.wire.access_tokens import (
    SESSION_MS,
    VALID_MS_MAX,
    VALID_MS_MIN,
    AccessToken,
    ListTokens,
    MakeToken,
    RevokeToken,
    TokenIs,
    TokensAre,
)
from hashelld.wire.client import Done


def answer(session: Session, action: str, *, name: str, user: str, for_ms: int) -> Outcome:
    """The outcome of `web ACTION`."""
    if user and not _is_known(user):
        raise NoSuch(f"There is no user '{user}' on this machine.")
    match action:
        case "link":
            return link(session, user, for_ms)
        case "token":
            return token(session, name, user, for_ms)
        case "revoke":
            return revoke(session, name)
        case _:
            return listed(session)


def link(session: Session, user: str, for_ms: int, address: Path = Path(ADDRESS)) -> Outcome:
    """A link that signs a user in at the web service of this node."""
    try:
        server = text_in(address).strip()
    except OSError:
        raise Refused(
            "The web service does not run on this node. Start it with systemctl enable --now hashell-web, "
            "or serve the web UI yourself with hashell web."
        ) from None
    session.intend(f"make a link that signs {user or 'you'} in at {server}")
    made = session.expect(MakeToken(user=user, for_ms=for_ms or SESSION_MS, is_link=True), TokenIs)
    url = f"{server}/sign-in?key={made.token}"
    until = format_duration(made.about.ends_ms - made.about.made_ms)
    text = f"Open this link within {until}; it signs {made.about.user} in, and works once:\n  {url}"
    return Message(text=text, data={"link": url, "user": made.about.user, "until_ms": made.about.ends_ms})


def token(session: Session, name: str, user: str, for_ms: int) -> Outcome:
    """An access token for a script."""
    if not for_ms:
        raise Usage("Say how long the token should be valid, such as --for 90d.")
    if session.options.dry_run and not VALID_MS_MIN <= for_ms <= VALID_MS_MAX:
        raise Refused("an access token is valid for at least a minute, and at most 366 days")
    session.intend(f"make an access token with the rights of {user or 'your user'} for {format_duration(for_ms)}")
    made = session.expect(MakeToken(user=user, for_ms=for_ms, purpose=name or "script"), TokenIs)
    end = local_time(made.about.ends_ms)
    text = (
        f"{made.token}\n"
        f"It has the rights of {made.about.user} until {end}, and is shown only now.\n"
        f"To use it: curl -H 'Authorization: Bearer TOKEN'. To revoke it: hashell web revoke {made.about.id}"
    )
    return Message(text=text, data={"token": made.token, **_data(made.about)})


def listed(session: Session) -> Outcome:
    """The access tokens that are valid."""
    found = session.expect(ListTokens(), TokensAre).tokens
    told = tuple((one.id, one.user, _purpose(one), local_time(one.ends_ms)) for one in found)
    rows = tuple((*row[:-1], row[-1].rpartition(":")[0]) for row in told)  # Programs get the time to the minute.
    return Table(
        columns=("id", "user", "purpose", "ends"),
        rows=rows,
        told=told,
        note="" if rows else "There are no access tokens.",
    )


def revoke(session: Session, name: str) -> Outcome:
    """End an access token, or a session in a browser."""
    if not name:
        raise Incomplete("web revoke", "the id of a token, as web tokens lists them", "ID")
    if session.options.dry_run and all(one.id != name for one in session.expect(ListTokens(), TokensAre).tokens):
        raise Refused(f"you have no access token '{name}'")
    session.intend(f"revoke the access token {name}")
    session.expect(RevokeToken(name), Done)
    return Message(text=f"{name} is revoked.", data={"id": name})


def _is_known(user: str) -> bool:
    try:
        return bool(pwd.getpwnam(user))
    except KeyError:
        return False


def _purpose(one: AccessToken) -> str:
    return one.purpose or ("link that was not opened" if one.session_ms else "browser")


def _data(one: AccessToken) -> dict[str, object]:
    return {"id": one.id, "user": one.user, "purpose": one.purpose, "until_ms": one.ends_ms}
