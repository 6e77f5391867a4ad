"""`undo`."""

from __future__ import annotations

from hashell.commands.history import VersionRef
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session


@command("undo", stops=True, examples=("undo", "undo --dry-run", "undo --yes --wait", "undo 3.node1:17"), in_web=True)
def undo(session: Session, version: VersionRef | None = None) -> Outcome:
    """Take back your last command, after a preview.

    All its commits are reversed, and what it has moved goes back, without a lasting constraint. The next `undo` takes
    back the command before. With a version from `history log`, it takes back that command, whoever has run it. A script
    needs --yes.

    Your commands are those of your user on any node and in the browser; with sudo, of the user who has called it.
    Commands that changed nothing, or only files, a draft or a shadow, do not count. What agents have written stays.

    If somebody has changed or moved the same objects since, `undo` refuses and says who. It also refuses if your last
    command cannot be taken back: a fencing, a cleanup, a restart, a transient attribute, a ticket, or work on machines
    such as `cluster rolling`. It then names the version of the command before. What you did while the cluster had no DC
    is not in the log.

    If a resource cannot go back, the command says why, and the exit code is 1. Each daemon remembers the placement
    before the last 20 commands until it restarts; beyond that, only the configuration is restored, with a warning. If
    an `undo` is interrupted, the next one continues it.

    On Pacemaker, and while a node runs an older hashelld, the version has to be named. At the level `configure`, `undo`
    concerns only the draft.
    """
    from hashell.commands.undo.run import take_back

    return take_back(session, version)
