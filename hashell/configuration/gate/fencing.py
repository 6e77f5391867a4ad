"""A change that would get a node fenced says so first, and needs a confirmation or --force, also in a script.

The end of a maintenance needs --force while a node has lost an agent or secret.
"""

from __future__ import annotations

from typing import NoReturn

from hashell.configuration.gate.groups import drift_warning
from hashell.errors import HashellError, Refused
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashell.settings import HASHELLD
from hashelld.cib.properties import properties
from hashelld.model.unplannable import Unplannable
from hashelld.wire.client import HIDDEN_QUORUM, SetAttribute, SetTicket


def fencing_warning(session: Session, intent: Intent) -> str:
    """Which nodes a change would get fenced, and why; else empty. Commands that are meant to fence ask by themselves.

    A cluster that cannot be seen or planned for hinders no change: it may be the one that repairs the cluster.
    """
    if not _may_cost_fencing(session, intent):
        return ""
    try:
        if not _has_fencing(session, intent) or session.status().quorum == HIDDEN_QUORUM:
            return ""
        from hashell.planning.forecast.new_fencings import new_fencings

        found = new_fencings(session.applied_view(), session.status(), intent)
    except (HashellError, Unplannable):
        return ""
    return " ".join(f"{node} would be fenced: {why}." for node, why in found.items())


def lost_files_warning(session: Session, intent: Intent) -> str:
    """Which nodes have lost a file of a resource that a change lets the cluster manage again; else empty."""
    if not _may_cost_fencing(session, intent):
        return ""
    try:
        status = session.status()
        if not any(check.lacks for check in status.checks.values()):
            return ""
        from hashell.planning.forecast.lost_files import lost_for_managed

        found = lost_for_managed(session.applied_view(), status, intent)
        has_fencing = _has_fencing(session, intent)
    except (HashellError, Unplannable):
        return ""
    harm = "may be fenced before a start elsewhere" if has_fencing else "may keep it from starting elsewhere"
    return "\n".join(
        f"{one.text}. So {one.node} cannot tell what runs there, and {harm}. To fix that: {one.remedy}" for one in found
    )


def to_confirm(session: Session, intent: Intent, harm: str = "") -> str:
    """The warning, with any other `harm`, if the user has yet to agree to it. Raises `Refused` if nobody can be asked.

    --yes does not count where another cluster's program has set it, or where it has agreed to a whole procedure.
    Nor does it count for a lost file. That does not hold up a procedure, though, which would leave the whole cluster in
    maintenance, and in which nobody moves a resource by hand.
    """
    options = session.options
    if options.is_forced_by_user:
        return ""
    if not session.is_in_procedure and (lost := lost_files_warning(session, intent)):
        _refuse(session, lost)
    if options.yes and options.is_force_given is None and not session.is_in_procedure:
        return ""
    warning = " ".join(filter(None, (fencing_warning(session, intent), drift_warning(session, intent), harm)))
    if warning and (options.yes or session.is_in_procedure or not session.is_interactive):
        _refuse(session, warning)
    return warning


def _has_fencing(session: Session, intent: Intent) -> bool:
    """Is fencing enabled after the change?"""
    return properties(edited(session.applied().cib, intent.edits)).has_fencing


def _may_cost_fencing(session: Session, intent: Intent) -> bool:
    """Does the change concern a running hashelld, and is it of a kind that can lead to a fencing?"""
    is_setting = any(isinstance(one, SetAttribute | SetTicket) for one in intent.requests)
    client = session.client
    return bool(intent.edits or intent.stops or is_setting) and client.has_cluster and client.software == HASHELLD


def _refuse(session: Session, warning: str) -> NoReturn:
    how = "use hashell's own command with --force" if session.running.gate is None else "add --force"
    raise Refused(f"{warning}\nThe change was not made. To make it anyway, {how}.", code="not-confirmed")
