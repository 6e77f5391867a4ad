"""The result of an import."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.cluster.config_files import CONFIG_NAME, DEFAULT_DIR, addresses_in
from hashell.migration.account import Account, Fate, Line
from hashell.migration.notices import Remark
from hashell.migration.result_checks import DOES_NOT_RUN, check_result
from hashell.migration.timers import timers_line
from hashelld.config.file import parse
from hashelld.config.problems import ConfigError
from hashelld.model.addresses.hosts import is_address
from hashelld.model.wording import shortened


_URGENT: Final = (DOES_NOT_RUN, "UNSAFE", "never run both", "can never move", "is a guess", "is left out")
"""Notices with these words come first, in this order."""
_NAMED_MAX: Final = 6


class Imported(msgspec.Struct, frozen=True, kw_only=True):
    """If there are errors, `toml` and `configuration` are empty."""

    toml: str = ""
    configuration: str = ""
    """Statements of the configure language. Empty if the resources are in a CIB that was not read."""
    notices: tuple[str, ...] = ()
    remarks: tuple[Remark, ...] = ()
    """Those of the notices that need no decision."""
    repeats: tuple[str, ...] = ()
    """Those that only repeat one for another file."""
    errors: tuple[str, ...] = ()
    losses: tuple[str, ...] = ()
    """What the old cluster protected and the result does not. It is written only if the user accepts these."""
    stopped: tuple[str, ...] = ()
    """The notices about services that are in the result, but that hashelld never runs."""
    lines: tuple[Line, ...] = ()
    """What became of each statement."""
    would_fail: bool = False
    """In a trial: some of the notices are errors in the real run."""
    is_elsewhere: bool = False
    """In a trial: this machine is none of the nodes."""

    @property
    def warnings(self) -> tuple[str, ...]:
        """The notices that need a decision."""
        others = {*map(str, self.remarks), *self.repeats}
        return tuple(one for one in self.notices if one not in others)

    @property
    def brief(self) -> tuple[str, ...]:
        """What stands for the rest of the account: a line on the timers, and one that says where to read it all."""
        return timers_line(self.toml), self.pointer("--dry-run")

    def pointer(self, dry_run: str) -> str:
        """The line that refers to this dry run. It names the statements with remarks, then those without effect."""
        places = {remark.where for remark in self.remarks}
        lines = [line for line in self.lines if line.reason and not line.is_inherited]
        words = [line.word for line in lines if line.fate is Fate.NOTICE and f"{line.file}:{line.line}" in places]
        words += [line.word for line in lines if line.fate is Fate.NO_EFFECT]
        topics = shortened(dict.fromkeys(("timers", *words)), _NAMED_MAX)
        return f"What needs no decision ({topics}) is explained by {dry_run}."


def imported(toml: str, configuration: str, account: Account) -> Imported:
    """Close the account. Urgent notices come first, and statements that nobody knows last."""
    is_refused = _is_refused(toml, account)
    if account.errors:
        return Imported(errors=account.errors)
    stopped = check_result(configuration, addresses_in(toml), account)
    known = sorted(account.notices, key=_rank)
    lines = account.close()
    notices = (*stopped, *known, *account.notices[len(known) :])
    return Imported(
        toml=toml,
        configuration=configuration,
        notices=notices,
        remarks=account.remarks,
        repeats=tuple(account.repeats),
        losses=account.losses,
        stopped=stopped,
        lines=lines,
        would_fail=is_refused or (account.has_gaps and not account.is_elsewhere),
        is_elsewhere=account.is_elsewhere,
    )


def _rank(notice: str) -> int:
    return next((at for at, mark in enumerate(_URGENT) if mark in notice), len(_URGENT))


def _is_refused(toml: str, account: Account) -> bool:
    """hashelld must be able to start with the file. That an address is not known has been told."""
    if not all(is_address(address) for links in addresses_in(toml).values() for address in links):
        return False
    try:
        parse(toml, f"{DEFAULT_DIR}/{CONFIG_NAME}", "")
    except ConfigError as refused:
        for problem in refused.problems:
            account.missing(CONFIG_NAME, f"hashelld would refuse this; change it in the old file: {problem.text}")
        return True
    return False
