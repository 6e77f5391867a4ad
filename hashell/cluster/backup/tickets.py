"""A backup holds no grant, so a restored cluster may find resources running whose ticket it lacks."""

from __future__ import annotations

from hashell.cluster.procedures.watch import interruptions
from hashell.editing.setting import unset_property
from hashell.planning import whatif
from hashell.planning.tickets import ticket_lines
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.properties import MAINTENANCE, properties
from hashelld.cib.view import ClusterView
from hashelld.model.wording import listed


def lacking_grants(session: Session) -> str:
    """A warning if the end of the maintenance would fence a node or interrupt a resource for lack of a grant.

    Two plans are compared. At a site that did not hold the ticket before, its lack changes nothing that runs.
    """
    session.forget()
    view = session.applied_view()
    lacking = [one.ticket for one in ticket_lines(view) if one.resources and not one.is_granted]
    if not lacking or not properties(view.cib).is_in_maintenance:
        return ""

    def granted(view: ClusterView) -> ClusterView:
        for name in lacking:
            view = whatif.ticket(view, name, is_granted=True)
        return view

    edits = unset_property(view.cib, MAINTENANCE)
    harm = interruptions(session, Intent(edits=edits))
    if not harm or harm == interruptions(session, Intent(edits=edits, events=(granted,))):
        return ""
    return (
        f"A backup holds no grant, so the new cluster lacks the ticket {listed(lacking)}: at the end of the "
        f"maintenance it would {harm}. Wait until booth has renewed the grant: see cluster ticket. "
        f"Without booth, and if no other site has it: cluster ticket grant {lacking[0]}"
    )
