"""Run a command with --dry-run: nothing is sent, written or started, and the outcome says what would have been."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from hashell import files
from hashell.configuration.checks import check_commit, check_preview
from hashell.configuration.gate.addresses import taken_addresses
from hashell.configuration.gate.cautions import cautions
from hashell.configuration.gate.fencing import fencing_warning, lost_files_warning
from hashell.configuration.gate.groups import drift_warning
from hashell.configuration.gate.refusals import refuse_impossible
from hashell.configuration.gate.sentences import deed_of
from hashell.configuration.masking import shown_pair
from hashell.errors import Unreachable
from hashell.language.format import unified
from hashell.outcomes import Outcome, Planned
from hashell.planning.forecast.consequences import forecast, unforeseen
from hashell.planning.forecast.forecasts import forecast_of_dc
from hashell.planning.obstacles.find import missed_goals
from hashell.planning.obstacles.implied import implied_goals
from hashell.planning.obstacles.words import in_preview
from hashell.session.draft import edited
from hashell.session.intent import Foreseen, Intent
from hashell.session.session import Session
from hashelld.cib.diff import difference
from hashelld.cib.document import Cib
from hashelld.model.unplannable import Unplannable
from hashelld.policy.graph import Transition
from hashelld.wire.client import HIDDEN_QUORUM


_NO_PLAN: Final = "access rights hide the state of the cluster from you, so its plan cannot be shown"
_PART: Final = "access rights hide parts of the cluster from you: it may do more, or something else"


def rehearse(session: Session, call: Callable[[], Outcome | None], *, has_own_preview: bool) -> Outcome | None:
    """Call a command until its first change. The draft is as before afterwards, and no file is written.

    A command that comes to its end without a change, such as one that only shows something, keeps its own outcome.
    """
    with session.drafts.trial(), files.unwritten() as paths:
        drafted = session.drafts.cib
        try:
            outcome = call()
        except Foreseen as foreseen:
            outcome = foreseen.outcome
        else:
            if session.drafts.cib is not drafted and (before := drafted or session.applied().cib) != session.cib():
                outcome = preview_draft(session, before)
    if not paths or has_own_preview:
        return outcome
    planned = outcome if isinstance(outcome, Planned) else Planned(transition=Transition(), has_plan=False)
    return replace(planned, deeds=(*(f"write {path}" for path in paths), *planned.deeds))


def preview(session: Session, intent: Intent) -> Planned:
    """What a change would do. Raises `Refused` if the cluster would not take it."""
    refuse_impossible(session, intent)
    deeds = intent.deeds or tuple(map(deed_of, intent.requests))
    if deeds and not intent.concerns_cluster:
        return Planned(transition=Transition(), deeds=deeds, has_plan=False)
    try:
        view = session.applied_view()
    except Unreachable:
        if intent.edits or intent.requests or not deeds:
            raise
        return Planned(transition=Transition(), deeds=deeds, has_plan=False)  # Such as the start of the first daemon.
    after = edited(view.cib, intent.edits)
    warnings = intent.warnings + (check_commit(session, view.cib, after) if intent.edits else ())
    diff = unified(
        *shown_pair(session, view.cib, after), "applied", "draft" if session.level == "configure" else "with this"
    )
    status = session.status()
    if status.quorum == HIDDEN_QUORUM:
        return Planned(transition=Transition(), diff=diff, deeds=deeds, warnings=(*warnings, _NO_PLAN), has_plan=False)
    warnings += (_PART,) if status.is_restricted else ()
    warnings += (fencing,) if (fencing := fencing_warning(session, intent)) else ()
    warnings += (drift,) if (drift := drift_warning(session, intent)) else ()
    warnings += tuple(lost_files_warning(session, intent).splitlines())
    warnings += tuple(one.text for one in taken_addresses(session, intent, set()))
    try:
        found = forecast_of_dc(session, view, intent) or forecast(
            view, intent, session.running.meant_to_stop, status=status
        )
    except Unplannable as failure:
        warnings += (unforeseen(failure),)
        return Planned(transition=Transition(), diff=diff, deeds=deeds, warnings=warnings, has_plan=False)
    planned = replace(found.planned, diff=diff, deeds=deeds, warnings=(*warnings, *cautions(session, found)))
    return in_preview(planned, missed_goals(session, session.running.goals, found))


def preview_draft(session: Session, before: Cib | None = None) -> Planned:
    """What is wrong with the draft, and what the cluster would do if it were committed.

    The difference is that to the cluster's configuration, or to the draft as it was `before`.
    """
    draft, view = session.draft, session.applied_view()
    errors, warnings = check_preview(session, draft.original, draft.cib).apart(is_forced=session.options.force)
    labels = ("applied", "draft") if before is None else ("draft", "with this")
    diff = unified(*shown_pair(session, draft.original if before is None else before, draft.cib), *labels)
    edits = difference(view.cib, draft.cib)
    try:
        found = forecast(view, Intent(edits=edits), status=session.status())
    except Unplannable as failure:
        warnings += (unforeseen(failure),)
        return Planned(transition=Transition(), diff=diff, errors=errors, warnings=warnings, has_plan=False)
    more = () if errors else cautions(session, found)
    more += tuple(one.text for one in taken_addresses(session, Intent(edits=edits), set()))
    planned = replace(found.planned, diff=diff, errors=errors, warnings=(*warnings, *more))
    return planned if errors else in_preview(planned, missed_goals(session, implied_goals(view.cib, edits), found))
