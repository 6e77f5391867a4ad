"""What hashelld's access control lists would not let this user change, for a dry run."""

from __future__ import annotations

import grp
import os
import pwd
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from hashell.client.daemon import DaemonSocket
from hashell.session.session import Session
from hashelld.cib.edit import Edit
from hashelld.cib.rights.rules import Account, rights_of
from hashelld.cib.rights.writing import NotPermitted, permitted


_UNRESTRICTED: Final = "hacluster"


def forbidden(session: Session, edits: tuple[Edit, ...]) -> tuple[str, ...]:
    """Why the roles forbid these edits. Empty also if that cannot be told: the user may not see all roles."""
    account, cib = _account(session), session.applied().cib
    if account is None or session.status().is_restricted or (rights := rights_of(cib, account)).is_none:
        return ()
    try:
        permitted(cib, edits, rights)
    except NotPermitted as refusal:
        return refusal.texts
    return ()


def _account(session: Session) -> Account | None:
    """The user as the daemon sees it: that of this process, or the owner of a token. None if it is not restricted."""
    daemon = getattr(session.client, "daemon", None)
    if not isinstance(daemon, DaemonSocket):
        return None
    try:
        user = pwd.getpwnam(getattr(session.client, "user", "")) if daemon.token else pwd.getpwuid(os.geteuid())
        is_free = user.pw_uid in (0, Path(daemon.path).stat().st_uid) or user.pw_name == _UNRESTRICTED
    except (KeyError, OSError):
        return None
    return (
        None if is_free else Account(user.pw_name, tuple(_groups(user, user.pw_gid if daemon.token else os.getegid())))
    )


def _groups(user: pwd.struct_passwd, group: int) -> Iterator[str]:
    for number in {group, *os.getgrouplist(user.pw_name, user.pw_gid)}:
        with suppress(KeyError):
            yield grp.getgrgid(number).gr_name
