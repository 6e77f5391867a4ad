"""Runs Pacemaker's command-line tools on this node, and turns their exit codes into the shell's errors."""

from __future__ import annotations

import grp
import os
import subprocess  # noqa: TID251 - Pacemaker is reached through its own tools
from collections.abc import Callable, Sequence
from typing import Final, NoReturn

from hashell.client.output import collected
from hashell.client.pacemaker.find import is_installed, is_running
from hashell.client.port import Ended
from hashell.errors import Refused, TimedOut, Unreachable


GROUP: Final = "haclient"
START: Final = "systemctl start pacemaker"
_FOLDERS: Final = ("/usr/sbin", "/sbin", "/usr/local/sbin")
"""Where the tools are, although not in every user's PATH."""
_MISLEADING: Final = ("CIB_file", "CIB_shadow", "CIB_shadow_dir")
"""Variables that would turn the tools away from the cluster."""
TIMEOUT_S: Final = 30.0
OK, ERROR, NO_PERMISSION, USAGE, INVALID, NOT_CONNECTED, OLD, NO_SUCH, TIMED_OUT = (
    *(0, 1, 4, 64, 78),
    *(102, 103, 105, 124),
)
"""The exit codes of the tools (`crm_error -X -l`). They are the same in all versions, unlike the messages."""


def run(command: Sequence[str], *, text: str = "", timeout_s: float = TIMEOUT_S) -> Ended:
    """Run a tool. Raises `Unreachable`, `TimedOut`, or `Refused` for a lack of rights; the rest is up to the caller."""
    return finish(begin(command), command, text=text, timeout_s=timeout_s)


def reading(command: Sequence[str]) -> Callable[[float], Ended]:
    """Start a tool that may fail or be missing. The result waits for it, for at most so many seconds."""
    try:
        process = begin(command)
    except Refused:
        return lambda _timeout_s: Ended(code=None)
    return lambda timeout_s: collected(process, command[0], timeout_s=timeout_s)


def begin(command: Sequence[str]) -> subprocess.Popen[bytes]:
    """Start a tool; it continues even if the shell ends."""
    kept = {name: value for name, value in os.environ.items() if name not in _MISLEADING}
    try:
        return subprocess.Popen(  # noqa: S603 - a tool of Pacemaker, without a shell
            list(command),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env={**kept, "PATH": os.pathsep.join((kept.get("PATH", "/usr/bin:/bin"), *_FOLDERS)), "LC_ALL": "C"},
            start_new_session=True,
        )
    except FileNotFoundError:
        raise Refused(f"{command[0]} is missing on this machine: install Pacemaker's command-line tools.") from None
    except OSError as error:
        raise Refused(f"{command[0]}: {error.strerror}") from None


def has_ended(process: subprocess.Popen[bytes], timeout_s: float) -> bool:
    """Wait for a tool that prints little; False if it is still at work."""
    try:
        process.wait(timeout_s)
    except subprocess.TimeoutExpired:
        return False
    return True


def finish(process: subprocess.Popen[bytes], command: Sequence[str], *, text: str = "", timeout_s: float) -> Ended:
    """Wait for a tool, and raise an error as `run` does."""
    ended = collected(process, command[0], text=text, timeout_s=timeout_s)
    if ended.code is None:
        raise TimedOut(f"{ended.err}.")
    if ended.code == NOT_CONNECTED:
        _not_connected()
    if ended.code == NO_PERMISSION:
        _not_permitted(command)
    if ended.code == TIMED_OUT:
        raise TimedOut(f"{command[0]}: Pacemaker did not answer in time.")
    return ended


def reason(ended: Ended) -> str:
    """What a tool said about its failure, in one line. Its standard output may contain passwords and is left out."""
    lines = [line.strip() for line in ended.err.splitlines() if line.strip()]
    return lines[-1] if lines else f"exit code {ended.code}"


def _not_connected() -> NoReturn:
    if is_running():
        if os.geteuid() and not _is_member():
            _not_a_member()
        raise Unreachable("Pacemaker on this node is starting or stopping: it does not answer. Try again.")
    if is_installed():
        raise Unreachable(
            f"Pacemaker does not run on this node. Start it with {START}. Or create a cluster of hashelld with "
            "hashell cluster init, or try one first with hashell demo. If you have one, add --cluster hashelld."
        )
    raise Unreachable("Pacemaker is not installed on this machine.")


def _not_a_member() -> NoReturn:
    error = Refused(f"You have no permission for Pacemaker: become root, or join the group {GROUP}.")
    error.missing_group = GROUP
    raise error


def _is_member() -> bool:
    """Is this user in the group of Pacemaker's users?"""
    try:
        return grp.getgrnam(GROUP).gr_gid in (os.getegid(), *os.getgroups())
    except KeyError:
        return False


def _not_permitted(command: Sequence[str]) -> NoReturn:
    """Some tools also answer this if the user is not in the group, and not only if access rights forbid something."""
    if os.geteuid() and not _is_member():
        _not_a_member()
    raise Refused(
        f"Pacemaker does not permit this ({command[0]}): the property enable-acl is on, and your roles do not allow it."
    )
