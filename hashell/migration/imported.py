"""The result of an import."""

from __future__ import annotations

import msgspec

from hashell.migration.account import Account, Line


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
    """Close the account. Warnings of an unsafe cluster come first, and statements that nobody knows last."""
    lines = account.close()
    notices = tuple(sorted(account.notices, key=lambda notice: "UNSAFE" not in notice))
    return Imported(toml=toml, configuration=configuration, notices=notices, losses=account.losses, lines=lines)
