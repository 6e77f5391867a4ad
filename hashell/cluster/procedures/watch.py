"""Looks at the cluster while daemons restart: what runs where, and what it would do next."""

from __future__ import annotations

from collections.abc import Collection

from hashell.planning.forecast.consequences import forecast
from hashell.planning.forecast.preview import active
from hashell.planning.interruptions import interrupted
from hashell.session.intent import Intent
from hashell.session.session import Session
from hashelld.cib.document import Cib
from hashelld.cib.resources import is_device
from hashelld.forecast.course import Placement
from hashelld.model.ids import without_number
from hashelld.model.wording import listed
from hashelld.wire.client import StatusIs


def status_now(session: Session) -> StatusIs:
    """The status, asked for anew."""
    session.forget()
    return session.status()


def places_of(session: Session, failing: Collection[str] = ()) -> Placement:
    """The resource, node and role of all that has to run on."""
    view = session.applied_view()
    places = ((without_number(resource), node, role) for resource, node, role in active(view))
    return tuple(sorted({one for one in places if _has_to_run_on(view.cib, one[0], failing)}))


def missing(wanted: Placement, found: Placement) -> str:
    """What is not where it was; empty if all is."""
    lost = (place for place in wanted if place not in found)
    return "; ".join(f"{resource} is no longer {role.lower()} on {node}" for resource, node, role in lost)


def interruptions(session: Session, intent: Intent, failing: Collection[str] = ()) -> str:
    """What the cluster would interrupt after a change, such as `move web`; empty if nothing."""
    view = session.applied_view()
    changes = forecast(view, intent).planned.changes
    names = {name for name in interrupted(changes) if _has_to_run_on(view.cib, without_number(name), failing)}
    told = (one for one in changes if one.resource in names or one.verb == "fence")
    return listed(dict.fromkeys(f"{one.verb} {one.resource or listed(one.nodes)}" for one in told))


def _has_to_run_on(cib: Cib, resource: str, failing: Collection[str]) -> bool:
    """A fencing device runs nothing, and what was deleted only waits for its stop. The last device waits for ever."""
    found = cib.find(resource)
    return found is not None and not is_device(cib, found) and resource not in failing
