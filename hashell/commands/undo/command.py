"""`undo`."""

from __future__ import annotations

from hashell.commands.history import VersionRef
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session


@command("undo", stops=True, examples=("undo", "undo --dry-run", "undo --yes --wait", "undo 3.node1:17"), in_web=True)
def undo(session: Session, version: VersionRef | None = None) -> Outcome:
    """Undo your last command, after a preview.

    All commits of the command are reversed, and the resources that it moved go back without a permanent constraint.
    Repeat `undo` to go further back. With a version from `history log`, it undoes that command, no matter who ran it.
    Scripts need --yes.

    Your commands are those that your user ran on any node or in the web UI; under sudo, the invoking user counts.
    Commands that did not change the cluster are skipped. Values written by agents are kept. Commands run while the
    cluster had no DC are not in the log.

    `undo` refuses if someone has since changed or moved the same objects. It cannot reverse fencing, a cleanup, a
    restart, a change to a transient attribute or ticket, or work on machines such as `cluster rolling`.

    If a resource cannot move back, the exit code is 1. Each daemon remembers the placement before the last 20 commands
    until it restarts; beyond that, only the configuration is restored, with a warning. If `undo` is interrupted, run it
    again.

    On Pacemaker, you must specify the version. Inside the `configure` level, `undo` affects only the draft.
    """
    from hashell.commands.undo.run import take_back

    return take_back(session, version)
