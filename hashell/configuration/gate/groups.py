"""A change that frees running members of a group needs a confirmation, also in a script: they would drift apart."""

from __future__ import annotations

from collections.abc import Container

from hashell.errors import HashellError
from hashell.session.draft import edited
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.edit import touched
from hashelld.model.ids import without_number
from hashelld.model.resource import Group
from hashelld.model.unplannable import Unplannable
from hashelld.model.wording import listed


def drift_warning(session: Session, intent: Intent) -> str:
    """Which running groups a change dissolves or shrinks, and what the cluster then does; else empty.

    Whoever types `ungroup` or `modgroup`, or uses another cluster's program, means just that. They are asked only if a
    member would move or stop at once.
    """
    if not (intent.edits and session.client.has_cluster) or session.is_in_procedure:
        return ""
    cib = session.applied().cib
    groups = [one for one in map(cib.find, sorted(touched(intent.edits))) if isinstance(one, Group)]
    try:
        after = edited(cib, intent.edits) if groups else cib
    except HashellError:
        return ""
    if not any(_loose_members(one, one.members, after) for one in groups):
        return ""
    from hashell.configuration.gate.sentences import would
    from hashell.planning.forecast.consequences import forecast
    from hashell.planning.forecast.preview import active

    try:
        running = {without_number(name) for name, _, _ in active(session.applied_view())}
        if not (loose := {one.id: names for one in groups if (names := _loose_members(one, running, after))}):
            return ""
        planned = forecast(session.applied_view(), intent, session.running.meant_to_stop).planned
    except (HashellError, Unplannable):
        return ""
    options = session.options
    is_typed = not {"ungroup", "modgroup"}.isdisjoint(session.command_line.split()[:2])
    is_meant = options.is_crm or options.is_force_given is not None or is_typed
    disturbed = {without_number(one.resource) for one in planned.changes}
    told = [
        f"The group {group} is running. After this, {listed(members)} may end up on different nodes."
        for group, members in loose.items()
        if not (is_meant and disturbed.isdisjoint(members))
    ]
    return " ".join((*told, would(planned))).strip() if told else ""


def _loose_members(group: Group, running: Container[str], after: Cib) -> list[str]:
    """The running members that stay configured, if there are several and no other group holds them all."""
    members = [str(name) for name in group.members if name in running and after.find(name) is not None]
    parents = [after.parent_of(name) for name in members]
    is_held = all(isinstance(one, Group) and one is parents[0] for one in parents)
    return members if len(members) > 1 and not is_held else []
