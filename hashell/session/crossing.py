"""Refuses a change that would cross a procedure. Every change of a session comes here, also if it has no gate."""

from __future__ import annotations

from collections.abc import Callable

from hashell.errors import HashellError, Refused
from hashell.session.intent import Intent
from hashelld.cib.crossing import Disturbance, crossing
from hashelld.cib.document import Cib
from hashelld.wire.client import ChangeQuorum, SetAttribute


def refuse_crossing(intent: Intent, applied: Callable[[], Cib], *, has_force: bool) -> None:
    """Raise `Refused` if the change would cross a procedure. A configuration that cannot be read hinders nothing."""
    change = Disturbance(
        edits=intent.edits,
        attributes=tuple((one.node, one.name, one.value) for one in intent.requests if isinstance(one, SetAttribute)),
        stops=intent.stops,
        changes_votes=any(isinstance(one, ChangeQuorum) for one in intent.requests),
    )
    if change == Disturbance():
        return
    try:
        cib = applied()
    except HashellError:
        return
    if refusal := crossing(cib, change, has_force=has_force):
        raise Refused(refusal)
