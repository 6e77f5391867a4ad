"""What becomes of a running service whose id a change replaces. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from hashell.planning.forecast.forecasts import Forecast
from hashelld.cib.document import Cib
from hashelld.cib.resources import effective_agent, is_device
from hashelld.forecast.course import essence_of
from hashelld.model.ids import without_number
from hashelld.model.resource import Primitive


def restarts_by_renames(found: Forecast, *, only_restarts: bool = False) -> Iterator[str]:
    """On hashelld: whether each renamed service restarts."""
    if found.before.is_of_pacemaker:
        return
    running = {without_number(resource) for resource, _node, _role in found.placement}
    for old, new in _pairs(found, must_equal=True):
        if old in running and not only_restarts:
            yield f"{old} becomes {new}, and does not restart now: the cluster does not stop {old}"
        elif old not in running and new in running:
            yield f"{old} becomes {new}, and the service restarts: {old} stops before {new} starts"


def dangers_of_renames(found: Forecast) -> Iterator[str]:
    """On Pacemaker, which probes a new id while the old one still runs."""
    if not found.before.is_of_pacemaker:
        return
    running = {without_number(resource) for resource, _node, _role in found.placement}
    for old, new in _pairs(found, must_equal=False):
        if old not in running:
            yield (
                f"if {new} is the service of {old}, Pacemaker may end it and still show {new} as started, or run it"
                f" twice: stop {old} before such a change, or run resource refresh {new} after it"
            )


def _pairs(found: Forecast, *, must_equal: bool) -> Iterator[tuple[str, str]]:
    """Running resources that are deleted, each with a new one that has its definition, or else its kind of agent."""
    before, after = found.before.cib, found.cib
    deleted, created = _only_in(before, after), _only_in(after, before)
    if not (deleted and created):
        return
    from hashelld.policy.history.report import active
    from hashelld.policy.ordering.renames import kind_of

    running = {without_number(name) for node in found.before.nodes for name in active(node.status)}
    for old in (one for one in deleted if one.id in running):
        kind = kind_of(effective_agent(before, old))
        alike = [one for one in created if kind_of(effective_agent(after, one)) == kind]
        equal = next((one for one in alike if essence_of(one) == essence_of(old)), None)
        if equal is not None:
            created.remove(equal)
            yield old.id, equal.id
        elif alike and not must_equal:
            yield old.id, alike[0].id


def _only_in(cib: Cib, other: Cib) -> list[Primitive]:
    kept = {one.id for one in other.resources if isinstance(one, Primitive)}
    return [
        one for one in cib.resources if isinstance(one, Primitive) and one.id not in kept and not is_device(cib, one)
    ]
