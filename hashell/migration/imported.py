"""The result of an import."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR, addresses_in
from hashell.migration.account import Account, Line
from hashelld.config.file import parse
from hashelld.config.problems import ConfigError
from hashelld.model.address import is_address


_URGENT: Final = ("UNSAFE", "DOES NOT RUN")


class Imported(msgspec.Struct, frozen=True, kw_only=True):
    """If there are errors, `toml` and `configuration` are empty."""

    toml: str = ""
    configuration: str = ""
    """Statements of the configure language. Empty if the resources are in a CIB that was not read."""
    notices: tuple[str, ...] = ()
    errors: tuple[str, ...] = ()
    losses: tuple[str, ...] = ()
    """What the old cluster protected and the result does not. It is written only if the user accepts these."""
    lines: tuple[Line, ...] = ()
    """What became of each statement."""


def imported(toml: str, configuration: str, account: Account) -> Imported:
    """Close the account. Urgent notices come first, and statements that nobody knows last."""
    _check(toml, account)
    if account.errors:
        return Imported(errors=account.errors)
    lines = account.close()
    notices = tuple(sorted(account.notices, key=lambda notice: not any(mark in notice for mark in _URGENT)))
    return Imported(toml=toml, configuration=configuration, notices=notices, losses=account.losses, lines=lines)


def _check(toml: str, account: Account) -> None:
    """hashelld must be able to start with the file. That an address is not known has been told."""
    if not all(is_address(address) for links in addresses_in(toml).values() for address in links):
        return
    try:
        parse(toml, f"{DEFAULT_DIR}/{CONFIG_NAME}", "")
    except ConfigError as refused:
        for problem in refused.problems:
            account.missing(CONFIG_NAME, f"hashelld would refuse this; change it in the old file: {problem.text}")
