"""Runs an agent as another user than root.

A loader or an interpreter obeys its environment before the first line of a program runs. So the process that still is
root gets a fixed command line and a fixed environment. It reads the agent's from its input, after it has dropped its
privileges. There, other users cannot read them either.
"""

from __future__ import annotations

import os
import pwd
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Final

import msgspec

from hashelld.io.calls import Calls


ALERT_USER: Final = "hacluster"
"""Pacemaker's user, which runs its alert agents."""
_NOBODY: Final = 65_534

# It is text and no file, because an upgrade replaces the files of a running daemon. Python ignores SIGPIPE and SIGXFSZ,
# and the agent would inherit that.
_LAUNCHER: Final = r"""
import os, signal, sys
name, uid, gid = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
os.initgroups(name, gid)
os.setresgid(gid, gid, gid)
os.setresuid(uid, uid, uid)
shell, count, *words = sys.stdin.buffer.read().split(b"\0")
argv, variables = words[: int(count)], dict(word.split(b"=", 1) for word in words[int(count) :])
for number in (signal.SIGPIPE, signal.SIGXFSZ):
    signal.signal(number, signal.SIG_DFL)
try:
    try:
        os.execve(argv[0], argv, variables)
    except OSError as failure:
        if failure.errno != 8 or not shell:  # ENOEXEC: a script without a first line is one for the shell.
            raise
        os.execve(shell, [shell, *argv], variables)
except OSError as failure:
    print(f"{os.fsdecode(argv[0])} cannot be run as {name}: {failure.strerror}", file=sys.stderr)
    sys.exit(126)
"""


class Account(msgspec.Struct, frozen=True):
    """A user of this machine."""

    name: str
    uid: int
    gid: int
    home: str = "/"

    def launcher(self) -> tuple[str, ...]:
        """The command that becomes this user, and then the program that `launcher_input` describes."""
        return (sys.executable, "-I", "-S", "-c", _LAUNCHER, self.name, str(self.uid), str(self.gid))


class Accounts:
    """The users for unprivileged agents. They are looked up once, because a name service may hang."""

    __slots__ = ("_usual",)

    def __init__(self, calls: Calls) -> None:
        self._usual = calls.begin(_usual_account)

    def chosen(self, *, may_be_root: bool) -> Account | None:
        """As whom an unprivileged agent runs; None for the daemon's own user. This waits for the lookup."""
        if os.geteuid() != 0:
            return None
        self._usual.wait()
        return self._usual.result() or (None if may_be_root else Account("nobody", _NOBODY, _NOBODY))


def _usual_account() -> Account | None:
    with suppress(KeyError):
        found = pwd.getpwnam(ALERT_USER)
        return Account(found.pw_name, found.pw_uid, found.pw_gid, found.pw_dir or "/")
    return None


def launcher_input(argv: Sequence[str], environment: Mapping[str, str], shell: str) -> str:
    """The input of `Account.launcher`, with the result of `shell_for`. `ValueError` if no program can get these."""
    words = (shell, str(len(argv)), *argv, *(f"{name}={value}" for name, value in environment.items()))
    if any("\0" in word for word in words) or any(not name or "=" in name for name in environment):
        raise ValueError("a value contains NUL, or a name contains '='")
    return "\0".join(words)
