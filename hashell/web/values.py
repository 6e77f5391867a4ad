"""The values that the pages and the server of `hashell web` exchange."""

from __future__ import annotations

from hashlib import sha256

import msgspec

from hashell.outcomes import Planned
from hashell.planning.forecast.harms import harms


class Viewer(msgspec.Struct, frozen=True, kw_only=True):
    """Who looks at a page. A page contains nothing that acts unless `may_act` is true."""

    user: str
    cluster: str
    may_act: bool = False
    token: str = ""
    """Every form sends it back as `_xsrf`; another site cannot know it."""


class Page(msgspec.Struct, frozen=True, kw_only=True):
    """One page. A document consists of its pieces in order; on a live page, changed pieces are replaced by their id."""

    title: str
    pieces: dict[str, str]
    """The id of each piece, and its HTML."""
    status: int = 200
    """The status code of HTTP."""
    follows: str = ""
    """The address whose pieces the open page gets in place of its own: a form must not change under its user."""


class Question(msgspec.Struct, frozen=True, kw_only=True):
    """What a command would do. The user confirms it, or not."""

    command: str
    """The line of the shell's language that is run, as a user can type it."""
    changes: Planned | None = None
    """What the cluster would do, as with --dry-run; None if there is no plan."""
    questions: tuple[str, ...] = ()
    """What the command itself asks. The warnings tell it, too."""
    warnings: tuple[str, ...] = ()
    refusal: str = ""
    """Why the command cannot run; then there is nothing to confirm."""
    is_for_shell: bool = False
    """It is refused only here: the shell has this command."""
    needs_fencing_off: bool = False
    """It is refused because fencing would be enabled without a device."""
    type_to_confirm: str = ""
    """What the user must type to confirm a dangerous command: the name of a node. Empty: a click is enough."""
    version: str = ""
    """The version of the configuration that the preview is based on; the form sends it back."""
    verb: str = ""
    """The text of the button that was pressed, if the command does not tell it."""
    is_repeated: bool = False
    """The user has agreed before, to less."""

    @property
    def stakes(self) -> frozenset[str]:
        """A short digest for each thing to which a yes agrees. The form sends them back."""
        found = {line for question in self.questions for line in question.splitlines()}
        if self.changes is not None:
            found |= harms(self.changes) if self.changes.has_plan else {"an unknown effect"}
        return frozenset(sha256(one.encode()).hexdigest()[:12] for one in found)


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """What a command did, or why it did nothing."""

    command: str
    is_done: bool
    is_unknown: bool = False
    """The cluster has not answered in time, and may carry it out all the same."""
    text: str
    undo: str = ""
    """The command that takes it back; empty if there is none."""
