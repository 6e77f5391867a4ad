"""Recognizes a process that was started, but has said nothing about its resource.

Shells and interpreters end with the same codes as agents when they cannot load one. Only their messages tell the
difference; agents run with LC_ALL=C.
"""

from __future__ import annotations

import re
from typing import Final, NamedTuple

from hashelld.agents.kinds import tail
from hashelld.agents.systemd_scripts import ASKING
from hashelld.model.action import Action
from hashelld.model.agents.unasked import NO_SYSTEMD


_LOADER_CODES: Final = frozenset({1, 2, 126, 127})
_LIBRARY: Final = r"\S*/(\.?ocf-(shellfuncs|binaries|returncodes|directories|rarun|distro)|init-functions)"
_NOT_LOADED: Final = re.compile(
    r"(\S*/)?env: .*: (No such file or directory|Permission denied|Text file busy)"
    rf"|\S+ \d+: (\S+ )?\.: (cannot|Can't) open {_LIBRARY}.*"
    # The agents of this package are read by /bin/sh, and some go on in Python.
    r"|\S+: (0: (cannot|Can't) open |can't open file ')?\S*/ocf/hashell/\w+'?(: (\[Errno|No such|Permission).*)?"
    r"|\S*/ocf/hashell/(Process|Tick|WebServer): (line )?\d+: (exec: )?\S*python.*"
)
_WITHOUT_LIBRARY: Final = re.compile(rf"^\S+ line \d+: {_LIBRARY}: (No such file|Permission denied).*", re.MULTILINE)
"""Bash goes on after this, without the names of the return codes. So the agent may end with any code."""
_NO_FORK: Final = re.compile(r": (Cannot fork|fork: (Resource temporarily unavailable|Cannot allocate memory))$")
_NOT_BOOTED: Final = re.compile(r"has not been booted with systemd|systemctl: (command )?not found")
_ACTIVATING: Final = frozenset({"start", "promote", "migrate_to", "migrate_from"})
"""If such an operation has run in part, it would not be safe to act as if it had not run."""


class NoAnswer(NamedTuple):
    """Why an operation says nothing about its resource."""

    reason: str
    is_lack: bool
    """The node lacks a usable file. Otherwise it is short of something, or systemd does not answer."""
    needs_probe: bool = False
    """The agent itself can be called, so its meta-data does not show when the cause has ended."""
    cause: str = ""
    """For the mark."""


def no_answer(action: Action, rc: int | None, stdout: str, stderr: str) -> NoAnswer | None:
    """None if the agent has answered, or has timed out."""
    if stdout.endswith(f"{ASKING}\n"):
        if found := _NOT_BOOTED.search(stderr):
            return NoAnswer(f"systemd is not running: {found[0]}", is_lack=True)
        reason = f"systemd does not answer: {tail(stderr) or 'systemctl has timed out'}"
        return NoAnswer(reason, is_lack=False, cause=NO_SYSTEMD)
    if rc is None or not stderr:
        return None
    if rc in _LOADER_CODES and not stdout and _NOT_LOADED.fullmatch(stderr.strip()):
        return NoAnswer(tail(stderr), is_lack=True)
    if action.operation in _ACTIVATING:
        return None
    if found := _WITHOUT_LIBRARY.search(stderr):
        return NoAnswer(tail(found[0]), is_lack=True)
    return NoAnswer(tail(stderr), is_lack=False) if rc and _NO_FORK.search(tail(stderr)) else None
