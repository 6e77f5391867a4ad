"""`configure rollback` and `configure revert`: back to an earlier version, or one commit taken back."""

from __future__ import annotations

from hashell.commands.history import VersionRef, all_entries
from hashell.configuration.changes import CONFIGURE, noted, replace_draft, with_agents_values, with_members
from hashell.configuration.masking import shown_pair
from hashell.errors import Refused
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session
from hashell.status.entries import at_version, find
from hashelld.cib.diff import Conflict, difference, rebase, unified
from hashelld.cib.document import Cib
from hashelld.cib.edit import Put, apply, touched
from hashelld.cib.procedures import SET_IDS
from hashelld.model.wording import stated
from hashelld.wire.client import CibIs, GetCib


@command(
    CONFIGURE,
    "rollback",
    examples=("configure rollback -2", "configure rollback 3.node1:17", "configure rollback 17 --dry-run"),
    in_web=True,
)
def configure_rollback(session: Session, version: VersionRef) -> Outcome:
    """Go back to an earlier version of the configuration.

    `history log` lists the versions, and -2 is the one before the current one.

    The nodes of the cluster stay. So does what agents have written, such as promotion scores: it tells which copy of
    the data is the newest. With --dry-run nothing is changed, and the differences and their effect are shown.
    """
    entries = all_entries(session)
    at = find(entries, version)
    then, unknown = at_version(entries, at, session.live.cib)
    written = {name for entry in entries[at + 1 :] if entry.agent for name in touched(entry.edits)}
    written = (written | {node.id for node in session.live.cib.nodes}).intersection(unknown)
    if written and (exact := _known(session, entries[at].version.serial)) is not None:
        # Agents write to nodes and properties that no commit in the log has made.
        then = apply(then, tuple(Put(one) for one in exact.objects if one.id in written))
        unknown = tuple(name for name in unknown if name not in written)
    unknown = tuple(name for name in unknown if name not in SET_IDS)
    if unknown and not session.options.force:
        what = stated(unknown, "was then")
        raise Refused(f"The log is too short to tell what {what}. With --force, that stays as it is now.")
    left = tuple(o for o in session.live.cib.objects if o.id in unknown)
    after = with_members(session, session.draft.cib, apply(then, tuple(map(Put, left))))
    after, notes = with_agents_values(session, session.draft.cib, after, is_earlier=True)
    return noted(replace_draft(session, after, f"The configuration is that of version {entries[at].version}."), notes)


@command(
    CONFIGURE,
    "revert",
    examples=("configure revert -1", "configure revert 3.node1:17", "configure revert 17 --dry-run"),
    in_web=True,
)
def configure_revert(session: Session, version: VersionRef) -> Outcome:
    """Take back one change from the history.

    `history log` lists the commits, and -1 is the newest. Later changes of other objects stay.

    This is refused if the same objects were changed again since. For nodes and properties, only a change of the same
    value counts. With --dry-run nothing is changed, and the differences and their effect are shown.
    """
    entries = all_entries(session)
    at = find(entries, version)
    changed, found = touched(entries[at].edits).difference(SET_IDS), entries[at].version
    if not changed:
        raise Refused(f"Version {found} did not change the configuration.")
    before, after = (_known(session, found.serial + step) for step in (-1, 0))
    if before is None or after is None:
        now = session.live.cib
        before, untold = at_version(entries, at - 1, now) if at else (Cib(), tuple(changed))
        after, _later = at_version(entries, at, now)
        if unknown := sorted(changed & set(untold)):
            raise Refused(f"The log is too short to tell what {stated(unknown, 'was')} before version {found}.")
    back = tuple(edit for edit in difference(after, before) if touched((edit,)) <= changed)
    edits, conflicts = rebase(after, session.draft.cib, back)
    if conflicts:
        raise Refused(_changed_again(session, str(found), conflicts))
    reverted = apply(session.draft.cib, edits)
    return replace_draft(session, reverted, f"Took back version {found}.")


def _known(session: Session, serial: int) -> Cib | None:
    """The configuration of an earlier version, if the cluster still has it."""
    answer = session.client.ask(GetCib(serial))
    return answer.cib if isinstance(answer, CibIs) and answer.version.serial == serial else None


def _changed_again(session: Session, version: str, conflicts: tuple[Conflict, ...]) -> str:
    """Why a commit cannot be taken back, with what was changed since."""
    then = Cib(tuple(one.base for one in conflicts if one.base is not None))
    now = Cib(tuple(one.theirs for one in conflicts if one.theirs is not None))
    names = ", ".join(one.id for one in conflicts)
    diff = unified(*shown_pair(session, then, now), f"version {version}", "now").rstrip()
    return f"{names} was changed again since version {version}; nothing was changed.\n{diff}"
