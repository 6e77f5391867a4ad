"""Options that apply to all commands of a session."""

from __future__ import annotations

import msgspec

from hashell.views.redaction.clear_text import is_clear


class Options(msgspec.Struct, kw_only=True):
    """Options that apply to all commands of a session."""

    json: bool = False
    yes: bool = False
    """Answer yes to all questions."""
    force: bool = False
    """Ignore objections, but not errors."""
    is_force_given: bool | None = None
    """Has the user given --force? Set by pcs and Pacemaker's tools, which set `force` by their own rules."""
    dry_run: bool = False
    """Change nothing, and tell what would happen."""
    names_source: bool = False
    """Answers name the shadow or file. pcs and Pacemaker's tools leave this off."""
    notes_source: bool = True
    """Data and errors get a note for that. Not after the warning about CIB_shadow, nor in scripts for crmsh."""
    given_source: str = ""
    """The shadow or file of --shadow or --cib. Its data gets no note, which cron would mail."""
    is_script: bool = False
    """The commands come from a file or a program. They are not asked whether a service may run nowhere."""
    is_crm: bool = False
    """The program was started as `crm`: where crmsh and hashell differ, a line means what it does in crmsh."""
    is_in_web: bool = False
    """The user is at the web page or the HTTP API: the files and logins of this account are not theirs."""
    stages_failure: bool = False
    """The command breaks a node of the demo on purpose. That is no change to be warned of."""
    tells_effects: bool = True
    """Say what the cluster does after a change. Programs that answer as other clusters' commands do not."""
    wait: bool = False
    """After a change, wait until it has taken effect."""
    wait_ms: int = 600_000
    """How long to wait at most."""
    shows_secrets: bool = True
    """For a session: its output goes to a pipe or a file. While a command runs: that command prints secrets."""
    asks_for_secrets: bool = False
    """The user has given --show-secrets. Then every command prints them, also in a dry run."""
    width: int = 80
    """The columns for texts that commands lay out themselves, such as help."""

    @property
    def is_forced_by_user(self) -> bool:
        """Has the user given --force? Only that lets a change cross a procedure."""
        return self.force if self.is_force_given is None else self.is_force_given

    def choose_secrecy(self, command: str) -> None:
        """Turn the session's `shows_secrets` into that of a command, given by its full name."""
        is_listed = not self.dry_run and is_clear(command, is_piped=self.shows_secrets)
        self.shows_secrets = self.asks_for_secrets or is_listed


class Window(msgspec.Struct, frozen=True, kw_only=True):
    """The period that `history` shows, in wall-clock milliseconds; 0: no limit."""

    since_ms: int = 0
    until_ms: int = 0
    hidden: tuple[str, ...] = ()
    """Regular expressions; matching entries are left out."""
