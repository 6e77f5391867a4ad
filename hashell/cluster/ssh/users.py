"""Whose ssh reaches the nodes. Under sudo, the key, the agent and the known hosts usually are those of the user."""

from __future__ import annotations

import os
import pwd
import shutil
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Final

import msgspec

from hashelld.config.reading import content_of


_AGENT: Final = "SSH_AUTH_SOCK"


class SshUser(msgspec.Struct, frozen=True):
    """A user of this machine. Without a name, it is the user of this process."""

    name: str = ""
    prefix: tuple[str, ...] = ()
    """The words that run a program as this user."""


OWN: Final = SshUser()


def ssh_users(environment: Mapping[str, str]) -> tuple[SshUser, ...]:
    """The users whose ssh is tried, the more promising one first: servers lock out whoever fails to log in often."""
    name = environment.get("SUDO_USER", "")
    if not name or os.geteuid() != 0 or not shutil.which("setpriv"):
        return (OWN,)
    try:
        entry, root = pwd.getpwnam(name), pwd.getpwuid(0)
    except KeyError:
        return (OWN,)
    if entry.pw_uid == 0:
        return (OWN,)
    agent = environment.get(_AGENT) or _agent_before_sudo()
    prefix = (
        *("setpriv", f"--reuid={entry.pw_uid}", f"--regid={entry.pw_gid}", "--init-groups"),
        *("env", f"HOME={entry.pw_dir}", f"USER={name}", f"LOGNAME={name}", f"SHELL={entry.pw_shell or '/bin/sh'}"),
        *([f"{_AGENT}={agent}"] if agent else ()),
    )
    settings = Path(root.pw_dir, ".ssh")
    has_own_login = any(settings.glob("id_*")) or any(settings.glob("config"))
    return (OWN, SshUser(name, prefix)) if has_own_login else (SshUser(name, prefix), OWN)


def _agent_before_sudo() -> str:
    """sudo removes the variable, but its own process still has it."""
    pid = os.getppid()
    with suppress(OSError, ValueError):
        while pid > 1:
            for entry in content_of(Path(f"/proc/{pid}/environ")).split(b"\0"):
                name, _, value = os.fsdecode(entry).partition("=")
                if name == _AGENT:
                    return value
            pid = int(content_of(Path(f"/proc/{pid}/stat")).rpartition(b")")[2].split()[1])
    return ""
