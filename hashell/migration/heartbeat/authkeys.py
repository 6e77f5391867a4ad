"""Checks authkeys as heartbeat does. The keys in it are not used any further."""

from __future__ import annotations

import re
from typing import Final

from hashell.migration.account import Account
from hashell.migration.reasons import NEW_KEY


AUTHKEYS: Final = "authkeys"
_NEEDS_SECRET: Final = {"crc": False, "md5": True, "sha1": True}
_AUTH: Final = re.compile(r"\s*a\S*\s+(\d{1,18})\s*\Z")
_KEY: Final = re.compile(r"\s*(\d{1,18})\s+(\S+)(?:\s+(\S+))?")
_ID_HIGHEST: Final = 15
_OTHERS_MAY: Final = 0o077


def check_authkeys(text: str | None, mode: int, account: Account) -> None:
    """Report what heartbeat would refuse, and that a new key replaces these."""
    if text is None:
        account.missing(AUTHKEYS, "Cannot open keyfile; it must exist and be readable, with mode 0600")
        return
    if mode & _OTHERS_MAY:
        account.missing(
            AUTHKEYS,
            f"Bad permissions on keyfile [{AUTHKEYS}] ({mode & 0o777:04o}), 600 recommended; run chmod 600 on it",
        )
    active, methods = _parse(text, account)
    if active is None:
        account.error(AUTHKEYS, "Missing auth directive in keyfile; add a line such as 'auth 1'")
    elif active not in methods and not account.errors:
        account.error(AUTHKEYS, f"Auth Key [{active}] not found in keyfile; add its line, or change the auth line")
    weak = sorted({method for method in methods.values() if method != "sha1"})
    reason = f" ({' and '.join(weak)} would be insecure)" if weak else ""
    account.notice(AUTHKEYS, f"the keys are not imported{reason}: a new random cluster key is created", warns=False)


def _parse(text: str, account: Account) -> tuple[int | None, dict[int, str]]:
    """Read the number of the active key, and the method of each key."""
    active: int | None = None
    methods: dict[int, str] = {}
    for number, line in enumerate(text.splitlines(), start=1):
        body, where = line.strip(), f"{AUTHKEYS}:{number}"
        if not body or body.startswith("#"):
            continue
        account.enter("auth" if body.startswith("a") else "key", where).ignore(NEW_KEY)
        if body.startswith("a"):
            auth = _AUTH.match(line)
            if auth is None:
                account.error(where, "the auth line must be 'auth NUMBER'")
            active = int(auth[1]) if auth else active if active is not None else -1
            continue
        key = _KEY.match(line)
        if key is None:
            account.error(where, "this is not a valid key; write NUMBER METHOD SECRET")
            continue
        _check_key(int(key[1]), key[2], key[3], where, account, methods)
    return active, methods


def _check_key(
    number: int, method: str, secret: str | None, where: str, account: Account, methods: dict[int, str]
) -> None:
    needs_secret = _NEEDS_SECRET.get(method)
    if number > _ID_HIGHEST:
        account.error(where, f"key number {number} is too high; the maximum is {_ID_HIGHEST}")
    if number in methods:
        account.error(where, f"key {number} is defined twice; each key needs a different number")
    if needs_secret is None:
        shown = f" [{method}]" if secret else ""  # A single word may be the key.
        account.error(where, f"Invalid authtype{shown}; use crc, md5 or sha1")
    elif needs_secret and secret is None:
        account.error(where, f"Auth method [{method}] requires a key")
    elif not needs_secret and secret is not None:
        account.error(where, f"Auth method [{method}] doesn't use a key")
    methods.setdefault(number, method)
