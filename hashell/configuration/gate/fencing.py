"""A change that would get a node fenced says so first, and needs a confirmation or --force, also in a script."""

from __future__ import annotations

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
    is_setting = any(isinstance(one, SetAttribute | SetTicket) for one in intent.requests)
    client = session.client
    if not (intent.edits or intent.stops or is_setting) or not client.has_cluster or client.software != HASHELLD:
        return ""
    try:
        has_fencing = properties(edited(session.applied().cib, intent.edits)).has_fencing
        if not has_fencing or session.status().quorum == HIDDEN_QUORUM:
            return ""
        from hashell.planning.new_fencings import new_fencings

        found = new_fencings(session.applied_view(), session.status(), intent)
    except (HashellError, Unplannable):
        return ""
    return " ".join(f"{node} would be fenced: {why}." for node, why in found.items())


def to_confirm(session: Session, intent: Intent, harm: str = "") -> str:
    """The warning, with any other `harm`, if the user has yet to agree to it. Raises `Refused` if nobody can be asked.

    --yes does not count where another cluster's program has set it, or where it has agreed to a whole procedure.
    """
    options = session.options
    is_confirmed = options.yes and options.is_force_given is None and not session.is_in_procedure
    warning = "" if is_confirmed or options.is_forced_by_user else f"{fencing_warning(session, intent)} {harm}".strip()
    if warning and (options.yes or session.is_in_procedure or not session.is_interactive):
        how = "use hashell's own command with --force" if session.running.gate is None else "add --force"
        raise Refused(f"{warning}\nThe change was not made. To make it anyway, {how}.", code="not-confirmed")
    return warning
