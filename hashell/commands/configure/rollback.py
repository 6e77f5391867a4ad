"""`configure rollback` and `configure revert`: back to an earlier version, or one command taken back."""

from __future__ import annotations

from msgspec.structs import replace

from hashell.commands.history import VersionRef, all_entries
from hashell.commands.undo.reversal import known_at, read_log, reversed_in
from hashell.configuration.changes import CONFIGURE, noted, replace_draft, with_agents_values, with_members
from hashell.errors import Refused
from hashell.grammar.registry import command
from hashell.outcomes import Outcome
from hashell.session.session import Session
from hashell.status.command_steps import steps_of
from hashell.status.entries import at_version, find, listed_or_named
from hashelld.cib.agents_values import DRBD_BAN
from hashelld.cib.edit import Delete, Put, apply, touched
from hashelld.cib.procedures import SET_IDS
from hashelld.model.constraint import Location
from hashelld.model.wording import stated
from hashelld.wire.client import HistoryEntry


@command(
    CONFIGURE,
    "rollback",
    examples=("configure rollback -2", "configure rollback 3.node1:17", "configure rollback 17 --dry-run"),
    in_web=True,
)
def configure_rollback(session: Session, version: VersionRef) -> Outcome:
    """Go back to an earlier version of the configuration.

    `history log` lists the versions; -2 is the previous one. The cluster's nodes are kept. So are values written by
    agents, such as promotion scores, because they record which copy of the data is the newest.
    """
    entries = all_entries(session, version)
    at = find(entries, version)
    then, unknown = at_version(entries, at, session.live.cib)
    written = {name for entry in entries[at + 1 :] if entry.agent for name in touched(entry.edits)}
    written = (written | {node.id for node in session.live.cib.nodes}).intersection(unknown)
    if written and (exact := known_at(session, entries[at].version.serial)) is not None:
        # Agents write to nodes and properties that no commit in the log has made.
        then = apply(then, tuple(Put(one) for one in exact.objects if one.id in written))
        unknown = tuple(name for name in unknown if name not in written)
    unknown = tuple(name for name in unknown if name not in SET_IDS)
    if unknown and not session.options.force:
        what = stated(unknown, "was then")
        raise Refused(f"The log is too short to show what {what}. With --force, that stays as it is now.")
    left = tuple(o for o in session.live.cib.objects if o.id in unknown)
    by_handler = (step.changed for step in steps_of(entries[at + 1 :]) if step.is_automatic)
    outdated = {name for names in by_handler for name in names if name.startswith(DRBD_BAN)}
    # Of a resource that was deleted since, only the log tells that its ban is out of date.
    gone = (one for one in then.constraints if isinstance(one, Location) and one.id in outdated)
    then = apply(then, tuple(Delete(one.id) for one in gone if session.live.cib.find(one.resource or "") is None))
    after = with_members(session, session.draft.cib, apply(then, tuple(map(Put, left))))
    after, notes = with_agents_values(session, session.draft.cib, after, is_earlier=True)
    session.running.may_unstash = session.running.restores = True
    said = replace_draft(session, after, f"The configuration is that of version {entries[at].version}.")
    if not said.data["changed"]:
        said = replace(said, text=said.text + _before_newest(entries, at, version))
    return noted(said, notes)


@command(
    CONFIGURE,
    "revert",
    examples=("configure revert -1", "configure revert 3.node1:17", "configure revert 17 --dry-run"),
    in_web=True,
)
def configure_revert(session: Session, version: VersionRef) -> Outcome:
    """Revert one change from the history.

    `history log` lists the commits; -1 is the newest. All commits of the same command are reverted together, and later
    changes to other objects are kept. Unlike `undo`, this does not move resources back.

    The command is refused if the same objects have changed since. For nodes and properties, only a change to the same
    value is a conflict.
    """
    log = read_log(session)
    step = log.named(version)
    if not step.changed:
        raise Refused(f"Version {step.version} did not change the configuration.")
    reverted = reversed_in(session, log, step, session.draft.cib)
    if reverted == session.draft.cib and len(step.commits) > 1:
        back = f"undo {step.version}" if log.user else "resource move RESOURCE NODE"
        raise Refused(
            f"This has left nothing in the configuration: {step.told}\n  To move back what it has moved: {back}"
        )
    reverted, notes = with_agents_values(session, session.draft.cib, reverted, is_earlier=True)
    session.running.may_unstash = session.running.restores = True
    return noted(replace_draft(session, reverted, f"Took back version {step.version}: {step.command}"), notes)


def _before_newest(entries: tuple[HistoryEntry, ...], at: int, version: str) -> str:
    """For a rollback to the present configuration: which version the user has probably meant."""
    last = next((one for one in reversed(steps_of(entries)) if one.commits and not one.is_automatic), None)
    if last is None or entries[at].version < last.commits[-1].version:
        return ""
    back = 1 + sum(not one.agent and one.version >= last.version for one in listed_or_named(entries))
    return (
        f" {version} is the present configuration, after: {last.command}\n"
        f"For the one before that: configure rollback -{back}"
    )
