"""How the daemon and the shell start an agent: its basic environment, and scripts without a line `#!`."""

from __future__ import annotations

import errno
import os
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from hashelld.agents.kinds import BASE_ENVIRONMENT
from hashelld.config.reading import content_of, text_in


_FIRST_BYTES: Final = 128
"""A shell looks at so much of a file to tell a binary from a script."""


def base_variables() -> dict[str, str]:
    """What every agent gets. Its programs find the user's profiles, such as `~/.aws`, as they do under Pacemaker."""
    return BASE_ENVIRONMENT | {"HOME": _own_home()}


def through_shell(argv: Sequence[str], failure: OSError) -> tuple[str, ...]:
    """The command to run instead of one that could not be started; raises `failure` if there is none."""
    if failure.errno == errno.ENOEXEC and (shell := shell_for(argv[0])):
        return (shell, *argv)
    raise failure


def shell_for(path: str) -> str:
    """The program that gets this file if the kernel cannot load it; empty if none does.

    As with `execvp`, that is sh. But it gets no empty or binary file: it would report success for every operation of an
    agent that was emptied by accident.
    """
    with suppress(OSError):
        content = content_of(path)
        if content.strip() and b"\0" not in content[:_FIRST_BYTES]:
            return "/bin/sh"
    return ""


def _own_home() -> str:
    """The file is read, because a name service may hang."""
    with suppress(OSError):
        for line in text_in("/etc/passwd").splitlines():
            match line.split(":"):
                case [_, _, uid, _, _, home, _] if uid == str(os.geteuid()) and home:
                    return home
    return os.environ.get("HOME") or "/"
