"""Options that apply to all commands of a session."""

from __future__ import annotations

import msgspec


class Options(msgspec.Struct, kw_only=True):
    """Options that apply to all commands of a session."""

    json: bool = False
    yes: bool = False
    """Answer yes to all questions."""
    force: bool = False
    """Ignore objections, but not errors."""
    dry_run: bool = False
    """Change nothing, and tell what would happen."""
    is_script: bool = False
    """The commands come from a file or a program. They are not asked whether a service may run nowhere."""
    stages_failure: bool = False
    """The command breaks a node of the demo on purpose. That is no change to be warned of."""
    tells_effects: bool = True
    """Say what the cluster does after a change. Programs that answer as other clusters' commands do not."""
    wait: bool = False
    """After a change, wait until the cluster is idle."""
    wait_ms: int = 600_000
    """How long to wait at most."""
    shows_secrets: bool = True
    """Print secrets such as passwords. On a terminal this is off, unless the user asks for it."""
    asks_for_secrets: bool = False
    """The user has given --show-secrets. Without it, a dry run masks them also in a pipe: it often ends in a log."""
    width: int = 80
    """The columns for texts that commands lay out themselves, such as help."""


class Window(msgspec.Struct, frozen=True, kw_only=True):
    """The period that `history` shows, in wall-clock milliseconds; 0: no limit."""

    since_ms: int = 0
    until_ms: int = 0
    hidden: tuple[str, ...] = ()
    """Regular expressions; matching entries are left out."""
