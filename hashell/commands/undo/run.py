"""Carries out an undo: plans it, asks, commits, and waits for the resources that move back.

The first commit reverses the command and adds the temporary constraints, so that a stopped resource starts at once
where it was. The second deletes them. Until then the undo is marked as unfinished, and the next one continues it.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Final

import msgspec
from msgspec.structs import replace

from hashell.commands.undo.choice import chosen, refusal
from hashell.commands.undo.placement import WayBack, places_of, unmet, way_back, without_moves
from hashell.commands.undo.reversal import Log, around, in_the_way, read_log, reversed_in
from hashell.configuration.changes import with_agents_values
from hashell.configuration.checks import check_commit
from hashell.configuration.gate.dry_run import preview
from hashell.configuration.masking import shown_pair
from hashell.configuration.objects import delete_temporary
from hashell.errors import HashellError, Refused, TimedOut
from hashell.interrupts import uninterrupted
from hashell.language.format import unified
from hashell.outcomes import Message, Outcome, Planned
from hashell.planning.engine import briefly
from hashell.planning.failback.away import temporary_constraints
from hashell.planning.failback.way_home import explained
from hashell.planning.waiting.wait import settle
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashell.status.command_steps import Step, interrupted_undo
from hashell.views.redaction.typed import without_secrets
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.cib.edit import Delete, Edit, Put, apply
from hashelld.cib.moves import is_move
from hashelld.cib.resources import members_of
from hashelld.cib.rights.rules import Account, rights_of
from hashelld.cib.rights.writing import NotPermitted, permitted
from hashelld.model.constraint import Location
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed, stated
from hashelld.wire.client import HIDDEN_QUORUM, CibIs, GetCib


_BY_HAND: Final = "so nothing is moved back. To move a resource: resource move RESOURCE NODE"


class UndoPlan(msgspec.Struct, frozen=True, kw_only=True):
    """What an undo does."""

    step: Step
    edits: tuple[Edit, ...]
    """The lasting changes."""
    back: WayBack
    warnings: tuple[str, ...]

    @property
    def first_commit(self) -> tuple[Edit, ...]:
        """The lasting changes with the temporary constraints."""
        return (*self.edits, *map(Put, self.back.way.constraints))


def take_back(session: Session, version: str | None) -> Outcome:
    """Take back the command of a version, or the user's last one."""
    _check(session)
    session.running.may_unstash = True
    plan = _plan(session, version)
    if session.options.dry_run:
        return _preview(session, plan)
    is_asked = session.is_interactive and not session.options.yes
    if is_asked:
        session.progress.outcome(without_secrets(_preview(session, plan), session.known_secrets()))
    doubts = (*plan.warnings, *plan.back.unmet)
    session.intend(edits=plan.first_commit, question="\n".join((*doubts, f"Take back '{plan.step.command}'?")))
    return _carry_out(session, _renewed(session, plan, version) if is_asked else plan)


def _check(session: Session) -> None:
    if session.shadow:
        raise Refused("A shadow has no log of commands. To start it again: cib reset. To leave it: cib use")
    if not session.client.has_cluster:
        raise Refused("undo needs a running cluster: a file or a set of changes has no log of commands.")
    if session.is_dirty:
        raise Refused("The draft has uncommitted changes: commit or discard them, or use configure undo.")


# Planning.


def _plan(session: Session, version: str | None) -> UndoPlan:
    present, log = session.applied().cib, read_log(session)
    step = chosen(session, log, version)
    if (begun := interrupted_undo(log.steps, step)) is not None:
        reverted = apply(present, _releasing(present, begun.changed))
    else:
        reverted = reversed_in(session, log, step, present)
    if deleted := [node.id for node in reverted.nodes if present.node(node.id) is None]:
        raise refusal(session, log, step, f"{stated(deleted, 'has')} left the cluster. To add a node: cluster add")
    reverted, kept = with_agents_values(session, present, reverted, is_earlier=True)
    back, unknown = _way_back(session, log, step, reverted)
    _refuse_later_moves(log, step, back, reverted)
    if not _may_add(log, present, back.way.constraints):
        back = without_moves(back, "access rights do not let you move it")
    edits = difference(present, reverted)
    if not (edits or back.way.going or begun):
        is_moved = any(map(is_move, step.changed))
        reasons = (*kept, *back.unmet, *(unknown if is_moved else ()))
        raise refusal(session, log, step, *(reasons or ("It has left nothing to change or to move back.",)))
    return UndoPlan(step=step, edits=edits, back=back, warnings=(*kept, *unknown))


def _way_back(session: Session, log: Log, step: Step, reverted: Cib) -> tuple[WayBack, tuple[str, ...]]:
    """The moves, or why they are not known."""
    status = session.status()
    if status.is_restricted or status.quorum == HIDDEN_QUORUM:
        return WayBack(), (f"Access rights hide parts of the cluster from you, {_BY_HAND}",)
    if not status.quorum.has_quorum:
        return WayBack(), (f"The cluster has no quorum, {_BY_HAND}",)
    earlier = session.expect(GetCib(step.version.serial - 1, with_nodes=True), CibIs)
    if not earlier.nodes:
        return WayBack(), (f"This node does not know where resources ran before, {_BY_HAND}",)
    now = session.applied_view()
    then = replace(now, cib=earlier.cib, nodes=earlier.nodes, now_ms=step.commits[0].at_ms)
    committed = [around(session, log, entry)[1] for entry in step.commits]
    with suppress(Unplannable):  # The command may be what has made planning fail.
        return briefly(now, lambda: way_back(then, committed, now, reverted, session.agents.metadata)), ()
    return WayBack(), (f"Planning has failed, {_BY_HAND}",)


def _may_add(log: Log, cib: Cib, constraints: tuple[Location, ...]) -> bool:
    try:
        if constraints and log.groups is not None:
            permitted(cib, tuple(map(Put, constraints)), rights_of(cib, Account(log.user, log.groups)))
    except NotPermitted:
        return False
    return True


def _refuse_later_moves(log: Log, step: Step, back: WayBack, cib: Cib) -> None:
    """A finished move leaves nothing in the configuration, but it is a later change of its resource all the same."""
    tops = {name: one.resource for one in back.way.going for name in (one.resource, *members_of(cib, one.resource))}
    for later in reversed(log.after(step)):
        put = (edit.object for entry in later.entries for edit in entry.edits if isinstance(edit, Put))
        names = {tops[one.resource] for one in put if isinstance(one, Location) and one.resource in tops}
        if names and not later.is_automatic:
            raise Refused(in_the_way(stated(sorted(names), "was placed again"), step, (later,)))


def _preview(session: Session, plan: UndoPlan) -> Planned:
    """The difference leaves the temporary constraints out."""
    view, going = session.applied_view(), list(plan.back.way.going)
    deeds = (f"take back: {plan.step.told}",)
    planned = preview(session, Intent(deeds=deeds, edits=plan.first_commit, warnings=plan.warnings + plan.back.unmet))
    if not going:
        return planned
    after = apply(view.cib, plan.edits)
    diff = unified(*shown_pair(session, view.cib, after), "applied", "with this")
    return replace(explained(planned, going, replace(view, cib=after)), diff=diff)


def _renewed(session: Session, agreed: UndoPlan, version: str | None) -> UndoPlan:
    """Plan again after the question: the cluster has gone on meanwhile, and the constraints end at a fixed time."""
    session.forget()
    plan = _plan(session, version)
    if (plan.step, plan.back.way.going, plan.back.unmet) != (agreed.step, agreed.back.way.going, agreed.back.unmet):
        raise Refused("The cluster has changed since the preview; nothing was done. For a new one, run undo again.")
    return plan


# Changing.


def _carry_out(session: Session, plan: UndoPlan) -> Message:
    present, way, missed = session.applied().cib, plan.back.way, plan.back.unmet
    found = check_commit(session, present, apply(present, plan.edits))
    if way.going:
        warning = _move(session, plan)
        missed = unmet(plan.back.wanted, places_of(session.applied_view()), way.staying)
    else:
        warning = _finish(session, plan, plan.edits)
    data: dict[str, object] = {
        "changed": True,
        "version": str(session.running.committed or session.applied().version),
        "command": plan.step.command,
    }
    return Message(
        text="\n".join((f"Took back: {plan.step.command}", *missed)),
        data=data,
        warnings=tuple(filter(None, (*plan.warnings, *found, warning))),
        is_bad=bool(missed),
    )


def _move(session: Session, plan: UndoPlan) -> str:
    """Commit, wait for the moves, and delete the constraints whatever happens. Returns the cluster's warning."""
    names = frozenset(one.id for one in plan.back.way.constraints)
    session.marking.undoing(plan.step.version.serial, is_finished=False)
    try:
        with uninterrupted():
            version = session.commit(plan.first_commit).version
        settle(session, version)
    except BaseException as error:
        if session.running.committed is None and isinstance(error, Refused):
            raise
        with suppress(HashellError):  # The constraints end by themselves, and the next undo deletes them.
            delete_temporary(session, names)
        if isinstance(error, TimedOut):
            moving = listed(dict.fromkeys(one.subject for one in plan.back.way.going))
            raise TimedOut(f"{error}\n  To continue moving {moving} back, run undo again.") from None
        raise
    with uninterrupted():
        session.forget()
        warning = _finish(session, plan, _releasing(session.applied().cib, names))
    settle(session, session.running.committed)
    session.forget()
    return warning


def _finish(session: Session, plan: UndoPlan, edits: tuple[Edit, ...]) -> str:
    """Write the entry after which the command counts as taken back. Returns the cluster's warning."""
    session.marking.undoing(plan.step.version.serial, is_finished=True)
    if not edits:
        session.marking.record(session.client, session.command_line)
    return session.commit(edits).warning


def _releasing(cib: Cib, names: frozenset[str]) -> tuple[Edit, ...]:
    return tuple(Delete(one.id) for one in temporary_constraints(cib) if one.id in names)
